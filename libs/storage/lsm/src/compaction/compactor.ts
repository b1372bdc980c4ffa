/**
 * Runs one compaction after another, as long as the picking policy finds one. It runs concurrently
 * with the flusher; the manifest applies the edits of both to its current state. A large merge is
 * divided by key range into at most `config.compactors` parts, which run at the same time and are
 * committed together.
 *
 * The compactor also serves encryption at rest. On request it rewrites files that are in plain
 * text, and between compactions it commits data keys that were rewrapped (re-encrypted under
 * another master key).
 *
 * Invariant: the inputs of a compaction stay live until one commit replaces them all by the
 * outputs. If anything fails before the commit, the outputs are removed. If the commit itself
 * fails, the manifest may list either the inputs or the outputs. So no file is removed, and only
 * the commit is retried.
 *
 * A failed step is retried after 0.5 to 5 s, without limit. If a failure leaves it unknown what is
 * on the disk, or a segment is damaged, compaction ends, and `onFatal` is called.
 */
import { InvariantError, type LogPosition, type Timers } from '@kvstore/std';
import { Backoff } from '../backoff.ts';
import type { KeyRules } from '../key-rules.ts';
import type { LsmConfig } from '../lsm-config.ts';
import { mustStop } from '../must-stop.ts';
import {
  Compression,
  SEGMENT_FORMAT_VERSION,
  type SegmentMetadata,
} from '../segment/segment-metadata.ts';
import { openReaders } from '../segment/open-readers.ts';
import type { SegmentCaches, SegmentReader } from '../segment/segment-reader.ts';
import type { SegmentStore } from '../segment/segment-store.ts';
import type { SegmentOptions } from '../segment/segment-writer.ts';
import type { ExcerptRule } from '../segment/value-reference.ts';
import { valueOptions } from '../value-options.ts';
import { type Levels, LEVELS_MAX } from '../version/levels.ts';
import { LEVEL_MAX } from '../version/manifest-edit.ts';
import type { Manifest, ManifestEdit } from '../version/manifest.ts';
import { type MergePart, mergeParts } from './merge-parts.ts';
import { type Compaction, pickCompaction, type PickerState } from './picker.ts';
import type { RewrappedKeys } from './reseal.ts';
import { unreferencedFiles } from './value-wear.ts';

/**
 * A merge normally pauses now and then. From this urgency on, it runs without those pauses, because
 * writers may soon have to wait for it. An urgency of 2 means that a level is twice as large as its
 * threshold for compaction.
 */
const URGENCY_WITHOUT_PAUSES = 2;

/**
 * A merge limits the block index of each output segment, so that at least this many indexes fit in
 * the index cache. An evicted index would be read again for every lookup.
 */
const CACHED_INDEXES_MIN = 16;
const INDEX_BYTES_MIN = 256 * 1024;

export interface CompactorOptions {
  readonly segments: SegmentStore;
  readonly manifest: Manifest;
  readonly caches: SegmentCaches;
  readonly timers: Timers;
  readonly config: LsmConfig;
  readonly keys: KeyRules;
  readonly label: string;
  /**
   * Allocates an id for a new segment or value file. A value file holds large values, to which
   * segments refer.
   */
  readonly nextId: () => number;
  /** The live segments. */
  readonly levels: () => Levels;
  /** The oldest revision that can be read in the durable state. */
  readonly watermark: () => number;
  /** Whether the durable state allows encrypted segments. */
  readonly mayEncrypt: () => boolean;
  readonly excerpt: () => ExcerptRule;
  readonly isShortOfSpace: () => boolean;
  /**
   * Called in the turn after the commit. If only a segment's metadata changed, such as its level,
   * the segment is in both `removed` and `added`.
   */
  readonly onCompacted: (
    removed: readonly SegmentReader[],
    added: readonly SegmentReader[],
    edit: ManifestEdit,
  ) => void;
  /** Called when nothing is left to do. */
  readonly onIdle: () => void;
  readonly onFatal: (error: Error) => void;
}

export interface CompactionStatistics {
  /** Whether a compaction runs, or waits to be retried. */
  readonly isRunning: boolean;
  readonly count: number;
  readonly readBytes: number;
  readonly writtenBytes: number;
}

/** The state that the concurrent parts of one merge share. */
interface RunningMerge {
  readonly compaction: Compaction;
  /** The inputs. Each run is a sorted list of segments that do not overlap. */
  readonly runs: readonly (readonly SegmentMetadata[])[];
  readonly watermark: number;
  readonly outputs: SegmentReader[];
  readonly failures: readonly unknown[];
}

export class Compactor {
  readonly #options: CompactorOptions;
  readonly #backoff: Backoff;
  /** Per level, the key at which its last compaction ended. */
  readonly #cursors: (Uint8Array | undefined)[] = Array.from({ length: LEVELS_MAX });
  #running: Promise<void> | undefined;
  #error: Error | undefined;
  #stopping = false;
  #rewritesPlaintext = false;
  /** While space is short, each rise of the watermark is followed by a sweep (`pickForSweep`). */
  #sweepsBelowId: number | undefined;
  #sweptWatermark = 0;
  #uncommittedOutputs: readonly SegmentReader[] = [];
  /** Rewrapped data keys to commit before the next compaction. */
  readonly #pendingRewrappedKeys = new Set<RewrappedKeys>();
  #compactionCount = 0;
  #readBytes = 0;
  #writtenBytes = 0;

  constructor(options: CompactorOptions) {
    this.#options = options;
    this.#backoff = new Backoff(options.timers);
  }

  /** The error that is causing a retry, or that has stopped compaction. */
  get error(): Error | undefined {
    return this.#error;
  }

  /** Compaction statistics since the engine was opened. */
  get statistics(): CompactionStatistics {
    return {
      isRunning: this.#running !== undefined,
      count: this.#compactionCount,
      readBytes: this.#readBytes,
      writtenBytes: this.#writtenBytes,
    };
  }

  /** Must be called when the levels or the watermark have changed. */
  wake(): void {
    if (!this.#stopping) this.#running ??= this.#run();
  }

  /** The size of the files that the running merge has written so far. */
  get uncommittedBytes(): number {
    return sizeOf(this.#uncommittedOutputs.map(({ metadata }) => metadata));
  }

  /** Whether files in plain text are rewritten. The segment store must encrypt new ones. */
  setRewritesPlaintext(rewrites: boolean): void {
    this.#rewritesPlaintext = rewrites;
    this.wake();
  }

  /**
   * Queues rewrapped data keys until the current compaction has ended. A commit during a compaction
   * could be undone: a compaction that moves a segment would write back the segment's old metadata,
   * with the old data key.
   */
  queueRewrappedKeys(keys: RewrappedKeys): void {
    this.#pendingRewrappedKeys.add(keys);
    this.wake();
  }

  /** Resolves when compaction has stopped. Uncommitted work is discarded. */
  async stop(): Promise<void> {
    this.#stopping = true;
    this.#backoff.wake();
    this.#options.segments.abandonMerge();
    await this.#running;
  }

  async #run(): Promise<void> {
    // Yield first, because `wake` may be called while the levels are being changed.
    await Promise.resolve();
    while (!this.#stopping) {
      try {
        for (const keys of this.#pendingRewrappedKeys) {
          const live = [...this.#options.levels().all()].map(({ metadata }) => metadata);
          await this.#commitMetadata(keys.applyTo(live));
          this.#pendingRewrappedKeys.delete(keys);
        }
        const compaction = this.#pick();
        if (compaction === undefined) break;
        await this.#compact(compaction).finally(() => (this.#uncommittedOutputs = []));
        this.#error = undefined;
        this.#backoff.reset();
      } catch (error) {
        await this.#backOffOrStop(
          error instanceof Error ? error : new InvariantError(String(error)),
        );
      }
    }
    this.#running = undefined;
    this.#options.onIdle();
  }

  async #backOffOrStop(error: Error): Promise<void> {
    if (this.#stopping) return;
    this.#error = error;
    if (mustStop(error)) {
      this.#stopping = true;
      this.#options.onFatal(error);
    } else {
      await this.#backoff.pause();
    }
  }

  /** A sweep ends when nothing is left to do. Only then does the next one begin. */
  #pick(): Compaction | undefined {
    const { config, watermark, isShortOfSpace, nextId } = this.#options;
    const compaction = pickCompaction(this.#pickerState(), config);
    if (compaction !== undefined) return compaction;
    this.#sweepsBelowId = undefined;
    if (!isShortOfSpace() || watermark() <= this.#sweptWatermark) return undefined;
    this.#sweptWatermark = watermark();
    this.#sweepsBelowId = nextId();
    return this.#pick();
  }

  #pickerState(): PickerState {
    const { levels, watermark, keys } = this.#options;
    const currentLevels = levels();
    const byLevel = Array.from({ length: LEVELS_MAX }, (): SegmentMetadata[] => []);
    // `?.` skips value files, whose pseudo-level lies beyond the real levels.
    for (const { metadata } of currentLevels.all()) byLevel[metadata.level]?.push(metadata);
    const valueFiles = currentLevels.valueFiles.map(({ metadata }) => metadata);
    return {
      levels: byLevel,
      valueFiles,
      watermark: watermark(),
      keys,
      cursors: this.#cursors,
      rewritesPlain: this.#rewritesPlaintext && !this.#options.isShortOfSpace(),
      sweepsBelowId: this.#sweepsBelowId,
      isShortOfSpace: this.#options.isShortOfSpace(),
    };
  }

  /**
   * Runs and commits one compaction. The `upper` segments are on the source level, and the `lower`
   * segments on the target level. A `move` puts the `upper` segments on the target level unchanged,
   * a `drop` deletes them, and a `merge` rewrites them together with the `lower` segments.
   *
   * If the commit throws, the outputs are closed but not removed, because the manifest may list
   * them.
   */
  async #compact(compaction: Compaction): Promise<void> {
    const { kind, from: sourceLevel, to: targetLevel, upper, lower } = compaction;
    const { watermark, onCompacted } = this.#options;
    // The compaction may drop history below this revision. The manifest records the revision, so
    // that older ones are no longer treated as readable.
    const historyFrom = watermark();
    if (kind === 'move') {
      await this.#commitMetadata(upper.map((segment) => ({ ...segment, level: targetLevel })));
    } else {
      const inputs = this.#readersOf([...upper, ...lower]);
      const outputs = kind === 'drop' ? [] : await this.#merge(compaction, historyFrom);
      const added = outputs.map(({ metadata }) => metadata);
      const replaced = [...inputs, ...this.#unreferencedValueFiles(inputs, added)];
      const edit = { removed: replaced.map(({ metadata }) => metadata.id), added, historyFrom };
      try {
        await this.#commit(edit);
      } catch (error) {
        for (const output of outputs) output.close();
        throw error;
      }
      this.#writtenBytes += sizeOf(edit.added);
      if (kind === 'merge') this.#readBytes += sizeOf([...upper, ...lower]);
      onCompacted(replaced, outputs, edit);
    }
    this.#compactionCount += 1;
    this.#cursors[sourceLevel] = upper.at(-1)?.lastKey;
  }

  /** Updates the manifest entries of live segments without changing their files. */
  async #commitMetadata(changed: readonly SegmentMetadata[]): Promise<void> {
    if (changed.length === 0) return;
    const byId = new Map(changed.map((segment) => [segment.id, segment]));
    const readers = this.#readersOf(changed);
    const edit = { removed: [...byId.keys()], added: changed };
    await this.#commit(edit);
    for (const reader of readers)
      reader.updateMetadata(byId.get(reader.metadata.id) as SegmentMetadata);
    this.#options.onCompacted(readers, readers, edit);
  }

  /**
   * Retries until the edit is committed. Throws only on a fatal error, or when the compactor is
   * stopping.
   */
  async #commit(edit: ManifestEdit): Promise<void> {
    for (;;) {
      try {
        await this.#options.manifest.commit(edit);
        return;
      } catch (error) {
        if (!(error instanceof Error) || mustStop(error) || this.#stopping) throw error;
        this.#error = error;
        await this.#backoff.pause();
      }
    }
  }

  #readersOf(segments: readonly SegmentMetadata[]): readonly SegmentReader[] {
    const ids = new Set(segments.map(({ id }) => id));
    return [...this.#options.levels().all()].filter(({ metadata }) => ids.has(metadata.id));
  }

  /** The value files to which nothing refers once `added` has replaced `inputs`. */
  #unreferencedValueFiles(
    inputs: readonly SegmentReader[],
    added: readonly SegmentMetadata[],
  ): readonly SegmentReader[] {
    const levels = this.#options.levels();
    const replaced = new Set(inputs);
    const kept = [...levels.all()].filter((segment) => !replaced.has(segment));
    const files = levels.valueFiles.map(({ metadata }) => metadata);
    return this.#readersOf(
      unreferencedFiles(files, [...kept.map(({ metadata }) => metadata), ...added]),
    );
  }

  /**
   * Merges the `upper` segments with the `lower` ones, and returns the uncommitted outputs. The
   * parts of the key range run concurrently, and share `outputs` and `failures`. Once a part fails,
   * the others stop early, and all outputs are discarded.
   */
  async #merge(compaction: Compaction, watermark: number): Promise<readonly SegmentReader[]> {
    const { keys, config } = this.#options;
    const { from: sourceLevel, upper, lower } = compaction;
    // Segments of level 0 may overlap, so each is its own run.
    const upperRuns = sourceLevel === 0 ? upper.map((segment) => [segment]) : [upper];
    const runs = [...upperRuns, lower].filter(({ length }) => length > 0);
    const outputs: SegmentReader[] = [];
    this.#uncommittedOutputs = outputs;
    const failures: unknown[] = [];
    const merge: RunningMerge = { compaction, runs, watermark, outputs, failures };
    // Await all parts even after a failure: a part that kept running would leave files behind and
    // read removed ones.
    await Promise.all(
      mergeParts(runs, keys, config.compactors).map((range, partIndex) =>
        this.#mergePart(merge, range, partIndex).catch((error: unknown) => {
          failures.push(error);
        }),
      ),
    );
    if (failures.length === 0) return outputs;
    await this.#discardOutputs(outputs);
    // Prefer a fatal error, so that a retryable one does not hide it.
    throw failures.find((error) => error instanceof Error && mustStop(error)) ?? failures[0];
  }

  /**
   * Merges one key range into `merge.outputs`. Each call of `segments.merge` stops at a size limit,
   * and returns the key to continue at.
   */
  async #mergePart(merge: RunningMerge, range: MergePart, partIndex: number): Promise<void> {
    const { segments, keys, config } = this.#options;
    const { compaction, runs, watermark, outputs, failures } = merge;
    let resumeKey = range.from;
    do {
      const task = {
        runs,
        // The value files whose live values are copied to new files.
        worn: compaction.worn,
        from: resumeKey,
        until: range.until,
        part: partIndex,
        segmentBytes: config.segmentBytes,
        indexBytes: Math.max(INDEX_BYTES_MIN, config.indexCacheBytes / CACHED_INDEXES_MIN),
        valueFileBytes: config.valueFileBytes,
        keys,
        watermark,
        // If no deeper level has keys of the inputs, tombstones can be dropped.
        isLowest: compaction.isLowest,
        options: this.#nextOutputOptions(compaction),
      };
      if (compaction.urgency >= URGENCY_WITHOUT_PAUSES) segments.skipPauses();
      const result = await segments.merge(task);
      outputs.push(...(await this.#openOutputs(result.segments)));
      resumeKey = result.next;
      if (this.#stopping && resumeKey !== undefined) throw new Error('the engine is closing');
    } while (resumeKey !== undefined && failures.length === 0);
  }

  /** Takes two ids: one for the segment, and one for the value file that may be written with it. */
  #nextOutputOptions(compaction: Compaction): SegmentOptions {
    const { config, label, nextId, mayEncrypt, excerpt } = this.#options;
    const { from: sourceLevel, to: targetLevel, upper, lower } = compaction;
    // Output from level 0 is soon merged again, unless it goes to the deepest level. So it is not
    // worth compressing.
    const isRewrittenSoon = sourceLevel === 0 && targetLevel < LEVEL_MAX;
    return {
      formatVersion: SEGMENT_FORMAT_VERSION,
      compression: isRewrittenSoon ? Compression.none : config.compression,
      id: nextId(),
      label,
      level: targetLevel,
      position: newestPosition([...upper, ...lower]),
      blockBytes: config.blockBytes,
      values: valueOptions(config, nextId(), sizeOf(upper), excerpt()),
      mayEncrypt: mayEncrypt(),
    };
  }

  async #openOutputs(written: readonly SegmentMetadata[]): Promise<readonly SegmentReader[]> {
    const { segments, caches } = this.#options;
    try {
      return await openReaders(segments, written, caches);
    } catch (error) {
      // Remove the outputs now, because the next attempt writes different files.
      await segments.remove(written).catch(() => undefined);
      throw error;
    }
  }

  /** Discards the outputs. Files that cannot be removed now are removed at the next open. */
  async #discardOutputs(outputs: readonly SegmentReader[]): Promise<void> {
    for (const output of outputs) output.close();
    await this.#options.segments
      .remove(outputs.map(({ metadata }) => metadata))
      .catch(() => undefined);
  }
}

function sizeOf(segments: readonly SegmentMetadata[]): number {
  return segments.reduce((sum, { bytes }) => sum + bytes, 0);
}

function newestPosition(segments: readonly SegmentMetadata[]): LogPosition {
  return segments
    .map(({ position }) => position)
    .reduce((newest, position) => (position.index > newest.index ? position : newest));
}
