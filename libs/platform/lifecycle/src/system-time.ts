/**
 * Implements the `Clock` and `Timers` interfaces of `std` with the system's clocks and timers.
 * Timers never keep the process alive.
 */
import type { Clock, Timer, Timers } from '@kvstore/std';

export const systemClock: Clock = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
};

/** A clock that reads the same in all threads, because it is the system's monotonic clock. */
export const sharedClock: Clock = {
  monotonicMs: () => Number(process.hrtime.bigint()) / 1e6,
  wallMs: () => Date.now(),
};

export const systemTimers: Timers = {
  after(delayMs, callback): Timer {
    const timer = setTimeout(callback, Math.max(delayMs, 0)).unref();
    return { cancel: () => clearTimeout(timer) };
  },
  every(periodMs, callback): Timer {
    const timer = setInterval(callback, periodMs).unref();
    return { cancel: () => clearInterval(timer) };
  },
  endOfTurn(callback): void {
    setImmediate(callback);
  },
};
