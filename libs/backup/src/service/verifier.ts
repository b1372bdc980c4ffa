/**
 * Runs `backup verify`, and decides what the service reports about the health of its destinations.
 * A destination holds backups, and an archive of the log entries after them. A verification proves
 * by a trial restore that the store could be rebuilt from these.
 *
 * The service reports the result of each trial restore of the newest backup through
 * `recordTrialResult`, also for trials that this class has not started. It polls `isRetryDue` to
 * repeat a trial that could not run.
 *
 * Invariant: a destination is reported as restorable only if all of these hold:
 *   1. Its stored objects are verified.
 *   2. It responds, and accepts writes to the archived log.
 *   3. Its verified log has everything committed before the last completed verification was
 *      requested.
 *   4. For the primary destination, no error has kept the latest verification from running.
 *
 * Removing old backups requires only condition 1. A destination that is out of space fails
 * condition 2, but must still be pruned.
 */
import { backoffMs, type Clock, type Timers } from '@kvstore/std';
import { BackupError, ignoreBackupError } from '../backup-error.ts';
import type { BackupCopier } from '../copy/backup-copier.ts';
import type { HealthState } from '../health/destination-health.ts';
import { isFault } from '../health/health-record.ts';
import type { BackupTarget } from '../target/backup-target.ts';
import type { DestinationMonitor } from './destination-monitor.ts';
import type { Jobs } from './jobs.ts';
import { withTimeout } from './with-timeout.ts';

export interface VerifierOptions {
  /**
   * The primary destination. `target.stall` is an error that is set while a call to the destination
   * hangs.
   */
  readonly target: BackupTarget;
  /** The second destination, if any, to which `copier` copies the backups. */
  readonly copyMonitor: DestinationMonitor | undefined;
  readonly copier: BackupCopier | undefined;
  readonly jobs: Jobs;
  readonly archive: {
    /** The index of the last log entry that is archived in `target`. */
    end(): number;
    error(): BackupError | undefined;
    retryNow(): void;
  };
  /**
   * Returns a commit index that covers every entry committed before the call, or undefined if no
   * leader confirms one.
   */
  readonly fetchConfirmedCommitIndex: () => Promise<number | undefined>;
  /** Restores the newest backup, reads the log after it, and repairs both. */
  readonly runTrialRestore: () => Promise<void>;
  readonly clock: Clock;
  readonly timers: Timers;
}

const POLL_MS = 250;
/** A verification waits up to 45 seconds for an archive that neither fails nor advances. */
const IDLE_POLLS_MAX = 180;
/** The attempts to get a commit index from the leader. Together they outlast an election. */
const COMMIT_TRIES = 5;
/** The pauses are long, because each attempt may read the whole backup. */
const TRIAL_RETRY_BACKOFF = { pauseMsMin: 30_000, pauseMsMax: 3_600_000 };
const NEVER = Infinity;
const AT_ONCE = -Infinity;

export class Verifier {
  readonly #options: VerifierOptions;
  #running: Promise<void> | undefined;
  /** Whether `run` was called since the current verification began, so that another must follow. */
  #isRequested = false;
  #isStopped = false;
  /**
   * The log index that destinations must be verified up to: the commit index when the last
   * completed verification was requested.
   */
  #requiredIndex = 0;
  /**
   * Set if an error prevented the trial restore of the newest backup, or if no leader confirmed the
   * commit index.
   */
  #blockingError: BackupError | undefined;
  #failedTrials = 0;
  #retryAtMs = NEVER;

  constructor(options: VerifierOptions) {
    this.#options = options;
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  get isRetryDue(): boolean {
    return !this.isRunning && this.#options.clock.monotonicMs() >= this.#retryAtMs;
  }

  /** Resolves after a verification that began after the call. Rejects only on a bug. */
  run(): Promise<void> {
    this.#isRequested = true;
    this.#running ??= this.#runRequested().finally(() => (this.#running = undefined));
    return this.#running;
  }

  stop(): void {
    this.#isStopped = true;
  }

  /**
   * Records the result of a trial restore of the newest backup. `error` is undefined on success. If
   * the error kept the trial from running, a retry is scheduled. If the trial found a damaged
   * object (`isFault`), no retry is scheduled, because the destination's health record tracks the
   * damage.
   */
  recordTrialResult(error?: BackupError): void {
    if (error === undefined || isFault(error)) {
      this.#blockingError = undefined;
      this.#failedTrials = 0;
      this.#retryAtMs = NEVER;
      return;
    }
    this.#blockingError = error;
    this.#retryAtMs =
      this.#options.clock.monotonicMs() + backoffMs(TRIAL_RETRY_BACKOFF, this.#failedTrials);
    this.#failedTrials += 1;
  }

  /** Makes the retry of a failed trial restore due now. Called when the destination works again. */
  retrySoon(): void {
    if (this.#blockingError !== undefined) this.#retryAtMs = AT_ONCE;
  }

  /**
   * Called when the service switches to another history (a series of backups with their archived
   * log). That log may end before `#requiredIndex`.
   */
  resetRequiredIndex(): void {
    this.#requiredIndex = 0;
  }

  primaryHealth(health: HealthState): HealthState {
    const { target, archive } = this.#options;
    return this.#reportedHealth(
      health,
      target,
      archive.error() ?? health.error ?? this.#blockingError,
    );
  }

  copyHealth(health: HealthState, target: BackupTarget): HealthState {
    return this.#reportedHealth(health, target, health.error);
  }

  /** Applies conditions 2 to 4 of the invariant to `health`, which covers condition 1. */
  #reportedHealth(
    health: HealthState,
    target: BackupTarget,
    cause: BackupError | undefined,
  ): HealthState {
    const unverifiedEntries = this.#requiredIndex - lastVerifiedIndex(health);
    let error = target.stall ?? cause;
    if (unverifiedEntries > 0) error ??= archiveBehindError(target, unverifiedEntries);
    return error === undefined ? health : { ...health, isRestorable: false, error };
  }

  async #runRequested(): Promise<void> {
    while (this.#isRequested && !this.#isStopped) {
      this.#isRequested = false;
      await this.#verify();
    }
  }

  /**
   * Gets the commit index, waits until the log is archived that far, runs a trial restore, and
   * verifies the copy. Without a leader, the stored data is still checked, but the verification
   * counts as failed.
   */
  async #verify(): Promise<void> {
    const { target, copyMonitor, copier, runTrialRestore } = this.#options;
    // Recording the previous error again postpones the next retry. Otherwise a run that fails
    // before its trial restore would be repeated immediately.
    this.recordTrialResult(this.#blockingError);
    const requiredIndex = await this.#fetchCommitIndex();
    await this.#waitUntilArchived(requiredIndex ?? 0);
    await this.#runUnlessStalled([target], runTrialRestore);
    if (copyMonitor && copier) {
      await this.#runUnlessStalled([target, copyMonitor.target], async () => {
        await copier.verify();
        // The copier may need a second pass, because a pass stops at pieces of the archived log
        // that are being merged.
        const { health, error } = copier.state;
        if (health && !error && lastVerifiedIndex(health) < (requiredIndex ?? 0))
          await copier.verify();
        await copyMonitor.survey.rescan();
      });
    }
    if (requiredIndex === undefined) this.recordTrialResult(noLeaderError());
    else this.#requiredIndex = requiredIndex;
  }

  async #fetchCommitIndex(): Promise<number | undefined> {
    for (let tries = 1; ; tries++) {
      const index = await this.#options.fetchConfirmedCommitIndex();
      if (index !== undefined || tries === COMMIT_TRIES || this.#isStopped) return index;
      await this.#pause();
    }
  }

  /** Waits until the archive reaches `requiredIndex`, or until it fails again, hangs or stops advancing. */
  async #waitUntilArchived(requiredIndex: number): Promise<void> {
    const { archive, target, jobs } = this.#options;
    const errorBefore = archive.error();
    archive.retryNow();
    for (let idlePolls = 0; idlePolls < IDLE_POLLS_MAX && !this.#isStopped;) {
      const end = archive.end();
      const error = archive.error();
      // `errorBefore` is from an attempt before `retryNow`, so only a new error ends the wait.
      const hasNewError = error !== undefined && error !== errorBefore;
      const hasCaughtUp = error === undefined && end >= requiredIndex;
      if (hasNewError || hasCaughtUp || target.stall !== undefined) return;
      await this.#pause();
      // A running backup counts as progress, because the archive may be waiting for it.
      const hasProgressed = archive.end() > end || jobs.running?.kind === 'backup';
      idlePolls = hasProgressed ? 0 : idlePolls + 1;
    }
  }

  /**
   * Runs `work`, and waits until it finishes or a target hangs. After a hang, the work continues in
   * the background. If a target already hangs, the work is not started. A `BackupError` from the
   * work is ignored.
   */
  async #runUnlessStalled(
    targets: readonly BackupTarget[],
    work: () => Promise<void>,
  ): Promise<void> {
    const mayContinue = () => !this.#isStopped && targets.every(({ stall }) => stall === undefined);
    if (!mayContinue()) return;
    const done = work()
      .catch(ignoreBackupError)
      .then(() => true);
    do {
      if (await withTimeout(done, POLL_MS, this.#options.timers)) return;
    } while (mayContinue());
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => void this.#options.timers.after(POLL_MS, resolve));
  }
}

function lastVerifiedIndex({ point }: HealthState): number {
  return point?.position.index ?? 0;
}

function archiveBehindError({ name }: BackupTarget, entries: number): BackupError {
  return new BackupError(
    'ARCHIVE_BEHIND',
    `${name} is not proven to have the last ${entries} log entries from before the verification`,
    'Read the log of the backup service, and run `kvstore backup verify` again.',
  );
}

function noLeaderError(): BackupError {
  return new BackupError(
    'NO_SOURCE',
    'no leader says what is committed, so the backups may lack the latest writes',
    'Wait until the cluster is healthy: `kvstore status` shows it. Then run `kvstore backup verify` again.',
  );
}
