/**
 * Bounds the requests that a client has in flight, and so its connections. Each kind of request has
 * a lane of its own, so that one kind cannot starve another.
 */
import type { WaitingCall } from './waiting-call.ts';

/**
 * - `renewal`: a lease must not expire behind a burst.
 * - `catch-up`: a read with `minRevision` may wait for a write that is not sent yet.
 * - `long-poll` has no bound, because it ends only when another request is answered.
 */
export type LaneName = 'ordinary' | 'renewal' | 'catch-up' | 'long-poll';

export const REQUESTS_IN_FLIGHT_MAX = 128;

interface Waiter {
  readonly call: WaitingCall<void>;
  next?: Waiter | undefined;
}

export class Lane {
  #free: number;
  #first: Waiter | undefined;
  #last: Waiter | undefined;

  constructor(name: LaneName) {
    this.#free = name === 'long-poll' ? Infinity : REQUESTS_IN_FLIGHT_MAX;
  }

  /** Whoever gets a place, here or by `queue`, must call `leave`. */
  tryEnter(): boolean {
    if (this.#free === 0) return false;
    this.#free--;
    return true;
  }

  /** Resolves `call` when it has a place. A retry goes first, because its timeout is running. */
  queue(call: WaitingCall<void>, isRetry: boolean): void {
    const waiter = { call, next: isRetry ? this.#first : undefined };
    if (isRetry || this.#first === undefined) this.#first = waiter;
    else (this.#last as Waiter).next = waiter;
    if (waiter.next === undefined) this.#last = waiter;
  }

  leave(): void {
    while (this.#first !== undefined) {
      const { call, next } = this.#first;
      this.#first = next;
      if (call.start()) return call.resolve();
    }
    this.#last = undefined;
    this.#free++;
  }
}
