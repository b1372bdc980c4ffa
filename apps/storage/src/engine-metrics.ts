/** Metrics of the storage engine: its levels, compactions and caches. */
import type { MetricRegistry } from '@kvstore/metrics';
import type { ReplicaStoreStatistics } from '@kvstore/replica';

const WRITE_LIMITS = { free: 0, slowed: 1, stopped: 2 } as const;

type Labels = Readonly<Record<string, string>>;

export function observeEngine(
  metrics: MetricRegistry,
  read: () => ReplicaStoreStatistics,
  labels: Labels,
): void {
  observeLevels(metrics, read, labels);
  observeValueFiles(metrics, read, labels);
  observeCompactions(metrics, read, labels);
  observeCaches(metrics, read, labels);
}

/** Level 0 holds the flushed memtables. Compactions merge it into the deeper levels. */
function observeLevels(
  metrics: MetricRegistry,
  read: () => ReplicaStoreStatistics,
  labels: Labels,
): void {
  for (const level of read().levels.keys()) {
    const ofLevel = { ...labels, level: String(level) };
    const size = () => read().levels[level] ?? { segments: 0, bytes: 0 };
    metrics.gauge(
      'kvstore_storage_level_segments',
      'Segment files of each level.',
      () => size().segments,
      ofLevel,
    );
    metrics.gauge(
      'kvstore_storage_level_bytes',
      'Bytes of segment files of each level.',
      () => size().bytes,
      ofLevel,
    );
  }
}

function observeValueFiles(
  metrics: MetricRegistry,
  read: () => ReplicaStoreStatistics,
  labels: Labels,
): void {
  const gauge = (name: string, help: string, value: () => number): void =>
    metrics.gauge(`kvstore_storage_${name}`, help, value, labels);
  gauge(
    'value_files',
    'Files with large values, which segments refer to.',
    () => read().valueFiles.segments,
  );
  gauge('value_file_bytes', 'Bytes of value files.', () => read().valueFiles.bytes);
  gauge(
    'value_bytes',
    'Bytes of the values in value files, uncompressed.',
    () => read().valueFiles.valueBytes,
  );
  gauge(
    'value_needed_bytes',
    'Bytes of the values in value files that are still needed.',
    () => read().valueFiles.neededBytes,
  );
}

function observeCompactions(
  metrics: MetricRegistry,
  read: () => ReplicaStoreStatistics,
  labels: Labels,
): void {
  const counter = (name: string, help: string, value: () => number): void =>
    metrics.observedCounter(`kvstore_storage_${name}_total`, help, value, labels);
  counter(
    'flushed_bytes',
    'Bytes of segments that memtables were flushed to.',
    () => read().flushedBytes,
  );
  counter('compactions', 'Compactions that finished.', () => read().compaction.count);
  counter(
    'compaction_read_bytes',
    'Bytes of segments that compactions have read.',
    () => read().compaction.readBytes,
  );
  counter(
    'compaction_written_bytes',
    'Bytes of segments that compactions have written.',
    () => read().compaction.writtenBytes,
  );
  metrics.gauge(
    'kvstore_storage_write_limit',
    'Whether writers wait for compactions: 0 no, 1 they are slowed, 2 they have stopped.',
    () => WRITE_LIMITS[read().writeLimit],
    labels,
  );
  metrics.gauge(
    'kvstore_storage_compaction_failing',
    '1 while a compaction fails and is retried.',
    () => Number(read().compactionError !== undefined),
    labels,
  );
}

function observeCaches(
  metrics: MetricRegistry,
  read: () => ReplicaStoreStatistics,
  labels: Labels,
): void {
  for (const [cache, name] of [
    ['blocks', 'blockCache'],
    ['indexes', 'indexCache'],
  ] as const) {
    const statistics = () => read()[name];
    const help = 'Bytes in the caches of blocks, and of indexes and filters.';
    metrics.gauge('kvstore_storage_cache_bytes', help, () => statistics().bytes, {
      ...labels,
      cache,
    });
    for (const [outcome, count] of [
      ['hit', () => statistics().hits],
      ['miss', () => statistics().misses],
    ] as const) {
      metrics.observedCounter(
        'kvstore_storage_cache_lookups_total',
        'Lookups in the caches of blocks, and of indexes and filters; a miss reads a segment file.',
        count,
        { ...labels, cache, outcome },
      );
    }
  }
}
