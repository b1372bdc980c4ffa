/**
 * The part of a `RangeSkipper` for a walk of the distant past. One later removal makes a whole dead
 * range useless to such a walk. So it records, in a cache of their own, the runs of keys that were
 * already removed at its revision, and skips those that earlier walks have recorded.
 *
 * Invariant: a run covers only what the walk has read without a jump.
 */
import type { Revision } from '@kvstore/std';
import type { DeadRange, DeadRanges } from './dead-ranges.ts';
import type { KeyView, WalkDirection } from './walk-direction.ts';

interface Run {
  readonly start: Uint8Array;
  keys: number;
  since: number;
}

export class PastSkipper {
  readonly #ranges: DeadRanges;
  readonly #direction: WalkDirection;
  readonly #revision: Revision;
  #run: Run | undefined;

  constructor(ranges: DeadRanges, direction: WalkDirection, revision: Revision) {
    this.#ranges = ranges;
    this.#direction = direction;
    this.#revision = revision;
  }

  get isIdle(): boolean {
    return this.#run === undefined;
  }

  /** Reports a key whose newest version is a tombstone. Returns the position to jump to, if any. */
  passRemoved(key: KeyView, removedAt: Revision): Uint8Array | undefined {
    if (removedAt > this.#revision) {
      this.endRun(key);
      return undefined;
    }
    const range = this.#skippableRangeAround(key);
    if (range !== undefined) {
      this.#recordRun(this.#direction.nearEnd(range));
      return this.#direction.farEnd(range);
    }
    this.#run ??= { start: this.#direction.boundaryBefore(key), keys: 0, since: 0 };
    this.#run.keys += 1;
    this.#run.since = Math.max(this.#run.since, removedAt);
    return undefined;
  }

  /** Ends the run before the key `next`, or else at the end of the bounds. */
  endRun(next: KeyView | undefined): void {
    if (this.isIdle) return;
    this.#recordRun(next ? this.#direction.boundaryBefore(next) : this.#direction.end);
  }

  /** Must be called when the walk jumps. */
  dropRun(): void {
    this.#run = undefined;
  }

  #skippableRangeAround({ key, keyLength }: KeyView): DeadRange | undefined {
    const versionKey = key.subarray(0, keyLength);
    const range = this.#ranges.ahead(versionKey, this.#direction.reverse);
    if (range === undefined || range.since > this.#revision) return undefined;
    return this.#direction.hasReached(versionKey, range) ? range : undefined;
  }

  #recordRun(end: Uint8Array): void {
    const run = this.#run;
    this.dropRun();
    if (run === undefined || run.keys < this.#ranges.limits.keysMin) return;
    const { from, to } = this.#direction.between(run.start, end);
    this.#ranges.addApart({ from, to, since: run.since, keys: run.keys });
  }
}
