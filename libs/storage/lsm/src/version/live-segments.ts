/**
 * The durable part of the engine: the state of the manifest, the readers of its segments, and the
 * compactions that keep them few and small.
 *
 * A user of the files, such as a snapshot, holds them. A segment that a compaction has replaced is
 * retired: the manifest no longer lists it, but its file stays until the last hold ends.
 *
 * Invariants
 *   1. `levels` has exactly the segments of `state`, with the same metadata.
 *   2. A file is removed only when the manifest no longer lists it and nothing holds it.
 *   3. Compaction drops history only up to `watermark`, the oldest readable revision of the flushed
 *      data. Unflushed data may need less history, but a crash takes the store back to what was
 *      flushed.
 */
import { assert, type Timers } from '@kvstore/std';
import { type CompactionStatistics, Compactor } from '../compaction/compactor.ts';
import { writeLimit, type WriteLimit } from '../compaction/picker.ts';
import type { KeyRules } from '../key-rules.ts';
import type { LsmConfig } from '../lsm-config.ts';
import { openReaders } from '../segment/open-readers.ts';
import type { SegmentMetadata } from '../segment/segment-metadata.ts';
import type { SegmentCaches, SegmentReader } from '../segment/segment-reader.ts';
import type { SegmentStore } from '../segment/segment-store.ts';
import { NO_EXCERPT } from '../segment/value-reference.ts';
import { type FileNeeds, fileNeeds } from '../space-needs.ts';
import { Levels } from './levels.ts';
import { applyEdit, manifestFault } from './manifest-edit.ts';
import type { Manifest, ManifestEdit, ManifestState } from './manifest.ts';
import { SegmentHolds } from './segment-holds.ts';

export interface LiveSegmentsOptions {
  readonly config: LsmConfig;
  readonly segments: SegmentStore;
  readonly manifest: Manifest;
  /** The content of the manifest when it was opened. */
  readonly recovered: ManifestState;
  readonly caches: SegmentCaches;
  readonly timers: Timers;
  readonly label: string;
  readonly keys: KeyRules;
  readonly onFatal: (error: Error) => void;
}

export class LiveSegments {
  /** Called when a compaction has changed `levels`. */
  onCompacted: () => void = () => undefined;
  /** Called when no compaction runs any more. */
  onIdle: () => void = () => undefined;
  /** The oldest revision that can be read in the durable state. The owner of the store sets it. */
  watermark = 0;
  /**
   * Whether the durable state allows encrypted segments. The owner sets this field together with
   * `watermark`.
   */
  mayEncrypt = false;
  /** `OwnerState.excerpt` of the durable state. */
  excerpt = NO_EXCERPT;
  /** Called after obsolete files have been deleted. */
  onFilesRemoved: () => void = () => undefined;
  readonly #options: LiveSegmentsOptions;
  readonly #compactor: Compactor;
  readonly #holds: SegmentHolds;
  #manifestState: ManifestState;
  #levels: Levels;
  #nextId: number;
  #writeLimit: WriteLimit = 'free';
  #flushedBytes = 0;
  #isShortOfSpace = false;
  /** Resolves when all obsolete files have been removed. */
  #pendingRemovals: Promise<void> = Promise.resolve();
  readonly #filesBeingRemoved = new Set<SegmentMetadata>();

  private constructor(options: LiveSegmentsOptions, readers: readonly SegmentReader[]) {
    this.#options = options;
    this.#manifestState = options.recovered;
    this.#levels = new Levels(readers);
    this.#nextId = 1 + Math.max(0, ...readers.map(({ metadata }) => metadata.id));
    this.#holds = new SegmentHolds((unheldSegments) => this.#closeAndRemove(unheldSegments));
    this.#compactor = new Compactor({
      ...options,
      nextId: () => this.nextId(),
      levels: () => this.#levels,
      watermark: () => this.watermark,
      mayEncrypt: () => this.mayEncrypt,
      excerpt: () => this.excerpt,
      isShortOfSpace: () => this.#isShortOfSpace,
      onCompacted: (removed, added, edit) => this.#applyCompaction(removed, added, edit),
      onIdle: () => this.onIdle(),
    });
  }

  /** Opens all live segments. Rejects with `SegmentError` if one is missing or has changed. */
  static async open(options: LiveSegmentsOptions): Promise<LiveSegments> {
    const { recovered, segments, caches } = options;
    const fault = manifestFault(recovered);
    assert(fault === undefined, `the manifest has ${fault}`);
    return new LiveSegments(options, await openReaders(segments, recovered.segments, caches));
  }

  get state(): ManifestState {
    return this.#manifestState;
  }

  get levels(): Levels {
    return this.#levels;
  }

  /** Files that the manifest no longer lists, and that are still on the disk. */
  get retiredFiles(): readonly SegmentMetadata[] {
    return [
      ...Array.from(this.#holds.retired, ({ metadata }) => metadata),
      ...this.#filesBeingRemoved,
    ];
  }

  get compactor(): Pick<Compactor, 'setRewritesPlaintext' | 'queueRewrappedKeys'> {
    return this.#compactor;
  }

  /** Whether writers run freely, or are slowed or stopped until compactions have caught up. */
  get writeLimit(): WriteLimit {
    return this.#writeLimit;
  }

  /** The error that is causing a compaction retry, or that has stopped compaction. */
  get compactionError(): Error | undefined {
    return this.#compactor.error;
  }

  get flushedBytes(): number {
    return this.#flushedBytes;
  }

  get compactionStatistics(): CompactionStatistics {
    return this.#compactor.statistics;
  }

  /** What the running merge has written is on the disk already, so it is not needed again. */
  get fileNeeds(): FileNeeds {
    const { segmentBytes } = this.#options.config;
    const needs = fileNeeds(this.#manifestState.segments, this.watermark, segmentBytes);
    const mergeBytes = Math.max(0, needs.mergeBytes - this.#compactor.uncommittedBytes);
    return { ...needs, mergeBytes };
  }

  setShortOfSpace(isShort: boolean): void {
    if (isShort === this.#isShortOfSpace) return;
    this.#isShortOfSpace = isShort;
    // Nothing is compacted in the manifest format of the first release.
    if (this.#manifestState.format !== 2) this.#compactor.wake();
  }

  /** Returns a segment id that has never been used. */
  nextId(): number {
    return this.#nextId++;
  }

  /** The files of these levels stay, and can be read, until `release` is called for them. */
  hold(levels: Levels): void {
    this.#holds.hold(levels);
  }

  release(levels: Levels): void {
    this.#holds.release(levels);
  }

  /**
   * Called after the manifest has committed `edit`, which adds flushed segments or only advances
   * the durable position in the Raft log.
   */
  recordFlush(flushed: readonly SegmentReader[], edit: ManifestEdit): void {
    for (const { metadata } of flushed) this.#flushedBytes += metadata.bytes;
    this.#applyChange(edit, new Set(), flushed);
  }

  /**
   * Starts compacting, if the manifest's format allows that. Must be called once, after `watermark`
   * was set. The empty edit only computes the write limit and wakes the compactor.
   */
  start(): void {
    this.#applyChange({ removed: [], added: [] }, new Set(), []);
  }

  /** Ends compactions. Resolves when none runs any more, and their old files are removed. */
  async stop(): Promise<void> {
    await this.#compactor.stop();
    await this.#pendingRemovals;
  }

  /** Closes all segments. Compactions must have ended. */
  close(): void {
    for (const segment of this.#levels.all()) segment.close();
    for (const segment of this.#holds.retired) segment.close();
  }

  /** Deletes segments that the manifest no longer lists and that nothing holds (invariant 2). */
  #closeAndRemove(segments: readonly SegmentReader[]): void {
    for (const segment of segments) segment.close();
    const files = segments.map(({ metadata }) => metadata);
    // Files that cannot be removed now are removed at the next open.
    const removal = this.#options.segments.remove(files).catch(() => undefined);
    for (const file of files) this.#filesBeingRemoved.add(file);
    this.#pendingRemovals = this.#pendingRemovals.then(async () => {
      await removal;
      for (const file of files) this.#filesBeingRemoved.delete(file);
      this.onFilesRemoved();
    });
  }

  #applyCompaction(
    removed: readonly SegmentReader[],
    added: readonly SegmentReader[],
    edit: ManifestEdit,
  ): void {
    this.#applyChange(edit, new Set(removed), added);
    // A segment is in both `removed` and `added` if only its metadata has changed. Its file must
    // stay.
    const kept = new Set(added);
    this.#holds.retire(removed.filter((segment) => !kept.has(segment)));
    this.onCompacted();
  }

  #applyChange(
    edit: ManifestEdit,
    removed: ReadonlySet<SegmentReader>,
    added: readonly SegmentReader[],
  ): void {
    this.#manifestState = applyEdit(this.#manifestState, edit);
    if (removed.size + added.length > 0) this.#levels = this.#levels.withChanges(removed, added);
    // Nothing is compacted while the manifest has format 2, because that format, from the first
    // release, supports only level 0.
    if (this.#manifestState.format === 2) return;
    const levelZero = this.#levels.levelZero.map(({ metadata }) => metadata);
    this.#writeLimit = writeLimit(levelZero, this.#options.config);
    this.#compactor.wake();
  }
}
