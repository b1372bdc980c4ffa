/** Retries operations that fail transiently, such as a write without a leader. */
import { Backoff, type Clock, type Timers } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';

export interface RetrierOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly timers: Timers;
  /** Aborts the retries: `run` rejects with its reason. */
  readonly signal: AbortSignal;
}

const WAIT_MS_MAX = 10 * 60_000;
const RETRY = { pauseMsMin: 50, pauseMsMax: 1_000 };

export class Retrier {
  readonly #options: RetrierOptions;

  constructor(options: RetrierOptions) {
    this.#options = options;
  }

  /** Rejects with the last `BackupError` after ten minutes, or at once if it is not retryable. */
  async run<Result>(work: () => Promise<Result>): Promise<Result> {
    const { clock, timers, signal } = this.#options;
    const deadlineMs = clock.monotonicMs() + WAIT_MS_MAX;
    const backoff = new Backoff(RETRY);
    for (;;) {
      signal.throwIfAborted();
      try {
        return await work();
      } catch (error) {
        const isTransient = error instanceof BackupError && error.retryable;
        if (!isTransient || clock.monotonicMs() >= deadlineMs) throw error;
      }
      await new Promise<void>((resolve) => void timers.after(backoff.nextMs(), resolve));
    }
  }
}
