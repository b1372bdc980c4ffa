/**
 * Makes a backup when one is due or requested, has it verified, and then removes old ones.
 *
 * The service requests a history's first backup through `make`. From then on, `tick` follows the
 * schedule. A backup that fell due while the service was down is made at startup. Unless
 * verification is off, old backups are removed only while the newest one is proven restorable.
 *
 * The target is the folder or bucket that holds the backups. Within it, a history is a series of
 * backups with their archived log. This class works on the current history.
 */
import { backoffMs, type Clock, crash } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import type { BackupMaker } from '../capture/backup-maker.ts';
import type { DestinationHealth } from '../health/destination-health.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import { lastIndexSharedWithForks } from '../repository/forks.ts';
import type { RetentionRule } from '../retention/kept-backups.ts';
import { prune } from '../retention/prune.ts';
import type { RetentionClock } from '../retention/retention-clock.ts';
import type { Schedule } from '../schedule.ts';
import type { BackupNotice } from './backup-notice.ts';
import type { Histories } from './histories.ts';
import type { JobRunner } from './job-runner.ts';
import type { Jobs } from './jobs.ts';

export interface CycleSettings {
  readonly maker: Pick<BackupMaker, 'make'>;
  /** The job queue, which is shared with restores from the same backup target. */
  readonly jobs: Jobs;
  /** If undefined, only the first backup is automatic, and later ones are made on request. */
  readonly schedule: Schedule | undefined;
  readonly retention: RetentionRule;
  /**
   * The clock by which backups age, which discounts sudden jumps of time. If absent,
   * `CycleOptions.clock` is used, and nothing is discounted.
   */
  readonly retentionClock?: RetentionClock | undefined;
  readonly onNotice: (notice: BackupNotice) => void;
}

interface CycleOptions extends CycleSettings {
  readonly clock: Clock;
  readonly runner: JobRunner;
  readonly histories: Histories;
  /** Tracks whether the backups in the target are restorable. Undefined if verification is off. */
  readonly health: DestinationHealth | undefined;
  /** Restores a backup as a trial. Throws `BackupError`. */
  readonly tryRestore: (id: string) => Promise<unknown>;
  /** Updates `health`. Throws `BackupError`. */
  readonly updateHealth: () => Promise<void>;
}

/**
 * A pending retry for the newest backup, whose verification was interrupted because the target was
 * unreachable.
 */
interface VerificationRetry {
  readonly backup: BackupRecord;
  readonly failures: number;
  /** When to retry the verification, on the monotonic clock. */
  readonly atMs: number;
}

const FUTURE_DATE_TOLERANCE_MS = 5 * 60_000;
/**
 * A backup that is due at once is scheduled this far in the past. `tick` reads the clock just
 * before `nextAtMs` does, and could otherwise find the backup not yet due.
 */
const OVERDUE_MS = 250;
/** The pauses are longer than for other jobs, because each attempt may read the whole backup. */
const VERIFY_BACKOFF = { pauseMsMin: 1_000, pauseMsMax: 3_600_000 };

export class BackupCycle {
  /**
   * The last backup, whose time determines when the next is due. The service also sets it, once it
   * has listed the target's backups.
   */
  lastBackup: BackupRecord | undefined;
  /** Resolves when the verification and retention after the last backup have ended. */
  verificationAndRetention: Promise<void> = Promise.resolve();
  /**
   * Whether the backup target was found missing or invalid. It may have lost data meanwhile, so the
   * service makes a backup once the target is back.
   */
  wasTargetInvalid = false;
  madeCount = 0;
  sentBytes = 0;
  readonly #options: CycleOptions;
  /** A queued backup that has not started yet. */
  #queuedBackup: Promise<BackupRecord> | undefined;
  #verificationRetry: VerificationRetry | undefined;

  constructor(options: CycleOptions) {
    this.#options = options;
  }

  get awaitsVerification(): boolean {
    return this.#verificationRetry !== undefined;
  }

  /** When the next backup is due, on the wall clock. Undefined if none is scheduled. */
  get nextAtMs(): number | undefined {
    const { schedule, clock, runner } = this.#options;
    if (schedule === undefined) return undefined;
    const lastMs =
      this.lastBackup === undefined ? clock.wallMs() : Date.parse(this.lastBackup.time);
    // A backup dated in the future would postpone the next one, so back up now. Older versions
    // could write such a date if their clock was ahead.
    const isMisdated = lastMs > clock.wallMs() + FUTURE_DATE_TOLERANCE_MS;
    const nextMs = isMisdated ? clock.wallMs() - OVERDUE_MS : schedule.nextAt(lastMs);
    // After a failed job, no backup is due before the runner's backoff has ended.
    return nextMs && Math.max(nextMs, runner.retryAtMs);
  }

  make(): Promise<BackupRecord> {
    // Callers share a backup only until it starts, because a running backup may miss a later
    // caller's writes.
    this.#queuedBackup ??= this.#options.runner.run('backup', () => {
      this.#queuedBackup = undefined;
      return this.#makeNow();
    });
    return this.#queuedBackup;
  }

  /** Forgets the last backup, because the service has switched to another history. */
  reset(): void {
    this.lastBackup = undefined;
    this.#verificationRetry = undefined;
  }

  tick(): void {
    this.#makeIfDue();
    this.#retryVerificationIfDue();
  }

  #makeIfDue(): void {
    const { clock, jobs } = this.#options;
    // `lastBackup` is undefined until the target's backups have been listed. No backup is due
    // before then.
    const isDue = this.lastBackup !== undefined && clock.wallMs() >= (this.nextAtMs ?? Infinity);
    // The job has already reported any error.
    if (isDue && jobs.isIdle) this.make().catch(() => undefined);
  }

  #retryVerificationIfDue(): void {
    const { clock, jobs } = this.#options;
    const retry = this.#verificationRetry;
    if (retry !== undefined && clock.monotonicMs() >= retry.atMs && jobs.isIdle) {
      this.#verificationRetry = undefined;
      this.#verifyAndPrune(retry.backup, retry.failures).catch(crash);
    }
  }

  async #makeNow(): Promise<BackupRecord> {
    const { maker, histories, health, clock, onNotice } = this.#options;
    const beganMs = clock.monotonicMs();
    const { repository } = await histories.verifiedCurrent();
    await health?.load(repository);
    const { record, sentBytes } = await maker.make(repository);
    this.wasTargetInvalid = false;
    this.madeCount += 1;
    this.sentBytes += sentBytes;
    this.lastBackup = record;
    this.#verificationRetry = undefined;
    onNotice({ kind: 'made', backup: record, sentBytes, ms: clock.monotonicMs() - beganMs });
    this.verificationAndRetention = this.#verifyAndPrune(record);
    return record;
  }

  /**
   * Verifies `backup` by a trial restore, and then applies retention. `failures` counts the earlier
   * attempts that found the target unreachable. After any other error, retention still runs, and
   * `#prune` decides from the health state whether old backups may be removed.
   *
   * Runs in the background. Errors are swallowed here, because the jobs have already reported them.
   */
  async #verifyAndPrune(backup: BackupRecord, failures = 0): Promise<void> {
    if (this.#options.health !== undefined) {
      await this.#options.tryRestore(backup.id).catch((error: unknown) => {
        const isUnreachable = error instanceof BackupError && error.code === 'TARGET_UNREACHABLE';
        const isStillNewest = this.lastBackup === backup;
        if (isUnreachable && isStillNewest) this.#scheduleVerificationRetry(backup, failures);
      });
    }
    // Skip retention: the target is unreachable, and the verification will be retried.
    if (this.#verificationRetry !== undefined) return;
    await this.#options.runner.run('retention', () => this.#prune()).catch(() => undefined);
  }

  #scheduleVerificationRetry(backup: BackupRecord, earlierFailures: number): void {
    const atMs = this.#options.clock.monotonicMs() + backoffMs(VERIFY_BACKOFF, earlierFailures);
    this.#verificationRetry = { backup, failures: earlierFailures + 1, atMs };
  }

  async #prune(): Promise<void> {
    const { retention, retentionClock, histories, health, clock, onNotice } = this.#options;
    await this.#options.updateHealth();
    if (health?.state.isRestorable === false) return;
    const { id, repository } = await histories.verifiedCurrent();
    // A copied or rolled-back cluster forks a new history. Such forks share this history's log up
    // to the index `forkIndex`, so that part must be kept.
    const forkIndex = lastIndexSharedWithForks(await histories.readForks(), id);
    const { nowMs = clock.wallMs(), jumps = [] } = (await retentionClock?.read()) ?? {};
    const pruned = await prune(repository, { ...retention, jumps }, () => nowMs, forkIndex);
    onNotice({ kind: 'removed', pruned });
  }
}
