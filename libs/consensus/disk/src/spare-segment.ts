/**
 * The log's next segment file, prepared in advance: a file of real zeros, written and synced. The
 * file system has then allocated its blocks, so an append needs no space and changes no metadata.
 * (`truncate` would only make a hole.)
 *
 * The file is called `spare.tmp` until it is complete, then `spare`. So a `spare` that is found at
 * startup can be used at once.
 */
import { assert, DiskError } from '@kvstore/std';
import type { Disk, DiskFile } from '@kvstore/std';
import { LogError } from '@kvstore/sequencer';
import type { SpareFile } from './log-segment.ts';
import { joinPath } from './slot-file.ts';
import type { SpaceRetry } from './space-retry.ts';

const SPARE = 'spare';
const UNFINISHED = 'spare.tmp';
/**
 * The zeros are synced in pieces of this size, so that a concurrent log append never waits behind a
 * large flush.
 */
const CHUNK_BYTES = 1 << 20;

export interface SpareSegmentOptions {
  readonly disk: Disk;
  readonly directory: string;
  readonly segmentBytes: number;
  readonly retry: SpaceRetry;
}

export class SpareSegment {
  readonly #options: SpareSegmentOptions;
  #ready: SpareFile | undefined;
  #filling: Promise<void> | undefined;
  #stopped = false;

  constructor(options: SpareSegmentOptions) {
    this.#options = options;
  }

  /** Size of the prepared file, including the segment header. 0: there is none. */
  get readyBytes(): number {
    return this.#ready?.bytes ?? 0;
  }

  /**
   * Adopts the `spare` that an earlier process left, if it has the configured size, and deletes
   * other leftovers. Called once, before any other method.
   */
  async adoptExisting(): Promise<void> {
    const { disk, directory, segmentBytes } = this.#options;
    const names = await disk.list(directory);
    if (names.includes(UNFINISHED)) await disk.unlink(joinPath(directory, UNFINISHED));
    if (!names.includes(SPARE)) return;
    const path = joinPath(directory, SPARE);
    const file = await disk.open(path);
    const bytes = await file.size();
    if (bytes === segmentBytes) {
      this.#ready = { path, file, bytes };
      return;
    }
    await file.close();
    await disk.unlink(path);
  }

  /** Resolves when a spare is ready. Waits without limit if the disk is full. */
  prepare(): Promise<void> {
    if (this.#ready !== undefined) return Promise.resolve();
    this.#filling ??= this.#options.retry
      .run(() => this.#fill())
      .finally(() => {
        this.#filling = undefined;
      });
    return this.#filling;
  }

  async take(): Promise<SpareFile> {
    await this.prepare();
    const spare = this.#ready;
    assert(spare !== undefined, 'a spare segment must be ready after prepare()');
    this.#ready = undefined;
    return spare;
  }

  async close(): Promise<void> {
    this.#stopped = true;
    await this.#filling?.catch(() => undefined);
    await this.#ready?.file.close();
    this.#ready = undefined;
  }

  async #fill(): Promise<void> {
    const { disk, directory, segmentBytes } = this.#options;
    const unfinished = joinPath(directory, UNFINISHED);
    const path = joinPath(directory, SPARE);
    const file = await this.#create(unfinished);
    try {
      await this.#writeZeros(file);
      await disk.rename(unfinished, path);
    } catch (error) {
      await this.#discard(file, unfinished);
      throw error;
    }
    this.#ready = { path, file, bytes: segmentBytes };
  }

  async #create(path: string): Promise<DiskFile> {
    const { disk } = this.#options;
    try {
      return await disk.create(path);
    } catch (error) {
      if (!(error instanceof DiskError && error.code === 'EXISTS')) throw error;
      // The file is left over from an attempt that could not remove it.
      await disk.unlink(path);
      return disk.create(path);
    }
  }

  async #writeZeros(file: DiskFile): Promise<void> {
    const { segmentBytes } = this.#options;
    const zeros = new Uint8Array(Math.min(CHUNK_BYTES, segmentBytes));
    for (let at = 0; at < segmentBytes; at += zeros.length) {
      if (this.#stopped) throw new LogError('LOG_CLOSED', 'the log was closed');
      await file.write(at, zeros.subarray(0, Math.min(zeros.length, segmentBytes - at)));
      await file.sync();
    }
  }

  /** Frees the space of a half-written spare: other files need it more. */
  async #discard(file: DiskFile, path: string): Promise<void> {
    try {
      await file.close();
      await this.#options.disk.unlink(path);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
  }
}
