/**
 * Counts the memory of the windows that the watches of one thread hold. Equal windows are
 * kept and counted once, however many watches hold them.
 *
 * Invariants
 *   1. All windows together stay within the limit, and those of a guest or a person within its share.
 *   2. A watch that opens leaves a quarter of both free, so that open watches can move on to their
 *      next window while others still hold the former one.
 */
import { type Failure, failure } from '@kvstore/contract';
import { assert, type Share } from '@kvstore/std';
import type { Window } from './window.ts';

const OPENING_FRACTION = 3 / 4;
const RETRY_AFTER_MS = 5_000;
const REMEDY = 'Lower the limit, close some watches, or give the gateway more memory.';

export interface WindowHold {
  readonly kind: 'hold';
  readonly window: Window;
  /** Call it once. */
  release(): void;
}

interface Holder {
  readonly share: Share | undefined;
  readonly isOpening: boolean;
}

export class WindowMemory {
  readonly #bytesMax: number;
  readonly #all = new HeldWindows();
  readonly #byOwner = new Map<string, HeldWindows>();

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#all.bytes;
  }

  /** If an equal window is held already, the hold has that one in place of `wanted`. */
  hold(wanted: Window, { share, isOpening }: Holder): WindowHold | Failure {
    const window = this.#all.find(wanted) ?? wanted;
    const bytesMax = this.#bytesMax * (isOpening ? OPENING_FRACTION : 1);
    const own = share && (this.#byOwner.get(share.owner) ?? new HeldWindows());
    if (share !== undefined && own?.fits(window, bytesMax * share.fraction) === false) {
      const kibibytes = Math.floor((bytesMax * share.fraction) / 1024);
      const detail = `${share.owner} may have at most ${kibibytes} KiB of keys in watches with a limit at this gateway. ${REMEDY}`;
      return failure('RATE_LIMITED', detail, { retryAfterMs: RETRY_AFTER_MS });
    }
    if (window.bytes > bytesMax && this.#all.find(window) === undefined) {
      const limit = Math.floor(bytesMax);
      const detail = `The keys within the limit of this watch need more than ${limit} bytes, which is all that this gateway has for them. Lower the limit, or give the gateway more memory.`;
      return failure('VALUE_TOO_LARGE', detail, { extra: { limit } });
    }
    if (!this.#all.fits(window, bytesMax)) {
      const detail = `The keys of watches with a limit use all the memory that this gateway has for them. ${REMEDY}`;
      return failure('OVERLOADED', detail, { retryAfterMs: RETRY_AFTER_MS });
    }
    this.#all.add(window);
    own?.add(window);
    if (share !== undefined && own !== undefined) this.#byOwner.set(share.owner, own);
    return { kind: 'hold', window, release: () => this.#release(window, share) };
  }

  #release(window: Window, share: Share | undefined): void {
    this.#all.remove(window);
    if (share === undefined) return;
    const own = this.#byOwner.get(share.owner);
    own?.remove(window);
    if (own?.bytes === 0) this.#byOwner.delete(share.owner);
  }
}

class HeldWindows {
  bytes = 0;
  readonly #byDigest = new Map<string, { readonly window: Window; holders: number }>();

  find({ digest }: Window): Window | undefined {
    return this.#byDigest.get(digest)?.window;
  }

  fits(window: Window, bytesMax: number): boolean {
    return this.#byDigest.has(window.digest) || this.bytes + window.bytes <= bytesMax;
  }

  add(window: Window): void {
    const held = this.#byDigest.get(window.digest);
    if (held === undefined) {
      this.#byDigest.set(window.digest, { window, holders: 1 });
      this.bytes += window.bytes;
    } else held.holders += 1;
  }

  remove(window: Window): void {
    const held = this.#byDigest.get(window.digest);
    assert(held !== undefined, 'a window was released twice');
    held.holders -= 1;
    if (held.holders > 0) return;
    this.#byDigest.delete(window.digest);
    this.bytes -= window.bytes;
  }
}
