/**
 * The exponential backoff for all retries. It duplicates that of `libs/platform/std`, which this package
 * cannot import.
 */

export interface RetryPolicy {
  readonly pauseMsMin: number;
  readonly pauseMsMax: number;
}

/**
 * Returns the next pause. Pauses start at `pauseMsMin`, and double with each of the
 * `earlierPauses`, up to `pauseMsMax`.
 */
export function backoffMs({ pauseMsMin, pauseMsMax }: RetryPolicy, earlierPauses: number): number {
  return Math.min(pauseMsMin * 2 ** earlierPauses, pauseMsMax);
}

/** A backoff that counts the attempts for its caller. */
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

/** Randomizes a pause, so that clients which failed together do not retry together. */
export function withJitter(ms: number): number {
  return ms * (0.5 + Math.random());
}
