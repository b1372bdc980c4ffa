/** The metrics and the status that a storage reports about sinks. */
import type { HistoryHold } from '@kvstore/contract';
import type { Labels, MetricRegistry } from '@kvstore/metrics';
import type { Replica } from '@kvstore/replica';
import { isHoldName, type SinkLag, SinkTable } from '../feed/apply/index.ts';
import { MirrorTable } from '../regions/apply/index.ts';
import type { StorageFeature } from '../storage-feature.ts';

const REPORTED_HOLDS_MAX = 5;

export const sinkReports: StorageFeature = {
  observe: observeSinks,
  status: (replica) => (replica.isReadable ? { historyHolds: historyHolds(replica) } : {}),
};

function historyHolds(replica: Replica): readonly HistoryHold[] {
  return replica
    .table(SinkTable)
    .holding.toSorted((a, b) => a.cursor - b.cursor)
    .slice(0, REPORTED_HOLDS_MAX)
    .map(({ name, cursor }) => ({ sink: name, cursor, isStandby: isHoldName(name) }));
}

/** Storages report these metrics because they know every sink, even one that no gateway delivers. */
function observeSinks(metrics: MetricRegistry, replica: Replica, labels: Labels): void {
  const sinks = () => (replica.isReadable ? replica.table(SinkTable).all : []);
  // The current time is the later of the wall clock and log time. Either alone could hide a sink's
  // lag: log time stops without writes, and the wall clock may be behind.
  const nowMs = () => Math.max(Date.now(), replica.logTime);
  const isPrimary = () => replica.table(MirrorTable).state.role === 'primary';
  const observe = (name: string, help: string, read: (sink: SinkLag) => number | boolean): void =>
    metrics.observe('gauge', `kvstore_storage_sink_${name}`, help, () =>
      sinks().map((sink) => ({
        value: Number(read(sink)),
        labels: { ...labels, sink: sink.name },
      })),
    );
  observe(
    'lag_revisions',
    'Revisions after the stored cursor of a sink.',
    // The mode `restored` means that the sink was paused because the store has started over, as
    // after a restore. The cursor still counts revisions of the original store, so no lag can be
    // computed.
    ({ mode, revisions }) => (mode === 'restored' ? 0 : revisions),
  );
  observe(
    'lag_seconds',
    'Age of the first change after the stored cursor of a sink.',
    ({ since }) => (since === undefined ? 0 : Math.max(nowMs() - since, 0) / 1_000),
  );
  observe('paused', '1 while a sink is paused.', ({ mode }) => mode !== 'active');
  // `isHoldName` excludes the sinks that only retain history for a standby.
  observe(
    'needs_resync',
    '1 while a sink of a primary is paused by a restore, a recovery or a promotion.',
    ({ name, mode }) => mode === 'restored' && !isHoldName(name) && isPrimary(),
  );
  metrics.observe(
    'gauge',
    'kvstore_storage_sink_lost',
    '1 if changes were compacted before a sink had delivered them, or its receiver has lost them.',
    () => {
      const emptied = replica.isReadable ? replica.table(SinkTable).namesWithReceiverLoss : [];
      return sinks().map(({ name, hasGap, mode }) => ({
        value: Number((hasGap || emptied.includes(name)) && mode !== 'restored'),
        labels: { ...labels, sink: name },
      }));
    },
  );
}
