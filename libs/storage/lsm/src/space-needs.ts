/** Estimates the disk space that the engine needs for its own work, from the metadata of its files. */
import { isPlain } from './compaction/reseal.ts';
import { type SegmentMetadata, VALUE_LEVEL } from './segment/segment-metadata.ts';

export interface FileNeeds {
  /** The most that one merge writes before its inputs are removed. */
  readonly mergeBytes: number;
  /** The history that the watermark has not passed. Counts only versions superseded in one segment. */
  readonly historyBytes: number;
}

/** In a large store, the picker's limits on the inputs keep a merge to about this many segments. */
const MERGED_SEGMENTS_MAX = 128;

export function fileNeeds(
  files: readonly SegmentMetadata[],
  watermark: number,
  segmentBytes: number,
): FileNeeds {
  let keyBytes = 0;
  let valueFileBytesMax = 0;
  let historyBytes = 0;
  for (const file of files) {
    if (file.level === VALUE_LEVEL) {
      valueFileBytesMax = Math.max(valueFileBytesMax, file.bytes);
    } else {
      keyBytes += file.bytes;
      if (file.newestRevision > watermark) historyBytes += file.historyBytes;
    }
  }
  // A merge copies no values, except the live ones of a worn file. Short of space, one file at a time is copied.
  const mergeBytes = Math.min(keyBytes, MERGED_SEGMENTS_MAX * segmentBytes) + valueFileBytesMax;
  return { mergeBytes, historyBytes };
}

/**
 * A plain value file is removed only when every segment that refers to it has been rewritten, so
 * all of them may exist twice. Segments are replaced one at a time.
 */
export function resealBytes(files: readonly SegmentMetadata[]): number {
  let valueBytes = 0;
  let segmentBytesMax = 0;
  for (const { level, bytes } of files.filter(isPlain)) {
    if (level === VALUE_LEVEL) valueBytes += bytes;
    else segmentBytesMax = Math.max(segmentBytesMax, bytes);
  }
  return valueBytes + segmentBytesMax;
}
