/**
 * Prevents a DNS look-up that hangs from delaying other look-ups. libuv runs only two look-ups at a
 * time by default, and cannot cancel one, even if its connection was abandoned. So hanging look-ups
 * would pile up, and healthy names would wait behind them. A look-up has "timed out" if it ends
 * without an answer after more than `CACHE_FALLBACK_MS`.
 *
 * Invariants
 *   1. A name has at most one look-up in flight, and a pause follows each failure.
 *   2. Names that have timed out are retried one at a time, so that the retries take only one of
 *      libuv's two slots.
 *   3. A prompt answer is always used, even "no such name". Cached addresses are used only if the
 *      look-up is slow, or fails for another reason.
 */
import type { LookupAddress } from 'node:dns';
import { systemCodeOf } from '@kvstore/std';
import { LRUCache } from 'lru-cache';

export type Addresses = readonly [LookupAddress, ...LookupAddress[]];

/** Reports each look-up that times out, and the first answer after that. */
export interface NameEvent {
  readonly name: string;
  readonly isAnswered: boolean;
}

interface NameState {
  /** The cached addresses, from the last successful look-up. */
  addresses?: Addresses | undefined;
  /**
   * The promise that all callers share while a look-up runs, and during the pause after a failed
   * look-up. If undefined, the next caller starts a new look-up.
   */
  result?: Promise<Addresses> | undefined;
  hasTimedOut: boolean;
}

/** A connection waits this long for an answer before it falls back on the cached addresses. */
const CACHE_FALLBACK_MS = 500;
const PAUSE_MS = 250;
const PAUSE_AFTER_TIMEOUT_MS = 2_000;
const NAMES_MAX = 1_024;

export class SharedLookups {
  readonly #lookUp: (name: string) => Promise<Addresses>;
  readonly #onEvent: ((event: NameEvent) => void) | undefined;
  readonly #names = new LRUCache<string, NameState>({ max: NAMES_MAX });
  /** The tail of the queue in which names that have timed out are retried (invariant 2). */
  #lastRetry: Promise<unknown> = Promise.resolve();

  constructor(lookUp: (name: string) => Promise<Addresses>, onEvent?: (event: NameEvent) => void) {
    this.#lookUp = lookUp;
    this.#onEvent = onEvent;
  }

  /** Rejects with the resolver's error. */
  resolve(name: string): Promise<Addresses> {
    const state = this.#names.get(name) ?? { hasTimedOut: false };
    this.#names.set(name, state);
    state.result ??= this.#answerOrCached(name, state);
    return state.result;
  }

  /** Starts a look-up. If it is slow, resolves with the cached addresses while it continues. */
  #answerOrCached(name: string, state: NameState): Promise<Addresses> {
    const answer = state.hasTimedOut ? this.#queueRetry(name, state) : this.#query(name, state);
    const cached = state.addresses;
    if (cached === undefined) return answer;
    return new Promise((resolve, reject) => {
      const timer = setTimeout(resolve, CACHE_FALLBACK_MS, cached);
      answer.finally(() => clearTimeout(timer)).then(resolve, reject);
    });
  }

  #queueRetry(name: string, state: NameState): Promise<Addresses> {
    const answer = this.#lastRetry.then(() => this.#query(name, state));
    this.#lastRetry = answer.catch(() => undefined);
    return answer;
  }

  /**
   * Runs one look-up and updates `state`. After a failure, returns the cached addresses if any
   * remain, and otherwise rejects.
   */
  async #query(name: string, state: NameState): Promise<Addresses> {
    const beganMs = performance.now();
    try {
      state.addresses = await this.#lookUp(name);
      state.result = undefined;
      this.#recordAnswer(name, state);
    } catch (error) {
      const isNoSuchName = systemCodeOf(error) === 'ENOTFOUND';
      if (isNoSuchName) {
        // The name was deleted, so its cached addresses may belong to another server by now.
        state.addresses = undefined;
        this.#recordAnswer(name, state);
      } else if (performance.now() - beganMs > CACHE_FALLBACK_MS) {
        // Any other failure counts as a timeout if it was slow.
        this.#recordTimeout(name, state);
      }
      // Callers keep getting this look-up's result until the pause ends (invariant 1).
      const pauseMs = state.hasTimedOut ? PAUSE_AFTER_TIMEOUT_MS : PAUSE_MS;
      setTimeout(() => (state.result = undefined), pauseMs).unref();
      if (state.addresses === undefined) throw error;
    }
    return state.addresses;
  }

  #recordAnswer(name: string, state: NameState): void {
    if (state.hasTimedOut) this.#onEvent?.({ name, isAnswered: true });
    state.hasTimedOut = false;
  }

  #recordTimeout(name: string, state: NameState): void {
    this.#onEvent?.({ name, isAnswered: false });
    state.hasTimedOut = true;
  }
}
