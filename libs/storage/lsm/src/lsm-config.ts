/** The settings of the engine, with their names in the configuration file. */
import { assert } from '@kvstore/std';
import { Compression } from './segment/segment-metadata.ts';

export interface LsmConfig {
  /**
   * `memtable_size`: a memtable is frozen when it has this many bytes. The size is checked after
   * each log entry is applied.
   */
  readonly memtableBytes: number;
  /**
   * A memtable is also frozen when the Raft log entries applied to it add up to this many bytes.
   * This limits how much is applied again after a crash.
   */
  readonly memtableLogBytes: number;
  /** A memtable is also frozen when the first log entry applied to it is this old. */
  readonly memtableAgeMs: number;
  /** `num_memtables`: how many frozen memtables may wait to be flushed, at least 1. */
  readonly numMemtables: number;
  /** `block_size`: a block of a segment is closed when it has this many bytes. */
  readonly blockBytes: number;
  /** `block_cache_size`. 0: no cache. */
  readonly blockCacheBytes: number;
  /**
   * Under `tuning: auto`, the memory that memtables and the block cache share. The cache gets
   * whatever writes do not use, but at least `blockCacheBytes`. If 0, the cache has a fixed size.
   */
  readonly poolBytes: number;
  /** `index_cache_size`: cache for block indexes and filters. */
  readonly indexCacheBytes: number;
  /** `num_level_zero_tables`: with this many segments, level 0 is merged into the next level. */
  readonly levelZeroSegments: number;
  /** `level_size_multiplier`: how much larger a level may be than the one above it. */
  readonly levelSizeMultiplier: number;
  /** `num_compactors`: the number of concurrent parts into which a large merge is split. */
  readonly compactors: number;
  /** A compaction closes a segment when it has this many bytes. */
  readonly segmentBytes: number;
  /** `compression` of the blocks in levels that are rarely rewritten. */
  readonly compression: Compression;
  /** `value_threshold`: values of at least this many bytes go to value files. */
  readonly valueThreshold: number;
  /**
   * `value_log_file_size`: a compaction closes a value file at this size. A flush always puts its
   * values in a single file.
   */
  readonly valueFileBytes: number;
}

const KIB = 1024;
const MIB = 1024 * KIB;

export const DEFAULT_LSM_CONFIG: LsmConfig = {
  memtableBytes: 64 * MIB,
  memtableLogBytes: 32 * MIB,
  memtableAgeMs: 5 * 60_000,
  numMemtables: 5,
  blockBytes: 16 * KIB,
  blockCacheBytes: 64 * MIB,
  poolBytes: 0,
  indexCacheBytes: 128 * MIB,
  levelZeroSegments: 5,
  levelSizeMultiplier: 10,
  compactors: 1,
  segmentBytes: 32 * MIB,
  compression: Compression.zstd,
  valueThreshold: KIB,
  valueFileBytes: 64 * MIB,
};

/** The defaults with `overrides`. Throws `InvariantError` if a value is out of range. */
export function lsmConfig(overrides: Partial<LsmConfig> = {}): LsmConfig {
  const config = { ...DEFAULT_LSM_CONFIG, ...overrides };
  const isIntegerBetween = (value: number, min: number, max: number): boolean =>
    Number.isSafeInteger(value) && value >= min && value <= max;
  assert(isIntegerBetween(config.memtableBytes, 1, 1024 * MIB), 'memtable_size out of range');
  assert(
    isIntegerBetween(config.memtableLogBytes, 1, 1024 * MIB),
    'memtable log bytes out of range',
  );
  assert(isIntegerBetween(config.memtableAgeMs, 1, 24 * 3_600_000), 'memtable age out of range');
  assert(isIntegerBetween(config.numMemtables, 1, 64), 'num_memtables out of range');
  assert(isIntegerBetween(config.blockBytes, 1, 16 * MIB), 'block_size out of range');
  assert(
    isIntegerBetween(config.blockCacheBytes, 0, Number.MAX_SAFE_INTEGER),
    'block_cache_size out of range',
  );
  assert(isIntegerBetween(config.poolBytes, 0, Number.MAX_SAFE_INTEGER), 'pool size out of range');
  assert(
    isIntegerBetween(config.indexCacheBytes, 0, Number.MAX_SAFE_INTEGER),
    'index_cache_size out of range',
  );
  assert(isIntegerBetween(config.levelZeroSegments, 1, 64), 'num_level_zero_tables out of range');
  assert(
    isIntegerBetween(config.levelSizeMultiplier, 2, 100),
    'level_size_multiplier out of range',
  );
  assert(isIntegerBetween(config.compactors, 1, 16), 'num_compactors out of range');
  assert(isIntegerBetween(config.segmentBytes, 1, 1024 * MIB), 'segment size out of range');
  assert(isIntegerBetween(config.valueThreshold, 1, 2 ** 31), 'value_threshold out of range');
  assert(
    isIntegerBetween(config.valueFileBytes, 1, 1024 * MIB),
    'value_log_file_size out of range',
  );
  return config;
}
