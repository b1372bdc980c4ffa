/**
 * Makes backups on schedule and on request, verifies each, and removes old ones, one job at a time.
 * In parallel it archives the log continuously, and copies the backups and the log to a second
 * target.
 *
 * A target, or destination, is a folder or bucket. A history is a series of backups in a target,
 * with their archived log. A cluster whose data was cloned or rolled back starts a new history,
 * called a fork.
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
import { sharedEnd } from '../repository/forks.ts';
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
  /** A second target. */
  readonly copy?: CopySettings | undefined;
  /** Called on a bug. The process must stop. */
  readonly onFatal: (error: unknown) => void;
}

const TICK_MS = 250;
/**
 * How long `list` waits for a fresh scan of the restorable ranges. After that, the previous ranges
 * are used.
 */
const SURVEY_TIMEOUT_MS = 1_500;
/**
 * How long `stop` waits for the archive. The wait is short, so that the rest of the process has
 * time to stop.
 */
const STOP_MS = 3_000;
const STOP_COPY_MS = 1_000;
/** Interval between scans for histories that clones of the cluster have begun. */
const FORK_SCAN_MS = 30_000;

/**
 * Connects the parts that do the work: - `#cycle` schedules and makes backups. `#cycle.last` is the
 * newest known backup. - `#runner` runs the jobs, and records their errors. - `#archive` archives
 * the log, and `#progress` tracks how far it has come. - `#histories` chooses the history to write
 * to, and `#forks` looks for forks. - `#copier` copies to the second target. Each target has a
 * monitor of its restorable ranges. - `#health` checks the primary target. `#repairer` runs that
 * check, and repairs any fault. - `#verifier` runs the full verification of `verifyAll`.
 */
export class BackupService {
  readonly #options: BackupServiceOptions;
  readonly #jobs: Jobs;
  readonly #archive: ContinuousArchive;
  readonly #histories: Histories;
  readonly #copier: BackupCopier | undefined;
  readonly #primaryMonitor: DestinationMonitor;
  readonly #copyMonitor: DestinationMonitor | undefined;
  readonly #runner: JobRunner;
  readonly #cycle: BackupCycle;
  readonly #progress: ArchiveProgress;
  readonly #forks: ForkMonitor;
  readonly #cachedList: CachedList;
  /** `#health` and `#repairer` are undefined if verification is off. */
  readonly #health: DestinationHealth | undefined;
  readonly #repairer: Repairer | undefined;
  readonly #verifier: Verifier;
  #timers: readonly Timer[] = [];
  /** The most recently chosen history. */
  #history: History | undefined;
  #archiving: Promise<void> = Promise.resolve();

  constructor(options: BackupServiceOptions) {
    this.#options = options;
    this.#jobs = options.jobs;
    this.#runner = new JobRunner({
      ...options,
      // Chooses when to retry a failed backup. If an earlier backup exists (`#cycle.last`), the
      // schedule decides. Otherwise the retry comes as early as possible: the archived log needs a
      // backup to start from, so the archive keeps requesting one.
      nextTryAtMs: (earliestMs) => (this.#cycle.last ? this.#cycle.nextAtMs : earliestMs),
    });
    this.#progress = new ArchiveProgress({
      ...options,
      runner: this.#runner,
      onResumed: () => this.#onArchiveResumed(),
    });
    const historyId = async (): Promise<string> =>
      (await this.#histories.lastUsed()).folder.clusterId;
    const monitoring = { ...options, history: historyId };
    this.#primaryMonitor = new DestinationMonitor(
      options.target,
      monitoring,
      () => this.#health?.state,
    );
    this.#copyMonitor =
      options.copy &&
      new DestinationMonitor(options.copy.target, monitoring, () => this.#copier?.state.health);
    const guarded = { ...options, guard: this.#primaryMonitor.guard };
    this.#histories = new Histories(guarded, {
      onChosen: (history, isEmpty) => this.#onHistoryChosen(history, isEmpty),
      onLost: (error) => {
        this.#runner.countFailure(error);
        this.#runner.errors.failed('archive', error);
        options.onNotice({ kind: 'history-lost', error });
        this.#archive.restart();
      },
    });
    this.#forks = new ForkMonitor({
      ...options,
      histories: this.#histories,
      ownId: () => this.#history?.id,
    });
    const list = async (): Promise<BackupList> => (await this.#histories.lastUsed()).backups.list();
    this.#cachedList = new CachedList(list, options.target.name, options.timers);
    this.#archive = new ContinuousArchive({
      ...options,
      histories: this.#histories,
      backups: () => this.#loadBackups(),
      makeBackup: () => this.make(),
      onArchived: (last, history) => {
        if (history === this.#history) this.#onArchived(last);
      },
      onFailure: (error, againInMs) => {
        this.#progress.recordFailure(error);
        const isTargetError = error instanceof BackupError;
        // Periodic health checks run only once a backup is known (`#cycle.last`). Until then they
        // cannot notice an outage, so record it here.
        if (isTargetError && this.#cycle.last === undefined) this.#health?.recordOutage(error);
        // A missing or invalid target may have lost data. Setting `wasAway` makes `#onArchived`
        // start a fresh backup once the target is back.
        if (isTargetError && error.code === 'TARGET_INVALID') this.#cycle.wasAway = true;
        options.onNotice({ kind: 'archive-failed', error, againInMs });
      },
    });
    this.#health = options.verify && new DestinationHealth(options);
    this.#cycle = new BackupCycle({
      ...options,
      runner: this.#runner,
      histories: this.#histories,
      health: this.#health,
      tryRestore: (id) => this.verify(id),
      updateHealth: () => this.#checkHealth(),
    });
    this.#repairer =
      this.#health &&
      new Repairer({
        health: this.#health,
        timers: options.timers,
        check: () => this.#checkHealth(),
        rearchiveFromGap: () => this.#archive.restart(),
        // `followUp` is the verification and retention that run after a backup.
        backUp: () => this.make().then(() => this.#cycle.followUp),
      });
    this.#copier =
      options.copy &&
      new BackupCopier({
        ...options,
        ...options.copy,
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
    this.#verifier = new Verifier({
      ...options,
      copier: this.#copier,
      copy: this.#copyMonitor,
      archive: {
        // While the archive's end is unknown, report -1, which is below every log index.
        end: () => this.#progress.end ?? -1,
        error: () => this.#runner.errors.of('archive'),
        retryNow: () => this.#archive.retryNow(),
      },
      runTrialRestore: () => this.#verifyAndRepairPrimary(),
    });
  }

  start(): void {
    const { timers, onFatal } = this.#options;
    this.#archiving = this.#archive.run().catch(onFatal);
    this.#copier?.start();
    this.#timers = [
      timers.every(TICK_MS, () => this.#tick()),
      timers.every(FORK_SCAN_MS, () => void this.#forks.scan().catch(onFatal)),
    ];
  }

  /**
   * Resolves when everything that was committed is in the target, or after a short timeout if the
   * target is slow or unreachable. The rest is archived after the next start. A backup that is
   * being made is aborted.
   */
  async stop(): Promise<void> {
    for (const timer of this.#timers) timer.cancel();
    this.#repairer?.stop();
    this.#verifier.stop();
    this.#archive.stop();
    const { timers } = this.#options;
    await withTimeout(this.#archiving, STOP_MS, timers);
    if (this.#copier) await withTimeout(this.#copier.stop(), STOP_COPY_MS, timers);
  }

  get state(): BackupState {
    return {
      history: this.#history?.id,
      forkedAtMs: this.#forks.newestAtMs,
      running: this.#jobs.running,
      nextAtMs: this.#cycle.nextAtMs,
      newest: this.#newestIntact,
      archived: this.#progress.end,
      archiveError: this.#progress.error,
      lag: this.#progress.lag,
      made: this.#cycle.made,
      failed:
        this.#runner.failed + this.#primaryMonitor.newGaps + (this.#copyMonitor?.newGaps ?? 0),
      ranges: this.#primaryMonitor.ranges,
      sentBytes: this.#cycle.sentBytes,
      error: this.#options.target.stall ?? this.#runner.errors.newest,
      health: this.#health && this.#verifier.primaryHealth(this.#health.state),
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
    // `finally` waits for the scans (surveys) of the ranges, whether or not the listing succeeds.
    return this.#cachedList.listWithTimeout().finally(() => surveyed);
  }

  /** Id of the history that has the cluster's own backups. */
  async ownHistoryId(): Promise<string> {
    // Have a history chosen first, if possible, so that `lastUsed` returns it. Errors are ignored:
    // the archive reports them, and a restore does not need write access.
    await this.#histories.current().catch(ignoreBackupError);
    return (await this.#histories.lastUsed()).folder.clusterId;
  }

  /** Whether another backup service has served this cluster since this service last ran. */
  async wasTakenOver(): Promise<boolean> {
    // This call has a history chosen, which sets `wasTakenOver`.
    await this.ownHistoryId();
    return this.#histories.wasTakenOver === true;
  }

  /** Makes a backup that includes everything that was written before the call. Throws `BackupError`. */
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
      // `#verifier` tracks only trials of the newest backup. The health check gets the result for
      // any backup, unless the target was unreachable, which says nothing about the backup.
      const isNewest = [this.#cycle.last, this.#cachedList.last?.backups[0]].some(
        (each) => each?.id === id,
      );
      const compared = await verifyBackup(backup, repository, this.#options).catch(
        async (error: unknown) => {
          if (error instanceof BackupError && isNewest) this.#verifier.recordTrialResult(error);
          if (error instanceof BackupError && error.code !== 'TARGET_UNREACHABLE') {
            await this.#checkHealth({ trial: { backup, error } });
          }
          throw error;
        },
      );
      if (isNewest) this.#verifier.recordTrialResult();
      await this.#checkHealth({ trial: { backup } });
      this.#options.onNotice({ kind: 'verified', backup, compared });
      return compared;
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

  async #verifyAndRepairPrimary(): Promise<void> {
    await this.#jobs.allFinished;
    // Errors are ignored here, because the repairer's check hits the same error and stores it.
    const [newest] = (await this.#loadBackups().catch(ignoreBackupError)) ?? [];
    if (newest !== undefined) await this.verify(newest.id).catch(ignoreBackupError);
    await this.#repairer?.run();
    await this.#primaryMonitor.survey.rescan();
  }

  /** Throws `BackupError`. Starts a repair if it finds a fault. */
  async #checkHealth(options: CheckOptions = {}): Promise<void> {
    const health = this.#health;
    if (health === undefined) return;
    const { repository } = await this.#histories.verifiedCurrent().catch((error: unknown) => {
      if (error instanceof BackupError) health.recordOutage(error);
      throw error;
    });
    await health.check(repository, { ...options, archived: this.#progress.endMax });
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
    if (this.#cycle.last === undefined) return undefined;
    const damaged = this.#health?.state.damagedBackups ?? [];
    return [this.#cycle.last, ...(this.#cachedList.last?.backups ?? [])].find(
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
    if (this.#history === undefined || this.#cycle.last === undefined) return undefined;
    // The last log index that this history may share with a fork, or -1 if it has no forks.
    const sharedTo = sharedEnd(this.#histories.forks, this.#history.id);
    const health = this.#health?.state;
    // The id of the backup that has passed verification.
    const proven = health?.isRestorable === true ? health.point?.backup : undefined;
    return { ...this.#history, newest: this.#cycle.last, sharedTo, proven };
  }

  #onHistoryChosen(history: History, isEmpty: boolean): void {
    const isNewHistory = isEmpty || history.id !== this.#history?.id;
    this.#history = history;
    // `endMax` is the highest log index archived since a history was last chosen. It starts over
    // even if the same history is chosen again.
    this.#progress.endMax = 0;
    if (!isNewHistory) return;
    this.#verifier.resetRequiredIndex();
    this.#cycle.reset();
    this.#progress.reset();
  }

  #onArchived(last: LogIndex): void {
    // `recordArchived` returns true if the archive has advanced or caught up.
    if (!this.#progress.recordArchived(last)) return;
    // `wasAway` means that the target was invalid for a while, so a fresh backup is due. A
    // rejection is ignored, because the job has already reported the error.
    if (this.#cycle.wasAway && this.#jobs.isIdle) this.make().catch(() => undefined);
  }

  #onArchiveResumed(): void {
    this.#health?.makeCheckDue();
    this.#verifier.retrySoon();
    this.#options.onNotice({ kind: 'archive-resumed', target: this.#options.target.name });
  }

  #tick(): void {
    this.#cycle.tick();
    this.#primaryMonitor.tick(this.#cycle.last);
    this.#copyMonitor?.tick(this.#copier?.state.newest);
    this.#progress.tick();
    const mayRetry = this.#jobs.isIdle && !this.#cycle.awaitsVerification && !this.#progress.error;
    if (mayRetry && this.#verifier.isRetryDue) this.#verifier.run().catch(this.#options.onFatal);
    const mayCheck =
      this.#cycle.last !== undefined && this.#jobs.isIdle && !this.#repairer?.isRunning;
    // The periodic health check runs through the repairer, which checks first and repairs only on a
    // fault.
    if (mayCheck && this.#health?.isCheckDue) this.#repairer?.run().catch(this.#options.onFatal);
  }

  /** Lists the backups, newest first. Also sets `#cycle.last` if no backup was known yet. */
  async #loadBackups(): Promise<readonly BackupRecord[]> {
    const { backups } = await this.#cachedList.list();
    this.#cycle.last ??= backups[0];
    return backups;
  }
}
