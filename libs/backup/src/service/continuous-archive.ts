/**
 * Continuously copies the cluster's log to the archive in the backup target. A `LogTail` reads the
 * committed entries, and a `LogHold` asks the cluster to retain them until they are archived.
 *
 * Archiving runs in rounds. A round ends on a failure, on `restart`, or when a periodic check finds
 * that the cluster was rolled back or another service has become the writer. A round continues the
 * history (a line of backups and their log) that `Histories` has chosen. The round starts where the
 * unbroken part of the archive ends, even if a newer backup exists. The exception is a gap: if the
 * cluster no longer has the entry after the archive's end, the round starts from a backup that
 * includes that entry. If no backup includes it, a new one is made.
 */
import { backoffMs, type LogIndex, logIndex, type Timer, type Timers } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { LogArchiver } from '../capture/log-archiver.ts';
import { LogHold } from '../capture/log-hold.ts';
import { LogChainError, LogGapError, LogTail, type LogTailOptions } from '../capture/log-tail.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import { findResumePosition } from './archive-end.ts';
import type { Histories, History } from './histories.ts';
import { JOB_RETRY } from './job-retry.ts';

export interface ContinuousArchiveOptions extends LogTailOptions {
  readonly histories: Histories;
  readonly timers: Timers;
  /** Lists the backups, newest first. */
  readonly backups: () => Promise<readonly BackupRecord[]>;
  readonly makeBackup: () => Promise<BackupRecord>;
  readonly onArchived: (last: LogIndex, history: History) => void;
  /** Called for each failure, with the time until the next attempt. */
  readonly onFailure: (error: Error, againInMs: number) => void;
}

/** Holds the error of a failed periodic check, which the round throws once the tail has stopped. */
interface Monitor {
  failure: unknown;
}

const CHECK_MS = 5_000;
/**
 * A hold normally names the first entry that is not archived yet. That entry is unknown until the
 * backup target answers. After this time, `ensureHeld` requests a hold without naming an entry.
 */
const SLOW_START_MS = 20_000;

export class ContinuousArchive {
  readonly #options: ContinuousArchiveOptions;
  readonly #hold: LogHold;
  #tail: LogTail | undefined;
  #checkTimer: Timer | undefined;
  /** Requests the hold after `SLOW_START_MS`, in case the backup target neither answers nor fails. */
  #slowStartTimer: Timer | undefined;
  /**
   * The entry at which reading from the cluster last failed, because of a gap or a broken chain
   * (the entry's hash does not continue that of the entries before it). `isBackedUp` says whether a
   * backup includes that entry.
   */
  #lostEntry: { history: string; index: number; isBackedUp: boolean } | undefined;
  #isStopped = false;
  #consecutiveFailures = 0;
  #endPause: () => void = () => undefined;

  constructor(options: ContinuousArchiveOptions) {
    this.#options = options;
    this.#hold = new LogHold(options.pulls, options.timers);
  }

  /** Resolves after `stop`, when everything that was read is in the target. Rejects only on a bug. */
  async run(): Promise<void> {
    if (this.#isStopped) return;
    this.#slowStartTimer = this.#options.timers.after(SLOW_START_MS, () => this.#hold.ensureHeld());
    while (!this.#isStopped) {
      try {
        await this.#runRound();
      } catch (error) {
        const isLogError = error instanceof LogGapError || error instanceof LogChainError;
        const isExpected = isLogError || error instanceof BackupError;
        if (!isExpected) throw error;
        this.#hold.ensureHeld();
        const againInMs = backoffMs(JOB_RETRY, this.#consecutiveFailures);
        this.#consecutiveFailures += 1;
        this.#options.onFailure(error, againInMs);
        await this.#pause(againInMs);
        // After a gap or a broken chain, archiving can resume only from a backup that includes the
        // unreadable entry.
        if (isLogError && !this.#lostEntry?.isBackedUp) await this.#backUpAfterGap();
      }
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#hold.stop();
    this.#slowStartTimer?.cancel();
    this.#checkTimer?.cancel();
    this.#tail?.drain();
    this.#endPause();
  }

  /**
   * Ends the current round. The next round determines again where the unbroken part of the archive
   * ends. If the current history was lost, that round continues the history that `Histories`
   * chooses next.
   */
  restart(): void {
    this.#tail?.stop();
  }

  /** Ends the pause after a failure. */
  retryNow(): void {
    this.#endPause();
  }

  async #runRound(): Promise<void> {
    const { histories, timers } = this.#options;
    const history = await histories.verifiedCurrent();
    const { repository } = history;
    // If the history has no backup yet, make one, because archiving must start from a backup.
    const [newestListed, ...older] = await this.#options.backups();
    const newest = newestListed ?? (await this.#makeBaseBackup());
    // Another history may have been chosen in the meantime. The next round then continues that one.
    if ((await histories.current()) !== history) return;
    const usableOlderBackups = older.filter((backup) => this.#canResumeFrom(backup, history));
    const resumePosition = await findResumePosition(repository, newest, usableOlderBackups);
    if (this.#isStopped) return;
    this.#recordArchived(resumePosition.index, history);
    const tail = new LogTail(resumePosition, this.#options);
    this.#tail = tail;
    const monitor = this.#startMonitor(history, tail);
    const onArchived = (last: LogIndex): void => {
      this.#consecutiveFailures = 0;
      this.#recordArchived(last, history);
    };
    try {
      await new LogArchiver({ repository, tail, timers, onArchived }).run();
    } catch (error) {
      // A broken chain means that the cluster's log does not continue this history, so the history
      // must be chosen again.
      if (error instanceof LogChainError) histories.forget(history);
      if (!(error instanceof BackupError)) {
        // The error came from the cluster's log, not from the target. Remember the entry that could
        // not be read.
        const index = tail.position.index + 1;
        this.#lostEntry = {
          history: history.id,
          index,
          isBackedUp: newest.position.index >= index,
        };
      }
      throw error;
    } finally {
      this.#checkTimer?.cancel();
    }
    if (monitor.failure !== undefined) throw monitor.failure;
  }

  /** Archiving from a backup that ends before a lost entry would run into that entry again. */
  #canResumeFrom(backup: BackupRecord, history: History): boolean {
    const lost = this.#lostEntry;
    if (lost === undefined || lost.history !== history.id) return true;
    return backup.position.index >= lost.index;
  }

  /**
   * Checks periodically whether this service is still the history's writer, and whether the cluster
   * was rolled back. Stops the tail if a check fails. An idle archiver would notice neither change
   * by itself.
   */
  #startMonitor(history: History, tail: LogTail): Monitor {
    const { histories, timers, latestAnnouncement } = this.#options;
    const monitor: Monitor = { failure: undefined };
    let isChecking = false;
    const check = async (): Promise<void> => {
      const { index } = tail.position;
      // Throws if this service has lost its claim to be the history's writer.
      await history.claim.check();
      this.#consecutiveFailures = 0;
      // If the leader's commit index is below the entries already read, the cluster was rolled back
      // while this service kept running. The history must then be chosen again.
      const commitIndex = latestAnnouncement()?.commitIndex;
      if (commitIndex === undefined || commitIndex >= index) return;
      histories.forget(history);
      tail.stop();
    };
    this.#checkTimer = timers.every(CHECK_MS, () => {
      if (isChecking) return;
      isChecking = true;
      check().then(
        () => (isChecking = false),
        (error: unknown) => {
          monitor.failure = error;
          tail.stop();
        },
      );
    });
    return monitor;
  }

  #recordArchived(last: LogIndex, history: History): void {
    this.#hold.holdFrom(logIndex(last + 1));
    this.#options.onArchived(last, history);
  }

  /**
   * Makes a backup from which archiving can start. The log is held first, so that the entries
   * committed during the backup are not compacted away before they are archived.
   */
  #makeBaseBackup(): Promise<BackupRecord> {
    const announcement = this.#options.latestAnnouncement();
    if (announcement !== undefined) this.#hold.holdFrom(logIndex(announcement.commitIndex + 1));
    return this.#options.makeBackup();
  }

  async #backUpAfterGap(): Promise<void> {
    if (this.#isStopped) return;
    // An error is ignored here: the service reports it, and the next round finds the gap again.
    await this.#makeBaseBackup().catch(() => undefined);
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isStopped) return resolve();
      const timer = this.#options.timers.after(ms, resolve);
      this.#endPause = () => {
        timer.cancel();
        resolve();
      };
    });
  }
}
