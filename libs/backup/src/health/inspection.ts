/**
 * One check of a destination. It finds the backup that a restore would use, and verifies that
 * backup and the log after it. The check is read-only.
 *
 * The result includes a restore point (`point`): that backup, and the last log entry that was read
 * intact. The next check continues from this point, so that it need not read everything again.
 *
 * A backup's files are read in three cases: after a failed trial restore of it, in a full check if
 * it is the newest, and when it is a candidate for the restore point and the previous point does
 * not name it. A successful trial restore counts as a read. Damage is recorded under a "damage id":
 * the SHA-256 of the file, or the id of a backup that failed although its files are intact.
 *
 * Invariants
 *   1. A restore point is reported only if its files and log were read with the current encryption
 *      keys, and are still listed at the destination.
 *   2. A file counts as damaged until it is read intact, or until no backup needs it.
 */
import { isDeepStrictEqual } from 'node:util';
import type { BackupError } from '../backup-error.ts';
import { type BackupRecord, fileHashesOf } from '../repository/backup-record.ts';
import type { Repository } from '../repository/repository.ts';
import { fileName } from '../repository/stored-files.ts';
import { type Fault, faultOrRethrow, type HealthRecord, isSetupFault } from './health-record.ts';
import { type LogProof, proveLog } from './prove-log.ts';

export interface CheckOptions {
  /** Reads the newest backup and its log again, including parts that an earlier check has verified. */
  readonly isFull?: boolean;
  /** The log index that the archived log must reach. A log that ends earlier is reported as a fault. */
  readonly requiredLogIndex?: number | undefined;
  /** The result of a trial restore that has just ended. */
  readonly trial?: Trial;
}

interface Trial {
  readonly backup: BackupRecord;
  readonly error?: BackupError;
}

const DAMAGED_ENTRIES_MAX = 100;
const NO_BACKUP: Fault = { code: 'NOT_FOUND', message: 'there is no backup that can be read' };

export class Inspection {
  readonly #repository: Repository;
  readonly #previous: HealthRecord;
  /** Faults by damage id. */
  readonly #damage: Map<string, Fault>;
  /** The files that this check or a successful trial has read, whether intact or not. */
  readonly #checkedFiles = new Set<string>();
  #missingFiles: ReadonlySet<string> = new Set();

  constructor(repository: Repository, previous: HealthRecord) {
    this.#repository = repository;
    this.#previous = dropStaleFindings(
      previous,
      repository.folder.keys.map(({ id }) => id),
    );
    this.#damage = new Map(Object.entries(this.#previous.damage));
  }

  /**
   * Runs the check, and returns the new health record. Throws `BackupError` if access to the
   * destination fails.
   */
  async run(
    { isFull = false, requiredLogIndex = 0, trial }: CheckOptions,
    nowMs: number,
  ): Promise<HealthRecord> {
    const { files, log } = this.#repository;
    const { backups } = await this.#repository.backups.list();
    const [newest] = backups;
    this.#missingFiles = new Set(await files.findMissing(backups.flatMap(fileHashesOf)));
    if (trial !== undefined) await this.#applyTrial(trial);
    if (isFull && newest !== undefined) await this.#readFiles(newest);
    // Continue from the point up to which the previous check verified the log. But if the newest
    // backup has just been read in full, verify its log from the start too.
    const previousPoint = this.#hasReadAllFiles(newest) ? undefined : this.#previous.point;
    const intactBackup = await this.#newestIntactBackup(backups, previousPoint?.backup);
    // Verify the log after the intact backup. The previous check's point applies only if it belongs
    // to the same backup.
    const resumePoint = previousPoint?.backup === intactBackup?.id ? previousPoint : undefined;
    const logVerification =
      intactBackup && (await proveLog(log, intactBackup, requiredLogIndex, resumePoint));
    return this.#buildRecord(backups, logVerification, nowMs);
  }

  #buildRecord(
    backups: readonly BackupRecord[],
    logVerification: LogProof | undefined,
    nowMs: number,
  ): HealthRecord {
    const [newest] = backups;
    // A fault of the newest backup is reported even if an older backup is intact.
    const fault =
      newest === undefined ? NO_BACKUP : (this.#faultOfBackup(newest) ?? logVerification?.fault);
    const damageIdsInUse = new Set(backups.flatMap(damageIdsOf));
    const resolvedFault = fault === undefined ? this.#previous.fault : undefined;
    return {
      verifiedAtMs: this.#hasReadAllFiles(newest) ? nowMs : this.#previous.verifiedAtMs,
      keyIds: this.#previous.keyIds,
      point: logVerification?.point,
      fault,
      damage: Object.fromEntries(
        [...this.#damage].filter(([damageId]) => damageIdsInUse.has(damageId)),
      ),
      damagedBackups: backups.filter((each) => this.#faultOfBackup(each)).map(({ id }) => id),
      damagedEntries: this.#damagedEntries(logVerification),
      repaired: resolvedFault
        ? { atMs: nowMs, message: resolvedFault.message }
        : this.#previous.repaired,
    };
  }

  /**
   * Returns the log indexes known to be damaged. If the verification stopped at damage, the index
   * after its `point` (the last intact entry) is added.
   */
  #damagedEntries(logVerification: LogProof | undefined): number[] | undefined {
    const previouslyKnown = this.#previous.damagedEntries;
    if (logVerification?.fault?.code !== 'DAMAGED') return previouslyKnown;
    const indexes = new Set(previouslyKnown);
    indexes.add(logVerification.point.position.index + 1);
    return [...indexes].slice(-DAMAGED_ENTRIES_MAX);
  }

  async #applyTrial({ backup, error }: Trial): Promise<void> {
    if (error === undefined) {
      // A successful restore has read every file of the backup intact.
      for (const damageId of damageIdsOf(backup)) this.#damage.delete(damageId);
      for (const sha256 of fileHashesOf(backup)) this.#checkedFiles.add(sha256);
      return;
    }
    // Read all files of the backup. The trial restore stopped at the first damaged file, but every
    // damaged file must be found, so that it can be uploaded again.
    await this.#readFiles(backup);
    // If no file explains the failure, record the damage under the backup's id.
    if (error.code === 'DAMAGED' && this.#faultOfBackup(backup) === undefined) {
      this.#damage.set(backup.id, faultOrRethrow(error));
    }
  }

  /**
   * Returns the newest backup without a fault. `verifiedBackupId` names the backup that an earlier check
   * has verified, whose files are not read again.
   */
  async #newestIntactBackup(
    backups: readonly BackupRecord[],
    verifiedBackupId: string | undefined,
  ): Promise<BackupRecord | undefined> {
    for (const backup of backups) {
      if (this.#faultOfBackup(backup) !== undefined) continue;
      if (backup.id !== verifiedBackupId) await this.#readFiles(backup);
      // Check again, because reading the files may have found damage.
      if (this.#faultOfBackup(backup) === undefined) return backup;
    }
    return undefined;
  }

  async #readFiles(backup: BackupRecord): Promise<void> {
    for (const sha256 of fileHashesOf(backup)) {
      if (this.#checkedFiles.has(sha256)) continue;
      this.#checkedFiles.add(sha256);
      await this.#repository.files.verify(sha256).then(
        () => this.#damage.delete(sha256),
        (error: unknown) => this.#damage.set(sha256, faultOrRethrow(error)),
      );
    }
  }

  #hasReadAllFiles(backup: BackupRecord | undefined): boolean {
    return (
      backup !== undefined && fileHashesOf(backup).every((sha256) => this.#checkedFiles.has(sha256))
    );
  }

  #faultOfBackup(backup: BackupRecord): Fault | undefined {
    const faultyId = damageIdsOf(backup).find(
      (damageId) => this.#damage.has(damageId) || this.#missingFiles.has(damageId),
    );
    if (faultyId === undefined) return undefined;
    const damage = this.#damage.get(faultyId);
    if (damage !== undefined) return damage;
    const path = this.#repository.folder.pathOf(fileName(faultyId));
    return { code: 'NOT_FOUND', message: `${path} is missing` };
  }
}

/**
 * The ids under which `HealthRecord.damage` may list a backup's faults: the backup's id, and the
 * SHA-256 of each of its files.
 */
function damageIdsOf(backup: BackupRecord): readonly string[] {
  return [backup.id, ...fileHashesOf(backup)];
}

/** Drops the findings that depend on the encryption keys, if those keys have changed. */
function dropStaleFindings(record: HealthRecord, keyIds: string[]): HealthRecord {
  if (isDeepStrictEqual(record.keyIds, keyIds)) return record;
  const damage = Object.entries(record.damage).filter(([, fault]) => !isSetupFault(fault));
  return { ...record, keyIds, point: undefined, damage: Object.fromEntries(damage) };
}
