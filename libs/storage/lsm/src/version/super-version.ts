/**
 * A super version (RocksDB's term) is an immutable list of the layers that a read searches: the
 * active memtable, the frozen memtables from newest to oldest, and the levels. The segments in
 * `levels.levelZero` may overlap. Each of `levels.runs` is a sorted list of segments that do not
 * overlap. A freeze, a flush or a compaction creates a new super version, and readers keep the one
 * that they have.
 *
 * Invariant: if a key is in two layers, the layer listed first has the newer write.
 */
import { assert, compareBytes, sharesPrefix } from '@kvstore/std';
import type { Cursor } from '../cursor.ts';
import type { Memtable } from '../memtable/memtable.ts';
import { MergeCursor } from '../merge-cursor.ts';
import { hashPrefix, type PrefixHash } from '../segment/bloom-filter.ts';
import type { SegmentReader } from '../segment/segment-reader.ts';
import type { FilterPrefixLength, Stored, ValueHead } from '../stored.ts';
import { type CursorBounds, type Levels, indexAtOrAfter, RunCursor } from './levels.ts';

export class SuperVersion {
  readonly active: Memtable;
  readonly frozen: readonly Memtable[];
  readonly levels: Levels;

  constructor(active: Memtable, frozen: readonly Memtable[], levels: Levels) {
    this.active = active;
    this.frozen = frozen;
    this.levels = levels;
  }

  /** The active memtable becomes the newest frozen one. */
  freeze(fresh: Memtable): SuperVersion {
    return new SuperVersion(fresh, [this.active, ...this.frozen], this.levels);
  }

  /** Drops the oldest frozen memtable, whose content is now in `levels`. */
  withFlushed(memtable: Memtable, levels: Levels): SuperVersion {
    assert(
      this.frozen.at(-1) === memtable,
      'memtables must be flushed in the order in which they were frozen',
    );
    return new SuperVersion(this.active, this.frozen.slice(0, -1), levels);
  }

  withActive(active: Memtable): SuperVersion {
    return new SuperVersion(active, this.frozen, this.levels);
  }

  withLevels(levels: Levels): SuperVersion {
    return new SuperVersion(this.active, this.frozen, levels);
  }

  /**
   * `filterPrefixLength` returns how many leading bytes of a key the Bloom filters cover, or 0 if
   * the key is in no filter.
   */
  find(key: Uint8Array, filterPrefixLength: FilterPrefixLength): Stored | undefined {
    const newest = this.active.find(key);
    if (newest !== undefined) return newest;
    for (const memtable of this.frozen) {
      const stored = memtable.find(key);
      if (stored !== undefined) return stored;
    }
    return this.levels.isEmpty ? undefined : this.#findInSegments(key, filterPrefixLength);
  }

  #findInSegments(key: Uint8Array, filterPrefixLength: FilterPrefixLength): Stored | undefined {
    const bloomBytes = filterPrefixLength(key);
    const bloomHash = bloomBytes === 0 ? undefined : hashPrefix(key, bloomBytes);
    for (const segment of this.levels.levelZero) {
      const stored = findIn(segment, key, bloomHash);
      if (stored !== undefined) return stored;
    }
    for (const run of this.levels.runs) {
      const segment = run[indexAtOrAfter(run, key)];
      const stored = segment && findIn(segment, key, bloomHash);
      if (stored !== undefined) return stored;
    }
    return undefined;
  }

  /**
   * Finds the first entry at or after `from` that starts with the first `prefixLength` bytes of
   * `from`. The search stops at the newest layer with a match. That is correct only if newer keys
   * sort first within the prefix, as the versions of a user key do.
   *
   * `bloomBytes` is how many leading bytes of `from` the Bloom filters cover, or 0. Memtables have
   * no filter, but index their keys by the same bytes. Only with `acceptsHead` can the result be a
   * `ValueHead`.
   */
  newest(
    from: Uint8Array,
    prefixLength: number,
    bloomBytes: number,
    acceptsHead = false,
  ): Stored | ValueHead | undefined {
    // A match may have only `prefixLength` bytes in common with `from`. A filter that covers more
    // bytes could wrongly rule that match out, so such a filter is not used (0).
    const usableBloomBytes = bloomBytes <= prefixLength ? bloomBytes : 0;
    const active = this.active.first(from, prefixLength, usableBloomBytes);
    if (active !== undefined) return active;
    for (const memtable of this.frozen) {
      const stored = memtable.first(from, prefixLength, usableBloomBytes);
      if (stored !== undefined) return stored;
    }
    if (this.levels.isEmpty) return undefined;
    const bloomHash = usableBloomBytes > 0 ? hashPrefix(from, usableBloomBytes) : undefined;
    for (const segment of this.levels.levelZero) {
      const stored = firstIn(segment, from, prefixLength, bloomHash, acceptsHead);
      if (stored !== undefined) return stored;
    }
    for (const run of this.levels.runs) {
      // Only one segment of a run can have the first key at or after `from`: the first segment
      // whose last key is not below `from`.
      const segment = run[indexAtOrAfter(run, from)];
      const stored = segment && firstIn(segment, from, prefixLength, bloomHash, acceptsHead);
      if (stored !== undefined) return stored;
    }
    return undefined;
  }

  /** The newest entry of every key within the bounds, including tombstones. */
  cursor(bounds: CursorBounds): Cursor {
    const { from, to, reverse, prefix: bloomHash } = bounds;
    const cursors: Cursor[] = [];
    for (const memtable of [this.active, ...this.frozen]) {
      cursors.push(reverse ? memtable.descend(to) : memtable.ascend(from));
    }
    for (const segment of this.levels.levelZero) {
      if (!segment.overlaps(from, to)) continue;
      if (bloomHash !== undefined && !segment.mayContain(bloomHash)) continue;
      cursors.push(reverse ? segment.descend(to) : segment.ascend(from));
    }
    for (const run of this.levels.runs) cursors.push(new RunCursor(run, bounds));
    return new MergeCursor(cursors, bounds);
  }
}

function findIn(
  segment: SegmentReader,
  key: Uint8Array,
  bloomHash: PrefixHash | undefined,
): Stored | undefined {
  if (!segment.covers(key)) return undefined;
  return bloomHash === undefined || segment.mayContain(bloomHash) ? segment.find(key) : undefined;
}

function firstIn(
  segment: SegmentReader,
  from: Uint8Array,
  prefixLength: number,
  bloomHash: PrefixHash | undefined,
  acceptsHead: boolean,
): Stored | ValueHead | undefined {
  const { firstKey, lastKey } = segment.metadata;
  if (compareBytes(lastKey, from) < 0) return undefined;
  // Skip a segment that begins after all keys with the prefix.
  if (compareBytes(firstKey, from) > 0 && !sharesPrefix(firstKey, from, prefixLength)) {
    return undefined;
  }
  if (bloomHash !== undefined && !segment.mayContain(bloomHash)) return undefined;
  return segment.first(from, prefixLength, acceptsHead);
}
