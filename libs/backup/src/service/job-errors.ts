/** The last error of each job, cleared when the same job starts again or succeeds. */
import type { BackupError } from '../backup-error.ts';
import type { JobKind } from './jobs.ts';

type Work = JobKind | 'archive';

export class JobErrors {
  /** Ordered from oldest to newest. */
  readonly #errors = new Map<Work, BackupError>();

  get newest(): BackupError | undefined {
    return [...this.#errors.values()].at(-1);
  }

  of(work: Work): BackupError | undefined {
    return this.#errors.get(work);
  }

  failed(work: Work, error: BackupError): void {
    this.#errors.delete(work);
    this.#errors.set(work, error);
  }

  recordStart(work: Work): void {
    this.#errors.delete(work);
  }

  /**
   * Clears the job's error. The success shows that the backup target is reachable, so
   * TARGET_UNREACHABLE errors of other jobs are cleared too. The log archive is the exception: only
   * its own success clears its error.
   */
  recordSuccess(work: Work): void {
    this.#errors.delete(work);
    for (const [other, { code }] of this.#errors) {
      if (code === 'TARGET_UNREACHABLE' && other !== 'archive') this.#errors.delete(other);
    }
  }
}
