/**
 * What a storage keeps on its disk, simulated at the engine's ports: immutable segments, the manifest
 * and what is received of a snapshot. A step takes time; a crash within one leaves it done or not done,
 * never half.
 */
import { DiskError, type LogPosition } from '@kvstore/std';
import {
  applyEdit,
  EMPTY_MANIFEST,
  type EngineFiles,
  type IncomingFiles,
  type ManifestState,
  type MergeResult,
  type MergeTask,
  type SegmentMetadata,
  type SegmentOptions,
  type SegmentSource,
  type SegmentStore,
  type SharedMemtable,
  type SnapshotSegment,
} from '@kvstore/lsm';
import { MemoryIncomingFiles, MemorySegmentStore } from '@kvstore/testing';
import type { Dice } from './dice.ts';
import { type FaultAtlas, FaultClass } from './faults/fault-atlas.ts';
import type { Scheduler } from './scheduler.ts';
import type { SimProcess } from './sim-process.ts';

export interface FlushFaults {
  readonly stepUsMean: number;
  readonly slow: number;
  readonly slowUsMax: number;
  readonly error: number;
}

export const CALM_FLUSH: FlushFaults = { stepUsMean: 2000, slow: 0, slowUsMax: 0, error: 0 };

/** A copy of a storage's files, taken while its process is dead. */
export interface StorageCopy {
  readonly state: ManifestState;
  readonly segments: ReturnType<MemorySegmentStore['copy']>;
}

type Change = (state: ManifestState) => ManifestState;

const NEVER = new Promise<never>(() => undefined);

export class SimStorageFiles {
  readonly #scheduler: Scheduler;
  readonly #dice: Dice;
  readonly #atlas: FaultAtlas;
  /** Segments are immutable, so one store serves every incarnation. */
  readonly #segments = new MemorySegmentStore();
  readonly #incoming = new MemoryIncomingFiles(this.#segments);
  #state = EMPTY_MANIFEST;
  #fenced: string | undefined;
  /** Commits in flight, each of which may or may not be on disk yet. */
  readonly #committing = new Set<Change>();
  faults: FlushFaults = CALM_FLUSH;

  constructor(scheduler: Scheduler, dice: Dice, atlas: FaultAtlas) {
    this.#scheduler = scheduler;
    this.#dice = dice;
    this.#atlas = atlas;
  }

  get durable(): LogPosition {
    return this.#state.position;
  }

  /** Called when the process dies for any reason. Each commit in flight randomly survives or is lost. */
  died(): void {
    for (const change of this.#committing) {
      if (this.#dice.chance(0.5)) this.#state = change(this.#state);
    }
    this.#committing.clear();
  }

  copy(): StorageCopy {
    return { state: this.#state, segments: this.#segments.copy() };
  }

  putBack({ state, segments }: StorageCopy): void {
    this.#state = state;
    this.#segments.putBack(segments);
  }

  mount(process: SimProcess): EngineFiles {
    const fenced = (): string | undefined => this.#fenced;
    const step = (): Promise<void> => this.#step(process);
    return {
      incoming: new MountedIncoming(this.#incoming, step),
      open: () =>
        Promise.resolve({
          recovered: this.#state,
          segments: new MountedSegments(this.#segments, step, () => this.#wait(process)),
          manifest: {
            commit: (edit) => this.#commit(process, (state) => applyEdit(state, edit)),
            replace: (state) => this.#commit(process, () => state),
            vacuum: () => Promise.resolve(),
            close: () => Promise.resolve(),
          },
        }),
      close: () => Promise.resolve(),
      get fenceReason() {
        return fenced();
      },
      fence: async (why) => {
        await step();
        this.#fenced = why;
      },
      unfence: async () => {
        await step();
        this.#fenced = undefined;
      },
      copyAside: step,
      setAside: () => this.#commit(process, () => EMPTY_MANIFEST),
    };
  }

  async #commit(process: SimProcess, change: Change): Promise<void> {
    if (process.isAlive) this.#committing.add(change);
    try {
      await this.#step(process);
      this.#state = change(this.#state);
    } finally {
      this.#committing.delete(change);
    }
  }

  /** Takes time, and may fail for lack of space. */
  async #step(process: SimProcess): Promise<void> {
    const fails = this.#dice.chance(this.faults.error);
    await this.#wait(process);
    if (!fails) return;
    this.#atlas.count(FaultClass.flushError);
    throw new DiskError('DISK_FULL', 'simulated: no space left on the disk');
  }

  /** Takes time; a dead process waits for ever. */
  async #wait(process: SimProcess): Promise<void> {
    if (!process.isAlive) return NEVER;
    const { stepUsMean, slow, slowUsMax } = this.faults;
    let us = 1 + this.#dice.exponential(stepUsMean);
    if (this.#dice.chance(slow)) {
      this.#atlas.count(FaultClass.flushSlow);
      us = this.#dice.below(slowUsMax);
    }
    await new Promise<void>((resolve) => void this.#scheduler.schedule(us, process, resolve));
    return undefined;
  }
}

class MountedSegments implements SegmentStore {
  readonly encrypts = false;
  readonly #inner: MemorySegmentStore;
  readonly #step: () => Promise<void>;
  readonly #wait: () => Promise<void>;

  constructor(inner: MemorySegmentStore, step: () => Promise<void>, wait: () => Promise<void>) {
    this.#inner = inner;
    this.#step = step;
    this.#wait = wait;
  }

  async write(
    memtable: SharedMemtable,
    options: SegmentOptions,
  ): Promise<readonly SegmentMetadata[]> {
    await this.#step();
    return this.#inner.write(memtable, options);
  }

  async merge(task: MergeTask): Promise<MergeResult> {
    await this.#step();
    return this.#inner.merge(task);
  }

  /** Removal cannot fail for lack of space. */
  async remove(segments: readonly SegmentMetadata[]): Promise<void> {
    await this.#wait();
    await this.#inner.remove(segments);
  }

  skipPauses(): void {
    this.#inner.skipPauses();
  }

  abandonMerge(): void {
    this.#inner.abandonMerge();
  }

  open(metadata: SegmentMetadata): Promise<SegmentSource> {
    return this.#inner.open(metadata);
  }

  /** A read cannot fail for lack of space. */
  async read(segment: SegmentMetadata, offset: number, length: number): Promise<Uint8Array> {
    await this.#wait();
    return this.#inner.read(segment, offset, length);
  }

  async verify(segments: readonly SegmentMetadata[]): Promise<void> {
    await this.#wait();
    await this.#inner.verify(segments);
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

class MountedIncoming implements IncomingFiles {
  readonly #inner: IncomingFiles;
  readonly #step: () => Promise<void>;

  constructor(inner: IncomingFiles, step: () => Promise<void>) {
    this.#inner = inner;
    this.#step = step;
  }

  prepare(segments: readonly SnapshotSegment[]): Promise<readonly number[]> {
    return this.#inner.prepare(segments);
  }

  async write(segment: SnapshotSegment, offset: number, bytes: Uint8Array): Promise<void> {
    await this.#step();
    await this.#inner.write(segment, offset, bytes);
  }

  async finish(segment: SnapshotSegment): Promise<boolean> {
    await this.#step();
    return this.#inner.finish(segment);
  }

  async adopt(segments: readonly SnapshotSegment[]): Promise<readonly SegmentMetadata[]> {
    await this.#step();
    return this.#inner.adopt(segments);
  }

  clear(): Promise<void> {
    return this.#inner.clear();
  }
}
