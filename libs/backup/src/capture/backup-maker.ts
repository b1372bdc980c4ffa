/**
 * Makes a backup: streams a snapshot from a storage into the repository. The backup contains
 * everything that was committed when it began. The storage keeps serving, and only retains its
 * files a while longer.
 *
 * The caller must make one backup at a time, and never while `prune` is removing old ones.
 */
import { describeShortage, shortageOf } from '@kvstore/contract';
import type { Keyring } from '@kvstore/encryption';
import { type Clock, logIndex, type LogIndex, type NodeId, type Timers } from '@kvstore/std';
import { ReceiveOutcome, SnapshotReceiver, type StoragePeers } from '@kvstore/replica';
import { BackupError } from '../backup-error.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import type { Repository } from '../repository/repository.ts';
import { SnapshotUpload } from './snapshot-upload.ts';

type ReceiverOptions = ConstructorParameters<typeof SnapshotReceiver>[0];

export interface BackupMakerOptions extends Pick<
  ReceiverOptions,
  'bus' | 'frames' | 'subjects' | 'pulls' | 'latestAnnouncement'
> {
  readonly storages: StoragePeers;
  /**
   * Asks the members for their commit index; 0 if none answers. Needed because the leader's
   * announcement (its periodic commit broadcast) may be older than the last write.
   */
  readonly fetchCommitIndex: () => Promise<number>;
  /** Whether a restore is unfinished. None runs while a backup is made. */
  readonly isHalfRestored?: () => Promise<boolean>;
  readonly readProtection?: () => Promise<BackupRecord['protection']>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly cluster: BackupRecord['cluster'];
  /** The cluster's tag in frames. */
  readonly clusterTag: number;
  readonly version: string;
  /** Holds the cluster's master key. Required to back up an encrypted store. */
  readonly keyring?: Keyring | undefined;
  /** The bytes that a backup may still write, if its destination is on the disk of a member. */
  readonly roomBytes?: (() => Promise<number>) | undefined;
}

export interface MadeBackup {
  readonly record: BackupRecord;
  /** Bytes uploaded. The rest was already there from earlier backups. */
  readonly sentBytes: number;
}

const NOTHING_APPLIED = logIndex(0);
/**
 * The maximum number of rounds, each of which tries all storages. Another round follows only if a
 * storage answered `behind`. Even a storage that has applied enough of the log gives that answer if
 * the flush that precedes its snapshot takes over five seconds, as on a busy disk.
 */
const ROUNDS_MAX = 6;
const SECOND_MS = 1_000;
const CLOCK_SET_BACK_MS = 60_000;
/** An idle storage broadcasts its progress within this time. */
const SOURCES_WAIT_MS = 10_000;
const SOURCES_POLL_MS = 50;

export class BackupMaker {
  readonly #options: BackupMakerOptions;
  /** The last result of `#nextBackupTimeMs`. */
  #lastBackupTimeMs = -Infinity;

  constructor(options: BackupMakerOptions) {
    this.#options = options;
  }

  /** Throws `BackupError`, in which case no backup was added. */
  async make(repository: Repository): Promise<MadeBackup> {
    const { fetchCommitIndex, latestAnnouncement } = this.#options;
    // The snapshot must include this log index: the highest that is known to be committed.
    const minIndex = logIndex(
      Math.max(1, await fetchCommitIndex(), latestAnnouncement()?.commitIndex ?? 0),
    );
    const outcomes = new Map<NodeId, ReceiveOutcome>();
    for (let round = 0; round < ROUNDS_MAX; round++) {
      outcomes.clear();
      for (const source of await this.#waitForSources(minIndex)) {
        const backupOrReason = await this.#makeFrom(source, minIndex, repository);
        if (typeof backupOrReason !== 'string') return backupOrReason;
        outcomes.set(source, backupOrReason);
      }
      const isWorthRetrying = [...outcomes.values()].includes(ReceiveOutcome.behind);
      if (!isWorthRetrying) break;
    }
    const tried = [...outcomes].map((each) => each.join(': ')).join(', ') || 'none serves';
    throw new BackupError(
      'NO_SOURCE',
      `no storage could provide a snapshot (${tried})`,
      'Wait until the cluster is healthy: check with `kvstore status`. The backup is retried automatically.',
    );
  }

  /**
   * Storages report their progress periodically, so this waits briefly for one that has reached
   * `minIndex`.
   */
  async #waitForSources(minIndex: LogIndex): Promise<readonly NodeId[]> {
    const { storages, clock, timers } = this.#options;
    const endMs = clock.monotonicMs() + SOURCES_WAIT_MS;
    for (;;) {
      const sources = storages.snapshotSources(minIndex, clock.monotonicMs());
      if (sources.length > 0 || clock.monotonicMs() > endMs) return sources;
      await new Promise<void>((resolve) => void timers.after(SOURCES_POLL_MS, resolve));
    }
  }

  /**
   * Returns the time for a new backup, at least a second after the previous one. A backup id
   * consists of the time in seconds and the revision, so this keeps ids unique. If the clock was
   * set back by `CLOCK_SET_BACK_MS` or more, returns the current time instead.
   */
  #nextBackupTimeMs(nowMs: number): number {
    const earliestMs = this.#lastBackupTimeMs + SECOND_MS;
    const wasClockSetBack = earliestMs - nowMs >= CLOCK_SET_BACK_MS;
    this.#lastBackupTimeMs = wasClockSetBack ? nowMs : Math.max(nowMs, earliestMs);
    return this.#lastBackupTimeMs;
  }

  async #requireRoom(bytes: number): Promise<true> {
    const shortage = shortageOf(bytes, (await this.#options.roomBytes?.()) ?? Infinity);
    if (shortage === undefined) return true;
    throw new BackupError(
      'TARGET_FULL',
      `the destination is on the disk of the store: ${describeShortage('the backup', shortage)}`,
      'Free up space there, keep fewer backups, or move backup_folder to another disk.',
    );
  }

  /** Returns the backup, or a string that says why this storage cannot provide a snapshot now. */
  async #makeFrom(
    source: NodeId,
    minIndex: LogIndex,
    repository: Repository,
  ): Promise<MadeBackup | ReceiveOutcome> {
    const { clock, cluster, clusterTag, version, keyring } = this.#options;
    const { bus, frames, subjects, pulls, latestAnnouncement } = this.#options;
    const isHalfRestored = await this.#options.isHalfRestored?.();
    const timeMs = this.#nextBackupTimeMs(clock.wallMs());
    const upload = new SnapshotUpload(repository, timeMs, keyring);
    // Reuse the class that storages use to fetch snapshots. The upload plays the part of an empty
    // store, so the outcome `installed` means that the snapshot was uploaded. Three of the
    // callbacks are stubs, because no log is applied here.
    const receiver = new SnapshotReceiver({
      bus,
      frames,
      subjects,
      pulls,
      latestAnnouncement,
      store: upload,
      appliedIndex: () => NOTHING_APPLIED,
      reportNeededIndex: () => undefined,
      replaceStore: (step) => step(),
      admitsSnapshot: (bytes) => this.#requireRoom(bytes),
    });
    try {
      const outcome = await receiver.receive(source, clusterTag, minIndex);
      const { uploaded } = upload;
      if (outcome !== ReceiveOutcome.installed || uploaded === undefined) {
        await upload.abandon();
        return outcome;
      }
      const { sentBytes, ...snapshot } = uploaded;
      const time = new Date(timeMs).toISOString();
      // It is read after the snapshot, so that the log after the backup has every later change.
      const protection = await this.#options.readProtection?.();
      const record: BackupRecord = {
        ...snapshot,
        cluster,
        version,
        time,
        ...(isHalfRestored && { isHalfRestored }),
        ...(protection && { protection }),
      };
      await repository.writeAbout({ name: cluster.name, version });
      await repository.backups.finish(record);
      return { record, sentBytes };
    } catch (error) {
      // A failed cleanup only leaves the marker of an unfinished backup. That marker is removed by
      // the next backup, or after two days.
      await upload.abandon().catch(() => undefined);
      throw error;
    }
  }
}
