/**
 * The options of batches, caches and compaction. Each row gives an option's name, type, default and
 * help text. A `badgerRow` is an option of the storage engine, in the section `badger_config`.
 */
import { badgerRow, byteSize, GiB, integer, KiB, MiB, oneOf, row } from '@kvstore/options';

export const tuningOptions = {
  writeBatchSize: {
    ...row(
      'write_batch_size',
      integer('integer', 1, 512),
      '512',
      'Maximum number of writes that a gateway proposes as one batch, up to 512. Batches grow with the load, up to this limit.',
    ),
    section: 'batching',
  },
  writeBatchBytes: {
    ...row(
      'write_batch_bytes',
      byteSize(KiB, 256 * KiB),
      '256KB',
      'Maximum size of a batch of writes, from 1KB to 256KB; a larger write is a batch of its own.',
    ),
    section: 'batching',
  },
  readBatchSize: {
    ...row(
      'read_batch_size',
      integer('integer', 1, 512),
      '512',
      'Maximum number of gets that a gateway sends to a storage in one message, up to 512.',
    ),
    section: 'batching',
  },
  tuning: row(
    'tuning',
    oneOf(['off', 'auto']),
    'off',
    'With `auto`, memtables and the block cache share their memory, which moves to where the load needs it. Explicitly configured sizes are not changed.',
  ),
  memtableSize: badgerRow(
    'memtable_size',
    byteSize(MiB, 1024 * MiB),
    '64MB',
    'Size at which a memtable is frozen and flushed; reduced automatically if memory is short. In a cluster, each member uses a different threshold, from 60 to 100 % of this size.',
  ),
  numMemtables: badgerRow(
    'num_memtables',
    integer('integer', 1, 64),
    '5',
    'Number of frozen memtables that may await a flush before writes stall; reduced automatically if memory is short.',
  ),
  blockCacheSize: badgerRow(
    'block_cache_size',
    byteSize(0, 64 * 1024 * MiB),
    '256MB',
    'Memory for decoded blocks of segments; reduced automatically if memory is short.',
  ),
  indexCacheSize: badgerRow(
    'index_cache_size',
    byteSize(0, 64 * 1024 * MiB),
    '128MB',
    'Memory for the block indexes and filters of segments; reduced automatically if memory is short.',
  ),
  numLevelZeroTables: badgerRow(
    'num_level_zero_tables',
    integer('integer', 1, 64),
    '5',
    'Number of flushed (level 0) segments that triggers a compaction into the next level.',
  ),
  levelSizeMultiplier: badgerRow(
    'level_size_multiplier',
    integer('integer', 2, 100),
    '10',
    'Size ratio between each LSM level and the level above it; values above 5 act as 5.',
  ),
  numCompactors: badgerRow(
    'num_compactors',
    integer('integer', 1, 16),
    '4',
    'Threads that work on a large compaction at a time, each on its own range of keys: 1 to 16. Unless it is set, there is at most one for every two cores and every 2 GB of memory.',
  ),
  valueThreshold: badgerRow(
    'value_threshold',
    byteSize(0, 1024 * MiB),
    '1024',
    'Minimum size at which a value is stored in a value file, so that compactions do not copy it.',
  ),
  valueLogFileSize: badgerRow(
    'value_log_file_size',
    byteSize(MiB, 1024 * GiB),
    '1GB',
    'Size at which a merge starts a new value file, capped at `memtable_size`. A flush writes a single file.',
  ),
} as const;
