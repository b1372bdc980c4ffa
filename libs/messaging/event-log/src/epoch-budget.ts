/**
 * Rate-limits new epochs. Each new epoch archives the log again into a new stream, so the leader
 * must back off if something keeps destroying streams.
 *
 * The pause doubles with every epoch and resets after a long quiet period. Does no IO.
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

  recordNewEpoch(nowMs: number): void {
    const quietMs = nowMs - this.#begunAtMs;
    const wasQuiet = quietMs > this.#pauseMsMax + this.#pauseMs;
    if (wasQuiet) this.#backoff.reset();
    this.#pauseMs = this.#backoff.nextMs();
    this.#begunAtMs = nowMs;
  }
}
