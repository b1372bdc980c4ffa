/**
 * The statistics that the LSM engine reports.
 *
 * Value files hold the large and superseded values that were moved out of segments. They are listed
 * as segments of the pseudo-level `VALUE_LEVEL`, which lies beyond the real levels.
 */
import type { CompactionStatistics } from './compaction/compactor.ts';
import type { WriteLimit } from './compaction/picker.ts';
import { referencedBytes, valueBytesOf } from './compaction/value-wear.ts';
import type { CacheStatistics } from './segment/byte-bounded-cache.ts';
import { type SegmentMetadata, VALUE_LEVEL } from './segment/segment-metadata.ts';
import { LEVELS_MAX } from './version/levels.ts';

export interface LevelSize {
  readonly segments: number;
  readonly bytes: number;
}

export interface ValueFileStatistics extends LevelSize {
  /** Size of the values, uncompressed. */
  readonly valueBytes: number;
  /** Size of the values that are still needed. */
  readonly neededBytes: number;
}

export interface LsmStatistics {
  readonly segments: number;
  readonly segmentBytes: number;
  readonly memtableBytes: number;
  readonly frozenMemtables: number;
  /** Size of all segments that were flushed since the engine was opened. */
  readonly flushedBytes: number;
  readonly compaction: CompactionStatistics;
  /** The segments of each level, from level 0 on. */
  readonly levels: readonly LevelSize[];
  readonly valueFiles: ValueFileStatistics;
  /** Whether writers wait for compactions. */
  readonly writeLimit: WriteLimit;
  readonly blockCache: CacheStatistics;
  /** The current size limit of the block cache, in bytes. */
  readonly blockCacheLimit: number;
  readonly indexCache: CacheStatistics;
  readonly indexCacheLimit: number;
  /** The size of the indexes and filters that reads have used since the store was opened. */
  readonly indexCacheNeeded: number;
  /** The error that is causing a flush retry, or that has stopped flushing. */
  readonly flushError: string | undefined;
  /** The error that is causing a compaction retry, or that has stopped compaction. */
  readonly compactionError: string | undefined;
}

export function levelSizes(segments: readonly SegmentMetadata[]): readonly LevelSize[] {
  const sizes = Array.from({ length: LEVELS_MAX }, () => ({ segments: 0, bytes: 0 }));
  for (const { level, bytes } of segments) {
    const size = sizes[level];
    // Skip value files.
    if (size === undefined) continue;
    size.segments += 1;
    size.bytes += bytes;
  }
  return sizes;
}

export function valueFileStatistics(segments: readonly SegmentMetadata[]): ValueFileStatistics {
  const files = segments.filter(({ level }) => level === VALUE_LEVEL);
  return {
    segments: files.length,
    bytes: files.reduce((sum, { bytes }) => sum + bytes, 0),
    valueBytes: files.reduce((sum, file) => sum + valueBytesOf(file), 0),
    neededBytes: [...referencedBytes(segments).values()].reduce((sum, bytes) => sum + bytes, 0),
  };
}
