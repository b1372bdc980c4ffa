/**
 * Between backups, the service copies the committed log to the backup target (a folder or bucket).
 * This class tracks how far that archive has come, and how far it lags behind the leader's latest
 * announcement. After a failure, it reports once that archiving works again.
 */
import { type Clock, type LogIndex, logIndex } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import type { LogTailOptions } from '../capture/log-tail.ts';
import type { BackupTarget } from '../target/backup-target.ts';
import { ArchiveLag } from './archive-lag.ts';
import type { BackupState } from './backup-state.ts';
import type { JobRunner } from './job-runner.ts';

interface ArchiveProgressOptions extends Pick<LogTailOptions, 'latestAnnouncement'> {
  readonly target: BackupTarget;
  readonly runner: JobRunner;
  readonly clock: Clock;
  /** Called when archiving recovers from a failure or a stall. */
  readonly onResumed: () => void;
}

export class ArchiveProgress {
  /**
   * The last entry that is archived in the backup target. Undefined until `recordArchived` reports
   * one.
   */
  lastArchivedIndex: LogIndex | undefined;
  /**
   * The index up to which a health check must find the log in the archive. Unlike
   * `lastArchivedIndex`, this index does not move back when archiving restarts at a gap. Only
   * `BackupService` sets it back to 0, each time it chooses the folder to archive into.
   */
  highestArchivedIndex = 0;
  readonly #options: ArchiveProgressOptions;
  readonly #lag: ArchiveLag;
  /** True from a failure or stall until `onResumed` has been called. */
  #wasInterrupted = false;

  constructor(options: ArchiveProgressOptions) {
    this.#options = options;
    this.#lag = new ArchiveLag(options.clock.monotonicMs());
  }

  /**
   * Why archiving fails at present, if it does. `target.stall` is set while a call to the target
   * hangs.
   */
  get error(): BackupError | undefined {
    const { target, runner } = this.#options;
    return target.stall ?? runner.errors.of('archive');
  }

  get lag(): BackupState['lag'] {
    this.#recordLatestAnnouncement();
    return {
      entries: this.#lag.lagEntries,
      ms: this.#lag.lagMs(this.#options.clock.monotonicMs()),
    };
  }

  /**
   * Forgets the position. Called when the archive starts over with a new history, as after a
   * rollback of the cluster's log.
   */
  reset(): void {
    this.lastArchivedIndex = undefined;
    this.#lag.recordArchived(logIndex(0), this.#options.clock.monotonicMs());
  }

  /**
   * Records the last archived entry. Returns true, and clears the archive's error, if the archive
   * has advanced or caught up. Otherwise the error stays: the position was merely read from the
   * target, which may still refuse writes.
   */
  recordArchived(last: LogIndex): boolean {
    this.#lag.recordArchived(last, this.#options.clock.monotonicMs());
    // The first report has nothing to compare with, so it never counts as an advance.
    const hasAdvanced = this.lastArchivedIndex !== undefined && last > this.lastArchivedIndex;
    const hasCaughtUp = this.#lag.lagEntries === 0;
    this.lastArchivedIndex = last;
    this.highestArchivedIndex = Math.max(this.highestArchivedIndex, last);
    if (!hasAdvanced && !hasCaughtUp) return false;
    this.#options.runner.errors.recordSuccess('archive');
    if (this.error === undefined) this.#notifyIfResumed();
    return true;
  }

  recordFailure(error: Error): void {
    const { runner } = this.#options;
    this.#wasInterrupted = true;
    const isTargetError = error instanceof BackupError;
    if (isTargetError) runner.errors.failed('archive', error);
    // Transient errors are not counted: nothing is lost yet, and if they persist, the lag grows.
    const isTransient = isTargetError && error.retryable;
    if (!isTransient) runner.countFailure(error);
  }

  /**
   * Notices the start and end of a stall, for which neither `recordFailure` nor `recordArchived`
   * may be called.
   */
  tick(): void {
    this.#recordLatestAnnouncement();
    if (this.error !== undefined) this.#wasInterrupted = true;
    else if (this.#lag.lagEntries === 0) this.#notifyIfResumed();
  }

  #recordLatestAnnouncement(): void {
    const { latestAnnouncement, clock } = this.#options;
    const announcement = latestAnnouncement();
    if (announcement !== undefined) this.#lag.recordAnnouncement(announcement, clock.monotonicMs());
  }

  #notifyIfResumed(): void {
    if (!this.#wasInterrupted) return;
    this.#wasInterrupted = false;
    this.#options.onResumed();
  }
}
