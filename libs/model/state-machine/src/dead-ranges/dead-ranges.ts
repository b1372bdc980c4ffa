/**
 * A bounded cache of the key ranges that hold only removed keys (ADR 44). Walks add the ranges that
 * they have passed. A new value splits its range, and its removal joins the parts again.
 *
 * Invariants
 *   1. The newest version of every stored key in a range is a tombstone at or below its `since`.
 *   2. The ranges are sorted, and do not overlap. Only those of `addApart` touch.
 *   3. Forgetting a range, or a part of it, costs only time.
 */
import { compareBytes } from '@kvstore/std';
import { isSameUserKey, revisionOf, versionPrefixLength } from '../keys/ordered-keys.ts';
import type { OrderedStore } from '../keys/ordered-store.ts';
import type { SystemState } from '../system-state.ts';
import { boundaryAfter, boundaryBefore } from './key-boundary.ts';

export interface DeadRange {
  /** `from` and `to` are boundaries (`key-boundary.ts`). */
  readonly from: Uint8Array;
  readonly to: Uint8Array;
  /** No key of the range was written after this revision. */
  readonly since: number;
  /** An estimate of the number of removed keys. */
  readonly keys: number;
}

export interface DeadRangeLimits {
  /** A range with fewer keys is not worth a seek. */
  readonly keysMin: number;
  readonly bytesMax: number;
}

/** The memory of a range, excluding the bytes of its boundaries. */
const RANGE_BYTES = 480;

export class DeadRanges {
  readonly limits: DeadRangeLimits;
  readonly #store: OrderedStore;
  readonly #state: Pick<SystemState, 'watermark'>;
  #ranges: DeadRange[] = [];
  #bytes = 0;

  constructor(store: OrderedStore, state: Pick<SystemState, 'watermark'>, limits: DeadRangeLimits) {
    this.#store = store;
    this.#state = state;
    this.limits = limits;
  }

  /** The range that a walk from `position` is in, or else the next one in its direction. */
  ahead(position: Uint8Array, reverse: boolean): DeadRange | undefined {
    const index = this.#firstEndingAfter(position);
    const range = this.#ranges.at(index);
    if (!reverse || (range && compareBytes(range.from, position) < 0)) return range;
    return this.#before(index);
  }

  /** Joins the range with those that it overlaps or touches. Keeps its boundaries without a copy. */
  add(added: DeadRange): void {
    let first = this.#firstEndingAfter(added.from);
    const previous = this.#before(first);
    if (previous && compareBytes(previous.to, added.from) === 0) first -= 1;
    let joined = added;
    let end = first;
    for (; end < this.#ranges.length; end++) {
      const range = this.#ranges[end] as DeadRange;
      if (compareBytes(range.from, added.to) > 0) break;
      joined = unionOf(joined, range);
    }
    this.#replace(first, end - first, [joined]);
  }

  /**
   * Adds the range in place of those that it overlaps. It keeps its own `since`, so it may touch
   * others. A cache that is filled in this way is not given removals.
   */
  addApart(added: DeadRange): void {
    const first = this.#firstEndingAfter(added.from);
    let end = first;
    while (end < this.#ranges.length) {
      if (compareBytes((this.#ranges[end] as DeadRange).from, added.to) >= 0) break;
      end += 1;
    }
    this.#replace(first, end - first, [added]);
  }

  /** Must be called for every value that is written. */
  recordValue(versionKey: Uint8Array): void {
    const index = this.#firstEndingAfter(versionKey);
    const range = this.#ranges.at(index);
    if (range === undefined || compareBytes(range.from, versionKey) > 0) return;
    const { from, to, since } = range;
    const keys = range.keys / 2;
    const parts = [
      this.#worthKeeping({ from, to: boundaryBefore(versionKey), since, keys }),
      this.#worthKeeping({ from: boundaryAfter(versionKey), to, since, keys }),
    ].filter((part) => part !== undefined);
    this.#replace(index, 1, parts);
  }

  /** Must be called for every tombstone that is written. */
  recordRemoval(versionKey: Uint8Array): void {
    const index = this.#firstEndingAfter(versionKey);
    const previous = this.#before(index);
    const next = this.#ranges.at(index);
    const touchesRange =
      (previous && isSameUserKey(previous.to, versionKey)) ||
      (next && (isSameUserKey(next.from, versionKey) || compareBytes(next.from, versionKey) < 0));
    if (!touchesRange) return;
    this.add({
      from: boundaryBefore(versionKey),
      to: boundaryAfter(versionKey),
      since: revisionOf(versionKey),
      keys: 1,
    });
  }

  /**
   * A split only guesses how the keys are divided, so the store is asked before a part is dropped
   * as too small. A part that stays shrinks to its stored keys. Otherwise each of a series of
   * ascending or descending puts would split it again.
   */
  #worthKeeping(part: DeadRange): DeadRange | undefined {
    const { keysMin } = this.limits;
    const { from, to, since } = part;
    if (compareBytes(from, to) >= 0) return undefined;
    if (part.keys >= keysMin) return part;
    let first: Uint8Array | undefined;
    let keys = 0;
    for (const { key } of this.#store.scan({ from, to, unwantedAfter: versionPrefixLength })) {
      first ??= boundaryBefore(key);
      keys += 1;
      if (keys === keysMin) break;
    }
    if (first === undefined || keys < keysMin) return undefined;
    const [last] = this.#store.scan({ from, to, reverse: true });
    return last && { from: first, to: boundaryAfter(last.key), since, keys };
  }

  #replace(index: number, count: number, ranges: readonly DeadRange[]): void {
    for (const old of this.#ranges.splice(index, count, ...ranges)) this.#bytes -= bytesOf(old);
    for (const range of ranges) this.#bytes += bytesOf(range);
    if (this.#bytes > this.limits.bytesMax) this.#evict();
  }

  /** Frees a quarter of the cache: first the ranges that merges may drop, then the smallest. */
  #evict(): void {
    const { watermark } = this.#state;
    const worthOf = ({ since, keys }: DeadRange): number => (since > watermark ? keys : 0);
    const evicted = new Set<DeadRange>();
    for (const range of this.#ranges.toSorted((a, b) => worthOf(a) - worthOf(b))) {
      if (this.#bytes <= 0.75 * this.limits.bytesMax) break;
      evicted.add(range);
      this.#bytes -= bytesOf(range);
    }
    this.#ranges = this.#ranges.filter((range) => !evicted.has(range));
  }

  #before(index: number): DeadRange | undefined {
    return index === 0 ? undefined : this.#ranges[index - 1];
  }

  #firstEndingAfter(position: Uint8Array): number {
    let low = 0;
    let high = this.#ranges.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareBytes((this.#ranges[middle] as DeadRange).to, position) > 0) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}

function unionOf(a: DeadRange, b: DeadRange): DeadRange {
  return {
    from: compareBytes(a.from, b.from) < 0 ? a.from : b.from,
    to: compareBytes(a.to, b.to) > 0 ? a.to : b.to,
    since: Math.max(a.since, b.since),
    keys: a.keys + b.keys,
  };
}

function bytesOf({ from, to }: DeadRange): number {
  return RANGE_BYTES + from.length + to.length;
}
