/**
 * Stops a backup service from using a destination that has the expected name but is actually a
 * different one, such as the same path on another disk. The cluster keeps a registry of the newest
 * backup in each destination. A destination is recognized by containing that backup.
 *
 * The guard has two jobs. `verifyDestination` checks the destination, and also accepts one that is
 * not registered yet or has been emptied. Once that check has passed, `recordNewestBackup` keeps
 * the registry current.
 */
import { isDeepStrictEqual } from 'node:util';
import { backoffMs, type Clock } from '@kvstore/std';
import { BackupError, ignoreBackupError } from '../backup-error.ts';
import type { BackupTarget } from '../target/backup-target.ts';
import type { DestinationRegistry, KnownDestination } from './destination-registry.ts';
import { backupIdsIn, recognizeDestination } from './recognition.ts';

export interface GuardOptions {
  readonly registry: DestinationRegistry;
  readonly clusterId: string;
  /** Host and data directory of this service. */
  readonly location: string;
  readonly clock: Pick<Clock, 'monotonicMs'>;
}

/**
 * Backoff for writes to the registry. The writes can fail for a long time: a region that is no
 * longer the primary refuses them until it is promoted again.
 */
const RETRY = { pauseMsMin: 1_000, pauseMsMax: 600_000 };

export class DestinationGuard {
  readonly #target: BackupTarget;
  readonly #options: GuardOptions;
  #isVerified = false;
  #registryRecord: KnownDestination | undefined;
  #recordedBackupId: string | undefined;
  #failures = 0;
  #isWriting = false;
  /** After a failed write, the earliest time of the next one, on the monotonic clock. */
  #nextWriteAtMs = -Infinity;

  constructor(target: BackupTarget, options: GuardOptions) {
    this.#target = target;
    this.#options = options;
  }

  /**
   * Throws `BackupError` TARGET_INVALID if the destination is not the one that the registry has
   * under its name. The error comes from `recognizeDestination`, which does the comparison.
   */
  async verifyDestination(): Promise<void> {
    const { registry, location } = this.#options;
    const { name } = this.#target;
    this.#isVerified = false;
    this.#recordedBackupId = undefined;
    // A record's `place` is the name of its destination.
    this.#registryRecord = (await registry.list()).find(({ place }) => place === name);
    const verdict =
      this.#registryRecord &&
      (await recognizeDestination(this.#target, this.#registryRecord, location));
    if (verdict === 'emptied') {
      // The destination was emptied, so backups may start over. Delete the old record now, in case
      // the next backup is interrupted. The folder would then be non-empty but lack the recorded
      // backup, and the next verification could refuse it.
      await registry.delete(name).catch(ignoreBackupError);
      this.#registryRecord = undefined;
    }
    this.#isVerified = true;
  }

  /** Records the id of the newest backup in the registry. Must be called regularly. Rejects only on a bug. */
  async recordNewestBackup(backup: string | undefined): Promise<void> {
    const { clock } = this.#options;
    if (backup === undefined || backup === this.#recordedBackupId) return;
    if (!this.#isVerified || clock.monotonicMs() < this.#nextWriteAtMs) return;
    if (this.#isWriting) return;
    this.#isWriting = true;
    try {
      await this.#writeRegistryRecord(backup);
      this.#recordedBackupId = backup;
      this.#failures = 0;
      this.#nextWriteAtMs = -Infinity;
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      this.#nextWriteAtMs = clock.monotonicMs() + backoffMs(RETRY, this.#failures);
      this.#failures += 1;
    }
    this.#isWriting = false;
  }

  async #writeRegistryRecord(backup: string): Promise<void> {
    const { registry, clusterId, location: writer } = this.#options;
    const target = this.#target;
    // Only a destination that is a folder has `folderFacts`. Its `identity` lets a later check tell
    // whether the directory is physically the same.
    const facts = await target.folderFacts?.(clusterId);
    // Check that the destination still has the backup, because the folder may have been replaced
    // since the backup was made.
    if (!(await backupIdsIn(target, clusterId)).includes(backup)) return;
    const known = {
      clusterId,
      place: target.name,
      backup,
      writer,
      ...(facts && { folder: facts.identity }),
    };
    if (!isDeepStrictEqual(known, this.#registryRecord)) await registry.set(known);
    this.#registryRecord = known;
  }
}
