/**
 * Tracks the segments that are still needed though the manifest no longer lists them. Scans that
 * began before a compaction, and snapshots that other storages read, hold the levels of that
 * moment. A segment is closed and its file removed once no held `Levels` object contains it.
 */
import { assert } from '@kvstore/std';
import type { SegmentReader } from '../segment/segment-reader.ts';
import type { Levels } from './levels.ts';

export class SegmentHolds {
  readonly #holdCounts = new Map<Levels, number>();
  readonly #retired = new Set<SegmentReader>();
  readonly #free: (segments: readonly SegmentReader[]) => void;

  /** `free` is called with segments that nothing needs any more, once for each. */
  constructor(free: (segments: readonly SegmentReader[]) => void) {
    this.#free = free;
  }

  hold(levels: Levels): void {
    this.#holdCounts.set(levels, (this.#holdCounts.get(levels) ?? 0) + 1);
  }

  release(levels: Levels): void {
    const count = this.#holdCounts.get(levels);
    assert(count !== undefined, 'levels are released more often than held');
    if (count > 1) {
      this.#holdCounts.set(levels, count - 1);
      return;
    }
    this.#holdCounts.delete(levels);
    if (this.#retired.size > 0) this.#sweep();
  }

  /** Called when the manifest no longer lists these segments. */
  retire(segments: readonly SegmentReader[]): void {
    for (const segment of segments) this.#retired.add(segment);
    this.#sweep();
  }

  /** Segments that are still held though the manifest no longer lists them. */
  get retired(): Iterable<SegmentReader> {
    return this.#retired;
  }

  #sweep(): void {
    const needed = new Set([...this.#holdCounts.keys()].flatMap((levels) => [...levels.all()]));
    const free = [...this.#retired].filter((segment) => !needed.has(segment));
    for (const segment of free) this.#retired.delete(segment);
    if (free.length > 0) this.#free(free);
  }
}
