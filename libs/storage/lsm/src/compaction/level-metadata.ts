/**
 * Answers the compaction picker's questions from segment metadata: how large segments are, which of
 * them overlap, and which must stay together.
 *
 * Each version of a user key is stored under that key plus a revision, so the versions may span two
 * segments. To find such overlaps, keys are compared by their stem: the key without the revision. A
 * "clean cut" is a boundary between segments that does not split the versions of one user key.
 *
 * The store also has change records (entries of the change log), which sort after all other keys. A
 * segment of level 0 may mix them with other keys. In deeper levels they have segments of their
 * own.
 */
import { compareBytes } from '@kvstore/std';
import { REVISION_BYTES } from '../history-keys.ts';
import type { KeyRules } from '../key-rules.ts';
import type { SegmentMetadata } from '../segment/segment-metadata.ts';
import { LEVEL_MAX } from '../version/manifest-edit.ts';

/**
 * The deepest level, which has the highest number and the oldest data. The levels above it come
 * into use as the store grows.
 */
export const LOWEST_LEVEL = LEVEL_MAX;

export type Segments = readonly SegmentMetadata[];

/**
 * A snapshot of the levels. Methods that take a `level` see only the segments of that level that
 * can be merged (the field `mergeable`), and their indexes refer to that list.
 */
export class LevelMetadata {
  readonly all: readonly Segments[];
  /**
   * The segments that take part in merges, by level. Excludes segments that hold only change
   * records. Those segments need no merging: each change record is written once and never updated,
   * so no other segment has the same key, even if the key ranges overlap.
   */
  readonly mergeable: readonly Segments[];
  readonly #keyRules: KeyRules;

  constructor(all: readonly Segments[], keyRules: KeyRules) {
    this.all = all;
    this.mergeable = all.map((segments) =>
      segments.filter((segment) => !hasOnlyChanges(segment, keyRules)),
    );
    this.#keyRules = keyRules;
  }

  /**
   * About how many bytes a merge has to handle. Files of deeper levels are compressed, so file
   * sizes alone would understate the work.
   */
  mergeBytesOf(segments: Segments): number {
    let sum = 0;
    for (const { bytes, rawBytes } of segments) sum += Math.max(bytes, rawBytes);
    return sum;
  }

  /** Like `mergeBytesOf`, plus the referenced values in value files, which a merge does not copy. */
  bytesWithValuesOf(segments: Segments): number {
    let sum = this.mergeBytesOf(segments);
    for (const { values } of segments) for (const { bytes } of values) sum += bytes;
    return sum;
  }

  /** The next deeper non-empty level, or else the lowest level. */
  nextLevelInUse(level: number): number {
    let next = level + 1;
    while (next < LOWEST_LEVEL && this.#mergeableIn(next).length === 0) next += 1;
    return next;
  }

  /**
   * Returns the segments in `level` that overlap the key range of `segments`. The result is
   * extended to a clean cut.
   */
  overlappingSegments(level: number, segments: Segments): Segments {
    const levelSegments = this.#mergeableIn(level);
    const { first, last } = this.#stemRangeOf(segments);
    // The segments before `begin` lie wholly before the range, and those from `end` on after it.
    const begin = countWhile(
      levelSegments,
      (other) => compareBytes(this.#stem(other.lastKey), first) < 0,
    );
    const end = countWhile(
      levelSegments,
      (other) => compareBytes(this.#stem(other.firstKey), last) <= 0,
    );
    return begin >= end ? [] : levelSegments.slice(begin, this.#cleanCut(levelSegments, end));
  }

  /**
   * Adjacent segments from `begin` that total at least `wantedBytes` if possible, extended to a clean
   * cut.
   */
  runOfSize(level: number, begin: number, wantedBytes: number): Segments {
    const segments = this.#mergeableIn(level);
    let end = begin;
    let bytes = 0;
    while (end < segments.length) {
      bytes += this.mergeBytesOf(segments.slice(end, end + 1));
      end += 1;
      if (bytes >= wantedBytes) break;
    }
    return this.runToCleanCut(level, begin, end);
  }

  /** The segments from `begin` to `end`, and those after them up to a clean cut. */
  runToCleanCut(level: number, begin: number, end: number): Segments {
    const segments = this.#mergeableIn(level);
    return segments.slice(begin, this.#cleanCut(segments, end));
  }

  /** The index of the first segment that begins after `key`. Wraps around to 0 if there is none. */
  indexAfter(level: number, key: Uint8Array | undefined): number {
    const segments = this.#mergeableIn(level);
    if (key === undefined) return 0;
    const index = countWhile(segments, ({ firstKey }) => compareBytes(firstKey, key) <= 0);
    return index === segments.length ? 0 : index;
  }

  /** Whether no level deeper than `level` has keys within the key range of `segments`. */
  isLowest(level: number, segments: Segments): boolean {
    for (let deeper = level + 1; deeper <= LOWEST_LEVEL; deeper++) {
      if (this.overlappingSegments(deeper, segments).length > 0) return false;
    }
    return true;
  }

  /** Whether the segments can be stored in `level` as they are. */
  canMoveUnchanged(level: number, segments: Segments): boolean {
    if (this.overlappingSegments(level, segments).length > 0) return false;
    // Only a merge separates change records from other keys, as the deeper levels require.
    if (segments.some((segment) => endsWithChanges(segment, this.#keyRules))) return false;
    // The segments must not overlap each other either. Only level 0 allows that.
    const ranges = segments.map((segment) => this.#stemRangeOf([segment]));
    ranges.sort((a, b) => compareBytes(a.first, b.first));
    let last: Uint8Array | undefined;
    for (const range of ranges) {
      if (last !== undefined && compareBytes(last, range.first) >= 0) return false;
      last = range.last;
    }
    return true;
  }

  #mergeableIn(level: number): Segments {
    return this.mergeable[level] ?? [];
  }

  /** Returns a clean cut: the first index from `end` on that does not split the versions of a user key. */
  #cleanCut(segments: Segments, end: number): number {
    let cut = end;
    for (; cut > 0 && cut < segments.length; cut++) {
      const { lastKey } = segments[cut - 1] as SegmentMetadata;
      const { firstKey } = segments[cut] as SegmentMetadata;
      if (compareBytes(this.#stem(lastKey), this.#stem(firstKey)) !== 0) break;
    }
    return cut;
  }

  #stemRangeOf(segments: Segments): { readonly first: Uint8Array; readonly last: Uint8Array } {
    const firsts = segments.map(({ firstKey }) => this.#stem(firstKey));
    const lasts = segments.map(({ lastKey }) => this.#stem(lastKey));
    return {
      first: firsts.reduce((least, key) => (compareBytes(key, least) < 0 ? key : least)),
      last: lasts.reduce((greatest, key) => (compareBytes(key, greatest) > 0 ? key : greatest)),
    };
  }

  #stem(key: Uint8Array): Uint8Array {
    return stemOf(key, this.#keyRules);
  }
}

/**
 * Removes the revision from a version key, and returns other keys unchanged. The first byte of a
 * key gives its kind: `versions.begins` for a version, and `changes.begins` for a change record.
 */
export function stemOf(key: Uint8Array, { history }: KeyRules): Uint8Array {
  if (history === undefined || key[0] !== history.versions.begins) return key;
  return key.subarray(0, Math.max(1, key.length - REVISION_BYTES));
}

export function hasOnlyChanges(segment: SegmentMetadata, keyRules: KeyRules): boolean {
  return (
    segment.firstKey[0] === keyRules.history?.changes.begins && endsWithChanges(segment, keyRules)
  );
}

/** Change records sort after all other keys, so this also tells whether the segment has any. */
function endsWithChanges({ lastKey }: SegmentMetadata, { history }: KeyRules): boolean {
  return history !== undefined && lastKey[0] === history.changes.begins;
}

/**
 * Counts the leading segments that satisfy `predicate`, by binary search. No later segment may
 * satisfy it.
 */
function countWhile(segments: Segments, predicate: (segment: SegmentMetadata) => boolean): number {
  let [from, to] = [0, segments.length];
  while (from < to) {
    const middle = (from + to) >>> 1;
    if (predicate(segments[middle] as SegmentMetadata)) from = middle + 1;
    else to = middle;
  }
  return from;
}
