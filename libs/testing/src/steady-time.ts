/**
 * A clock and timers that advance automatically, but only while this thread runs: one millisecond
 * for each turn of the event loop at most. A busy machine makes this time slower, and never makes
 * it jump. So parts that share the thread see no timeout that load alone causes, such as an
 * election that the test did not ask for.
 *
 * The clock stops while no timer is set, and then keeps no process alive.
 */
import type { Clock, Timer, Timers } from '@kvstore/std';
import { VirtualTime } from './virtual-time.ts';

const STEP_MS = 1;

export class SteadyTime implements Clock, Timers {
  readonly #time = new VirtualTime();
  readonly #beganWallMs = Date.now();
  #isGoing = false;

  monotonicMs(): number {
    return this.#time.nowMs;
  }

  wallMs(): number {
    return this.#beganWallMs + this.#time.nowMs;
  }

  after(delayMs: number, callback: () => void): Timer {
    this.#go();
    return this.#time.after(delayMs, callback);
  }

  every(periodMs: number, callback: () => void): Timer {
    this.#go();
    return this.#time.every(periodMs, callback);
  }

  endOfTurn(callback: () => void): void {
    setImmediate(callback);
  }

  /** Resolves after `ms` of steady time. */
  pass(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, resolve));
  }

  #go(): void {
    if (this.#isGoing) return;
    this.#isGoing = true;
    setTimeout(() => {
      this.#time.goTo(this.#time.nowMs + STEP_MS);
      this.#isGoing = false;
      if (this.#time.hasTimers) this.#go();
    }, STEP_MS);
  }
}
