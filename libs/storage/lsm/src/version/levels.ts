/**
 * The live segments by level, as one immutable value, and a cursor over one of the deeper levels.
 *
 * Invariants
 *   1. Level 0 is ordered from the newest segment to the oldest. Its segments may overlap.
 *   2. Each deeper level is a run: its segments are in key order and do not overlap.
 *   3. If a key is in two levels, the upper level has the newer write.
 */
import { assert, compareBytes, prefixEnd } from '@kvstore/std';
import { CursorEntry } from '../cursor-entry.ts';
import type { Cursor } from '../cursor.ts';
import type { MergeBounds } from '../merge-cursor.ts';
import type { PrefixHash } from '../segment/bloom-filter.ts';
import { VALUE_LEVEL } from '../segment/segment-metadata.ts';
import type { SegmentReader } from '../segment/segment-reader.ts';
import { LEVEL_MAX } from './manifest-edit.ts';

/** Level 0 and six runs, like Pebble. */
export const LEVELS_MAX = LEVEL_MAX + 1;

/** Segments in key order that do not overlap. */
export type Run = readonly SegmentReader[];

export class Levels {
  readonly levelZero: readonly SegmentReader[];
  /** The deeper levels that have segments, from the upper to the lower ones. */
  readonly runs: readonly Run[];
  /**
   * The files that hold large values. They belong to no level: reads reach them through the
   * segments that refer to them.
   */
  readonly valueFiles: readonly SegmentReader[];

  /** Throws `InvariantError` if segments of a deeper level overlap. */
  constructor(segments: Iterable<SegmentReader>) {
    const levels = Array.from({ length: LEVELS_MAX }, (): SegmentReader[] => []);
    const valueFiles: SegmentReader[] = [];
    for (const segment of segments) {
      const { level: levelNumber } = segment.metadata;
      const level = levelNumber === VALUE_LEVEL ? valueFiles : levels[levelNumber];
      assert(level !== undefined, 'a segment must be on a level that exists');
      level.push(segment);
    }
    const [zero, ...runs] = levels as [SegmentReader[], ...SegmentReader[][]];
    this.levelZero = zero.sort((a, b) => b.metadata.id - a.metadata.id);
    this.runs = runs.filter(({ length }) => length > 0).map(toSortedRun);
    this.valueFiles = valueFiles;
  }

  get isEmpty(): boolean {
    return this.levelZero.length === 0 && this.runs.length === 0;
  }

  /** The room that the indexes and filters in use need in their cache. */
  get neededCacheBytes(): number {
    let bytes = 0;
    for (const segment of this.all()) bytes += segment.neededCacheBytes;
    return bytes;
  }

  *all(): Iterable<SegmentReader> {
    yield* this.levelZero;
    for (const run of this.runs) yield* run;
    yield* this.valueFiles;
  }

  /**
   * Returns new levels without `removed` and with `added`. A segment that moves to another level is
   * passed in both arguments.
   */
  withChanges(removed: ReadonlySet<SegmentReader>, added: readonly SegmentReader[]): Levels {
    return new Levels([...[...this.all()].filter((segment) => !removed.has(segment)), ...added]);
  }
}

function toSortedRun(run: readonly SegmentReader[]): Run {
  const sorted = run.toSorted((a, b) => compareBytes(a.metadata.firstKey, b.metadata.firstKey));
  for (let at = 1; at < sorted.length; at++) {
    const [before, after] = [sorted[at - 1], sorted[at]] as [SegmentReader, SegmentReader];
    const isDisjoint = compareBytes(before.metadata.lastKey, after.metadata.firstKey) < 0;
    assert(isDisjoint, 'segments of a deeper level overlap');
  }
  return sorted;
}

/** The index of the first segment whose last key is at or after `key`. */
export function indexAtOrAfter(run: Run, key: Uint8Array): number {
  let low = 0;
  let high = run.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const { lastKey } = (run[middle] as SegmentReader).metadata;
    if (compareBytes(lastKey, key) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The index of the last segment whose first key is below `key`, or -1. */
function indexBelow(run: Run, key: Uint8Array): number {
  const index = indexAtOrAfter(run, key);
  const segment = run[index];
  const startsBelowKey = segment !== undefined && compareBytes(segment.metadata.firstKey, key) < 0;
  return startsBelowKey ? index : index - 1;
}

export interface CursorBounds extends MergeBounds {
  /**
   * The hash with which Bloom filters can rule out segments. Set only if all keys within the bounds
   * share the prefix that the filters cover.
   */
  readonly prefix: PrefixHash | undefined;
}

/** Moves through a run. It opens no block of a segment that is outside the bounds. */
export class RunCursor implements Cursor {
  /** The current entry. The cursor of each segment writes into this same object. */
  readonly entry = new CursorEntry();
  readonly #run: Run;
  readonly #bounds: CursorBounds;
  #index: number;
  #cursor: Cursor | undefined;

  constructor(run: Run, bounds: CursorBounds) {
    const { from, to, reverse } = bounds;
    this.#run = run;
    this.#bounds = bounds;
    if (!reverse) this.#index = indexAtOrAfter(run, from);
    else this.#index = to === undefined ? run.length - 1 : indexBelow(run, to);
    this.#open(from);
  }

  get done(): boolean {
    return this.#cursor === undefined;
  }

  /**
   * When ascending, a positive `skippedPrefixLength` skips all keys that share that many leading
   * bytes with the current key.
   */
  next(skippedPrefixLength = 0): void {
    const cursor = this.#cursor as Cursor;
    cursor.next(skippedPrefixLength);
    if (!cursor.done) return;
    const { from, reverse } = this.#bounds;
    if (reverse || skippedPrefixLength === 0) {
      this.#index += reverse ? -1 : 1;
      this.#open(from);
      return;
    }
    // Keys with the skipped prefix may continue in later segments, so seek past them all. `end` is
    // undefined if no key can sort after them.
    const end = prefixEnd(this.entry.key, skippedPrefixLength);
    this.#index = end === undefined ? this.#run.length : indexAtOrAfter(this.#run, end);
    this.#open(end ?? from);
  }

  /**
   * Opens the segment at the current index, or the next one that can have a key within the bounds.
   * If there is none, this cursor is `done`.
   */
  #open(from: Uint8Array): void {
    const { to, reverse, prefix } = this.#bounds;
    this.#cursor = undefined;
    for (;;) {
      const segment = this.#run[this.#index];
      if (segment === undefined || !segment.overlaps(from, to)) return;
      if (prefix === undefined || segment.mayContain(prefix)) {
        const cursor = reverse ? segment.descend(to, this.entry) : segment.ascend(from, this.entry);
        if (!cursor.done) {
          this.#cursor = cursor;
          return;
        }
      }
      this.#index += reverse ? -1 : 1;
    }
  }
}
