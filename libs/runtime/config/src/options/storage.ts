/**
 * The options of disk and memory. Each row gives an option's name, type, default and help text. An
 * `optionalRow` has no default. A `badgerRow` is an option of the storage engine, in the section
 * `badger_config`.
 */
import {
  alwaysTrue,
  badgerRow,
  byteSize,
  GiB,
  MiB,
  oneOf,
  optionalRow,
  path,
  row,
} from '@kvstore/options';

export const storageOptions = {
  dataDir: row(
    'data_dir',
    path,
    './data',
    'Data directory. Each process uses its own subdirectory.',
  ),
  logReserve: row(
    'log_reserve',
    byteSize(0, 1024 * GiB),
    '256MB',
    'Amount of consensus log that is always kept; the rest is compacted once a majority of storages holds it durably.',
  ),
  logLagLimit: row(
    'log_lag_limit',
    byteSize(0, 1024 * GiB),
    '1GB',
    'Maximum amount of consensus log kept for a lagging member, archive or backup service. One that lags further restarts from a snapshot.',
  ),
  logLimit: row(
    'log_limit',
    byteSize(64 * MiB, 1024 * GiB),
    '8GB',
    'Size of the consensus log at which writes are refused. The log cannot be compacted until a majority of storages holds it durably.',
  ),
  eventLogSize: row(
    'event_log_size',
    byteSize(16 * MiB, 1024 * GiB),
    '512MB',
    'Amount of committed log kept in JetStream, split into two equal streams; the older one is deleted when the newer one is full. The nats-servers need a max_file_store of twice this size.',
  ),
  diskLimit: optionalRow(
    'disk_limit',
    byteSize(128 * MiB, 1024 * 1024 * GiB),
    'Disk space that the data of one node may take. Set it where a quota applies that `df` does not show, or to share a disk. Unset: all that the disk has.',
  ),
  memoryLimit: optionalRow(
    'memory_limit',
    byteSize(64 * MiB, 1024 * GiB),
    'Memory that this process may use. Memtables, caches and the budget for in-flight requests are sized from it. Unset: the limit of its container, else all memory of the machine.',
  ),
  compression: badgerRow(
    'compression',
    oneOf(['none', 'snappy', 'zstd', 'lz4']),
    'zstd',
    'Compression algorithm for the blocks of rarely rewritten LSM levels. A change applies only to new segments.',
  ),
  syncWrites: badgerRow(
    'sync_writes',
    alwaysTrue(
      'an acknowledged write is never lost, so it is on disk before it is acknowledged; remove the option, or set it to true',
    ),
    'true',
    'Whether a write is on disk before it is acknowledged. This is always the case, and `false` is refused.',
  ),
} as const;
