/** The options of disk and memory. */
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
    'Directory of the data; each process uses a folder of its own below it.',
  ),
  logReserve: row(
    'log_reserve',
    byteSize(0, 1024 * GiB),
    '256MB',
    'Consensus log that is always kept; the rest is compacted once a majority of storages holds it durably.',
  ),
  logLagLimit: row(
    'log_lag_limit',
    byteSize(0, 1024 * GiB),
    '1GB',
    'Consensus log that is kept for a member, an archive or a backup service that lags; beyond it they restart from a snapshot.',
  ),
  logLimit: row(
    'log_limit',
    byteSize(64 * MiB, 1024 * GiB),
    '8GB',
    'Consensus log at which writes are refused, because a majority of storages does not let it be compacted.',
  ),
  eventLogSize: row(
    'event_log_size',
    byteSize(16 * MiB, 1024 * GiB),
    '512MB',
    'Committed log that is kept in JetStream, in two streams of half of it; the older one is deleted when the newer one is full. The nats-servers need a max_file_store of twice as much.',
  ),
  memoryLimit: optionalRow(
    'memory_limit',
    byteSize(64 * MiB, 1024 * GiB),
    'Memory that this process may use, by which memtables, caches and requests in flight are sized; unset: the limit of its container, else all memory of the machine.',
  ),
  compression: badgerRow(
    'compression',
    oneOf(['none', 'snappy', 'zstd', 'lz4']),
    'zstd',
    'How the blocks of levels that are rarely rewritten are compressed; a change holds for segments that are written from then on.',
  ),
  syncWrites: badgerRow(
    'sync_writes',
    alwaysTrue(
      'an acknowledged write is never lost, so it is on disk before its answer; remove the option, or set it to true',
    ),
    'true',
    'Whether a write is on disk before it is acknowledged: always. `false` is refused.',
  ),
} as const;
