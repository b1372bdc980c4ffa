/**
 * Runs the jobs of the backup service, and counts and reports their failures. After a failed
 * backup, `retryAtMs` tells the scheduler how long to back off.
 */
import { backoffMs, type Clock } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import type { BackupNotice } from './backup-notice.ts';
import { JobErrors } from './job-errors.ts';
import { JOB_RETRY } from './job-retry.ts';
import type { JobKind, Jobs } from './jobs.ts';

interface JobRunnerOptions {
  readonly jobs: Jobs;
  /** In the backup service, `wallMs` returns log time. */
  readonly clock: Clock;
  /**
   * Returns the log time at which to retry a failed backup, given the earliest allowed time.
   * Undefined means no retry.
   */
  readonly nextTryAtMs: (earliestMs: number) => number | undefined;
  readonly onNotice: (notice: BackupNotice) => void;
  readonly onFatal: (error: unknown) => void;
}

export class JobRunner {
  readonly errors = new JobErrors();
  /** The number of distinct errors so far. */
  failureCount = 0;
  /** No backup is scheduled before this log time. */
  retryAtMs = 0;
  readonly #options: JobRunnerOptions;
  readonly #countedErrors = new WeakSet<Error>();
  #consecutiveFailures = 0;

  constructor(options: JobRunnerOptions) {
    this.#options = options;
  }

  /**
   * Runs `work` as a job, and rethrows its errors. A `BackupError` is recorded and reported first.
   * Any other error is fatal for the service.
   */
  async run<Result>(kind: JobKind, work: () => Promise<Result>): Promise<Result> {
    const { jobs, onNotice, onFatal } = this.#options;
    try {
      const result = await jobs.run(kind, () => {
        this.errors.recordStart(kind);
        return work();
      });
      this.errors.recordSuccess(kind);
      if (kind === 'backup') this.#consecutiveFailures = 0;
      return result;
    } catch (error) {
      if (!(error instanceof BackupError)) {
        onFatal(error);
        throw error;
      }
      this.errors.failed(kind, error);
      this.countFailure(error);
      const againInMs = kind === 'backup' ? this.#delayBackup() : undefined;
      onNotice({ kind: 'failed', job: kind, error, againInMs });
      throw error;
    }
  }

  /** Counts an error once, even if both a job and the archive fail with it. */
  countFailure(error: Error): void {
    if (!this.#countedErrors.has(error)) this.failureCount += 1;
    this.#countedErrors.add(error);
  }

  /**
   * Postpones the next backup after a failure. Returns the time until the next attempt, or
   * undefined if there will be none.
   */
  #delayBackup(): number | undefined {
    const { clock, nextTryAtMs } = this.#options;
    const nowMs = clock.wallMs();
    this.retryAtMs = nowMs + backoffMs(JOB_RETRY, this.#consecutiveFailures++);
    const atMs = nextTryAtMs(this.retryAtMs);
    return atMs && atMs - nowMs;
  }
}
