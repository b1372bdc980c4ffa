/**
 * Leads one `KeyWalk` past the known dead ranges, and records those that the walk discovers. The
 * walk reports each key that it has read. A "run" is a series of removed keys outside the known
 * ranges.
 *
 * Invariants
 *   1. A key is skipped only if its newest version is a tombstone at or below the walk's revision.
 *   2. A run covers only what the walk has read without a jump. Nothing is recorded when a walk is
 *      closed, so one that has failed leaves no wrong range.
 */
import { compareBytes, type Revision } from '@kvstore/std';
import type { PairCursor } from '../keys/ordered-store.ts';
import type { DeadRange } from './dead-ranges.ts';
import { enclosesOneKey } from './key-boundary.ts';
import { lookupCursor } from './lookup-cursor.ts';
import { PastSkipper } from './past-skipper.ts';
import type { TrackedStore } from './tracked-store.ts';
import { type KeyView, type WalkBounds, WalkDirection } from './walk-direction.ts';

export class RangeSkipper {
  readonly #store: TrackedStore;
  readonly #bounds: WalkBounds;
  readonly #direction: WalkDirection;
  readonly #revision: Revision;
  /** Set if the walk's revision is older than the list of recent removals. */
  readonly #past: PastSkipper | undefined;
  /** The range that the walk was in or approaching when it last looked. */
  #range: DeadRange | undefined;
  /** Where the walk continues after a key that `lookUpLoneKey` has found. */
  #pastLoneKey: Uint8Array | undefined;
  /** The keys ahead that were removed after the walk's revision, the nearest last. */
  #removedLater: Uint8Array[] | undefined;
  /** Where the current run begins. It may have no keys yet. */
  #runStart: Uint8Array | undefined;
  #runKeys = 0;
  #runSince = 0;
  /** A run that extends a known range is recorded however short it is. */
  #runExtendsRange = false;

  constructor(store: TrackedStore, bounds: WalkBounds, revision: Revision) {
    this.#store = store;
    this.#bounds = bounds;
    this.#direction = new WalkDirection(bounds);
    this.#revision = revision;
    if (!store.recentRemovals.hasAllAfter(revision))
      this.#past = new PastSkipper(store.pastRanges, this.#direction, revision);
  }

  /** While this is true, keys that are not removed need not be reported. */
  get isIdle(): boolean {
    return this.#runStart === undefined && this.#past?.isIdle !== false;
  }

  /** The walk jumps to `position`. Returns the boundary from which it has to read. */
  jumpTo(position: Uint8Array): Uint8Array {
    const range = this.#findRange(position);
    const skips =
      range !== undefined && this.#direction.hasReached(position, range) && this.#canSkip(range);
    const start = skips ? this.#skip(position, range) : position;
    if (skips) this.#findRange(start);
    this.#pastLoneKey = undefined;
    this.#past?.dropRun();
    this.#beginRun(start);
    this.#runExtendsRange = skips;
    return start;
  }

  /**
   * Takes the result of `jumpTo`. If only one key lies between it and the next range, as is usual
   * with random keys, may return a cursor over that key.
   */
  lookUpLoneKey(start: Uint8Array): PairCursor | undefined {
    if (this.#range === undefined) return undefined;
    const near = this.#direction.nearEnd(this.#range);
    const isLone = this.#bounds.reverse ? enclosesOneKey(near, start) : enclosesOneKey(start, near);
    if (
      !isLone ||
      !this.#direction.isBefore(start, near) ||
      this.#direction.isBefore(this.#direction.end, near)
    )
      return undefined;
    const cursor = lookupCursor(this.#store, start, this.#revision);
    if (cursor !== undefined) this.#pastLoneKey = near;
    return cursor;
  }

  /**
   * Reports a key. `removedAt` is the revision of its newest version, if that is known to be a
   * tombstone. Returns the position to which the walk must jump, if any.
   */
  pass(key: KeyView, removedAt: Revision | undefined): Uint8Array | undefined {
    if (this.#pastLoneKey !== undefined) return this.#pastLoneKey;
    if (removedAt !== undefined) {
      const target = this.#passRemoved(key, removedAt);
      if (target === undefined) return this.#past?.passRemoved(key, removedAt);
      this.#past?.endRun(key);
      return target;
    }
    // After a range, the next run begins directly past this key, which makes it a lone key.
    const followsRange = this.#isRunWorthRecording;
    this.endRun(key);
    if (followsRange) this.#beginRun(this.#direction.boundaryPast(key));
    return undefined;
  }

  /** Ends the run before the key `next`, or else at the end of the bounds. */
  endRun(next: KeyView | undefined): void {
    if (this.#isRunWorthRecording)
      this.#recordRun(next ? this.#direction.boundaryBefore(next) : this.#direction.end);
    this.#beginRun(undefined);
    this.#past?.endRun(next);
  }

  #passRemoved(key: KeyView, removedAt: Revision): Uint8Array | undefined {
    const range = this.#rangeAround(key);
    if (range === undefined) {
      this.#runStart ??= this.#direction.boundaryBefore(key);
      this.#runKeys += 1;
      this.#runSince = Math.max(this.#runSince, removedAt);
      return undefined;
    }
    this.#recordRun(this.#direction.nearEnd(range));
    this.#beginRun(undefined);
    // Keys that were removed later are often adjacent, and a step is cheaper than a jump.
    const shouldJump = removedAt <= this.#revision && this.#canSkip(range);
    return shouldJump ? this.#direction.boundaryPast(key) : undefined;
  }

  #rangeAround({ key, keyLength }: KeyView): DeadRange | undefined {
    let range = this.#range;
    if (range === undefined) return undefined;
    const versionKey = key.subarray(0, keyLength);
    if (!this.#direction.hasReached(versionKey, range)) return undefined;
    if (!this.#direction.isBefore(versionKey, this.#direction.farEnd(range)))
      range = this.#findRange(versionKey);
    return range && this.#direction.hasReached(versionKey, range) ? range : undefined;
  }

  #findRange(position: Uint8Array): DeadRange | undefined {
    this.#range = this.#store.deadRanges.ahead(position, this.#bounds.reverse);
    return this.#range;
  }

  #canSkip({ since }: DeadRange): boolean {
    return since <= this.#revision || this.#store.recentRemovals.hasAllAfter(this.#revision);
  }

  /** Skips to the end of the range, or to its next key that was removed after the walk's revision. */
  #skip(position: Uint8Array, range: DeadRange): Uint8Array {
    const far = this.#direction.farEnd(range);
    const key = range.since > this.#revision ? this.#nextRemovedLater(position) : undefined;
    if (key === undefined || this.#direction.isBefore(far, key)) return far;
    return this.#direction.boundaryBefore({ key, keyLength: key.length });
  }

  #nextRemovedLater(position: Uint8Array): Uint8Array | undefined {
    const { from, to, reverse } = this.#bounds;
    const keys = (this.#removedLater ??= this.#store.recentRemovals
      .after(this.#revision, from, to)
      .sort((a, b) => (reverse ? compareBytes(a, b) : compareBytes(b, a))));
    while (keys.length > 0 && this.#direction.isBefore(keys.at(-1) as Uint8Array, position))
      keys.pop();
    return keys.at(-1);
  }

  get #isRunWorthRecording(): boolean {
    return this.#runExtendsRange || this.#runKeys >= this.#store.deadRanges.limits.keysMin;
  }

  #beginRun(start: Uint8Array | undefined): void {
    this.#runStart = start;
    this.#runKeys = 0;
    this.#runSince = 0;
    this.#runExtendsRange = false;
  }

  #recordRun(end: Uint8Array): void {
    const start = this.#runStart;
    if (start === undefined || !this.#direction.isBefore(start, end)) return;
    const { from, to } = this.#direction.between(start, end);
    this.#store.deadRanges.add({ from, to, since: this.#runSince, keys: this.#runKeys });
  }
}
