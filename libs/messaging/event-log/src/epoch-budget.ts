/**
 * Decides how soon another epoch may begin. An epoch archives the log again from its beginning. If
 * something destroys streams over and over, the leader must not do that without end.
 *
 * The pause doubles with every epoch, and is short again after a long quiet time. Pure.
 */
import { Backoff } from '@kvstore/std';

export class EpochBudget {
  readonly #backoff: Backoff;
  readonly #pauseMsMax: number;
  #pauseMs: number;
  #begunAtMs = Number.NEGATIVE_INFINITY;

  constructor(pauseMsMin: number, pauseMsMax: number) {
    this.#backoff = new Backoff({ pauseMsMin, pauseMsMax });
    this.#pauseMsMax = pauseMsMax;
    this.#pauseMs = this.#backoff.nextMs();
  }

  /** The next epoch may begin at this time, on the monotonic clock. */
  get nextAtMs(): number {
    return this.#begunAtMs + this.#pauseMs;
  }

  begun(nowMs: number): void {
    const quietMs = nowMs - this.#begunAtMs;
    const calm = quietMs > this.#pauseMsMax + this.#pauseMs;
    if (calm) this.#backoff.reset();
    this.#pauseMs = this.#backoff.nextMs();
    this.#begunAtMs = nowMs;
  }
}
