/** Tracks unfinished calls, so that `close` can wait for them. */
import { clearTimeout, setTimeout } from './clock.ts';

export class PendingCalls {
  readonly #calls = new Set<Promise<unknown>>();

  get isEmpty(): boolean {
    return this.#calls.size === 0;
  }

  /** The caller must use the returned promise, so that an unhandled rejection is still reported. */
  track<Result>(call: Promise<Result>): Promise<Result> {
    this.#calls.add(call);
    return call.finally(() => this.#calls.delete(call));
  }

  /** Resolves when the calls made until now have ended, or after `limitMs`. */
  async settled(limitMs?: number): Promise<void> {
    const { promise: late, resolve } = Promise.withResolvers<void>();
    const timer = limitMs === undefined ? undefined : setTimeout(resolve, limitMs);
    await Promise.race([Promise.allSettled(this.#calls), late]);
    clearTimeout(timer);
  }
}
