/**
 * Wraps an `LsmEngine`, so that its data can be copied and replaced. Other storages copy the data
 * by reading a snapshot. Damaged or wrong data is replaced by a snapshot of another storage, or by
 * an empty store. Each replacement discards the engine and opens a new one.
 *
 * Untrusted data is first fenced: a marker on disk says that it must not be served, even after a
 * restart. When it is replaced, it is set aside: moved or copied to another folder, for an operator
 * to examine. The fence outlasts the replacement, until the owner calls `unfence`.
 *
 * Invariants
 *   1. The disk holds either the old state or the new one. One commit of the manifest makes all
 *      segments of a snapshot live, and the old files are deleted after it.
 *   2. A snapshot consists of durable files that never change. None of them is removed while the
 *      snapshot is held. A replacement first releases all held snapshots.
 *   3. Nothing reads or writes while the store is replaced. The owner must wait for `setAside` or
 *      `ReceivedSnapshot.install`. But `whenWritable`, `flush` and `reseal` may be pending during a
 *      replacement, and then ignore the old engine.
 */
import {
  type ApplyProgress,
  assert,
  DiskError,
  isShortage,
  type LogPosition,
  type Timers,
} from '@kvstore/std';
import type { Rewrap } from './compaction/reseal.ts';
import { resealBytes } from './space-needs.ts';
import type { LsmConfig } from './lsm-config.ts';
import type { KeyRules } from './key-rules.ts';
import { LsmEngine } from './lsm-engine.ts';
import type { LsmStatistics } from './lsm-statistics.ts';
import type { KeyBounds, KeyValue, PairCursor, ScanBounds } from './scan.ts';
import type { ValueHead } from './stored.ts';
import { Scrubber } from './scrubber.ts';
import { SegmentError } from './segment/segment-error.ts';
import type { SegmentMetadata } from './segment/segment-metadata.ts';
import type { EngineFiles, OpenFiles } from './snapshot/engine-files.ts';
import { HeldSnapshot } from './snapshot/held-snapshot.ts';
import { ReceivedSnapshot } from './snapshot/received-snapshot.ts';
import { decodeSnapshotManifest, type SnapshotState } from './snapshot/snapshot-manifest.ts';
import { ManifestError } from './version/manifest-error.ts';

const REOPEN_PAUSE_MS = 500;

export interface LsmStoreOptions {
  readonly files: EngineFiles;
  readonly config: LsmConfig;
  readonly timers: Timers;
  /** Names the cluster, group and node. Stored in every segment that is written here. */
  readonly label: string;
  readonly keys: KeyRules;
  /** Whether damaged data found while opening is moved aside. If false, `open` rejects. */
  readonly setsAside: boolean;
  /**
   * Called when flushed memtables have left enough garbage on the heap to make a garbage collection
   * worthwhile.
   */
  readonly onGarbage?: (() => void) | undefined;
  /** Counts each write and each move of a cursor. */
  readonly progress?: ApplyProgress | undefined;
  /**
   * Called after a failure. The process must stop, unless `isDamage` is true and the data can be
   * rebuilt.
   */
  readonly onFatal: (error: Error) => void;
}

export class LsmStore {
  /** Called whenever a flush has raised `durable`. */
  onDurable: () => void = () => undefined;
  readonly #options: LsmStoreOptions;
  readonly #snapshots = new Set<HeldSnapshot>();
  #openFiles: OpenFiles;
  #engine: LsmEngine;
  /** Verifies the checksums of the live files in the background. */
  #scrubber: Scrubber;
  #scrubs = 0;
  #distrustReason: Error | undefined;
  #replacing: Promise<void> | undefined;
  #isClosing = false;
  /** The last call of `fence` or `unfence`. These run one after another. */
  #fenceQueueTail: Promise<void> = Promise.resolve();

  private constructor(options: LsmStoreOptions, openFiles: OpenFiles, engine: LsmEngine) {
    this.#options = options;
    this.#openFiles = openFiles;
    this.#engine = this.#forwardDurable(engine);
    this.#scrubber = this.#startScrubber();
  }

  /** Opens the store. Rejects with `SegmentError`, `ManifestError` or `DiskError` if that fails. */
  static async open(options: LsmStoreOptions): Promise<LsmStore> {
    // The engine needs an error handler before the store exists. The store's own handler is swapped
    // in below.
    const fatalHandler = { current: options.onFatal };
    const onFatal = (error: Error): void => fatalHandler.current(error);
    const opened = await openOrSetAside(options, onFatal).catch(async (error: unknown) => {
      await options.files.close();
      throw error;
    });
    const { openFiles, engine, damage } = opened;
    const store = new LsmStore(options, openFiles, engine);
    const { fenceReason } = options.files;
    if (damage !== undefined) store.#distrustReason = damage;
    else if (fenceReason !== undefined) store.#distrustReason = new Error(fenceReason);
    fatalHandler.current = (error) => store.#onEngineFailure(engine, error);
    return store;
  }

  /**
   * Why this data must not be served. Set by damage at open, by `fence`, or by a fence of an
   * earlier process. So the data need not be corrupt in the sense of `isDamage`.
   */
  get damage(): Error | undefined {
    return this.#distrustReason;
  }

  /** Whether the error means that stored data is corrupt, and must be rebuilt. */
  isDamage(error: unknown): boolean {
    return isDamage(error);
  }

  get applied(): LogPosition {
    return this.#engine.applied;
  }

  get durable(): LogPosition {
    return this.#engine.durable;
  }

  get statistics(): LsmStatistics & { readonly snapshots: number; readonly scrubs: number } {
    return { ...this.#engine.statistics, snapshots: this.#snapshots.size, scrubs: this.#scrubs };
  }

  get fileReads(): number {
    return this.#engine.fileReads;
  }

  get files(): readonly SegmentMetadata[] {
    return this.#engine.files;
  }

  get stalled(): boolean {
    return this.#replacing !== undefined || this.#engine.isStalled;
  }

  get cannotFlush(): boolean {
    return this.#engine.cannotFlush;
  }

  get spaceNeeds(): LsmEngine['spaceNeeds'] {
    return this.#engine.spaceNeeds;
  }

  /** Applies to the current engine, so it must be repeated after a snapshot is installed. */
  setShortOfSpace(isShort: boolean): void {
    this.#engine.setShortOfSpace(isShort);
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#engine.get(key);
  }

  first(from: Uint8Array, prefixLength: number): KeyValue | undefined {
    return this.#engine.first(from, prefixLength);
  }

  newest(from: Uint8Array, prefixLength: number): Uint8Array | undefined {
    return this.#engine.newest(from, prefixLength);
  }

  newestHead(from: Uint8Array, prefixLength: number): ValueHead | undefined {
    return this.#engine.newestHead(from, prefixLength);
  }

  scan(bounds: ScanBounds): Iterable<KeyValue> {
    return this.#engine.scan(bounds);
  }

  cursor(bounds: KeyBounds): PairCursor {
    return this.#engine.cursor(bounds);
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#engine.put(key, value);
  }

  delete(key: Uint8Array): void {
    this.#engine.delete(key);
  }

  endEntry(position: LogPosition, logBytes: number): void {
    assert(
      this.#replacing === undefined,
      'an entry must not end while the store is being replaced',
    );
    this.#engine.endEntry(position, logBytes);
  }

  abortEntry(reason: Error): void {
    this.#engine.abortEntry(reason);
  }

  /**
   * Resolves when the store accepts writes. If the engine is replaced during the wait, the old
   * engine's result or error is ignored, and the wait starts over with the new engine.
   */
  async whenWritable(): Promise<void> {
    for (;;) {
      await this.#replacing?.catch(() => undefined);
      const engine = this.#engine;
      try {
        await engine.whenWritable();
        if (this.#isCurrentEngine(engine)) return;
      } catch (error) {
        if (this.#isCurrentEngine(engine)) throw error;
      }
    }
  }

  /**
   * Flushes the memtables. Also resolves if the store was replaced meanwhile, because the new
   * content is already durable.
   */
  async flush(): Promise<void> {
    const engine = this.#engine;
    try {
      await engine.flush();
    } catch (error) {
      if (this.#isCurrentEngine(engine)) throw error;
      await this.#replacing?.catch(() => undefined);
    }
  }

  /** The most disk space that `reseal` takes for a time. */
  get resealBytes(): number {
    return resealBytes(this.#engine.manifestState.segments);
  }

  cancelReseal(): void {
    this.#engine.cancelReseal();
  }

  /**
   * Encrypts all plaintext files and rewraps all data keys: see `LsmEngine.reseal`. Resolves to
   * false if encryption is not allowed yet. Starts over if the store is replaced meanwhile.
   */
  async reseal(rewrap: Rewrap): Promise<boolean> {
    for (;;) {
      await this.#replacing;
      if (this.#distrustReason !== undefined) {
        throw new Error(`the storage is being rebuilt: ${this.#distrustReason.message}`);
      }
      const engine = this.#engine;
      try {
        const isDone = await engine.reseal(rewrap);
        if (this.#isCurrentEngine(engine)) return isDone;
      } catch (error) {
        if (this.#isCurrentEngine(engine)) throw error;
      }
    }
  }

  /**
   * Reads every live file in full, and rejects with `SegmentError` if a file is corrupt. No writes
   * are allowed meanwhile.
   */
  verify(): Promise<void> {
    return this.#openFiles.segments.verify(this.#engine.manifestState.segments);
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    await this.#replacing?.catch(() => undefined);
    this.#scrubber.stop();
    await this.#fenceQueueTail;
    try {
      if (this.#distrustReason === undefined) {
        await this.#engine.close();
      } else {
        // Discard instead of closing: closing would flush, and data that must not be served need
        // not become durable.
        await this.#engine.discard();
        await closeFiles(this.#openFiles);
      }
    } finally {
      await this.#options.files.close();
    }
  }

  /** A snapshot of what is durable now. Another storage reads it until it is released. */
  snapshot(): HeldSnapshot {
    assert(
      this.#replacing === undefined,
      'a snapshot must not be taken while the store is being replaced',
    );
    const { manifestState, release } = this.#engine.holdLiveFiles();
    const snapshot = new HeldSnapshot(manifestState, this.#openFiles.segments, () => {
      this.#snapshots.delete(snapshot);
      release();
    });
    this.#snapshots.add(snapshot);
    return snapshot;
  }

  /**
   * Prepares to receive a snapshot. `manifest` is the snapshot's encoded description. Throws
   * `DecodeError` if that is invalid. If the snapshot's files cannot be decrypted here, the call
   * rejects before anything is changed.
   */
  async receive(manifest: Uint8Array): Promise<ReceivedSnapshot> {
    const state = decodeSnapshotManifest(manifest);
    const { incoming } = this.#options.files;
    const received = await incoming.prepare(state.segments);
    const install = (): Promise<void> => this.#install(state);
    return new ReceivedSnapshot(state, incoming, received, install);
  }

  /** Removes the files of a snapshot that is no longer needed. */
  dropIncoming(): Promise<void> {
    return this.#options.files.incoming.clear();
  }

  /** Marks the data as not trusted. When this resolves, the fence survives a crash. */
  fence(reason: Error): Promise<void> {
    this.#distrustReason = reason;
    return this.#queueFenceUpdate((files) => files.fence(reason.message));
  }

  /** Removes the fence: the data can be trusted. */
  unfence(): Promise<void> {
    this.#distrustReason = undefined;
    return this.#queueFenceUpdate((files) => files.unfence());
  }

  #queueFenceUpdate(step: (files: EngineFiles) => Promise<void>): Promise<void> {
    const updated = this.#fenceQueueTail.then(() => step(this.#options.files));
    this.#fenceQueueTail = updated.catch(() => undefined);
    return updated;
  }

  /** Makes the store empty. The old data is moved aside, so that an operator can examine it. */
  async setAside(reason: Error): Promise<void> {
    await this.fence(reason);
    return this.#replace(async () => {
      const { files } = this.#options;
      await closeFiles(this.#openFiles);
      await files.incoming.clear();
      await files.setAside();
    });
  }

  /**
   * Replaces the data with a snapshot whose files have all been received. Untrusted data is copied
   * aside first, for an operator to examine.
   */
  #install(state: SnapshotState): Promise<void> {
    return this.#replace(async () => {
      const { manifest } = this.#openFiles;
      try {
        if (this.#distrustReason !== undefined) await this.#options.files.copyAside();
        const adopted = await this.#options.files.incoming.adopt(state.segments);
        await manifest.replace({ ...state, segments: adopted });
      } finally {
        await closeFiles(this.#openFiles);
      }
    });
  }

  /**
   * Discards the engine, runs `step`, then opens the store again. `step` must close the open files.
   * If `step` failed, the store has the old state or the new one.
   */
  #replace(step: () => Promise<void>): Promise<void> {
    assert(this.#replacing === undefined, 'only one replacement of the store may run at a time');
    const replacing = (async () => {
      this.#scrubber.stop();
      for (const snapshot of this.#snapshots) snapshot.release();
      await this.#engine.discard();
      // The store must be opened again even if `step` fails, so its error is thrown afterwards.
      let failure: unknown;
      await step().catch((error: unknown) => {
        failure = error;
      });
      await this.#reopenWithRetries();
      if (failure !== undefined) throw failure;
    })();
    this.#replacing = replacing.finally(() => {
      this.#replacing = undefined;
    });
    return this.#replacing;
  }

  /**
   * Retries until `close` while the machine is short of memory or file descriptors, because the
   * store cannot work without its files.
   */
  async #reopenWithRetries(): Promise<void> {
    for (;;) {
      try {
        await this.#reopen();
        return;
      } catch (error) {
        if (!isShortage(error)) throw error;
        // Give up with a non-retryable error. A retryable one would make the replica attempt
        // another replacement, which needs an open store.
        if (this.#isClosing) throw new DiskError('OTHER', error.message, error);
      }
      await new Promise<void>((resolve) => {
        this.#options.timers.after(REOPEN_PAUSE_MS, resolve);
      });
    }
  }

  /**
   * Opens a new engine. If the data turns out to be damaged and is set aside, the store is left
   * open but empty, and the damage is thrown to fail the replacement.
   */
  async #reopen(): Promise<void> {
    // The final error handler needs the engine, so it is swapped in once the engine exists.
    const fatalHandler = { current: this.#options.onFatal };
    const opened = await openOrSetAside(this.#options, (error) => fatalHandler.current(error));
    const { openFiles, engine, damage } = opened;
    fatalHandler.current = (error) => this.#onEngineFailure(engine, error);
    this.#openFiles = openFiles;
    this.#engine = this.#forwardDurable(engine);
    this.#scrubber = this.#startScrubber();
    if (damage === undefined) return;
    this.#distrustReason = damage;
    throw damage;
  }

  #forwardDurable(engine: LsmEngine): LsmEngine {
    engine.onDurable = () => this.onDurable();
    return engine;
  }

  #startScrubber(): Scrubber {
    const engine = this.#engine;
    const { segments } = this.#openFiles;
    return new Scrubber({
      timers: this.#options.timers,
      liveSegments: () => engine.manifestState.segments,
      verify: (selectedSegments) => segments.verify(selectedSegments),
      onPassEnded: () => void this.#scrubs++,
      onDamage: (error) => this.#onEngineFailure(engine, error),
    });
  }

  /** False once `engine` has been replaced, and while it is being replaced. */
  #isCurrentEngine(engine: LsmEngine): boolean {
    return engine === this.#engine && this.#replacing === undefined;
  }

  #onEngineFailure(engine: LsmEngine, error: Error): void {
    const isReplaced = !this.#isCurrentEngine(engine);
    // Ignore damage to data that was replaced or is not served. Any other error, such as a failed
    // fsync, is still fatal.
    if ((isReplaced || this.#distrustReason !== undefined) && isDamage(error)) return;
    this.#options.onFatal(error);
  }
}

interface OpenedEngine {
  readonly openFiles: OpenFiles;
  readonly engine: LsmEngine;
  /** Set if the old data was damaged and has been set aside. The engine is then empty. */
  readonly damage: Error | undefined;
}

async function openOrSetAside(
  options: LsmStoreOptions,
  onFatal: (error: Error) => void,
): Promise<OpenedEngine> {
  try {
    return { ...(await openEngine(options, onFatal)), damage: undefined };
  } catch (error) {
    if (!options.setsAside || !isDamage(error)) throw error;
    await options.files.fence(error.message);
    await options.files.setAside();
    return { ...(await openEngine(options, onFatal)), damage: error };
  }
}

/**
 * Damage that is found while the store opens makes the open fail. Later damage is reported to
 * `onFatal`.
 */
async function openEngine(
  { files, config, timers, label, keys, onGarbage, progress }: LsmStoreOptions,
  onFatal: (error: Error) => void,
): Promise<Pick<OpenedEngine, 'openFiles' | 'engine'>> {
  let errorWhileOpening: Error | undefined;
  let isOpen = false;
  const reportFailure = (error: Error): void => {
    if (isOpen) onFatal(error);
    else errorWhileOpening ??= error;
  };
  const openFiles = await files.open(reportFailure);
  try {
    const engine = await LsmEngine.open({
      ...openFiles,
      config,
      timers,
      label,
      keys,
      onGarbage,
      progress,
      onFatal: reportFailure,
    });
    if (errorWhileOpening !== undefined) {
      await engine.discard();
      throw errorWhileOpening;
    }
    isOpen = true;
    return { openFiles, engine };
  } catch (error) {
    await closeFiles(openFiles);
    throw error;
  }
}

async function closeFiles({ manifest, segments }: OpenFiles): Promise<void> {
  await manifest.close();
  await segments.close();
}

const DAMAGE_CODES: ReadonlySet<string> = new Set([
  'SEGMENT_CORRUPT',
  'SEGMENT_MISSING',
  'MANIFEST_CORRUPT',
  'MANIFEST_MISSING',
]);

function isDamage(error: unknown): error is SegmentError | ManifestError {
  const isStorageError = error instanceof SegmentError || error instanceof ManifestError;
  return isStorageError && DAMAGE_CODES.has(error.code);
}
