/**
 * Writes frozen memtables to segments and commits the segments to the manifest. Memtables are
 * flushed one at a time, in the order in which they were frozen. So the manifest's position never
 * passes an entry whose writes are not in a live segment.
 *
 * After a failure the memtable is kept, and the step is retried after 0.5 to 5 s, without limit.
 * Nothing is lost meanwhile, because the data is still in the Raft log and in memory. If a failure
 * leaves the disk in an unknown state, flushing stops, and `onFatal` is called once. After `stop`,
 * any failure ends flushing.
 */
import { InvariantError, type LogPosition, type Timers } from '@kvstore/std';
import { Backoff } from './backoff.ts';
import type { HistoryRules } from './key-rules.ts';
import type { LsmConfig } from './lsm-config.ts';
import type { Memtable } from './memtable/memtable.ts';
import { mustStop } from './must-stop.ts';
import type { OwnerState } from './owner-state.ts';
import { Compression } from './segment/segment-metadata.ts';
import { openReaders } from './segment/open-readers.ts';
import type { SegmentCaches, SegmentReader } from './segment/segment-reader.ts';
import type { SegmentStore } from './segment/segment-store.ts';
import { justifiesValueFile, valueOptions } from './value-options.ts';
import type { Manifest, ManifestEdit } from './version/manifest.ts';

export interface FrozenMemtable {
  readonly memtable: Memtable;
  /** The last log entry whose writes are in the memtable. */
  readonly position: LogPosition;
  /** The size of the Raft log entries whose writes are in the memtable. */
  readonly logBytes: number;
  /**
   * The settings that the engine's owner (the state machine) had at `position`, such as the format
   * of new segments and whether they may be encrypted.
   */
  readonly ownerState: OwnerState;
}

export interface FlusherOptions {
  readonly segments: SegmentStore;
  readonly manifest: Manifest;
  readonly caches: SegmentCaches;
  readonly timers: Timers;
  readonly label: string;
  readonly config: LsmConfig;
  readonly history: HistoryRules | undefined;
  /** Returns an id higher than that of any earlier segment. */
  nextId(): number;
  /**
   * Called when `frozen` is durable, with its segment and perhaps a value file (a separate file for
   * large and superseded values). For an empty memtable, `segments` is empty.
   */
  onFlushed(frozen: FrozenMemtable, segments: readonly SegmentReader[], edit: ManifestEdit): void;
  /** Called after a failure that will be retried. */
  onRetry(): void;
  /**
   * Called once if a failure ends flushing: a fatal one (before `onFatal`), or any after `stop`.
   */
  onEnd(error: Error): void;
  onFatal(error: Error): void;
}

export class Flusher {
  readonly #options: FlusherOptions;
  readonly #backoff: Backoff;
  readonly #queue: FrozenMemtable[] = [];
  #flushLoop: Promise<void> | undefined;
  #error: Error | undefined;
  /**
   * Whether flushing skips the pauses that leave CPU time for requests, until the queue is empty.
   * The backoff after a failure is not affected.
   */
  #isUrgent = false;
  /** Set by `stop`. The queue is still flushed, but a failure is no longer retried. */
  #stopping = false;
  /** Once set, no further flush begins. */
  #ended = false;
  /**
   * Segments that are written but not in the manifest yet. If the commit failed, only the commit is
   * retried.
   */
  #uncommittedSegments: readonly SegmentReader[] = [];
  /** The ids of the current segment and its value file. A retry reuses them, and replaces the files. */
  #fileIds: { readonly segment: number; readonly values: number | undefined } | undefined;

  constructor(options: FlusherOptions) {
    this.#options = options;
    this.#backoff = new Backoff(options.timers);
  }

  /** The error that is causing a retry, or that has stopped flushing. */
  get error(): Error | undefined {
    return this.#error;
  }

  enqueue(frozen: FrozenMemtable): void {
    if (this.#ended) return;
    this.#queue.push(frozen);
    if (this.#queue.length > 1) this.hurry();
    this.#flushLoop ??= this.#run();
  }

  /**
   * Speeds up flushing by skipping the pauses that normally leave CPU time for requests. Called
   * when a caller is waiting for the queued memtables, and when a backlog forms, because a full
   * queue stalls writes.
   */
  hurry(): void {
    if (this.#queue.length === 0) return;
    this.#isUrgent = true;
    this.#options.segments.skipPauses();
  }

  /** Tries once more to flush what is queued, then ends. Resolves when nothing runs any more. */
  async stop(): Promise<void> {
    this.#stopping = true;
    this.hurry();
    this.#backoff.wake();
    await this.#flushLoop;
    for (const segment of this.#uncommittedSegments) segment.close();
    this.#uncommittedSegments = [];
  }

  /** Ends flushing without another attempt. Resolves when nothing runs any more. */
  async abandon(): Promise<void> {
    this.#ended = true;
    await this.stop();
  }

  async #run(): Promise<void> {
    for (;;) {
      const frozen = this.#queue[0];
      if (frozen === undefined || this.#ended) break;
      try {
        await this.#flush(frozen);
      } catch (error) {
        await this.#backOffOrEnd(
          error instanceof Error ? error : new InvariantError(String(error)),
        );
      }
    }
    this.#flushLoop = undefined;
    this.#isUrgent = false;
  }

  async #flush(frozen: FrozenMemtable): Promise<void> {
    if (frozen.memtable.entries > 0 && this.#uncommittedSegments.length === 0) {
      this.#uncommittedSegments = await this.#write(frozen);
    }
    const segments = this.#uncommittedSegments;
    const { position, ownerState } = frozen;
    const added = segments.map(({ metadata }) => metadata);
    // Segments of format 2 (`ownerState.format`) need a manifest of format 3, so the edit raises the
    // manifest's format.
    const edit = {
      removed: [],
      added,
      position,
      ...(ownerState.format === 2 && { format: 3 as const }),
    };
    await this.#options.manifest.commit(edit);
    this.#uncommittedSegments = [];
    this.#fileIds = undefined;
    this.#queue.shift();
    this.#error = undefined;
    this.#backoff.reset();
    this.#options.onFlushed(frozen, segments, edit);
  }

  async #write(frozen: FrozenMemtable): Promise<readonly SegmentReader[]> {
    const { segments, caches, label, config, history } = this.#options;
    const { memtable, position, ownerState } = frozen;
    const { valueBytesMax, supersededBytes } = memtable;
    // A value file takes large values, and the values of superseded versions, whose total size is
    // `supersededBytes`. Only segment format 2 supports value files.
    const wantsValueFile =
      valueBytesMax >= config.valueThreshold || justifiesValueFile(config, supersededBytes);
    this.#fileIds ??= {
      segment: this.#options.nextId(),
      values: ownerState.format === 2 && wantsValueFile ? this.#options.nextId() : undefined,
    };
    const ids = this.#fileIds;
    const options = {
      formatVersion: ownerState.format,
      compression: Compression.none,
      id: ids.segment,
      label,
      level: 0,
      position,
      blockBytes: config.blockBytes,
      history,
      values:
        ids.values === undefined
          ? undefined
          : valueOptions(config, ids.values, supersededBytes, ownerState.excerpt),
      mayEncrypt: ownerState.mayEncrypt,
    };
    // `skipPauses` covers only one task, so the call in `hurry` is repeated for each memtable.
    if (this.#isUrgent) segments.skipPauses();
    return openReaders(segments, await segments.write(memtable.share(), options), caches);
  }

  async #backOffOrEnd(error: Error): Promise<void> {
    const attemptWasLast = this.#stopping;
    this.#error = error;
    if (mustStop(error)) {
      this.#end(error);
      this.#options.onFatal(error);
    } else if (attemptWasLast) {
      this.#end(error);
    } else {
      this.#options.onRetry();
      await this.#backoff.pause();
    }
  }

  #end(error: Error): void {
    this.#ended = true;
    this.#options.onEnd(error);
  }
}
