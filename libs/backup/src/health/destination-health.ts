/**
 * Tracks whether a restore from one backup destination would work. Checks run one at a time, and
 * each result is stored in the destination as a `HealthRecord`. If that write fails, the result
 * stays in memory, and the next check writes it.
 *
 * Two kinds of problem make a destination not restorable. A fault is what a check has found, and is
 * part of the record. An outage means that no check was possible, and is not stored.
 *
 * A `Repository` holds the cluster's backups in that destination. It gets the list of files that a
 * check found damaged, so that new backups upload them again. Callers pass the repository with each
 * call. If it is a different object than before, the stored record is read again.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import type { Repository } from '../repository/repository.ts';
import type { BackupNotice } from '../service/backup-notice.ts';
import {
  type Fault,
  type HealthRecord,
  isSetupFault,
  readHealth,
  UNCHECKED,
  writeHealth,
} from './health-record.ts';
import { type CheckOptions, Inspection } from './inspection.ts';

export interface HealthOptions {
  readonly clock: Clock;
  readonly onNotice: (notice: BackupNotice) => void;
}

export interface HealthState extends HealthRecord {
  /** Undefined until the destination has been checked. */
  readonly isRestorable: boolean | undefined;
  /** The reason why the destination cannot be checked, or else the fault that the last check found. */
  readonly error: BackupError | undefined;
}

/** Interval between incremental checks, which read only new objects. */
const CHECK_INTERVAL_MS = 60_000;

export class DestinationHealth {
  readonly #options: HealthOptions;
  #repository: Repository | undefined;
  #record = UNCHECKED;
  #savedRecord = UNCHECKED;
  #outage: BackupError | undefined;
  #queueTail: Promise<unknown> = Promise.resolve();
  /** Time of the last check, on the monotonic clock. */
  #checkedAtMs = -Infinity;

  constructor(options: HealthOptions) {
    this.#options = options;
  }

  get state(): HealthState {
    // `point` is the newest point that a check has proven restorable.
    const { fault, point } = this.#record;
    const error = this.#outage ?? (fault && errorOf(fault));
    const isChecked = error !== undefined || point !== undefined;
    return { ...this.#record, isRestorable: isChecked ? error === undefined : undefined, error };
  }

  get isCheckDue(): boolean {
    return this.#options.clock.monotonicMs() - this.#checkedAtMs >= CHECK_INTERVAL_MS;
  }

  makeCheckDue(): void {
    this.#checkedAtMs = -Infinity;
  }

  /**
   * Loads the stored health record. Must be called before files are sent to the repository. Throws
   * `BackupError`.
   */
  async load(repository: Repository): Promise<void> {
    if (repository !== this.#repository) await this.#enqueue(() => this.#switchTo(repository));
  }

  /** Checks the destination, and saves the result. Throws `BackupError` if the destination cannot be read. */
  check(repository: Repository, options: CheckOptions = {}): Promise<void> {
    const { clock } = this.#options;
    return this.#enqueue(async () => {
      await this.#switchTo(repository);
      const record = await new Inspection(repository, this.#record).run(options, clock.wallMs());
      this.#reportIfFaultChanged(repository.folder.target.name, record);
      this.#adopt(repository, record);
      this.#outage = undefined;
      this.#checkedAtMs = clock.monotonicMs();
      await this.#saveRecord(repository);
    });
  }

  /** Records an outage. The destination counts as not restorable until a check succeeds. */
  recordOutage(error: BackupError): void {
    this.#outage = error;
    this.#checkedAtMs = this.#options.clock.monotonicMs();
  }

  /**
   * Switches to `repository`, and reads its stored health record. An unsaved check result for the
   * same cluster takes precedence over the stored record.
   */
  async #switchTo(repository: Repository): Promise<void> {
    if (repository === this.#repository) return;
    const isSameCluster = repository.folder.historyId === this.#repository?.folder.historyId;
    const hasUnsavedChanges = isSameCluster && !isDeepStrictEqual(this.#record, this.#savedRecord);
    this.#savedRecord = await readHealth(repository.folder);
    this.#adopt(repository, hasUnsavedChanges ? this.#record : this.#savedRecord);
    this.#checkedAtMs = -Infinity;
  }

  #adopt(repository: Repository, record: HealthRecord): void {
    this.#repository = repository;
    this.#record = record;
    repository.files.setDamagedFiles(Object.keys(record.damage));
  }

  async #saveRecord({ folder }: Repository): Promise<void> {
    if (isDeepStrictEqual(this.#record, this.#savedRecord)) return;
    try {
      await writeHealth(folder, this.#record);
      this.#savedRecord = this.#record;
    } catch (error) {
      // Ignore a failed write. A full destination must still pass the check, because old backups
      // are removed to free space only after a successful check. The next check tries the write
      // again.
      if (!(error instanceof BackupError)) throw error;
    }
  }

  #reportIfFaultChanged(target: string, { fault }: HealthRecord): void {
    if (fault?.message === this.#record.fault?.message) return;
    this.#options.onNotice(
      fault
        ? { kind: 'not-restorable', target, error: errorOf(fault) }
        : { kind: 'repaired', target },
    );
  }

  /**
   * Runs `work` after all earlier work. A `BackupError` rejects the result, and is also recorded as
   * an outage.
   */
  #enqueue(work: () => Promise<void>): Promise<void> {
    const done = this.#queueTail.then(work);
    this.#queueTail = done.catch((error: unknown) => {
      if (error instanceof BackupError) this.recordOutage(error);
    });
    return done;
  }
}

function errorOf(fault: Fault): BackupError {
  const remedy = isSetupFault(fault)
    ? 'Start the service with the backup key and the version that wrote it, or run `kvstore backup now`.'
    : 'The service tries to repair it. If it persists, check the disk or bucket, and run `kvstore backup verify`.';
  return new BackupError(fault.code, fault.message, remedy);
}
