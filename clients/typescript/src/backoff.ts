/** The one formula for pauses between tries. It is that of `libs/std`, which this package cannot import. */

export interface RetryPolicy {
  readonly pauseMsMin: number;
  readonly pauseMsMax: number;
}

/** The pause after `earlierPauses` others in a row. Each is twice the one before, up to a limit. */
export function backoffMs({ pauseMsMin, pauseMsMax }: RetryPolicy, earlierPauses: number): number {
  return Math.min(pauseMsMin * 2 ** earlierPauses, pauseMsMax);
}

/** For callers that do not count their attempts. */
export class Backoff {
  readonly #policy: RetryPolicy;
  #pauses = 0;

  constructor(policy: RetryPolicy) {
    this.#policy = policy;
  }

  nextMs(): number {
    return backoffMs(this.#policy, this.#pauses++);
  }

  reset(): void {
    this.#pauses = 0;
  }
}

/** So that clients which failed together do not retry together. */
export function withJitter(ms: number): number {
  return ms * (0.5 + Math.random());
}
