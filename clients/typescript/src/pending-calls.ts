/** Calls that have not ended, for `close` to wait for. */
import { clearTimeout, setTimeout } from './clock.ts';
import { deferred } from './deferred.ts';

export class PendingCalls {
  readonly #calls = new Set<Promise<unknown>>();

  /** The caller uses the returned promise, so that a failure which nobody handles is still reported. */
  track<Result>(call: Promise<Result>): Promise<Result> {
    this.#calls.add(call);
    return call.finally(() => this.#calls.delete(call));
  }

  /** Resolves when the calls made until now have ended, or after `limitMs`. */
  async settled(limitMs?: number): Promise<void> {
    const { promise: late, resolve } = deferred<void>();
    const timer = limitMs === undefined ? undefined : setTimeout(resolve, limitMs);
    await Promise.race([Promise.allSettled(this.#calls), late]);
    clearTimeout(timer);
  }
}
