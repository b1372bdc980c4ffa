/** Exponential backoff: each pause is twice the one before, up to a limit. Callers wait, and add jitter if they need it. */

export interface RetryPolicy {
  /** The first pause. Above 0. */
  readonly pauseMsMin: number;
  readonly pauseMsMax: number;
}

/** The length of the next pause, after `earlierPauses` consecutive pauses. */
export function backoffMs({ pauseMsMin, pauseMsMax }: RetryPolicy, earlierPauses: number): number {
  return Math.min(pauseMsMin * 2 ** earlierPauses, pauseMsMax);
}

/** A stateful backoff, for callers that do not count their attempts. */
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
