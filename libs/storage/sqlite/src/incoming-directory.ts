/**
 * The directory that receives the files of a snapshot from another storage: `IncomingFiles` over a
 * `Disk`. A file is named by its SHA-256, and goes through three stages:
 *
 *   1. While it arrives, its suffix is `.partial`. After a power cut it may hold anything. A later
 *      transfer still resumes it, because stage 2 detects any damage.
 *   2. Once complete, it is synced, verified and renamed to `.whole`, and needs no further check.
 *   3. `adopt` moves it to the directory of live segments. If a crash comes before the manifest
 *      lists the file, the next open removes it.
 */
import { join } from 'node:path';
import type { IncomingFiles, SegmentMetadata, SnapshotSegment } from '@kvstore/lsm';
import { DiskError, type Disk, type DiskFile } from '@kvstore/std';
import type { DataKeys } from './data-keys.ts';
import { SEGMENT_SUFFIX, segmentName, runSync } from './segment-names.ts';
import type { SegmentThread } from './segment-thread.ts';

const PARTIAL = '.partial';
const WHOLE = '.whole';

export interface IncomingDirectoryOptions {
  readonly disk: Disk;
  /** Absolute path of the root of `disk`. */
  readonly root: string;
  readonly directory: string;
  /** The directory of live segments. */
  readonly segments: string;
  readonly thread: SegmentThread;
  readonly keys: DataKeys;
}

export class IncomingDirectory implements IncomingFiles {
  readonly #options: IncomingDirectoryOptions;
  #adoptedNames: ReadonlySet<string> = new Set();

  constructor(options: IncomingDirectoryOptions) {
    this.#options = options;
  }

  /**
   * Removes the files that are of no use for the given segments, and returns how many bytes of each
   * segment have already arrived. Throws before any change if a segment's encryption key is
   * unavailable.
   */
  async prepare(segments: readonly SnapshotSegment[]): Promise<readonly number[]> {
    const { disk, directory, keys } = this.#options;
    await keys.unwrapKeysOf(segments);
    await disk.makeDirectory(directory);
    const wanted = new Map(segments.map((segment) => [segment.sha256, segment]));
    const receivedBytes = new Map<string, number>();
    for (const name of await disk.list(directory)) {
      const sha256 = name.slice(0, name.indexOf('.'));
      const sizeOnDisk = (await this.#fileSize(name)) ?? 0;
      if (isUsable(name, sizeOnDisk, wanted.get(sha256)))
        receivedBytes.set(sha256, Math.max(sizeOnDisk, receivedBytes.get(sha256) ?? 0));
      else await disk.unlink(this.#path(name));
    }
    return segments.map(({ sha256 }) => receivedBytes.get(sha256) ?? 0);
  }

  async write({ sha256 }: SnapshotSegment, offset: number, bytes: Uint8Array): Promise<void> {
    const path = this.#path(sha256 + PARTIAL);
    const file = await this.#openOrCreate(path);
    try {
      await file.write(offset, bytes);
    } finally {
      await file.close();
    }
  }

  /**
   * Syncs and verifies a complete file. If its size or hash is wrong, removes the file and returns
   * false.
   */
  async finish(segment: SnapshotSegment): Promise<boolean> {
    const { disk, directory } = this.#options;
    const [partialName, wholeName] = [segment.sha256 + PARTIAL, segment.sha256 + WHOLE];
    if ((await this.#fileSize(wholeName)) === segment.bytes) return true;
    const file = await disk.open(this.#path(partialName));
    try {
      await runSync(partialName, () => file.sync());
    } catch (error) {
      // Delete the file after a failed sync. Its data may be only in the page cache, and a second
      // sync could report success without writing it.
      await disk.unlink(this.#path(partialName)).catch(() => undefined);
      throw error;
    } finally {
      await file.close();
    }
    if (!(await this.#isIntact(partialName, segment))) {
      await disk.unlink(this.#path(partialName));
      return false;
    }
    await disk.rename(this.#path(partialName), this.#path(wholeName));
    await runSync(wholeName, () => disk.syncDirectory(directory));
    return true;
  }

  async adopt(segments: readonly SnapshotSegment[]): Promise<readonly SegmentMetadata[]> {
    const { disk, directory, segments: liveDirectory } = this.#options;
    const takenNames = new Set(await disk.list(liveDirectory));
    const adopted: SegmentMetadata[] = [];
    for (const segment of segments) {
      const file = unusedName(segment.id, takenNames);
      takenNames.add(file);
      await disk.rename(this.#path(segment.sha256 + WHOLE), `${liveDirectory}/${file}`);
      adopted.push({ ...segment, file });
    }
    await runSync(liveDirectory, () => disk.syncDirectory(liveDirectory));
    await runSync(directory, () => disk.syncDirectory(directory));
    this.#adoptedNames = new Set(adopted.map(({ file }) => file));
    return adopted;
  }

  /**
   * Returns and clears the names of the files that were just adopted. They were verified when they
   * arrived.
   */
  takeAdopted(): ReadonlySet<string> {
    const adopted = this.#adoptedNames;
    this.#adoptedNames = new Set();
    return adopted;
  }

  async clear(): Promise<void> {
    const { disk, directory } = this.#options;
    for (const name of await disk.list(directory)) await disk.unlink(this.#path(name));
  }

  async #isIntact(name: string, { bytes, sha256 }: SnapshotSegment): Promise<boolean> {
    if ((await this.#fileSize(name)) !== bytes) return false;
    const { root, directory } = this.#options;
    return (await this.#options.thread.hash(join(root, directory, name))) === sha256;
  }

  /** Undefined if the file does not exist. */
  async #fileSize(name: string): Promise<number | undefined> {
    let file: DiskFile;
    try {
      file = await this.#options.disk.open(this.#path(name));
    } catch (error) {
      if (error instanceof DiskError && error.code === 'NOT_FOUND') return undefined;
      throw error;
    }
    try {
      return await file.size();
    } finally {
      await file.close();
    }
  }

  async #openOrCreate(path: string): Promise<DiskFile> {
    const { disk } = this.#options;
    try {
      return await disk.open(path);
    } catch (error) {
      if (!(error instanceof DiskError && error.code === 'NOT_FOUND')) throw error;
      return disk.create(path);
    }
  }

  #path(name: string): string {
    return `${this.#options.directory}/${name}`;
  }
}

/** Whether a file left by an earlier transfer can serve as all or the beginning of `segment`. */
function isUsable(name: string, sizeOnDisk: number, segment: SnapshotSegment | undefined): boolean {
  if (segment === undefined || segment.bytes === 0) return false;
  return name.endsWith(WHOLE) ? sizeOnDisk === segment.bytes : sizeOnDisk <= segment.bytes;
}

/**
 * Returns a file name for the segment. A numeric suffix is added if the store that is being
 * replaced already has a file with the usual name.
 */
function unusedName(id: number, takenNames: ReadonlySet<string>): string {
  const name = segmentName(id);
  for (let suffixNumber = 0; ; suffixNumber++) {
    const file =
      suffixNumber === 0 ? name + SEGMENT_SUFFIX : `${name}-${suffixNumber}${SEGMENT_SUFFIX}`;
    if (!takenNames.has(file)) return file;
  }
}
