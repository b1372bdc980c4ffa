/**
 * Runs the archiver of the committed log in this process, with a log line per event and with
 * metrics.
 */
import { type FrameCodec, type ProcessWarning, SpaceLevel } from '@kvstore/contract';
import { ArchiveKeys, Archiver, ArchiverPhase, StreamErrorKind } from '@kvstore/event-log';
import type { Shutdown } from '@kvstore/lifecycle';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import type { MetricRegistry } from '@kvstore/metrics';
import type { NatsLanes, NodeContext } from '@kvstore/process';
import type { Sequencer } from '@kvstore/sequencer';
import type { LogEncryption } from './log-encryption.ts';
import { archiveOutageText, logArchiveEvent } from './logging/archive-logging.ts';

const SHORT_STREAM_DISK_FRACTION = 1 / 128;
const KEYS_REFRESH_MS = 10_000;
/** A shorter outage is no warning, because JetStream has one whenever a nats-server restarts. */
const OUTAGE_WARNING_MS = 15_000;

export interface ArchiveOptions {
  readonly encryption: LogEncryption;
  readonly sequencer: Sequencer;
  readonly context: NodeContext;
  readonly frames: FrameCodec;
  readonly lanes: NatsLanes;
  readonly eventLogSize: number;
  readonly metrics: MetricRegistry;
  readonly log: KvLogger;
  readonly shutdown: Shutdown;
}

/** What the status says about the archive. */
export interface ArchiveReport {
  warnings(): readonly ProcessWarning[];
  storedBytes(): number;
}

export function startArchiver(options: ArchiveOptions): ArchiveReport {
  const { sequencer, context, frames, lanes, eventLogSize, metrics, log, shutdown } = options;
  const { cluster, group, keyring, clock, timers, random, onFatal } = context;
  const { encryption } = options;
  const { connection } = lanes.data;
  const streams = { source: sequencer.archive, connection, cluster, group, frames };
  // With encryption at rest, track which encryption keys the archive's streams use.
  const keys = keyring && new ArchiveKeys({ ...streams, keyring });
  const refreshKeys = (): void => {
    keys?.refresh().catch(onFatal);
  };
  let outage: { readonly sinceMs: number; readonly text: string } | undefined;
  const archiver = new Archiver({
    ...streams,
    keyring,
    mayEncrypt: () => encryption.mayArchive,
    clock,
    timers,
    random,
    // Each stream gets half of the size, because the archive keeps two: a full one, and the one
    // being written.
    config: { streamBytesMax: eventLogSize / 2 },
    // The nats-servers may share the members' disk, as in Compose. So the archive gives way when
    // the log does (ADR 53).
    roomBytes: () => {
      const { level, sizeBytes } = sequencer.space;
      return level === SpaceLevel.ample ? Infinity : sizeBytes * SHORT_STREAM_DISK_FRACTION;
    },
    onEvent: (event) => {
      logArchiveEvent(log, event);
      if (event.kind === 'available') outage = undefined;
      if (event.kind === 'unavailable')
        outage = {
          sinceMs: outage?.sinceMs ?? clock.monotonicMs(),
          text: archiveOutageText(event),
        };
      refreshKeys();
    },
    onFatal,
  });
  observeArchiver(metrics, archiver, group);
  archiver.start();
  shutdown.add('archiver', () => archiver.stop());
  const warnings = (): readonly ProcessWarning[] => {
    if (outage === undefined || archiver.status().phase !== ArchiverPhase.unavailable) return [];
    const isLasting = clock.monotonicMs() - outage.sinceMs >= OUTAGE_WARNING_MS;
    return isLasting ? [{ topic: 'nats-servers', text: outage.text }] : [];
  };
  const report = { warnings, storedBytes: () => archiver.storedBytes };
  if (keys === undefined) return report;
  // Let `encryption` include the archive when it reports the keys in use, and when it re-encrypts
  // the data.
  encryption.archive = { keys, wake: () => archiver.wake() };
  const refreshing = timers.every(KEYS_REFRESH_MS, refreshKeys);
  shutdown.add('archive keys', async () => refreshing.cancel());
  return report;
}

function observeArchiver(metrics: MetricRegistry, archiver: Archiver, group: string): void {
  const labels = { group };
  const { counters } = archiver;
  const gauge = (name: string, help: string, read: () => number): void =>
    metrics.gauge(`kvstore_event_log_${name}`, help, read, labels);
  const counter = (name: string, help: string, read: () => number): void =>
    metrics.observedCounter(`kvstore_event_log_${name}_total`, help, read, labels);

  gauge('epoch', 'Epoch that this node archives; 0 while it is not the leader.', () => {
    return archiver.status().epoch;
  });
  gauge('archived_index', 'Last entry in the stream, as far as this node knows.', () => {
    return archiver.status().archivedIndex;
  });
  gauge(
    'lag_entries',
    'Entries committed and not archived; 0 while this node is not the leader.',
    () => {
      return archiver.status().lagEntries;
    },
  );
  gauge('stream_bytes', 'Size of the stream that this node archives to.', () => {
    return archiver.status().streamBytes;
  });
  gauge(
    'unavailable',
    '1 while this node is the leader and cannot write its log to JetStream.',
    () => {
      return Number(archiver.status().phase === ArchiverPhase.unavailable);
    },
  );
  counter('entries', 'Entries archived by this node.', () => counters.entries);
  counter('messages', 'Messages archived by this node.', () => counters.messages);
  counter('bytes', 'Bytes archived by this node.', () => counters.bytes);
  counter('losses', 'Streams found lost or incomplete.', () => counters.losses);
  counter('deleted', 'Older streams deleted by this node.', () => counters.deleted);
  counter('epochs', 'Epochs begun by this node.', () => counters.epochsBegun);
  metrics.observe(
    'counter',
    'kvstore_event_log_errors_total',
    'Calls to JetStream that failed, by error.',
    () =>
      Object.values(StreamErrorKind).map((error) => ({
        value: counters.errors.get(error) ?? 0,
        labels: { group, error },
      })),
  );
}
