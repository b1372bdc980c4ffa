/**
 * Counts the memory of the windows that the watches of one thread hold. A window counts once,
 * however many watches hold it.
 *
 * Invariants
 *   1. All windows together stay within the limit, and those of a guest or a person within its share.
 *   2. A watch that opens leaves a quarter of both free, so that open watches can move on to their
 *      next window while others still hold the former one.
 */
import { type Failure, failure } from '@kvstore/contract';
import type { Share } from '@kvstore/std';
import { rateLimitFailure } from '../../access/limits.ts';
import type { Window } from './window.ts';

const OPENING_FRACTION = 3 / 4;
const RETRY_AFTER_MS = 5_000;

export interface WindowHold {
  readonly kind: 'hold';
  readonly window: Window;
  /** Call it once. */
  release(): void;
}

interface Holder {
  /** Equal for the watches of one query. Undefined for a window that is still being filled. */
  readonly queryName: string | undefined;
  readonly share: Share | undefined;
  readonly isOpening: boolean;
}

export class WindowMemory {
  readonly #bytesMax: number;
  readonly #all = new HeldWindows();
  readonly #byOwner = new Map<string, HeldWindows>();
  /** The window of each query that was held last. */
  readonly #latest = new Map<string, Window>();

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#all.bytes;
  }

  /** A watch that opens gets the window of an earlier one, if that is equal to `wanted`. */
  hold(wanted: Window, { queryName, share, isOpening }: Holder): WindowHold | Failure {
    const latest = isOpening && queryName !== undefined ? this.#latest.get(queryName) : undefined;
    const window = latest?.equals(wanted) === true ? latest : wanted;
    const bytesMax = this.#bytesMax * (isOpening ? OPENING_FRACTION : 1);
    const own = share && (this.#byOwner.get(share.owner) ?? new HeldWindows());
    if (share !== undefined && own?.fits(window, bytesMax * share.fraction) === false) {
      const kibibytes = Math.floor((bytesMax * share.fraction) / 1024);
      return rateLimitFailure(share.owner, `${kibibytes} KiB of keys in watches with a limit`);
    }
    if (!this.#all.fits(window, bytesMax)) {
      const detail =
        'The keys of watches with a limit use all the memory that this gateway has for them. Lower the limit, close some, raise the memory limit, or add a gateway.';
      return failure('OVERLOADED', detail, { retryAfterMs: RETRY_AFTER_MS });
    }
    const isNew = this.#all.add(window);
    if (isNew && queryName !== undefined) this.#latest.set(queryName, window);
    own?.add(window);
    if (share !== undefined && own !== undefined) this.#byOwner.set(share.owner, own);
    return { kind: 'hold', window, release: () => this.#release(window, queryName, share) };
  }

  #release(window: Window, queryName: string | undefined, share: Share | undefined): void {
    const wasLast = this.#all.remove(window);
    if (wasLast && queryName !== undefined && this.#latest.get(queryName) === window)
      this.#latest.delete(queryName);
    if (share === undefined) return;
    const own = this.#byOwner.get(share.owner);
    own?.remove(window);
    if (own?.bytes === 0) this.#byOwner.delete(share.owner);
  }
}

class HeldWindows {
  bytes = 0;
  readonly #holders = new Map<Window, number>();

  fits(window: Window, bytesMax: number): boolean {
    return this.#holders.has(window) || this.bytes + window.bytes <= bytesMax;
  }

  /** Returns whether this is the first holder. */
  add(window: Window): boolean {
    const holders = this.#holders.get(window) ?? 0;
    this.#holders.set(window, holders + 1);
    if (holders === 0) this.bytes += window.bytes;
    return holders === 0;
  }

  /** Returns whether this was the last holder. */
  remove(window: Window): boolean {
    const holders = (this.#holders.get(window) as number) - 1;
    if (holders > 0) this.#holders.set(window, holders);
    else {
      this.#holders.delete(window);
      this.bytes -= window.bytes;
    }
    return holders === 0;
  }
}
