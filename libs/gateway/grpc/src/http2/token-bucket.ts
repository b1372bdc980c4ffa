/**
 * A budget of events: `burst` at once, refilled at `perSecond`. The caller passes the time in
 * milliseconds.
 */
export class TokenBucket {
  readonly #burst: number;
  readonly #perSecond: number;
  #tokens: number;
  #refilledMs: number;

  constructor(burst: number, perSecond: number, nowMs: number) {
    this.#burst = burst;
    this.#perSecond = perSecond;
    this.#tokens = burst;
    this.#refilledMs = nowMs;
  }

  /** Returns false if the budget is used up. */
  tryTake(nowMs: number): boolean {
    if (this.#tokens < 1) {
      const refill = ((nowMs - this.#refilledMs) * this.#perSecond) / 1_000;
      this.#tokens = Math.min(this.#burst, this.#tokens + refill);
      this.#refilledMs = nowMs;
      if (this.#tokens < 1) return false;
    }
    this.#tokens--;
    return true;
  }

  /** Refunds `count` tokens as a reward for useful work. The bucket never holds more than `burst`. */
  refund(count: number): void {
    this.#tokens = Math.min(this.#burst, this.#tokens + count);
  }
}
