/** Metrics of the replica. They are read at each scrape. */
import { STORAGE_FEATURES } from '@kvstore/features/storage';
import type { MetricRegistry } from '@kvstore/metrics';
import type { Replica } from '@kvstore/replica';
import { observeEngine } from './engine-metrics.ts';

export function observeStorage(metrics: MetricRegistry, replica: Replica, group: string): void {
  const labels = { group };
  const { counters } = replica;
  const gauge = (name: string, help: string, read: () => number): void =>
    metrics.gauge(`kvstore_storage_${name}`, help, read, labels);
  const counter = (name: string, help: string, read: () => number): void =>
    metrics.observedCounter(`kvstore_storage_${name}_total`, help, read, labels);

  gauge('applied_index', 'Last entry applied.', () => replica.status().appliedIndex);
  gauge(
    'durable_index',
    'Last entry whose effects are in a segment on disk.',
    () => replica.status().durableIndex,
  );
  gauge('revision', 'Revision of the store.', () => replica.status().revision);
  gauge(
    'feature_level',
    'Feature level of the state: it rises once every process of the cluster is new enough.',
    () => replica.status().featureLevel ?? 1,
  );
  gauge(
    'oldest_revision',
    'Oldest revision that can be read.',
    () => replica.status().history?.oldest ?? 0,
  );
  gauge(
    'oldest_revision_timestamp_seconds',
    'When the oldest readable revision was written, as Unix time; 0 while nothing was dropped.',
    () => (replica.status().history?.oldestAt ?? 0) / 1_000,
  );
  gauge(
    'work_limit_bytes',
    'The most work that one atomic change may cause; 0 until the whole cluster is upgraded.',
    () => replica.status().workLimit?.bytes ?? 0,
  );
  counter(
    'work_bytes',
    'Work of the applied entries, in the unit of the work limit.',
    () => counters.work,
  );
  counter(
    'slow_entries',
    'Entries that took 5 seconds or more to apply.',
    () => counters.slowEntries,
  );
  gauge('keys', 'Live keys.', () => replica.status().keys);
  gauge('leases', 'Leases that are alive.', () => replica.leaseCount);
  gauge('uploads', 'Values that are arriving in chunks.', () => replica.stagedTotals.uploads);
  gauge(
    'staged_bytes',
    'Bytes of the chunks of uploads in progress.',
    () => replica.stagedTotals.bytes,
  );
  gauge(
    'chunks',
    'Chunks of large values, including uploads in progress and old versions.',
    () => replica.stagedTotals.chunks,
  );
  gauge('live_bytes', 'Bytes of live keys and their values.', () => replica.status().bytes);
  for (const feature of STORAGE_FEATURES) feature.observe?.(metrics, replica, labels);
  gauge('segments', 'Segment files.', () => replica.status().segments);
  gauge('segment_bytes', 'Bytes of segment files.', () => replica.status().segmentBytes);
  gauge('memtable_bytes', 'Bytes in memtables.', () => replica.status().memtableBytes);
  observeEngine(metrics, () => replica.storeStatistics, labels);
  gauge('flush_failing', '1 while flushing fails and is retried.', () =>
    Number(replica.status().flushError !== undefined),
  );
  counter(
    'scrubs',
    'Passes that compared every segment file with its checksum.',
    () => replica.storeStatistics.scrubs,
  );
  counter('entries_applied', 'Entries applied.', () => counters.entriesApplied);
  counter('batches_applied', 'Batches applied.', () => counters.batchesApplied);
  counter(
    'entries_refused',
    'Entries rejected because they did not continue the hash chain of the applied entries.',
    () => counters.entriesRefused,
  );
  counter('reads', 'Reads answered.', () => replica.readsServed);
  counter('pulls', 'Requests for entries that this storage missed.', () => replica.pullCount);
  gauge('fenced', '1 while this storage serves nothing until it is rebuilt.', () =>
    Number(replica.fenceReason !== undefined),
  );
  counter(
    'fences',
    'Times that the data of this storage was found damaged or diverged from the leader.',
    () => replica.counters.fences,
  );
  gauge(
    'compared_peers',
    'Other storages that this one can compare its data with. A single node has none, so wrong data is not detected there.',
    () => replica.comparisonResults.peers,
  );
  gauge(
    'compared_timestamp_seconds',
    'When this storage last finished comparing all data with the others, as Unix time; 0: not yet. The storage on the leader node runs the comparison.',
    () => replica.comparisonResults.passedAtMs / 1_000,
  );
  counter(
    'compared_slices',
    'Slices of the data that a majority of the storages has compared.',
    () => replica.comparisonResults.slices,
  );
  counter(
    'differences',
    'Slices of the data that differed between storages.',
    () => replica.comparisonResults.differences,
  );
  gauge(
    'snapshots_held',
    'Snapshots that other storages are reading from this one.',
    () => replica.storeStatistics.snapshots,
  );
  const { sentSnapshots } = replica;
  counter(
    'snapshot_bytes_sent',
    'Bytes of snapshots sent to other storages.',
    () => sentSnapshots.bytes,
  );
  counter(
    'snapshot_bytes_received',
    'Bytes of snapshots received from other storages.',
    () => replica.receivedSnapshots.bytes,
  );
  counter(
    'snapshot_waits',
    'Times that no other storage had the snapshot that this one needs.',
    () => replica.receivedSnapshots.waits,
  );
  for (const how of ['opened', 'refused', 'closed', 'expired'] as const) {
    metrics.observedCounter(
      'kvstore_storage_snapshots_sent_total',
      'Snapshots that other storages asked for: opened, refused, closed by the receiver, or expired.',
      () => sentSnapshots[how],
      { ...labels, outcome: how },
    );
  }
  const outcomes = [...replica.receivedSnapshots.outcomes.keys()];
  for (const outcome of outcomes) {
    metrics.observedCounter(
      'kvstore_storage_snapshots_received_total',
      `Attempts to get a snapshot, by how they ended: ${outcomes.join(', ')}.`,
      () => replica.receivedSnapshots.outcomes.get(outcome) ?? 0,
      { ...labels, outcome },
    );
  }
  counter('archive_reads', 'Reads of the archived log to close a gap.', () => replica.archiveReads);
}
