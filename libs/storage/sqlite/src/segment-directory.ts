/**
 * The directory of segment files: `SegmentStore` over a `Disk`. A worker thread builds, merges and
 * hashes segments. The thread returns new segments as bytes, and this class publishes them.
 *
 * To be published, a file is written under a temporary name, synced and renamed, and its directory
 * is synced. Only then does the manifest list it. So a file that the manifest does not list is left
 * over from a crash, and is removed when the directory is opened.
 */
import { join } from 'node:path';
import {
  SegmentError,
  type MergeResult,
  type MergeTask,
  type SegmentMetadata,
  type SegmentOptions,
  type SegmentSource,
  type SegmentStore,
  type SharedMemtable,
} from '@kvstore/lsm';
import { DiskError, type Disk, type DiskFile } from '@kvstore/std';
import { descriptorBudget } from '@kvstore/system';
import { DataKeys, type NewFileKey } from './data-keys.ts';
import { WorkControl } from './duty-cycle.ts';
import { OpenSegments } from './open-segments.ts';
import { isLost } from './read-with-retries.ts';
import type { BuiltSegment } from './segment-files.ts';
import { SEGMENT_SUFFIX, segmentName, runSync } from './segment-names.ts';
import { openSegment } from './segment-source.ts';
import { SegmentThreadError, type SegmentThread } from './segment-thread.ts';

const TEMPORARY_SUFFIX = `${SEGMENT_SUFFIX}.partial`;
/**
 * The number of bytes written between syncs. Syncing a whole file at once would stall other syncs,
 * such as those of the log.
 */
const SYNC_BYTES = 4 * 1024 * 1024;
const HASH_TRIES_MAX = 60;
const HASH_PAUSE_MS = 1_000;

export class SegmentDirectory implements SegmentStore {
  readonly #disk: Disk;
  /** Absolute path of the root of `disk`. */
  readonly #root: string;
  readonly #directory: string;
  /** Owned by the caller, and closed after this directory. */
  readonly #thread: SegmentThread;
  readonly #openSegments: OpenSegments;
  readonly #dataKeys: DataKeys;
  /** Files that `verify` has yet to compare. */
  readonly #unverified = new Set<string>();
  /** The running merges, by the handle that cancels them. */
  readonly #merges = new Map<WorkControl, Promise<unknown>>();
  /**
   * Files that `remove` has yet to delete. A failed deletion is retried before the next file is
   * written.
   */
  readonly #pendingDeletions = new Set<string>();
  #closed = false;

  constructor(
    disk: Disk,
    root: string,
    directory: string,
    thread: SegmentThread,
    openSegmentBytes = Infinity,
    keys = new DataKeys(),
  ) {
    this.#dataKeys = keys;
    this.#disk = disk;
    this.#root = root;
    this.#directory = directory;
    this.#thread = thread;
    this.#openSegments = new OpenSegments(descriptorBudget().segments, openSegmentBytes);
  }

  get encrypts(): boolean {
    return this.#dataKeys.encrypts;
  }

  /** Names of segment files, including temporary ones. */
  async listFiles(): Promise<readonly string[]> {
    const names = await this.#disk.list(this.#directory);
    return names.filter((name) => name.endsWith(SEGMENT_SUFFIX) || name.endsWith(TEMPORARY_SUFFIX));
  }

  /**
   * Creates the directory, and removes every segment file that `live` does not list. If a listed
   * file is missing, throws and removes nothing: the manifest may be an outdated copy, and the
   * unlisted files may hold newer data.
   */
  async createAndRemoveOrphans(live: readonly SegmentMetadata[]): Promise<void> {
    await this.#disk.makeDirectory(this.#directory);
    const files = new Set(await this.listFiles());
    const missing = live.find(({ file }) => !files.has(file));
    if (missing !== undefined) throw segmentMissing(missing.file);
    for (const { file } of live) files.delete(file);
    const orphans = [...files];
    for (const name of orphans) await this.#disk.unlink(this.#relativePath(name));
    if (orphans.length > 0) await this.#disk.syncDirectory(this.#directory);
  }

  async write(
    memtable: SharedMemtable,
    options: SegmentOptions,
  ): Promise<readonly SegmentMetadata[]> {
    const encryptionKey = this.#encryptionKeyFor(options);
    return this.#publishAll(
      await this.#thread.build(memtable, options, encryptionKey?.secret),
      encryptionKey,
    );
  }

  async merge(task: MergeTask): Promise<MergeResult> {
    const control = new WorkControl();
    const merged = this.#runMerge(task, control);
    this.#merges.set(control, merged);
    try {
      return await merged;
    } finally {
      this.#merges.delete(control);
    }
  }

  /**
   * Deletes the files without syncing the directory. A file that comes back after a crash is
   * removed by the next `createAndRemoveOrphans`.
   */
  async remove(segments: readonly SegmentMetadata[]): Promise<void> {
    const files = new Set(segments.map(({ file }) => file));
    this.#openSegments.onFilesRemoved(files);
    for (const file of files) {
      this.#unverified.delete(file);
      this.#pendingDeletions.add(file);
    }
    await this.#deletePendingFiles();
  }

  /**
   * The worker thread normally pauses now and then, to leave CPU time for requests. This method
   * turns the pauses off, because a caller is waiting for the worker's current task or for the next
   * `write`.
   */
  skipPauses(): void {
    this.#thread.skipPauses();
  }

  /** Cancels this directory's merges, but not those of other directories that share the thread. */
  abandonMerge(): void {
    for (const control of this.#merges.keys()) control.cancel();
  }

  async open(segment: SegmentMetadata): Promise<SegmentSource> {
    const { file, bytes } = segment;
    const size = await this.#size(file);
    if (size !== bytes) {
      const detail = `has ${size} bytes, the manifest says ${bytes}`;
      throw new SegmentError('SEGMENT_CORRUPT', file, detail);
    }
    const secret = this.#dataKeys.secretOf(segment.dataKey);
    return openSegment(this.#absolutePath(''), segment, secret, this.#openSegments);
  }

  async read({ file }: SegmentMetadata, offset: number, length: number): Promise<Uint8Array> {
    const handle = await this.#openFile(file);
    try {
      return await handle.read(offset, length);
    } finally {
      await handle.close();
    }
  }

  /**
   * Reads whole files in the worker thread, one at a time, and compares their SHA-256 with the
   * manifest. Rejects with `SegmentError` SEGMENT_CORRUPT at the first difference. Resolves early
   * if the directory is closed, and leaves out files that are removed meanwhile. If the system is
   * out of resources, a file is retried for a minute before that error is thrown.
   */
  async verify(segments: readonly SegmentMetadata[]): Promise<void> {
    for (const { file } of segments) this.#unverified.add(file);
    for (const { file, sha256 } of segments) {
      if (!this.#needsVerification(file)) continue;
      const actualSha256 = await this.#hash(file);
      // Check again: during the wait, the file may have been removed or the directory closed.
      if (this.#needsVerification(file) && actualSha256 !== sha256) {
        throw new SegmentError(
          'SEGMENT_CORRUPT',
          file,
          `SHA-256 is ${actualSha256}, not ${sha256}`,
        );
      }
      this.#unverified.delete(file);
    }
  }

  /** Cancels the running merges and waits for them to stop. Their segments are not published. */
  async close(): Promise<void> {
    this.#closed = true;
    this.abandonMerge();
    await Promise.allSettled(this.#merges.values());
  }

  async #runMerge(task: MergeTask, control: WorkControl): Promise<MergeResult> {
    const encryptionKey = this.#encryptionKeyFor(task.options);
    // Large values are stored in separate value files. `worn` lists those that are mostly unused.
    // They are inputs too, because the merge copies their live values.
    const inputs = [...task.runs.flat(), ...task.worn].map(
      ({ file, dataKey }) => [file, this.#dataKeys.secretOf(dataKey)] as const,
    );
    const secrets = { inputs: new Map(inputs), output: encryptionKey?.secret };
    const { segments, next } = await this.#thread.merge(
      task,
      this.#absolutePath(''),
      control,
      secrets,
    );
    // Publish nothing after `close`: the store may have been reopened, and may reuse the ids of
    // these segments.
    if (this.#closed) throw new SegmentThreadError('the directory was closed');
    return { segments: await this.#publishAll(segments, encryptionKey), next };
  }

  #encryptionKeyFor({ mayEncrypt }: SegmentOptions): NewFileKey | undefined {
    return mayEncrypt === true ? this.#dataKeys.keyForNewFile() : undefined;
  }

  async #publishAll(
    built: readonly BuiltSegment[],
    encryptionKey: NewFileKey | undefined,
  ): Promise<readonly SegmentMetadata[]> {
    const published: SegmentMetadata[] = [];
    try {
      for (const segment of built) {
        published.push({
          ...(await this.#publish(segment)),
          ...(encryptionKey && { dataKey: encryptionKey.dataKey }),
        });
      }
      return published;
    } catch (error) {
      // Delete the files published so far. On a full disk, they would take the space that the next
      // attempt needs.
      for (const { file } of published) {
        await this.#unlinkIfExists(this.#relativePath(file)).catch(() => undefined);
      }
      throw error;
    }
  }

  #needsVerification(file: string): boolean {
    return !this.#closed && this.#unverified.has(file);
  }

  /**
   * Returns the file's SHA-256, or undefined if hashing failed after the directory was closed or
   * the file was removed.
   */
  async #hash(file: string): Promise<string | undefined> {
    for (let tries = 1; ; tries++) {
      try {
        return await this.#thread.hash(this.#absolutePath(file));
      } catch (error) {
        if (!this.#needsVerification(file)) return undefined;
        if (error instanceof DiskError && isLost(error)) {
          throw new SegmentError('SEGMENT_CORRUPT', file, 'cannot be read', error);
        }
        const isPermanent = error instanceof DiskError && !error.retryable;
        if (isPermanent || tries === HASH_TRIES_MAX) throw error;
      }
      await new Promise<void>((resolve) => void setTimeout(resolve, HASH_PAUSE_MS).unref());
    }
  }

  async #publish({ properties, pieces, sha256 }: BuiltSegment): Promise<SegmentMetadata> {
    const name = segmentName(properties.id);
    const file = name + SEGMENT_SUFFIX;
    const temporaryPath = this.#relativePath(name + TEMPORARY_SUFFIX);
    await this.#deletePendingFiles().catch(() => undefined);
    await this.#unlinkIfExists(temporaryPath);
    let pathToCleanUp = temporaryPath;
    try {
      const handle = await this.#disk.create(temporaryPath);
      let bytes = 0;
      try {
        let syncedBytes = 0;
        for (const piece of pieces) {
          await handle.write(bytes, piece);
          bytes += piece.length;
          // Frees the piece now. Otherwise it would take a full garbage collection.
          piece.buffer.transfer(0);
          if (bytes - syncedBytes < SYNC_BYTES) continue;
          await runSync(file, () => handle.sync());
          syncedBytes = bytes;
        }
        if (syncedBytes < bytes) await runSync(file, () => handle.sync());
      } finally {
        await handle.close();
      }
      await this.#disk.rename(temporaryPath, this.#relativePath(file));
      pathToCleanUp = this.#relativePath(file);
      await runSync(file, () => this.#disk.syncDirectory(this.#directory));
      return { ...properties, file, bytes, sha256 };
    } catch (error) {
      // Delete the unfinished file. On a full disk, it would take the space that the next attempt
      // needs.
      await this.#unlinkIfExists(pathToCleanUp).catch(() => undefined);
      throw error;
    }
  }

  /** Tries to delete every file in `#pendingDeletions`, then throws the first error. */
  async #deletePendingFiles(): Promise<void> {
    const failures: unknown[] = [];
    for (const file of this.#pendingDeletions) {
      try {
        await this.#unlinkIfExists(this.#relativePath(file));
        this.#pendingDeletions.delete(file);
      } catch (error) {
        failures.push(error);
      }
    }
    if (failures.length > 0) throw failures[0];
  }

  async #unlinkIfExists(path: string): Promise<void> {
    try {
      await this.#disk.unlink(path);
    } catch (error) {
      if (!(error instanceof DiskError && error.code === 'NOT_FOUND')) throw error;
    }
  }

  async #size(file: string): Promise<number> {
    const handle = await this.#openFile(file);
    try {
      return await handle.size();
    } finally {
      await handle.close();
    }
  }

  async #openFile(file: string): Promise<DiskFile> {
    try {
      return await this.#disk.open(this.#relativePath(file));
    } catch (error) {
      if (!(error instanceof DiskError && error.code === 'NOT_FOUND')) throw error;
      throw segmentMissing(file, error);
    }
  }

  /** The path for `Disk`. */
  #relativePath(name: string): string {
    return `${this.#directory}/${name}`;
  }

  /** The path for SQLite and the worker thread, which bypass `Disk`. '' gives the directory. */
  #absolutePath(name: string): string {
    return join(this.#root, this.#directory, name);
  }
}

function segmentMissing(file: string, cause?: unknown): SegmentError {
  const detail = 'is listed in the manifest, but missing';
  return new SegmentError('SEGMENT_MISSING', file, detail, cause);
}
