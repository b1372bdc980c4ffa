/**
 * Makes backups on schedule and on request, verifies each, and removes old ones, one job at a time.
 * In parallel it archives the log continuously, and copies the backups and the log to a second
 * target.
 *
 * Terms
 *   - A target, or destination, is a folder or bucket.
 *   - A history is a series of backups in a target, with their archived log.
 *   - A fork is the new history that a cluster starts after its data was cloned or rolled back.
 *   - A restorable range is a stretch of the log that a backup and the archive cover without a gap.
 *   - A survey scans a target for restorable ranges.
 *   - A trial restores a backup only to compare it with the cluster.
 *
 * There are three kinds of checks:
 *   - `verify` runs a trial of one backup.
 *   - A health check inspects a target without restoring anything. It runs periodically and after a
 *     trial. Damage in the primary target starts a repair, which archives again or makes a new
 *     backup.
 *   - `verifyAll` covers both targets on request, and includes a trial and a health check.
 *
 * `clock.wallMs` returns log time (the cluster's clock).
 */
import { crash, type LogIndex, type Timer, type Timers } from '@kvstore/std';
import { BackupError, ignoreBackupError } from '../backup-error.ts';
import type { LogTailOptions } from '../capture/log-tail.ts';
import { BackupCopier, type CopySettings, type CopySource } from '../copy/backup-copier.ts';
import { DestinationHealth } from '../health/destination-health.ts';
import { isFault } from '../health/health-record.ts';
import type { CheckOptions } from '../health/inspection.ts';
import { Repairer } from '../health/repairer.ts';
import type { DestinationRegistry } from '../identity/destination-registry.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import type { BackupList } from '../repository/backup-records.ts';
import { lastIndexSharedWithForks } from '../repository/forks.ts';
import type { Comparison } from '../scratch/compare.ts';
import { ArchiveProgress } from './archive-progress.ts';
import { BackupCycle, type CycleSettings } from './backup-cycle.ts';
import type { BackupState } from './backup-state.ts';
import { ContinuousArchive } from './continuous-archive.ts';
import { DestinationMonitor } from './destination-monitor.ts';
import { Histories, type HistoriesOptions, type History } from './histories.ts';
import { withTimeout } from './with-timeout.ts';
import type { Jobs } from './jobs.ts';
import { CachedList } from './cached-list.ts';
import { ForkMonitor } from './fork-monitor.ts';
import { JobRunner } from './job-runner.ts';
import { Verifier } from './verifier.ts';
import { verifyBackup, type VerifyOptions } from './verify-backup.ts';

export interface BackupServiceOptions
  extends CycleSettings, LogTailOptions, VerifyOptions, Omit<HistoriesOptions, 'clock' | 'guard'> {
  readonly timers: Timers;
  /** If absent, targets are trusted by name, without an identity check. */
  readonly registry?: DestinationRegistry;
  /** The settings of the second target, which gets a copy of the backups and the log. */
  readonly copy?: CopySettings | undefined;
  /** Called on a bug. The process must stop. */
  readonly onFatal: (error: unknown) => void;
}

const TICK_MS = 250;
/**
 * How long `list` waits for a fresh survey. After that, the previous ranges are used.
 */
const SURVEY_TIMEOUT_MS = 1_500;
/**
 * How long `stop` waits for the archive. The wait is short, so that the rest of the process has
 * time to stop.
 */
const STOP_ARCHIVE_MS = 3_000;
const STOP_COPY_MS = 1_000;
/** Interval between scans for histories that clones of the cluster have begun. */
const FORK_SCAN_MS = 30_000;

/**
 * Connects the parts that do the work:
 *   - `#cycle` schedules and makes backups.
 *   - `#runner` runs the jobs, and records their errors.
 *   - `#archive` archives the log, and `#archiveProgress` tracks how far it has come.
 *   - `#histories` chooses the history to write to, and `#forkMonitor` looks for forks.
 *   - `#copier` copies to the second target.
 *   - `#primaryMonitor` and `#copyMonitor` track the restorable ranges of the two targets.
 *   - `#primaryHealth` checks the primary target.
 *   - `#repairer` runs that check, and repairs any fault. The periodic check goes through it.
 *   - `#verifier` runs the full verification of `verifyAll`.
 */
export class BackupService {
  readonly #options: BackupServiceOptions;
  /** The queue in which `#runner` runs the jobs. */
  readonly #jobs: Jobs;
  readonly #archive: ContinuousArchive;
  readonly #histories: Histories;
  readonly #copier: BackupCopier | undefined;
  readonly #primaryMonitor: DestinationMonitor;
  readonly #copyMonitor: DestinationMonitor | undefined;
  readonly #runner: JobRunner;
  readonly #cycle: BackupCycle;
  readonly #archiveProgress: ArchiveProgress;
  readonly #forkMonitor: ForkMonitor;
  readonly #cachedList: CachedList;
  /** `#primaryHealth` and `#repairer` are undefined if verification is off. */
  readonly #primaryHealth: DestinationHealth | undefined;
  readonly #repairer: Repairer | undefined;
  readonly #verifier: Verifier;
  #periodicTimers: readonly Timer[] = [];
  /** The most recently chosen history. */
  #chosenHistory: History | undefined;
  #archiveRun: Promise<void> = Promise.resolve();

  constructor(options: BackupServiceOptions) {
    this.#options = options;
    this.#jobs = options.jobs;
    this.#runner = new JobRunner({
      ...options,
      // When a failed backup will be retried. Normally the schedule decides. The first backup is
      // retried as early as possible, because the archive cannot start without one.
      nextTryAtMs: (earliestMs) => (this.#cycle.lastBackup ? this.#cycle.nextAtMs : earliestMs),
    });
    this.#archiveProgress = new ArchiveProgress({
      ...options,
      runner: this.#runner,
      onResumed: () => this.#onArchiveResumed(),
    });
    const historyId = async (): Promise<string> =>
      (await this.#histories.openLastUsed()).folder.historyId;
    const monitorOptions = { ...options, historyId };
    this.#primaryMonitor = new DestinationMonitor(
      options.target,
      monitorOptions,
      () => this.#primaryHealth?.state,
    );
    this.#copyMonitor =
      options.copy &&
      new DestinationMonitor(options.copy.target, monitorOptions, () => this.#copier?.state.health);
    const guardedOptions = { ...options, guard: this.#primaryMonitor.guard };
    this.#histories = new Histories(guardedOptions, {
      onChosen: (history, isEmpty) => this.#onHistoryChosen(history, isEmpty),
      onLost: (error) => this.#onHistoryLost(error),
    });
    this.#forkMonitor = new ForkMonitor({
      ...options,
      histories: this.#histories,
      ownId: () => this.#chosenHistory?.id,
    });
    const list = async (): Promise<BackupList> =>
      (await this.#histories.openLastUsed()).backups.list();
    this.#cachedList = new CachedList(list, options.target.name, options.timers);
    this.#archive = new ContinuousArchive({
      ...options,
      histories: this.#histories,
      backups: () => this.#loadBackups(),
      makeBackup: () => this.make(),
      onArchived: (lastArchivedIndex, history) => {
        // Ignore a late report about a history that is no longer the chosen one.
        if (history === this.#chosenHistory) this.#onArchived(lastArchivedIndex);
      },
      onFailure: (error, againInMs) => this.#onArchiveFailed(error, againInMs),
    });
    this.#primaryHealth = options.verify && new DestinationHealth(options);
    this.#cycle = new BackupCycle({
      ...options,
      runner: this.#runner,
      histories: this.#histories,
      health: this.#primaryHealth,
      tryRestore: (id) => this.verify(id),
      updateHealth: () => this.#checkHealth(),
    });
    this.#repairer = this.#primaryHealth && this.#createRepairer(this.#primaryHealth);
    this.#copier = options.copy && this.#createCopier(options.copy);
    this.#verifier = new Verifier({
      ...options,
      copier: this.#copier,
      copyMonitor: this.#copyMonitor,
      archive: {
        // While the archive's end is unknown, report -1, which is below every log index.
        end: () => this.#archiveProgress.lastArchivedIndex ?? -1,
        error: () => this.#runner.errors.of('archive'),
        retryNow: () => this.#archive.retryNow(),
      },
      runTrialRestore: () => this.#verifyAndRepairPrimary(),
    });
  }

  start(): void {
    const { timers, onFatal } = this.#options;
    this.#archiveRun = this.#archive.run().catch(onFatal);
    this.#copier?.start();
    this.#periodicTimers = [
      timers.every(TICK_MS, () => this.#tick()),
      timers.every(FORK_SCAN_MS, () => void this.#forkMonitor.scan().catch(onFatal)),
    ];
  }

  /**
   * Resolves when everything that was committed is in the target, or after a short timeout if the
   * target is slow or unreachable. The rest is archived after the next start. A backup that is
   * being made is aborted.
   */
  async stop(): Promise<void> {
    for (const timer of this.#periodicTimers) timer.cancel();
    this.#repairer?.stop();
    this.#verifier.stop();
    this.#archive.stop();
    const { timers } = this.#options;
    await withTimeout(this.#archiveRun, STOP_ARCHIVE_MS, timers);
    if (this.#copier) await withTimeout(this.#copier.stop(), STOP_COPY_MS, timers);
  }

  get state(): BackupState {
    return {
      history: this.#chosenHistory?.id,
      forkedAtMs: this.#forkMonitor.newestAtMs,
      running: this.#jobs.running,
      nextAtMs: this.#cycle.nextAtMs,
      newest: this.#newestIntact,
      archived: this.#archiveProgress.lastArchivedIndex,
      archiveError: this.#archiveProgress.error,
      lag: this.#archiveProgress.lag,
      made: this.#cycle.madeCount,
      failed:
        this.#runner.failureCount +
        this.#primaryMonitor.newGapCount +
        (this.#copyMonitor?.newGapCount ?? 0),
      ranges: this.#primaryMonitor.ranges,
      sentBytes: this.#cycle.sentBytes,
      error: this.#options.target.stall ?? this.#runner.errors.newest,
      health: this.#primaryHealth && this.#verifier.primaryHealth(this.#primaryHealth.state),
      isVerifyingAll: this.#verifier.isRunning,
      copy: this.#copyState,
    };
  }

  /** The last list read from the target since the service started, if any. */
  get lastList(): BackupList | undefined {
    return this.#cachedList.last;
  }

  /**
   * Lists the backups. Throws `BackupError`, after a short timeout if the target does not answer.
   * Also updates the ranges of `state`.
   */
  async list(): Promise<BackupList> {
    const surveys = Promise.all([
      this.#primaryMonitor.survey.refresh('request'),
      this.#copyMonitor?.survey.refresh('request'),
    ]);
    const surveyed = withTimeout(surveys.catch(crash), SURVEY_TIMEOUT_MS, this.#options.timers);
    // Wait for the surveys, whether or not the listing succeeds.
    return this.#cachedList.listWithTimeout().finally(() => surveyed);
  }

  /** Id of the history that has the cluster's own backups. */
  async ownHistoryId(): Promise<string> {
    // `current` chooses a history if it can, which `openLastUsed` then returns. Errors of `current`
    // are ignored, because the archive reports them and a restore does not need write access.
    await this.#histories.current().catch(ignoreBackupError);
    return (await this.#histories.openLastUsed()).folder.historyId;
  }

  /** Whether another backup service has served this cluster since this service last ran. */
  async wasTakenOver(): Promise<boolean> {
    // Called for its side effect: choosing a history sets `wasTakenOver`.
    await this.ownHistoryId();
    return this.#histories.wasTakenOver === true;
  }

  /**
   * Makes a backup that includes everything that was written before the call. Throws `BackupError`.
   */
  make(): Promise<BackupRecord> {
    return this.#cycle.make();
  }

  /**
   * Restores the backup as a trial, compares it with the cluster, and records the result in the
   * destination's health. Throws `BackupError`.
   */
  verify(id: string): Promise<Comparison> {
    return this.#runner.run('verification', async () => {
      const { repository } = await this.#histories.verifiedCurrent();
      const backup = await repository.backups.read(id);
      // `#verifier` tracks only trials of the newest backup. The health check records every trial.
      const isNewest = [this.#cycle.lastBackup, this.#cachedList.last?.backups[0]].some(
        (each) => each?.id === id,
      );
      const comparison = await verifyBackup(backup, repository, this.#options).catch(
        async (error: unknown) => {
          if (!(error instanceof BackupError)) throw error;
          if (isNewest) this.#verifier.recordTrialResult(error);
          // An unreachable target says nothing about the backup.
          if (error.code !== 'TARGET_UNREACHABLE') {
            await this.#checkHealth({ trial: { backup, error } });
          }
          throw error;
        },
      );
      // A result without an error means that the trial has succeeded.
      if (isNewest) this.#verifier.recordTrialResult();
      await this.#checkHealth({ trial: { backup } });
      this.#options.onNotice({ kind: 'verified', backup, compared: comparison });
      return comparison;
    });
  }

  /**
   * Verifies that everything committed so far can be restored from each destination, and repairs
   * the destination if not. The result appears in `state`.
   */
  async verifyAll(): Promise<void> {
    if (this.#repairer === undefined) return;
    this.#repairer.reset();
    await this.#verifier.run().catch(this.#options.onFatal);
  }

  #createRepairer(health: DestinationHealth): Repairer {
    return new Repairer({
      health,
      timers: this.#options.timers,
      check: () => this.#checkHealth(),
      rearchiveFromGap: () => this.#archive.restart(),
      backUp: () => this.make().then(() => this.#cycle.verificationAndRetention),
    });
  }

  #createCopier(settings: CopySettings): BackupCopier {
    const options = this.#options;
    return new BackupCopier({
      ...options,
      ...settings,
      guard: this.#copyMonitor?.guard,
      source: () => this.#copySource(),
      health: options.verify && new DestinationHealth(options),
      onNotice: (notice) => {
        options.onNotice(notice);
        // The copier found a damaged or missing object in the primary destination.
        if (notice.kind === 'copy-failed' && isFault(notice.error))
          this.#runFullHealthCheck().catch(crash);
      },
    });
  }

  async #verifyAndRepairPrimary(): Promise<void> {
    await this.#jobs.allFinished;
    // Errors are ignored here, because the repairer's check hits the same error and stores it.
    const [newest] = (await this.#loadBackups().catch(ignoreBackupError)) ?? [];
    if (newest !== undefined) await this.verify(newest.id).catch(ignoreBackupError);
    await this.#repairer?.run();
    await this.#primaryMonitor.survey.rescan();
  }

  /** Checks the primary target, and starts a repair if there is a fault. Throws `BackupError`. */
  async #checkHealth(options: CheckOptions = {}): Promise<void> {
    const health = this.#primaryHealth;
    if (health === undefined) return;
    const { repository } = await this.#histories.verifiedCurrent().catch((error: unknown) => {
      if (error instanceof BackupError) health.recordOutage(error);
      throw error;
    });
    await health.check(repository, {
      ...options,
      requiredLogIndex: this.#archiveProgress.highestArchivedIndex,
    });
    // The repairer itself calls this method. Its `run` then joins the run in progress.
    if (health.state.fault === undefined) return;
    this.#repairer?.run().catch(this.#options.onFatal);
    // Refresh the cached list, from which `#newestIntact` picks an undamaged backup.
    await this.#cachedList.list();
  }

  #runFullHealthCheck(): Promise<void> {
    return this.#checkHealth({ isFull: true })
      .catch(ignoreBackupError)
      .catch(this.#options.onFatal);
  }

  /** The newest backup that is not known to be damaged. */
  get #newestIntact(): BackupRecord | undefined {
    if (this.#cycle.lastBackup === undefined) return undefined;
    const damaged = this.#primaryHealth?.state.damagedBackups ?? [];
    return [this.#cycle.lastBackup, ...(this.#cachedList.last?.backups ?? [])].find(
      ({ id }) => !damaged.includes(id),
    );
  }

  get #copyState(): BackupState['copy'] {
    if (this.#copier === undefined || this.#copyMonitor === undefined) return undefined;
    const { health, ...state } = this.#copier.state;
    const { target, ranges } = this.#copyMonitor;
    return { ...state, ranges, health: health && this.#verifier.copyHealth(health, target) };
  }

  #copySource(): CopySource | undefined {
    if (this.#chosenHistory === undefined || this.#cycle.lastBackup === undefined) return undefined;
    // The last log index that this history may share with a fork, or -1 if it has no forks.
    const forkIndex = lastIndexSharedWithForks(this.#histories.forks, this.#chosenHistory.id);
    const health = this.#primaryHealth?.state;
    const verifiedBackupId = health?.isRestorable === true ? health.point?.backup : undefined;
    return {
      ...this.#chosenHistory,
      newest: this.#cycle.lastBackup,
      forkIndex,
      verifiedBackupId,
    };
  }

  #onHistoryChosen(history: History, isEmpty: boolean): void {
    const isNewHistory = isEmpty || history.id !== this.#chosenHistory?.id;
    this.#chosenHistory = history;
    // The highest archived index starts over even if the same history is chosen again.
    this.#archiveProgress.highestArchivedIndex = 0;
    if (!isNewHistory) return;
    this.#verifier.resetRequiredIndex();
    this.#cycle.reset();
    this.#archiveProgress.reset();
  }

  #onHistoryLost(error: BackupError): void {
    this.#runner.countFailure(error);
    this.#runner.errors.failed('archive', error);
    this.#options.onNotice({ kind: 'history-lost', error });
    this.#archive.restart();
  }

  #onArchived(lastArchivedIndex: LogIndex): void {
    const hasAdvancedOrCaughtUp = this.#archiveProgress.recordArchived(lastArchivedIndex);
    if (!hasAdvancedOrCaughtUp) return;
    // The target may have lost data, so a fresh backup is due. A rejection is ignored, because the
    // job has already reported the error.
    if (this.#cycle.wasTargetInvalid && this.#jobs.isIdle) this.make().catch(() => undefined);
  }

  #onArchiveFailed(error: Error, againInMs: number): void {
    this.#archiveProgress.recordFailure(error);
    if (error instanceof BackupError) {
      // Periodic health checks do not run until a backup is known, so record the outage here.
      if (this.#cycle.lastBackup === undefined) this.#primaryHealth?.recordOutage(error);
      // A missing or invalid target may have lost data. Setting `wasTargetInvalid` makes
      // `#onArchived` start a fresh backup once the target is back.
      if (error.code === 'TARGET_INVALID') this.#cycle.wasTargetInvalid = true;
    }
    this.#options.onNotice({ kind: 'archive-failed', error, againInMs });
  }

  #onArchiveResumed(): void {
    this.#primaryHealth?.makeCheckDue();
    this.#verifier.retrySoon();
    this.#options.onNotice({ kind: 'archive-resumed', target: this.#options.target.name });
  }

  #tick(): void {
    this.#cycle.tick();
    this.#primaryMonitor.tick(this.#cycle.lastBackup);
    this.#copyMonitor?.tick(this.#copier?.state.newest);
    this.#archiveProgress.tick();
    this.#retryVerificationIfDue();
    this.#checkHealthIfDue();
  }

  #retryVerificationIfDue(): void {
    const mayRetryVerification =
      this.#jobs.isIdle && !this.#cycle.awaitsVerification && !this.#archiveProgress.error;
    if (mayRetryVerification && this.#verifier.isRetryDue)
      this.#verifier.run().catch(this.#options.onFatal);
  }

  #checkHealthIfDue(): void {
    const mayCheckHealth =
      this.#cycle.lastBackup !== undefined && this.#jobs.isIdle && !this.#repairer?.isRunning;
    // The periodic health check runs through the repairer, which checks first and repairs only on a
    // fault.
    if (mayCheckHealth && this.#primaryHealth?.isCheckDue)
      this.#repairer?.run().catch(this.#options.onFatal);
  }

  /**
   * Lists the backups, newest first. If no backup was known yet, also records the newest one in
   * `#cycle`.
   */
  async #loadBackups(): Promise<readonly BackupRecord[]> {
    const { backups } = await this.#cachedList.list();
    this.#cycle.lastBackup ??= backups[0];
    return backups;
  }
}
