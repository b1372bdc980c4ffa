/**
 * Verifies a backup by a trial restore into a scratch store, and compares a sample of its keys with
 * what the cluster had at that revision.
 *
 * Invariant: a trial does not take the room of the store's writers (ADR 53). If it does not fit, or
 * the room runs out meanwhile, the backup's files are checked against their checksums instead.
 */
import { join } from 'node:path';
import {
  type BackupRecord,
  type Comparison,
  compareWith,
  fileHashesOf,
  readerAtRevision,
  type Repository,
  withRestored,
  type WorkRoom,
} from '@kvstore/backup';
import { type OwnWork, type Shortage, shortageOf } from '@kvstore/contract';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import type { Clock, Random, Timers } from '@kvstore/std';

interface TrialContext {
  readonly client: Parameters<typeof readerAtRevision>[0];
  readonly dataPath: string;
  readonly memoryLimit?: number | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly onFatal: (error: unknown) => void;
}

const ROOM_POLL_MS = 1_000;

export class TrialRestores {
  /** The running trial, or else the last one if it was left out. */
  work: readonly OwnWork[] = [];
  readonly #context: TrialContext;
  readonly #room: WorkRoom;

  constructor(context: TrialContext, room: WorkRoom) {
    this.#context = context;
    this.#room = room;
  }

  async verify(backup: BackupRecord, repository: Repository, rate: number): Promise<Comparison> {
    const name = `the trial restore of the backup ${backup.id}`;
    const needsBytes = backup.files.reduce((sum, { bytes }) => sum + bytes, 0);
    let shortage: Shortage | undefined = shortageOf(needsBytes, await this.#room.forScratch());
    if (shortage === undefined) {
      this.work = [{ name, remedy: 'It gives up by itself, and frees its space.' }];
      const comparison = await this.#tryRestore(backup, repository, rate).finally(
        () => (this.work = []),
      );
      if (comparison !== undefined) return comparison;
      shortage = { needsBytes, roomBytes: Math.min(needsBytes, await this.#room.forScratch()) };
    }
    const remedy =
      'It was left out: only the checksums of its files are verified, and no key is compared. Free space, then run `kvstore backup verify`.';
    this.work = [{ name, shortage, remedy }];
    for (const sha256 of fileHashesOf(backup)) await repository.files.verify(sha256);
    return {
      keys: backup.keys ?? 0,
      compared: 0,
      differing: 0,
      differences: [],
      isFilesOnly: true,
    };
  }

  /** Undefined if the room has run out. */
  async #tryRestore(
    backup: BackupRecord,
    repository: Repository,
    rate: number,
  ): Promise<Comparison | undefined> {
    const { client, dataPath, memoryLimit, clock, timers, random, onFatal } = this.#context;
    const outOfRoom = new AbortController();
    const { signal } = outOfRoom;
    const checkRoom = async (): Promise<void> => {
      if ((await this.#room.forScratch()) === 0) outOfRoom.abort();
    };
    const polls = timers.every(ROOM_POLL_MS, () => void checkRoom().catch(onFatal));
    const folder = join(dataPath, 'restored');
    const options = {
      repository,
      backup,
      folder,
      features: APPLY_FEATURES,
      memoryLimit,
      clock,
      timers,
      signal,
    };
    try {
      return await withRestored(options, (scratch) => {
        const { revision } = scratch.machine;
        const read = readerAtRevision(client, revision);
        return compareWith(scratch, { revision, rate, random, read, signal });
      });
    } catch (error) {
      if (error === signal.reason) return undefined;
      throw error;
    } finally {
      polls.cancel();
    }
  }
}
