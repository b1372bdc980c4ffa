/** Retries operations that fail transiently, such as a write without a leader. */
import { Backoff, type Clock, type Timers } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';

export interface RetrierOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly timers: Timers;
  /** Aborts the retries: `run` rejects with its reason. */
  readonly signal: AbortSignal;
  /** Shortens the time for which an operation is retried. */
  readonly waitMsMax?: number;
}

const WAIT_MS_MAX = 10 * 60_000;
/** A merge may soon free space. After that time the restore ends, which frees its scratch store. */
const SPACE_WAIT_MS_MAX = 20_000;
const RETRY = { pauseMsMin: 50, pauseMsMax: 1_000 };

export class Retrier {
  readonly #options: RetrierOptions;

  constructor(options: RetrierOptions) {
    this.#options = options;
  }

  /** Rejects with the last `BackupError` after ten minutes, or at once if it is not retryable. */
  async run<Result>(work: () => Promise<Result>): Promise<Result> {
    const { clock, timers, signal, waitMsMax = Infinity } = this.#options;
    const beganMs = clock.monotonicMs();
    const backoff = new Backoff(RETRY);
    for (;;) {
      signal.throwIfAborted();
      try {
        return await work();
      } catch (error) {
        if (clock.monotonicMs() - beganMs >= Math.min(waitMsFor(error), waitMsMax)) throw error;
      }
      await new Promise<void>((resolve) => void timers.after(backoff.nextMs(), resolve));
    }
  }
}

function waitMsFor(error: unknown): number {
  if (!(error instanceof BackupError)) return 0;
  if (error.code === 'NO_SPACE') return SPACE_WAIT_MS_MAX;
  return error.retryable ? WAIT_MS_MAX : 0;
}
