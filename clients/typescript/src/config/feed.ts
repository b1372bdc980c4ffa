/**
 * Reads and validates a configuration each time its views change. It handles one state at a time,
 * so a slow schema skips revisions, and queues none.
 */
import { isOutage, OutageBackoff } from '../coordination/outages.ts';
import { KvError } from '../model/errors.ts';
import { Backoff, withJitter } from '../runtime/backoff.ts';
import { sleep } from '../runtime/timer.ts';
import type { PrefixViews } from './prefix-views.ts';
import type { ConfigState } from './state.ts';
import { type Parser, validate, type Validation } from './validation.ts';

/** `failed` is a definite error of the store, such as a refused login. An outage has no reading. */
export type Reading = Validation | { readonly kind: 'failed'; readonly error: unknown };

/** The pauses are long, because the store counts each refused login. */
const RETRY_AFTER_FAILURE = { pauseMsMin: 1_000, pauseMsMax: 60_000 };

export class ConfigFeed {
  /** The error of the last read, if that was an outage. */
  outage: unknown;
  readonly #views: PrefixViews;
  readonly #parse: Parser;
  readonly #signal: AbortSignal;
  readonly #outageBackoff = new OutageBackoff();
  readonly #failureBackoff = new Backoff(RETRY_AFTER_FAILURE);
  #hasReadSinceOutage = false;

  constructor(views: PrefixViews, parse: Parser, signal: AbortSignal) {
    this.#views = views;
    this.#parse = parse;
    this.#signal = signal;
  }

  /** Whether the last reading is up to date, apart from changes that are on their way. */
  get isCurrent(): boolean {
    return this.#hasReadSinceOutage && this.#views.areConnected && !this.#signal.aborted;
  }

  /** Ends when the signal aborts, and never throws. */
  async *readings(): AsyncGenerator<Reading, void, undefined> {
    while (!this.#signal.aborted) {
      const changed = this.#views.nextChange();
      try {
        const state = await this.#read();
        const reading = state && (await validate(state, this.#parse));
        this.#hasReadSinceOutage = reading !== undefined;
        if (reading !== undefined) yield reading;
        await changed;
      } catch (error) {
        this.#hasReadSinceOutage = false;
        yield* this.#recoverFrom(error);
      }
    }
  }

  /** Returns undefined while a view is loading or interrupted. */
  async #read(): Promise<ConfigState | undefined> {
    const { failure, areConnected } = this.#views;
    if (failure !== undefined) throw failure;
    if (!areConnected) return undefined;
    const state = await this.#views.read();
    this.outage = undefined;
    this.#outageBackoff.reset();
    this.#failureBackoff.reset();
    return state;
  }

  async *#recoverFrom(thrown: unknown): AsyncGenerator<Reading, void, undefined> {
    const signal = this.#signal;
    if (signal.aborted) return;
    if (isOutage(thrown) || KvError.is(thrown, 'REVISION_COMPACTED')) {
      this.outage = thrown;
      await this.#outageBackoff.pause(signal);
    } else {
      yield { kind: 'failed', error: thrown };
      await sleep(withJitter(this.#failureBackoff.nextMs()), signal).catch(() => undefined);
    }
    if (!signal.aborted) this.#views.retry();
  }
}
