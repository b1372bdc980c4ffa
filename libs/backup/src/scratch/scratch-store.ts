/**
 * The temporary store of a restore, in a folder of its own. It installs the snapshot of a backup,
 * and then applies log entries (`replay.ts`). It serves no clients. Afterwards the folder is
 * removed, or `startOver` makes it the storage of a new node.
 *
 * Invariants
 *   1. The store holds one snapshot and the entries after it, each applied once (`Applier`).
 *   2. An interrupted restore resumes: received parts of files, the installed snapshot and flushed
 *      entries are kept. That ends with `startOver`, after which the snapshot would be installed
 *      again.
 *   3. After an entry that was applied only in part, the content is never used again.
 */
import { createHash } from 'node:crypto';
import type { LogEntry } from '@kvstore/contract';
import { NodeDisk } from '@kvstore/disk';
import type { Keyring } from '@kvstore/encryption';
import type { LsmConfig, LsmStore, ReceivedSnapshot } from '@kvstore/lsm';
import { Applier, DivergedError } from '@kvstore/replica';
import {
  acquireDirectoryLock,
  type DirectoryLock,
  openLsmStore,
  StoreEncryption,
  type SegmentThread,
} from '@kvstore/sqlite';
import {
  type ApplyFeature,
  decodeResult,
  DefinitionKinds,
  FeatureLevelError,
  KEY_RULES,
  type NewStart,
  type Query,
  type ResultOf,
  type StartedOver,
  startOver,
  StateMachine,
} from '@kvstore/state-machine';
import {
  assert,
  type Clock,
  DecodeError,
  encodeUtf8,
  logIndex,
  type LogPosition,
  nextChain,
  type Timers,
} from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { rewrapManifestForStore } from '../capture/backup-manifest.ts';
import type { BackupKey } from '../objects/backup-key.ts';
import { BackupKeyring } from '../objects/backup-keyring.ts';
import { type Origin, readOrigin, removeOrigin, writeOrigin } from './origin.ts';
import { scratchDamaged, scratchFailure, awaitUnlessFlushesFail } from './scratch-failure.ts';
import { replayMemoryGuard, scratchMemory, scratchSizes } from './scratch-memory.ts';
import { type ReadFile, receiveFiles } from './snapshot-files.ts';

export interface ScratchStoreOptions {
  /** Absolute path of the folder, which is created and must hold nothing else. */
  readonly folder: string;
  /** The features of the state machine, as the cluster's storages have them. */
  readonly features: readonly ApplyFeature[];
  readonly timers: Timers;
  readonly clock: Pick<Clock, 'wallMs'>;
  /** The option `memory_limit`. The container's limit applies too. */
  readonly memoryLimit?: number | undefined;
  readonly config?: Partial<LsmConfig>;
  /**
   * The keys that decrypt a snapshot. Unless `storage` is set, the first also encrypts replayed
   * entries.
   */
  readonly backupKeys?: readonly BackupKey[];
  /** Shared by all stores of a process. The caller closes the thread after closing the stores. */
  readonly thread?: SegmentThread;
  /** Set if the store is to become a node's storage. */
  readonly storage?: NewStorage;
  /** The revision to restore. Once the store has reached it, no further command is applied. */
  readonly lastRevision?: number | undefined;
}

/** How a node opens its storage. */
export interface NewStorage {
  /** The storage directory, relative to `folder`. */
  readonly directory: string;
  readonly label: string;
  /**
   * Holds the node's master key, which takes the place of the backup keys. Undefined if the storage
   * is not encrypted.
   */
  readonly keyring: Keyring | undefined;
}

const DIRECTORY = 'store';
const LABEL = 'restore';
/** The value of `EntryKind.opening`. */
const OPENING_ENTRY_KIND = 0;

interface Content {
  readonly origin: Origin;
  readonly machine: StateMachine;
  readonly applier: Applier;
}

/** Holds the failure, if any, that made the store's content unusable. */
interface Health {
  failure: Error | undefined;
}

interface Opened {
  readonly disk: NodeDisk;
  readonly lock: DirectoryLock;
  readonly store: LsmStore;
  readonly health: Health;
}

export class ScratchStore {
  readonly definitionKinds: DefinitionKinds;
  readonly #options: ScratchStoreOptions;
  readonly #disk: NodeDisk;
  readonly #lock: DirectoryLock;
  readonly #store: LsmStore;
  readonly #health: Health;
  #content: Content | undefined;

  private constructor(options: ScratchStoreOptions, opened: Opened) {
    this.definitionKinds = new DefinitionKinds(options.features);
    this.#options = options;
    this.#disk = opened.disk;
    this.#lock = opened.lock;
    this.#store = opened.store;
    this.#health = opened.health;
  }

  /** Rejects with `BackupError` SCRATCH_FAILED. */
  static async open(options: ScratchStoreOptions): Promise<ScratchStore> {
    let lock: DirectoryLock | undefined;
    try {
      lock = acquireDirectoryLock(options.folder);
      return new ScratchStore(options, await openIn(options, lock));
    } catch (error) {
      lock?.release();
      throw scratchFailure(options.folder, error);
    }
  }

  /** The snapshot that the store was built from. Available only after `installSnapshot`. */
  get origin(): Origin {
    return this.#installedContent.origin;
  }

  /** The state after the last entry that was applied. Available only after `installSnapshot`. */
  get machine(): StateMachine {
    return this.#installedContent.machine;
  }

  /** The last entry that was applied. */
  get appliedPosition(): LogPosition {
    return this.#store.applied;
  }

  /**
   * Replaces the store's content with the snapshot that `manifest` describes. If that snapshot is
   * already installed, keeps it and the entries applied since.
   */
  async installSnapshot(manifest: Uint8Array, read: ReadFile): Promise<void> {
    const manifestHash = createHash('sha256').update(manifest).digest('hex');
    await this.#runIfUsable(async () => {
      // The origin file names the installed snapshot by the hash of its manifest. The file is
      // removed before an installation and written afterwards, so an interrupted installation is
      // repeated.
      let origin = await readOrigin(this.#disk);
      if (origin?.manifest !== manifestHash) {
        const snapshot = await this.#prepareToReceive(manifest);
        await receiveFiles(snapshot, read);
        await removeOrigin(this.#disk);
        this.#content = undefined;
        await snapshot.install();
        const { revision, logTime } = new StateMachine(this.#store, this.#options.features);
        origin = { manifest: manifestHash, revision, logTime };
        await writeOrigin(this.#disk, origin);
      }
      const machine = new StateMachine(this.#store, this.#options.features, {
        lastRevision: this.#options.lastRevision,
      });
      const memoryGuard = replayMemoryGuard(machine, scratchMemory(this.#options.memoryLimit));
      this.#content = { origin, machine, applier: new Applier(this.#store, machine, memoryGuard) };
    });
  }

  /**
   * Prepares the store to receive the snapshot's files. If the store is to become a node's storage,
   * the data keys in the manifest are first rewrapped with that node's master key.
   */
  async #prepareToReceive(manifest: Uint8Array): Promise<ReceivedSnapshot> {
    const { storage: nodeStorage, backupKeys = [] } = this.#options;
    try {
      const rewrapped =
        nodeStorage && (await rewrapManifestForStore(manifest, nodeStorage.keyring, backupKeys));
      return await this.#store.receive(rewrapped ?? manifest);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      const what = `the backup's file list cannot be read: ${error.message}`;
      const remedy = 'Restore with the version of kvstore that made the backup, or another backup.';
      throw new BackupError('DAMAGED', what, remedy, error);
    }
  }

  /**
   * Applies the next entry. Throws `DivergedError` and changes nothing if the entry does not
   * continue the log.
   */
  async apply(entry: LogEntry): Promise<void> {
    const { applier } = this.#installedContent;
    if (this.#store.stalled) await this.#awaitStoreWork(this.#store.whenWritable());
    await this.#runIfUsable(() => {
      try {
        applier.apply(entry);
      } catch (error) {
        // These two errors refuse the entry as a whole. After any other error, the entry may be
        // partly applied (invariant 3).
        const isRefused = error instanceof DivergedError || error instanceof FeatureLevelError;
        if (!isRefused) this.#health.failure ??= error as Error;
        throw error;
      }
    });
  }

  /** Makes all applied entries durable. */
  flush(): Promise<void> {
    return this.#awaitStoreWork(this.#store.flush());
  }

  /**
   * Turns the restored content into the durable initial state of a new cluster (see `startOver` of
   * the state machine). If the new storage has a master key, any unencrypted files are encrypted.
   * Afterwards the store can only be closed.
   */
  async startOver(start: NewStart): Promise<StartedOver> {
    const store = this.#store;
    await this.#runIfUsable(() => removeOrigin(this.#disk));
    this.#content = undefined;
    const steps = startOver(store, this.#options.features, start);
    // The store takes writes only as part of a log entry, so each step ends with a synthetic one.
    // Its body contains the new cluster's first revision, which is random. So two restores of one
    // backup get different chains, and cannot be mistaken for each other.
    const syntheticBody = encodeUtf8(`restored at ${start.revision}`);
    try {
      let step = steps.next();
      for (; step.done !== true; step = steps.next()) {
        endSyntheticEntry(store, syntheticBody);
        if (store.stalled) await this.#awaitStoreWork(store.whenWritable());
      }
      await this.flush();
      const keyring = this.#options.storage?.keyring;
      if (keyring && store.files.some(({ dataKey }) => dataKey === undefined)) {
        // A reseal rewrites the unencrypted files with encryption. The callback lists folders of
        // damaged data that were moved aside, which a scratch store never does.
        await this.#awaitStoreWork(new StoreEncryption(store, keyring, () => []).reseal());
      }
      this.#throwIfFailed();
      return step.value;
    } catch (error) {
      this.#health.failure ??= error as Error;
      throw scratchFailure(this.#options.folder, error);
    }
  }

  /**
   * Answers a query. `isTimeUp` ends a page early. Throws `BackupError` OUT_OF_RANGE if the revision
   * cannot be read.
   */
  query<Asked extends Query>(query: Asked, isTimeUp = (): boolean => false): ResultOf<Asked> {
    this.#throwIfFailed();
    const { machine } = this.#installedContent;
    try {
      const result = decodeResult<Asked>(query.kind, machine.query(query, isTimeUp));
      // Only an `Unreadable` result has a `kind`. It leads to the OUT_OF_RANGE error below.
      if (!('kind' in result)) return result;
    } catch (error) {
      throw scratchFailure(this.#options.folder, error);
    }
    const { oldest, revision } = machine.retained;
    const what = `the scratch store has revisions ${oldest} to ${revision} only`;
    throw new BackupError('OUT_OF_RANGE', what, 'Restore into another folder.');
  }

  /** Keeps the folder, so that the restore can resume. */
  async close(): Promise<void> {
    const { failure } = this.#health;
    try {
      // Fence the store, which would otherwise flush a partly applied entry.
      if (failure !== undefined) await this.#store.fence(failure).catch(() => undefined);
      await this.#store.close();
    } catch (error) {
      // Ignore the failures that `scratchFailure` recognizes, such as a failed flush: unflushed
      // entries are applied again next time. Rethrow any other error.
      if (!(scratchFailure(this.#options.folder, error) instanceof BackupError)) throw error;
    } finally {
      this.#lock.release();
    }
  }

  get #installedContent(): Content {
    assert(
      this.#content !== undefined,
      'a snapshot must be installed before the scratch store is used',
    );
    return this.#content;
  }

  /**
   * Awaits a promise that depends on the store's flushes or compactions. Rejects if those keep
   * failing, instead of waiting forever.
   */
  async #awaitStoreWork(work: Promise<void>): Promise<void> {
    const failure = (): string | undefined => {
      const { flushError, compactionError } = this.#store.statistics;
      return flushError ?? compactionError;
    };
    await this.#runIfUsable(() => awaitUnlessFlushesFail(work, failure));
  }

  /**
   * Runs `action` unless the content is unusable, and converts its errors into messages for the
   * operator.
   */
  async #runIfUsable(action: () => Promise<void> | void): Promise<void> {
    this.#throwIfFailed();
    try {
      await action();
    } catch (error) {
      throw scratchFailure(this.#options.folder, error);
    }
  }

  #throwIfFailed(): void {
    const { failure } = this.#health;
    if (failure !== undefined) throw scratchDamaged(this.#options.folder, failure);
  }
}

/** Advances the store by one entry that is in no log. Only the chain depends on `body`. */
function endSyntheticEntry(store: LsmStore, body: Uint8Array): void {
  const { term, chain: previousChain, index: previousIndex } = store.applied;
  const index = logIndex(previousIndex + 1);
  const chain = nextChain(previousChain, index, term, OPENING_ENTRY_KIND, body);
  store.endEntry({ index, term, chain }, /* bytes in the log */ 0);
}

async function openIn(options: ScratchStoreOptions, lock: DirectoryLock): Promise<Opened> {
  const { folder, timers, clock, config, thread, backupKeys = [], memoryLimit } = options;
  const storageOptions = options.storage ?? {
    directory: DIRECTORY,
    label: LABEL,
    keyring: BackupKeyring.fromKeys(backupKeys),
  };
  const disk = new NodeDisk(folder);
  const health: Health = { failure: undefined };
  const store = await openLsmStore({
    disk,
    root: folder,
    ...storageOptions,
    timers,
    clock,
    keys: KEY_RULES,
    config: { ...scratchSizes(scratchMemory(memoryLimit)), ...config },
    // A damaged directory fails the open, instead of being moved aside.
    setsAside: false,
    ...(thread && { thread }),
    onFatal: (error) => {
      health.failure ??= error;
    },
  });
  if (store.damage === undefined) return { disk, lock, store, health };
  await store.close();
  throw scratchDamaged(folder, store.damage);
}
