/**
 * Circuit breaker of one storage (Nygard, "Release It!"). After three consecutive failures, the
 * storage is avoided for a while. Then one trial request decides whether the breaker closes. The
 * pause doubles with every attempt that fails.
 *
 * No library is used, because the time must come from the `Clock` port, which the simulator
 * controls. This implementation is also cheap: one comparison per batch.
 */
import { Backoff, type Clock } from '@kvstore/std';

const FAILURES_MAX = 3;
const RETRY = { pauseMsMin: 250, pauseMsMax: 4_000 };

export class CircuitBreaker {
  readonly #clock: Clock;
  #failures = 0;
  readonly #backoff = new Backoff(RETRY);
  #openUntilMs = 0;
  /** Number of times the breaker has opened. */
  trips = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** False while the breaker is open. Then any other storage is preferred. */
  get allowsRequests(): boolean {
    return this.#clock.monotonicMs() >= this.#openUntilMs;
  }

  recordSuccess(): void {
    this.#failures = 0;
    this.#backoff.reset();
    this.#openUntilMs = 0;
  }

  /**
   * Failures while the breaker is open do not extend the pause. Only a success resets the count, so
   * the first failure after the pause opens the breaker again.
   */
  recordFailure(): void {
    this.#failures += 1;
    if (this.#failures < FAILURES_MAX || !this.allowsRequests) return;
    this.trips += 1;
    this.#openUntilMs = this.#clock.monotonicMs() + this.#backoff.nextMs();
  }
}
