/**
 * The engine: a log-structured merge tree (O'Neil et al. 1996). The replicated log is its
 * write-ahead log. Log entries are applied in order, and `endEntry` ends each one. Writes go to the
 * active memtable. Once full or old, or after a burst of large values, that memtable is frozen: it
 * becomes read-only, and is queued to be flushed to segment files. After a crash `applied` equals
 * `durable`, and the owner (the code that uses the engine) applies the later entries again.
 *
 * The engine reads four settings from keys that the owner has stored (the "owner state"): the
 * watermark (the oldest readable revision), the segment format, whether references have heads, and
 * whether encryption is allowed. They are read when a memtable is frozen, and apply to the live
 * segments only once that memtable is on disk.
 *
 * Invariants
 *   1. A memtable holds whole entries: it is frozen between two entries, and `abortEntry` removes
 *      the writes of one that cannot be finished.
 *   2. durable ≤ applied. Both only grow, and the manifest holds `durable` durably.
 *   3. Every write up to `durable` is in a live segment.
 *   4. At most `numMemtables` frozen memtables exist. At that limit, a full memtable stays active.
 *      If a large entry grows a memtable to n times its limit, it counts as n memtables. Only
 *      `close` freezes one more.
 *
 * Reads and writes are synchronous, for one writer. Flushing and compaction run in the background.
 */
import {
  ApplyProgress,
  assert,
  isShortage,
  type LogPosition,
  prefixEnd,
  type Timer,
  type Timers,
} from '@kvstore/std';
import { Backoff } from './backoff.ts';
import { isPlain, type Rewrap, RewrappedKeys } from './compaction/reseal.ts';
import { FlushGarbage } from './flush-garbage.ts';
import { Flusher, type FrozenMemtable } from './flusher.ts';
import { filterPrefixLengthOf, type KeyRules } from './key-rules.ts';
import { LargeValueBurst } from './large-value-burst.ts';
import type { LsmConfig } from './lsm-config.ts';
import { levelSizes, type LsmStatistics, valueFileStatistics } from './lsm-statistics.ts';
import { inOnePass } from './one-pass.ts';
import { ownerState, type OwnerState } from './owner-state.ts';
import { cacheLimit } from './memory-pool.ts';
import { CHUNK_SIZES } from './memtable/arena.ts';
import { Memtable } from './memtable/memtable.ts';
import { SpareChunks } from './memtable/spare-chunks.ts';
import { type KeyBounds, type KeyValue, PairCursor, pairsOf, type ScanBounds } from './scan.ts';
import { hashPrefix } from './segment/bloom-filter.ts';
import { ByteBoundedCache } from './segment/byte-bounded-cache.ts';
import type { SegmentMetadata } from './segment/segment-metadata.ts';
import type { SegmentCaches, SegmentReader } from './segment/segment-reader.ts';
import type { SegmentStore } from './segment/segment-store.ts';
import { ValueFiles } from './segment/value-files.ts';
import type { FileNeeds } from './space-needs.ts';
import { TOMBSTONE, type FilterPrefixLength, ValueHead } from './stored.ts';
import { LiveSegments } from './version/live-segments.ts';
import { ManifestError } from './version/manifest-error.ts';
import type { Manifest, ManifestEdit, ManifestState } from './version/manifest.ts';
import { SuperVersion } from './version/super-version.ts';

export interface LsmOptions {
  readonly config: LsmConfig;
  readonly segments: SegmentStore;
  readonly manifest: Manifest;
  /** The content of the manifest when it was opened. */
  readonly recovered: ManifestState;
  readonly timers: Timers;
  /** Names the cluster, group and node. Stored in every segment. */
  readonly label: string;
  readonly keys: KeyRules;
  /** Called when flushed memtables are worth a garbage collection. */
  readonly onGarbage?: (() => void) | undefined;
  /** Counts each write and each move of a cursor. */
  readonly progress?: ApplyProgress | undefined;
  /** Called once, on a failure after which the process must stop. */
  readonly onFatal: (error: Error) => void;
}

/**
 * A memtable holds whole log entries, so it normally ends up somewhat over its limit. `#weightOf`
 * ignores this much excess.
 */
const TOLERATED_EXCESS_BYTES = 1024 ** 2;
/**
 * What the active memtable still takes while flushes fail. Linearizable reads need all committed entries:
 * those from before the leader began to refuse writes, and the empty ones that it appends afterwards.
 */
const NO_FLUSH_RESERVE_BYTES = 8 * 1024 * 1024;

interface Waiter {
  isReady(): boolean;
  resolve(): void;
  reject(error: Error): void;
}

export class LsmEngine {
  /** Called whenever a flush has raised `durable`. */
  onDurable: () => void = () => undefined;
  readonly #options: LsmOptions;
  readonly #caches: SegmentCaches;
  readonly #flusher: Flusher;
  readonly #largeValueBurst: LargeValueBurst;
  readonly #garbage: FlushGarbage;
  /** Undefined with a memory pool, where the block cache gets the memory of a flushed memtable. */
  readonly #spareChunks: SpareChunks | undefined;
  readonly #progress: ApplyProgress;
  readonly #liveSegments: LiveSegments;
  readonly #filterPrefixLength: FilterPrefixLength;
  /** The current set of memtables and segments, which reads consult. */
  #superVersion: SuperVersion;
  #applied: LogPosition;
  /** Whether the current entry has writes and has not ended. */
  #isMidEntry = false;
  /** Why the last entry was aborted, until it is applied. */
  #abortReason: Error | undefined;
  #isPausedAfterAbort = false;
  readonly #abortBackoff: Backoff;
  /** Counts writes, so that a scan that continues after a write is noticed. */
  #writeCount = 0;
  /** The total size of the log entries that were applied to the active memtable. */
  #logBytes = 0;
  /** Freezes the active memtable `memtableAgeMs` after its first entry, even if it is not full. */
  #ageTimer: Timer | undefined;
  /** Whether a freeze had to be postponed. It is tried again after each entry, flush and compaction. */
  #isFreezePending = false;
  #lastFrozenPosition: LogPosition | undefined;
  #isResealCancelled = false;
  #waiters: Waiter[] = [];
  /**
   * The error with which waiting callers are rejected, once the engine is closed or discarded, or
   * flushing has stopped permanently.
   */
  #terminationReason: Error | undefined;
  #closing: Promise<void> | undefined;

  private constructor(options: LsmOptions, caches: SegmentCaches, live: LiveSegments) {
    this.#options = options;
    this.#progress = options.progress ?? new ApplyProgress();
    this.#liveSegments = live;
    this.#caches = caches;
    this.#filterPrefixLength = filterPrefixLengthOf(options.keys);
    this.#spareChunks = options.config.poolBytes === 0 ? new SpareChunks(CHUNK_SIZES) : undefined;
    this.#superVersion = new SuperVersion(this.#freshMemtable(), [], live.levels);
    this.#applied = live.state.position;
    this.#abortBackoff = new Backoff(options.timers);
    this.#largeValueBurst = new LargeValueBurst(options.timers, () => this.#flushBurst());
    this.#garbage = new FlushGarbage(options.timers, {
      dropSpares: () => this.#spareChunks?.clear(),
      collect: () => options.onGarbage?.(),
    });
    this.#flusher = new Flusher({
      segments: options.segments,
      manifest: options.manifest,
      caches,
      timers: options.timers,
      label: options.label,
      config: options.config,
      history: options.keys.history,
      nextId: () => live.nextId(),
      onFlushed: (frozen, segments, edit) => this.#onFlushed(frozen, segments, edit),
      onRetry: () => this.#settleWaiters(),
      onEnd: (error) => this.#terminate(error),
      onFatal: (error) => options.onFatal(error),
    });
    this.#applyOwnerState(this.#readOwnerState());
    live.onFilesRemoved = () => this.#settleWaiters();
    live.onCompacted = () => this.#onCompacted();
    live.onIdle = () => this.#resizeCache();
    live.start();
    this.#resizeCache();
  }

  /** Rejects with `SegmentError` or `ManifestError` if the files cannot be trusted. */
  static async open(options: LsmOptions): Promise<LsmEngine> {
    const { config, recovered } = options;
    const caches: SegmentCaches = {
      blocks: new ByteBoundedCache(config.blockCacheBytes),
      indexes: new ByteBoundedCache(config.indexCacheBytes),
      values: new ValueFiles(),
    };
    const live = await LiveSegments.open({ ...options, caches });
    const engine = new LsmEngine(options, caches, live);
    // The owner's state says that revisions from `watermark` on can be read. The manifest says that
    // history was dropped up to `historyFrom`. A lower watermark would promise dropped revisions.
    if (live.watermark >= recovered.historyFrom) return engine;
    await engine.discard();
    const detail = `history was dropped up to revision ${recovered.historyFrom}, but the state is older`;
    throw new ManifestError('MANIFEST_CORRUPT', 'manifest', detail);
  }

  /** The last fully applied entry. Equals `durable` right after opening. */
  get applied(): LogPosition {
    return this.#applied;
  }

  /** The last entry whose effects survive a crash. */
  get durable(): LogPosition {
    return this.#liveSegments.state.position;
  }

  get statistics(): LsmStatistics {
    const { segments } = this.#liveSegments.state;
    return {
      segments: segments.length,
      segmentBytes: segments.reduce((sum, { bytes }) => sum + bytes, 0),
      memtableBytes: this.#memtableBytes(),
      frozenMemtables: this.#superVersion.frozen.length,
      levels: levelSizes(segments),
      valueFiles: valueFileStatistics(segments),
      writeLimit: this.#liveSegments.writeLimit,
      blockCache: this.#caches.blocks.statistics,
      blockCacheLimit: this.#caches.blocks.bytesMax,
      indexCache: this.#caches.indexes.statistics,
      indexCacheLimit: this.#caches.indexes.bytesMax,
      indexCacheNeeded: this.#liveSegments.levels.neededCacheBytes,
      flushError: this.#writeError?.message,
      compactionError: this.#liveSegments.compactionError?.message,
      flushedBytes: this.#liveSegments.flushedBytes,
      compaction: this.#liveSegments.compactionStatistics,
    };
  }

  /** The number of cache misses for blocks and indexes. */
  get fileReads(): number {
    const { blocks, indexes } = this.#caches;
    return blocks.statistics.misses + indexes.statistics.misses;
  }

  /**
   * Everything that is durable: the live segments, and the position up to which they are complete.
   */
  get manifestState(): ManifestState {
    return this.#liveSegments.state;
  }

  /**
   * The live files, plus replaced unencrypted files that are not deleted yet. `reseal` needs the
   * latter, because it waits until no plaintext is left on disk.
   */
  get files(): readonly SegmentMetadata[] {
    return [...this.manifestState.segments, ...this.#liveSegments.retiredFiles.filter(isPlain)];
  }

  /**
   * Returns the current state of the manifest. Its files stay on disk until `release` is called,
   * even if a compaction replaces them.
   */
  holdLiveFiles(): { readonly manifestState: ManifestState; readonly release: () => void } {
    const { levels } = this.#liveSegments;
    this.#liveSegments.hold(levels);
    return { manifestState: this.manifestState, release: () => this.#liveSegments.release(levels) };
  }

  /** The writer must wait while this is true. */
  get isStalled(): boolean {
    if (this.#isPausedAfterAbort) return true;
    if (!this.#isBackedUp) return false;
    return !this.cannotFlush || this.#superVersion.active.bytes >= NO_FLUSH_RESERVE_BYTES;
  }

  /**
   * Whether further writes should be refused, because they would stall the engine. A shortage
   * counts at once, and any other failure once the flush queue is full.
   */
  get cannotFlush(): boolean {
    const error = this.#writeError;
    const isRetried = this.#terminationReason === undefined && this.#closing === undefined;
    return error !== undefined && isRetried && (isShortage(error) || this.#isBackedUp);
  }

  /** The failure that keeps entries from becoming durable. */
  get #writeError(): Error | undefined {
    const { writeLimit, compactionError } = this.#liveSegments;
    const mergeError = writeLimit === 'stopped' ? compactionError : undefined;
    return this.#flusher.error ?? this.#abortReason ?? mergeError;
  }

  /** The disk space that flushes and merges may take without any further write. */
  get spaceNeeds(): FileNeeds & { readonly flushBytes: number } {
    return { ...this.#liveSegments.fileNeeds, flushBytes: this.#memtableBytes() };
  }

  /** While short of space, compactions free all that they can, whatever it costs. */
  setShortOfSpace(isShort: boolean): void {
    this.#liveSegments.setShortOfSpace(isShort);
  }

  /** True while the flush queue is full, or level 0 is far beyond its limit. */
  get #isBackedUp(): boolean {
    let frozen = 0;
    for (const memtable of this.#superVersion.frozen) frozen += this.#weightOf(memtable);
    return (
      frozen >= this.#options.config.numMemtables || this.#liveSegments.writeLimit === 'stopped'
    );
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const stored = this.#superVersion.find(key, this.#filterPrefixLength);
    return stored === TOMBSTONE ? undefined : stored;
  }

  /**
   * Returns the first pair at or after `from` whose key starts with the first `prefixLength` bytes
   * of `from`.
   *
   * Bloom filters cover only a leading part of each key, its filter prefix. If the filter prefix of
   * `from` is no longer than `prefixLength`, every matching key has that same filter prefix. The
   * filters can then be used to skip segments.
   */
  first(from: Uint8Array, prefixLength: number): KeyValue | undefined {
    assert(prefixLength <= from.length, 'the prefix must not be longer than its key');
    const filterPrefixBytes = this.#filterPrefixLength(from);
    const canUseFilters = filterPrefixBytes > 0 && filterPrefixBytes <= prefixLength;
    const cursor = this.#superVersion.cursor({
      from,
      to: prefixEnd(from, prefixLength),
      reverse: false,
      prefix: canUseFilters ? hashPrefix(from, filterPrefixBytes) : undefined,
    });
    // Skip tombstones, which have a negative value length.
    for (; !cursor.done && cursor.entry.valueLength < 0; cursor.next()) this.#progress.step();
    if (cursor.done || !cursor.entry.keyStartsWith(from, prefixLength)) return undefined;
    return { key: cursor.entry.copyKey(), value: cursor.entry.loadedValue() as Uint8Array };
  }

  /**
   * Like `first`, but returns only the value, and stops at the newest memtable or segment with a
   * match. That is correct only if, within the prefix, newer keys sort first and none is deleted,
   * as with the versions of a user key.
   */
  newest(from: Uint8Array, prefixLength: number): Uint8Array | undefined {
    return this.#newest(from, prefixLength, false) as Uint8Array | undefined;
  }

  /** Like `newest`, but reads no value file if the reference has a head (`KeyRules.valueHeads`). */
  newestHead(from: Uint8Array, prefixLength: number): ValueHead | undefined {
    const found = this.#newest(from, prefixLength, true);
    return found === undefined || found instanceof ValueHead
      ? found
      : new ValueHead(found, found.length);
  }

  #newest(from: Uint8Array, prefixLength: number, acceptsHead: boolean) {
    assert(prefixLength <= from.length, 'the prefix must not be longer than its key');
    const filterPrefixBytes = this.#filterPrefixLength(from);
    const stored = this.#superVersion.newest(from, prefixLength, filterPrefixBytes, acceptsHead);
    assert(stored !== TOMBSTONE, 'a key that is written once was deleted');
    return stored;
  }

  /**
   * Iterates in byte order, descending with `reverse`. With `isOnePass`, the blocks that are read
   * stay in the cache only briefly. Continuing after a write throws `InvariantError`.
   */
  scan(bounds: ScanBounds): Iterable<KeyValue> {
    const pairs = pairsOf(() => this.cursor(bounds), bounds);
    return bounds.isOnePass === true ? inOnePass(pairs, this.#caches.blocks) : pairs;
  }

  /**
   * Like `scan`, but without copying. The cursor reads the same segments until it is closed, even
   * if a compaction replaces them.
   */
  cursor(bounds: KeyBounds): PairCursor {
    const { from, to, reverse = false } = bounds;
    const merged = this.#superVersion.cursor({ from, to, reverse, prefix: undefined });
    const { levels } = this.#superVersion;
    const writeCountAtOpen = this.#writeCount;
    this.#liveSegments.hold(levels);
    return new PairCursor(merged, this.#progress, {
      isCurrent: () => this.#writeCount === writeCountAtOpen,
      release: () => this.#liveSegments.release(levels),
    });
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#isMidEntry = true;
    this.#writeCount += 1;
    this.#progress.step();
    this.#superVersion.active.put(key, value);
    this.#largeValueBurst.recordWrite(value.length);
  }

  delete(key: Uint8Array): void {
    this.#isMidEntry = true;
    this.#writeCount += 1;
    this.#progress.step();
    this.#superVersion.active.put(key, TOMBSTONE);
  }

  /** Ends the entry at `position`, which must follow `applied`. Its body has `logBytes` bytes. */
  endEntry(position: LogPosition, logBytes: number): void {
    assert(this.#closing === undefined, 'an entry must not end after the engine is closed');
    assert(position.index === this.#applied.index + 1, 'entries must end in log order');
    assert(position.term >= this.#applied.term, 'terms must not decrease along the log');
    this.#applied = position;
    this.#isMidEntry = false;
    this.#superVersion.active.mark();
    this.#abortReason = undefined;
    this.#abortBackoff.reset();
    this.#logBytes += logBytes;
    this.#ageTimer ??= this.#options.timers.after(this.#options.config.memtableAgeMs, () => {
      this.#freezeWhenPossible();
    });
    const { memtableBytes, memtableLogBytes } = this.#options.config;
    const full =
      this.#superVersion.active.bytes >= memtableBytes || this.#logBytes >= memtableLogBytes;
    if (full || this.#isFreezePending) this.#freezeWhenPossible();
    this.#resizeCache();
  }

  /**
   * Undoes the writes since the last `endEntry`, which copies the active memtable. The engine then
   * stalls for a while, after which the owner applies the entry again.
   */
  abortEntry(reason: Error): void {
    if (this.#isMidEntry) {
      const restored = this.#superVersion.active.rollBackInto(this.#freshMemtable());
      this.#superVersion = this.#superVersion.withActive(restored);
      this.#isMidEntry = false;
      this.#writeCount += 1;
    }
    this.#abortReason = reason;
    if (this.#isPausedAfterAbort) return;
    this.#isPausedAfterAbort = true;
    this.#abortBackoff
      .pause()
      .then(() => {
        this.#isPausedAfterAbort = false;
        this.#settleWaiters();
      })
      .catch(this.#options.onFatal);
  }

  /** Resolves when `isStalled` is false. Rejects if flushing has stopped permanently. */
  async whenWritable(): Promise<void> {
    await this.#waitUntil(() => !this.isStalled);
  }

  /**
   * Freezes and flushes all ended entries. Resolves when they are durable. Waits while flushing
   * fails and is retried, and rejects if flushing has stopped permanently.
   */
  async flush(): Promise<void> {
    const target = this.#applied.index;
    if (this.#hasUnfrozenEntries()) this.#freezeWhenPossible();
    this.#flusher.hurry();
    await this.#waitUntil(() => this.durable.index >= target);
  }

  /** Makes a `reseal` reject, unless it has encrypted all files. Those that it has stay encrypted. */
  cancelReseal(): void {
    this.#isResealCancelled = true;
    this.#settleWaiters();
  }

  /**
   * Encrypts all plaintext files, and uses `rewrap` to put all data keys in the manifest under the
   * current master key. The segment store must have
   * encryption enabled. Waits like `flush`, and also until snapshots release their plaintext files.
   * No file is rewritten while the engine is short of space.
   * Resolves to false if the owner's state does not allow encryption yet.
   */
  async reseal(rewrap: Rewrap): Promise<boolean> {
    this.#isResealCancelled = false;
    await this.flush();
    if (!this.#liveSegments.mayEncrypt) return false;
    this.#liveSegments.compactor.setRewritesPlaintext(true);
    await this.#waitUntil(() => this.#isResealCancelled || !this.files.some(isPlain));
    if (this.files.some(isPlain)) {
      this.#liveSegments.compactor.setRewritesPlaintext(false);
      throw new Error('it was cancelled');
    }
    const rewrappedKeys = await RewrappedKeys.of(this.manifestState.segments, rewrap);
    this.#liveSegments.compactor.queueRewrappedKeys(rewrappedKeys);
    // `applyTo` changes nothing: it returns the segments whose key has yet to be replaced.
    await this.#waitUntil(() => rewrappedKeys.applyTo(this.manifestState.segments).length === 0);
    if (this.#closing !== undefined) throw new Error('the engine is closing');
    // Erase the manifest's earlier states, which have the data keys under the old master key.
    await this.#options.manifest.vacuum();
    return true;
  }

  /**
   * Flushes once and closes. If the flush fails, everything is closed anyway and the failure is
   * thrown. The log still has the entries.
   */
  close(): Promise<void> {
    assert(!this.#isMidEntry, 'the engine must not be closed in the middle of an entry');
    return (this.#closing ??= this.#close());
  }

  /**
   * Closes the segments without flushing. Callers that wait are rejected. The manifest and the
   * segment store stay open, but this engine no longer uses them.
   */
  discard(): Promise<void> {
    return (this.#closing ??= this.#discard());
  }

  async #discard(): Promise<void> {
    this.#ageTimer?.cancel();
    this.#terminate(new Error('the engine is discarded'));
    await this.#flusher.abandon();
    await this.#liveSegments.stop();
    this.#liveSegments.close();
  }

  async #close(): Promise<void> {
    if (this.#terminationReason === undefined && this.#hasUnfrozenEntries()) this.#freeze();
    await this.#liveSegments.stop();
    await this.#flusher.stop();
    this.#ageTimer?.cancel();
    await this.#options.manifest.close();
    await this.#options.segments.close();
    this.#liveSegments.close();
    // If flushing has failed, the flusher has recorded the error here through `onEnd`.
    const failure = this.#terminationReason;
    this.#terminate(failure ?? new Error('the engine is closed'));
    if (failure !== undefined) throw failure;
  }

  /** Whether an ended entry is neither in a frozen memtable nor durable. */
  #hasUnfrozenEntries(): boolean {
    return (this.#lastFrozenPosition ?? this.durable).index < this.#applied.index;
  }

  /**
   * Flushes after a burst of large values. Unlike `flush`, this does not call `Flusher.hurry`,
   * because no caller is waiting. Afterwards a garbage collection frees the memtable.
   */
  #flushBurst(): void {
    const target = this.#applied.index;
    this.#freezeWhenPossible();
    // A rejection can be ignored: either the engine was closed, or `onFatal` has received the
    // error.
    this.#waitUntil(() => this.durable.index >= target).then(
      () => this.#garbage.freeAll(),
      () => undefined,
    );
  }

  /**
   * Freezes the active memtable, if it has entries. In the middle of an entry or during a stall,
   * only sets `#isFreezePending`, so that the freeze happens later.
   */
  #freezeWhenPossible(): void {
    this.#isFreezePending = true;
    if (this.#isMidEntry || this.#isBackedUp || this.#terminationReason !== undefined) return;
    if (this.#closing !== undefined) return;
    if (this.#hasUnfrozenEntries()) this.#freeze();
    this.#isFreezePending = false;
  }

  #freeze(): void {
    const memtable = this.#superVersion.active;
    const ownerSettings = this.#readOwnerState();
    const logBytes = this.#logBytes;
    this.#ageTimer?.cancel();
    this.#ageTimer = undefined;
    this.#logBytes = 0;
    this.#lastFrozenPosition = this.#applied;
    this.#superVersion = this.#superVersion.freeze(this.#freshMemtable());
    this.#flusher.enqueue({
      memtable,
      position: this.#applied,
      logBytes,
      ownerState: ownerSettings,
    });
    if (this.#isBackedUp) this.#flusher.hurry();
    this.#resizeCache();
  }

  /** Returns how many memtables this one counts as (invariant 4). */
  #weightOf({ bytes }: Memtable): number {
    return Math.max(
      1,
      Math.floor((bytes - TOLERATED_EXCESS_BYTES) / this.#options.config.memtableBytes),
    );
  }

  #memtableBytes(): number {
    const { active, frozen } = this.#superVersion;
    return frozen.reduce((sum, memtable) => sum + memtable.bytes, active.bytes);
  }

  /**
   * If memtables and the block cache share a memory pool, gives the cache the part that writes do
   * not need.
   */
  #resizeCache(): void {
    const { config } = this.#options;
    if (config.poolBytes === 0) return;
    // The last frozen memtable is the oldest, which is flushed first.
    const flushingBytes = this.#superVersion.frozen.at(-1)?.bytes ?? 0;
    const isMerging = this.#liveSegments.compactionStatistics.isRunning;
    const memtableBytes = this.#memtableBytes();
    this.#caches.blocks.resize(cacheLimit(config, { memtableBytes, flushingBytes, isMerging }));
  }

  #onFlushed(frozen: FrozenMemtable, segments: readonly SegmentReader[], edit: ManifestEdit): void {
    assert(frozen.position.index > this.durable.index, 'a flush must advance the durable index');
    this.#applyOwnerState(frozen.ownerState);
    this.#liveSegments.recordFlush(segments, edit);
    this.#superVersion = this.#superVersion.withFlushed(frozen.memtable, this.#liveSegments.levels);
    frozen.memtable.release();
    if (this.#terminationReason === undefined)
      this.#garbage.recordFlush(frozen.memtable, frozen.logBytes);
    if (this.#isFreezePending) this.#freezeWhenPossible();
    this.#resizeCache();
    this.#settleWaiters();
    this.onDurable();
  }

  /** Puts a durable owner state into effect: after each flush, and when the engine is opened. */
  #applyOwnerState(durable: OwnerState): void {
    this.#liveSegments.watermark = durable.watermark;
    this.#liveSegments.mayEncrypt = durable.mayEncrypt;
    this.#liveSegments.excerpt = durable.excerpt;
  }

  #onCompacted(): void {
    this.#superVersion = this.#superVersion.withLevels(this.#liveSegments.levels);
    if (this.#isFreezePending) this.#freezeWhenPossible();
    this.#settleWaiters();
  }

  /** Reads the current owner state, which may not be durable yet. */
  #readOwnerState(): OwnerState {
    const ownerSettings = ownerState(this.#options.keys, (key) => this.get(key));
    // Encryption and its segment format 2 normally wait for a feature level, so that older releases
    // can still read the files. A new cluster would then store its first writes unencrypted, before
    // its level rises.
    //
    // So a store that was created with an encryption key encrypts from the start. No older release
    // has to read such a store. It is recognized by having no plaintext segment.
    const beganWithKey =
      this.#options.segments.encrypts && !this.manifestState.segments.some(isPlain);
    return beganWithKey ? { ...ownerSettings, format: 2, mayEncrypt: true } : ownerSettings;
  }

  #terminate(error: Error): void {
    this.#terminationReason ??= error;
    this.#largeValueBurst.stop();
    this.#garbage.stop();
    this.#abortBackoff.wake();
    this.#settleWaiters();
  }

  #waitUntil(isReady: () => boolean): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiters.push({ isReady, resolve, reject });
      this.#settleWaiters();
    });
  }

  #settleWaiters(): void {
    const waiting = this.#waiters;
    this.#waiters = [];
    for (const waiter of waiting) {
      if (waiter.isReady()) waiter.resolve();
      else if (this.#terminationReason !== undefined) waiter.reject(this.#terminationReason);
      else this.#waiters.push(waiter);
    }
  }

  #freshMemtable(): Memtable {
    return new Memtable(this.#filterPrefixLength, this.#spareChunks);
  }
}
