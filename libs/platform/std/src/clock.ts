/** Ports for time, so that a simulation can control it. */
export interface Clock {
  /** Milliseconds since an arbitrary start. Never decreases. May have fractions. */
  monotonicMs(): number;
  /**
   * Milliseconds since the Unix epoch by this machine's clock, which may jump in either direction.
   */
  wallMs(): number;
}

export interface Timer {
  /** No effect if the timer has fired or was cancelled. */
  cancel(): void;
}

export interface Timers {
  /** Calls `callback` once, `delayMs` from now or later. Does not keep the process alive. */
  after(delayMs: number, callback: () => void): Timer;
  /** Calls `callback` every `periodMs`. Missed periods are not repeated. */
  every(periodMs: number, callback: () => void): Timer;
  /** Calls `callback` when the input of the current event-loop turn has been handled. */
  endOfTurn(callback: () => void): void;
}
