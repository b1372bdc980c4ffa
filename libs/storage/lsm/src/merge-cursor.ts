/**
 * Merges sorted cursors, one for each layer of the store, with a binary heap on (key, age). A `Run`
 * is a cursor in that heap. If several entries have the same key, only the newest is returned.
 * Tombstones are returned, too; the reader hides them.
 *
 * A cursor leaves the heap when it leaves the bounds. So all keys in the heap begin with the common
 * prefix of the bounds, and comparisons start after that. For example, every key between `user/a`
 * and `user/m` begins with `user/`.
 */
import type { CursorEntry } from './cursor-entry.ts';
import type { Cursor } from './cursor.ts';

export interface MergeBounds {
  /** The inclusive lower bound. */
  readonly from: Uint8Array;
  /** The exclusive upper bound, or undefined for none. */
  readonly to: Uint8Array | undefined;
  readonly reverse: boolean;
}

interface Run {
  /**
   * The cursor reuses one entry object for all its keys, so `entry` below is always the cursor's
   * current entry.
   */
  readonly cursor: Cursor;
  readonly entry: CursorEntry;
  /** 0 is the newest layer. */
  readonly age: number;
}

export class MergeCursor implements Cursor {
  readonly #heap: Run[] = [];
  readonly #reverse: boolean;
  /** The bound towards which the cursors move. */
  readonly #end: Uint8Array | undefined;
  /** Length of the common prefix of the bounds. */
  readonly #commonPrefixLength: number;

  /**
   * `cursors` are ordered from the newest layer to the oldest. Each must already be positioned at
   * the starting bound.
   */
  constructor(cursors: readonly Cursor[], { from, to, reverse }: MergeBounds) {
    this.#reverse = reverse;
    this.#end = reverse ? from : to;
    let common = 0;
    while (common < from.length && from[common] === to?.[common]) common++;
    this.#commonPrefixLength = common;
    for (let age = 0; age < cursors.length; age++) {
      const cursor = cursors[age] as Cursor;
      const run = { cursor, entry: cursor.entry, age };
      if (this.#isInBounds(run)) this.#heap.push(run);
    }
    // Build the heap, from the last parent up to the root.
    for (let i = (this.#heap.length >>> 1) - 1; i >= 0; i--) this.#siftDown(i);
  }

  get done(): boolean {
    return this.#heap.length === 0;
  }

  get entry(): CursorEntry {
    return (this.#heap[0] as Run).entry;
  }

  /**
   * Moves to the next key. If `skippedPrefixBytes` is positive, also skips all keys that share that
   * many leading bytes with the current key. A reverse merge ignores `skippedPrefixBytes`.
   */
  next(skippedPrefixBytes = 0): void {
    const skipLength = this.#reverse ? 0 : skippedPrefixBytes;
    // First advance the other runs that are on the current key. The heap's root goes last, because
    // it holds the key that they are compared with. Checking the root's children (indexes 1 and 2)
    // is enough, because the next entry in order is always one of them.
    for (;;) {
      if (this.#mustAdvance(1, skipLength)) this.#advance(1, skipLength);
      else if (this.#mustAdvance(2, skipLength)) this.#advance(2, skipLength);
      else break;
    }
    this.#advance(0, skipLength);
  }

  /**
   * Whether the run at `heapIndex` is on the current key, or on a key that is skipped along with it.
   */
  #mustAdvance(heapIndex: number, skippedPrefixBytes: number): boolean {
    if (heapIndex >= this.#heap.length) return false;
    const { key, keyLength } = this.entry;
    const { entry } = this.#heap[heapIndex] as Run;
    if (skippedPrefixBytes > 0) return entry.keyStartsWith(key, skippedPrefixBytes);
    return entry.keyLength === keyLength && entry.keyStartsWith(key, keyLength);
  }

  /**
   * Advances the run at `heapIndex`, and removes it from the heap if it leaves the bounds.
   * `heapIndex` must refer to the heap's root or one of its children, because the heap is only
   * repaired downwards.
   */
  #advance(heapIndex: number, skippedPrefixBytes: number): void {
    const heap = this.#heap;
    const run = heap[heapIndex] as Run;
    run.cursor.next(skippedPrefixBytes);
    if (!this.#isInBounds(run)) {
      // Fill the run's place with the heap's last run, unless this run was the last itself.
      const last = heap.pop() as Run;
      if (last === run) return;
      heap[heapIndex] = last;
    }
    this.#siftDown(heapIndex);
  }

  /** Whether the run is still in bounds: below `#end` when ascending, at or above it when descending. */
  #isInBounds({ cursor, entry }: Run): boolean {
    if (cursor.done) return false;
    const end = this.#end;
    if (end === undefined) return true;
    const order = entry.compareKey(end, end.length);
    return this.#reverse ? order >= 0 : order < 0;
  }

  #siftDown(start: number): void {
    const heap = this.#heap;
    const run = heap[start] as Run;
    let at = start;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && this.#sortsBefore(heap[child + 1] as Run, heap[child] as Run))
        child++;
      if (!this.#sortsBefore(heap[child] as Run, run)) break;
      heap[at] = heap[child] as Run;
      at = child;
    }
    heap[at] = run;
  }

  /**
   * Whether `a` comes first: the lower key when ascending, the higher key when descending, and the
   * newer layer if the keys are equal.
   */
  #sortsBefore(a: Run, b: Run): boolean {
    const order = a.entry.compareKey(b.entry.key, b.entry.keyLength, this.#commonPrefixLength);
    if (order === 0) return a.age < b.age;
    return this.#reverse ? order > 0 : order < 0;
  }
}
