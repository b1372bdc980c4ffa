/** Compares positions in the direction of a walk, to which "near", "far", "before" and "past" refer. */
import { compareBytes } from '@kvstore/std';
import type { PairView } from '../keys/ordered-store.ts';
import type { DeadRange } from './dead-ranges.ts';
import { boundaryAfter, boundaryBefore } from './key-boundary.ts';

export interface WalkBounds {
  /** Boundaries (`key-boundary.ts`): they must not divide the versions of a key. */
  readonly from: Uint8Array;
  readonly to: Uint8Array;
  readonly reverse: boolean;
}

export type KeyView = Pick<PairView, 'key' | 'keyLength'>;

export class WalkDirection {
  readonly reverse: boolean;
  /** The boundary at which the walk ends. */
  readonly end: Uint8Array;

  constructor({ from, to, reverse }: WalkBounds) {
    this.reverse = reverse;
    this.end = reverse ? from : to;
  }

  hasReached(position: Uint8Array, range: DeadRange): boolean {
    return !this.isBefore(position, this.nearEnd(range));
  }

  isBefore(a: Uint8Array, b: Uint8Array): boolean {
    return this.reverse ? compareBytes(a, b) > 0 : compareBytes(a, b) < 0;
  }

  nearEnd({ from, to }: DeadRange): Uint8Array {
    return this.reverse ? to : from;
  }

  farEnd({ from, to }: DeadRange): Uint8Array {
    return this.reverse ? from : to;
  }

  boundaryBefore({ key, keyLength }: KeyView): Uint8Array {
    return this.reverse ? boundaryAfter(key, keyLength) : boundaryBefore(key, keyLength);
  }

  boundaryPast({ key, keyLength }: KeyView): Uint8Array {
    return this.reverse ? boundaryBefore(key, keyLength) : boundaryAfter(key, keyLength);
  }

  /** Copies the boundaries, because either may belong to the caller of the walk. */
  between(near: Uint8Array, far: Uint8Array): Pick<DeadRange, 'from' | 'to'> {
    const [from, to] = this.reverse ? [far, near] : [near, far];
    return { from: new Uint8Array(from), to: new Uint8Array(to) };
  }
}
