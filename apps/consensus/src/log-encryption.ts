/**
 * Encryption at rest of the log and of its archive. This file decides when encryption begins, and
 * reports which data is under which key. It also runs a reseal, after which all data is under the
 * current master key. A reseal does not rewrite old entries: it deletes the archive's old streams,
 * and compacts the log's old files away.
 *
 * Invariants
 *   1. The directory is marked as encrypted before its first encrypted byte. A process that finds
 *      the directory marked encrypts the log from its first append.
 *   2. An existing directory is encrypted only once the feature level reaches `LEVEL_FLOOR`. A
 *      new one is encrypted from its first entry, because writes may arrive before the level rises,
 *      and no older version has to open it. Its encryption waits until the master key is known to
 *      be the cluster's, but that check ends before the first append.
 *   3. Below the floor, archiving pauses: other processes read the archive, and they may run a
 *      version that cannot decrypt it.
 *   4. A reseal removes no entry that a backup service may still need, unless the operator allows
 *      it.
 *
 * Consensus does not decode commands, so it asks the storages for the feature level until
 * `LEVEL_FLOOR` is reached.
 */
import { dirname } from 'node:path';
import { BEFORE_RECOVERY_PREFIX } from '@kvstore/config';
import { pathsWithPrefix } from '@kvstore/files';
import {
  tryRequestControl,
  ControlOperation,
  FrameCodec,
  LEVEL_FLOOR,
  SenderRole,
  type StatusRequest,
  type StorageStatus,
  Subjects,
} from '@kvstore/contract';
import type { SegmentedLog } from '@kvstore/disk';
import type { EncryptableData, EncryptionUsage, WrappedKey } from '@kvstore/encryption';
import type { ArchiveKeys } from '@kvstore/event-log';
import type { NodeContext } from '@kvstore/process';
import type { Sequencer } from '@kvstore/sequencer';
import { crash, isShortage, type Timer } from '@kvstore/std';

/** Stands for the feature level until a storage has reported one. Real levels start at 1. */
const UNKNOWN_LEVEL = 0;
const POLL_MS = 500;
const REPLY_TIMEOUT_MS = 1_000;
const RESEAL_MS_MAX = 120_000;
const NOT_ARCHIVED =
  'the backup service has not archived the old log, or none has reported to this member. Start it, and check it with `kvstore backup list`. ' +
  'If this store has no backups, or you do not need to restore to any time since backups stopped, add --discard-unarchived';

export interface EncryptedArchive {
  readonly keys: Pick<ArchiveKeys, 'keysInUse' | 'usage' | 'deleteStale'>;
  /** Wakes the archiver if it is paused. */
  readonly wake: () => void;
}

export class LogEncryption implements EncryptableData {
  /**
   * The archive's encryption keys, and a way to wake its archiver. Undefined unless the log is
   * archived and there is a keyring.
   */
  archive: EncryptedArchive | undefined;
  /**
   * Whether a reseal may remove entries that no backup service has archived
   * (`--discard-unarchived`). Set by each reseal request.
   */
  discardsUnarchived = false;
  readonly #context: NodeContext;
  readonly #log: SegmentedLog;
  #frameCodec: FrameCodec | undefined;
  #sequencer: Sequencer | undefined;
  /** The highest feature level that a storage has reported. */
  #featureLevel = UNKNOWN_LEVEL;
  #timer: Timer | undefined;
  #stopped = false;

  constructor(context: NodeContext, log: SegmentedLog) {
    this.#context = context;
    this.#log = log;
  }

  /**
   * Called at startup. Resumes encryption in an encrypted directory. For a new directory, the
   * caller first checks the master key, and then calls `encryptIfNew`. A cluster's only founder
   * starts encrypting here, because no other member can have a different key.
   */
  async open(): Promise<void> {
    const { keyring, directory, node, nodes } = this.#context;
    const isOnlyFounder = nodes.every((founder) => founder === node);
    if (keyring !== undefined && directory.isEncrypted) await this.#startEncrypting();
    else if (isOnlyFounder) await this.encryptIfNew();
  }

  /**
   * Starts encrypting if the directory is new: it has never taken part in the cluster. Call this
   * method only once the master key is known to be the cluster's: files encrypted with a wrong key
   * could not be opened after the key is corrected.
   */
  async encryptIfNew(): Promise<void> {
    const { keyring, established } = this.#context;
    if (keyring !== undefined && !established) await this.#startEncrypting();
  }

  start(sequencer: Sequencer): void {
    this.#sequencer = sequencer;
    if (this.#context.keyring !== undefined) this.#pollFeatureLevel();
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  /** False while archiving must pause (invariant 3). */
  get mayArchive(): boolean {
    return this.#featureLevel >= LEVEL_FLOOR;
  }

  usage(): EncryptionUsage {
    const log = this.#log.usage;
    const archive = this.archive?.keys.usage;
    const bytesByMasterKey = { ...log.bytesByMasterKey };
    for (const [name, bytes] of Object.entries(archive?.bytesByMasterKey ?? {})) {
      bytesByMasterKey[name] = (bytesByMasterKey[name] ?? 0) + bytes;
    }
    const dataDir = dirname(this.#context.dataPath);
    return {
      plaintextBytes: log.plaintextBytes + (archive?.plaintextBytes ?? 0),
      bytesByMasterKey,
      // The folders in which `kvstore recover` has kept old data, which may be plain text.
      plainLeftovers: pathsWithPrefix(dataDir, BEFORE_RECOVERY_PREFIX),
    };
  }

  keys(): readonly WrappedKey[] {
    return [...this.#log.keys, ...(this.archive?.keys.keysInUse ?? [])];
  }

  /** Rejects with a reason for the operator if the reseal does not finish within two minutes. */
  async reseal(): Promise<void> {
    const { keyring, clock, timers } = this.#context;
    if (keyring === undefined) throw new Error('no encryption key is set');
    const deadlineMs = clock.monotonicMs() + RESEAL_MS_MAX;
    for (;;) {
      const obstacle = await this.#resealStep();
      if (obstacle === undefined) return;
      if (clock.monotonicMs() > deadlineMs) {
        throw new Error(`the log is not fully encrypted with the current key: ${obstacle}`);
      }
      await new Promise<void>((resolve) => void timers.after(POLL_MS, resolve));
      if (this.#stopped) throw new Error('the process is stopping');
    }
  }

  /**
   * One attempt to remove all data that is not under the current master key: first the archive's
   * old streams, then the log's old files. Resolves to a description of what still blocks the
   * reseal (an "obstacle"), or to undefined when it is done.
   */
  async #resealStep(): Promise<string | undefined> {
    const sequencer = this.#sequencer;
    if (sequencer === undefined) return 'this node does not take part in a cluster';
    if (this.#featureLevel < LEVEL_FLOOR) {
      return this.#context.hasNats === true
        ? 'no storage answers; nats-servers need the permissions of this version'
        : 'no storage answers';
    }

    this.archive?.wake();
    if (this.discardsUnarchived) sequencer.releaseBackupHold();
    // While the backup service is behind, the archive's old JetStream streams may hold the only
    // copy of compacted entries. `deleteStale` then gets a reason to keep them, and deletes
    // nothing.
    const reasonToKeep = sequencer.awaitsBackup() ? NOT_ARCHIVED : undefined;
    const archiveObstacle = await this.archive?.keys.deleteStale(reasonToKeep);

    // The log is already encrypting. `encrypt` is called again to find its old files. It returns:
    //   - 'none' if no old file remains
    //   - 'new-segment' if a new file must be started first, and there is no space for it
    //   - otherwise the index up to which the log must be compacted to remove all old files
    const staleUpTo = await this.#log.encrypt();
    if (staleUpTo === 'none') return archiveObstacle;
    if (staleUpTo === 'new-segment') return 'its disk has no space for another segment';
    // Compact the log up to `staleUpTo`, even if less than its usual reserve of entries remains.
    // The call returns a reader of the log that still needs those entries, if there is one.
    const blockingReader = sequencer.cutWithoutReserve(staleUpTo);
    const { leader } = sequencer.status();
    if (leader === undefined) return 'the cluster has no leader';
    // Compaction waits until the storages have flushed these entries. Ask the leader to make them
    // flush now.
    await this.#requestStatus(SenderRole.consensus, leader, { flushTo: staleUpTo });

    // Only a later step can see that the old files are gone. The rest of this step chooses the
    // obstacle to report.
    if (sequencer.awaitsBackup(staleUpTo)) return archiveObstacle ?? NOT_ARCHIVED;
    if (blockingReader === undefined) return `the storages have not flushed entry ${staleUpTo}`;
    const readerName =
      blockingReader.node === undefined
        ? blockingReader.kind
        : `${blockingReader.kind} of ${blockingReader.node}`;
    return archiveObstacle ?? `the ${readerName} still needs entry ${blockingReader.needs}`;
  }

  async #startEncrypting(): Promise<void> {
    const { directory } = this.#context;
    // `isEncrypted` alone does not prove that the mark is on disk, because an earlier
    // `markEncrypted` may have failed, or may still be running. The log starts encrypting only
    // after that call has succeeded.
    const isMarkOnDisk = this.#log.isEncrypting && directory.isEncrypted;
    if (!isMarkOnDisk) await directory.markEncrypted();
    await this.#log.encrypt();
  }

  #pollFeatureLevel(): void {
    this.#timer = this.#context.timers.after(POLL_MS, () => {
      this.#learnFeatureLevel()
        .catch((error: unknown) => {
          // A retryable error is not fatal: on a full disk, marking the directory may fail, and the
          // next poll retries.
          if (!isShortage(error) && !this.#stopped) this.#context.onFatal(error);
        })
        .then(() => {
          if (this.#featureLevel < LEVEL_FLOOR && !this.#stopped) this.#pollFeatureLevel();
        })
        .catch(crash);
    });
  }

  async #learnFeatureLevel(): Promise<void> {
    const { voters = [] } = this.#sequencer?.configuration ?? {};
    const nodes = [...new Set([this.#context.node, ...voters])];
    const answers = await Promise.all(
      nodes.map((node) => this.#requestStatus<StorageStatus>(SenderRole.storage, node, {})),
    );
    const levels = answers.map((status) => status?.featureLevel ?? UNKNOWN_LEVEL);
    const level = Math.max(this.#featureLevel, ...levels);
    if (level >= LEVEL_FLOOR && !this.#stopped) await this.#startEncrypting();
    this.#featureLevel = level;
  }

  /** Serves two purposes: reads a storage's feature level, or carries `flushTo` to the leader. */
  #requestStatus<Answer>(
    role: SenderRole,
    node: string,
    request: StatusRequest,
  ): Promise<Answer | undefined> {
    const { cluster, group, secret, node: name, incarnation, lanes } = this.#context;
    const sender = { role: SenderRole.consensus, name, incarnation };
    this.#frameCodec ??= new FrameCodec({ cluster, group, secret, sender });
    const subject = new Subjects(cluster, group).control(role, node, ControlOperation.status);
    return tryRequestControl<Answer>(
      lanes.control,
      this.#frameCodec,
      subject,
      request,
      REPLY_TIMEOUT_MS,
    );
  }
}
