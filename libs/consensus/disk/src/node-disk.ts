/**
 * The `Disk` port over node:fs, below one root directory.
 *
 * Every call goes through the thread pool, so a stalled disk blocks a thread and never the event
 * loop. Even a synchronous `pwrite` can sleep in the kernel, on a journal commit or on a page under
 * write-back. Files are 0600, directories 0700.
 *
 * Invariants
 *   1. `write` writes all bytes or fails: short writes are continued.
 *   2. After a failed `sync` the file accepts no write and no sync. The kernel may have dropped the
 *      unwritten pages, so a later sync could succeed without having stored them. The exception is
 *      a sync that failed for lack of space or resources: then the caller writes the same bytes
 *      again.
 *   3. A call that failed for lack of memory or file descriptors is retried for a second and a
 *      half at most. `sync` is not retried, because of invariant 2. Nor is `close`, which has
 *      closed the file in any case.
 *   4. No path escapes the root.
 */
import * as nodeFileSystem from 'node:fs';
import { dirname, join } from 'node:path';
import { asDiskError, assert, DiskError } from '@kvstore/std';
import type { Disk, DiskFile } from '@kvstore/std';
import { descriptorPath } from '@kvstore/system';

/** The calls of node:fs that are used. Tests replace them to inject faults. */
export type FileSystemCalls = Pick<
  typeof nodeFileSystem,
  | 'open'
  | 'close'
  | 'read'
  | 'write'
  | 'fstat'
  | 'ftruncate'
  | 'fdatasync'
  | 'fsync'
  | 'rename'
  | 'unlink'
  | 'readdir'
  | 'mkdir'
>;

export class NodeDisk implements Disk {
  readonly #root: string;
  readonly #fs: FileSystemCalls;
  /** The descriptors of `holdDirectory`, by absolute path. */
  readonly #heldDirectories = new Map<string, number>();

  /** `makeDirectory('')` creates `root` if it does not exist. Its parent must exist. */
  constructor(root: string, calls: FileSystemCalls = nodeFileSystem) {
    this.#root = root;
    this.#fs = calls;
  }

  open(path: string): Promise<DiskFile> {
    return this.#openFile(path, 'r+');
  }

  create(path: string): Promise<DiskFile> {
    return this.#openFile(path, 'wx+');
  }

  rename(from: string, to: string): Promise<void> {
    const [source, target] = [this.#resolve(from), this.#resolve(to)];
    return callWithRetries(`rename ${source} to ${target}`, (done) =>
      this.#fs.rename(source, target, done),
    );
  }

  unlink(path: string): Promise<void> {
    const absolute = this.#resolve(path);
    return callWithRetries(`unlink ${absolute}`, (done) => this.#fs.unlink(absolute, done));
  }

  syncDirectory(directory: string): Promise<void> {
    return this.#syncDirectoryAt(this.#resolve(directory));
  }

  async holdDirectory(directory: string): Promise<Pick<DiskFile, 'close'>> {
    const absolute = this.#resolve(directory);
    const opened = await this.#openDirectory(absolute);
    this.#heldDirectories.set(absolute, opened.descriptor);
    return {
      close: () => {
        this.#heldDirectories.delete(absolute);
        return opened.close();
      },
    };
  }

  async list(directory: string): Promise<readonly string[]> {
    const absolute = this.#resolve(directory);
    try {
      const names = await callWithRetries<string[]>(`list ${absolute}`, (done) =>
        this.#fs.readdir(absolute, done),
      );
      return names.sort();
    } catch (error) {
      if (error instanceof DiskError && error.code === 'NOT_FOUND') return [];
      throw error;
    }
  }

  async makeDirectory(directory: string): Promise<void> {
    await this.#makeRoot();
    let path = this.#root;
    for (const part of checkedParts(directory)) {
      const parent = path;
      path = join(path, part);
      await this.#makeOneDirectory(path);
      // Sync even if the directory existed: the process that created it may have been killed before
      // this sync.
      await this.#syncDirectoryAt(parent);
    }
  }

  /**
   * Creates the root and syncs its parent. If the root already existed and this process may not
   * access the parent, the sync is skipped.
   */
  async #makeRoot(): Promise<void> {
    const wasCreated = await this.#makeOneDirectory(this.#root);
    try {
      await this.#syncDirectoryAt(dirname(this.#root));
    } catch (error) {
      const isAccessDenied = error instanceof DiskError && error.code === 'NOT_WRITABLE';
      if (wasCreated || !isAccessDenied) throw error;
    }
  }

  /** Returns false if the directory already existed. */
  async #makeOneDirectory(absolute: string): Promise<boolean> {
    try {
      await callWithRetries<unknown>(`make directory ${absolute}`, (done) =>
        this.#fs.mkdir(absolute, { mode: 0o700 }, done),
      );
      return true;
    } catch (error) {
      if (!(error instanceof DiskError && error.code === 'EXISTS')) throw error;
      return false;
    }
  }

  async #syncDirectoryAt(absolute: string): Promise<void> {
    const sync = (descriptor: number): Promise<void> =>
      callOnce(`sync directory ${absolute}`, (done) => this.#fs.fsync(descriptor, done));
    const held = this.#heldDirectories.get(absolute);
    if (held !== undefined) return sync(held);
    const opened = await this.#openDirectory(absolute);
    await sync(opened.descriptor).finally(opened.close);
  }

  async #openDirectory(
    absolute: string,
  ): Promise<{ descriptor: number; close: () => Promise<void> }> {
    const descriptor = await callWithRetries<number>(`open directory ${absolute}`, (done) =>
      this.#fs.open(absolute, 'r', done),
    );
    const close = (): Promise<void> =>
      callOnce(`close directory ${absolute}`, (done) => this.#fs.close(descriptor, done));
    return { descriptor, close };
  }

  async #openFile(path: string, flags: 'r+' | 'wx+'): Promise<DiskFile> {
    const absolute = this.#resolve(path);
    const descriptor = await callWithRetries<number>(`open ${absolute}`, (done) =>
      this.#fs.open(absolute, flags, 0o600, done),
    );
    return new NodeFile(path, absolute, descriptor, this.#fs);
  }

  #resolve(path: string): string {
    return join(this.#root, ...checkedParts(path));
  }
}

/** Flags of a descriptor whose writes are durable when they return, as after `fdatasync`. */
const DURABLE_FLAGS = nodeFileSystem.constants.O_RDWR | nodeFileSystem.constants.O_DSYNC;

class NodeFile implements DiskFile {
  readonly path: string;
  /** The absolute path, for error messages, whose readers may not know the root. */
  readonly #absolute: string;
  readonly #descriptor: number;
  /**
   * A second descriptor of the same file, opened with O_DSYNC on first use. Resolves to undefined
   * if the file cannot be reopened.
   */
  #durableDescriptor: Promise<number | undefined> | undefined;
  readonly #fs: FileSystemCalls;
  #syncFailure: DiskError | undefined;
  #closed = false;

  constructor(path: string, absolute: string, descriptor: number, calls: FileSystemCalls) {
    this.path = path;
    this.#absolute = absolute;
    this.#descriptor = descriptor;
    this.#fs = calls;
  }

  async size(): Promise<number> {
    this.#assertOpen();
    const stats = await this.#callWhileOpen<nodeFileSystem.Stats>('stat', (done) =>
      this.#fs.fstat(this.#descriptor, done),
    );
    return stats.size;
  }

  async read(offset: number, length: number): Promise<Uint8Array> {
    const bytes = new Uint8Array(length);
    let filled = 0;
    while (filled < length) {
      this.#assertOpen();
      const count = await this.#transfer('read', this.#descriptor, bytes, filled, offset);
      if (count === 0) break;
      filled += count;
    }
    return bytes.subarray(0, filled);
  }

  write(offset: number, bytes: Uint8Array): Promise<void> {
    return this.#write(this.#descriptor, offset, bytes);
  }

  /**
   * Writes and syncs, if possible in one trip through the thread pool instead of two. A failure of
   * that combined write counts as a failed sync (invariant 2).
   */
  async writeDurably(offset: number, bytes: Uint8Array): Promise<void> {
    this.#durableDescriptor ??= this.#openDurable();
    const descriptor = await this.#durableDescriptor;
    if (descriptor === undefined) {
      await this.write(offset, bytes);
      await this.sync();
      return;
    }
    try {
      await this.#write(descriptor, offset, bytes);
    } catch (error) {
      this.#recordSyncFailure(error);
      throw error;
    }
  }

  /** Reopens the file through its descriptor's path in procfs: the file may have been renamed. */
  async #openDurable(): Promise<number | undefined> {
    const reopenPath = descriptorPath(this.#descriptor);
    if (reopenPath === undefined) return undefined;
    return callWithRetries<number>(`open ${this.#absolute} again`, (done) =>
      this.#fs.open(reopenPath, DURABLE_FLAGS, done),
    ).catch(() => undefined);
  }

  async #write(descriptor: number, offset: number, bytes: Uint8Array): Promise<void> {
    let written = 0;
    while (written < bytes.length) {
      this.#assertOpen();
      this.#assertNoSyncFailure();
      const count = await this.#transfer('write', descriptor, bytes, written, offset);
      if (count === 0) throw new DiskError('IO', `write ${this.#absolute}: nothing written`);
      written += count;
    }
  }

  async truncate(length: number): Promise<void> {
    this.#assertOpen();
    this.#assertNoSyncFailure();
    await this.#callWhileOpen('truncate', (done) =>
      this.#fs.ftruncate(this.#descriptor, length, done),
    );
  }

  async sync(): Promise<void> {
    this.#assertOpen();
    this.#assertNoSyncFailure();
    try {
      await callOnce(`sync ${this.#absolute}`, (done) =>
        this.#fs.fdatasync(this.#descriptor, done),
      );
    } catch (error) {
      this.#recordSyncFailure(error);
      throw error;
    }
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    for (const descriptor of [await this.#durableDescriptor, this.#descriptor]) {
      if (descriptor === undefined) continue;
      await callOnce(`close ${this.#absolute}`, (done) => this.#fs.close(descriptor, done));
    }
  }

  /**
   * Makes one system call for `bytes` from the index `start` on. `offset` is the file position of
   * `bytes[0]`. Resolves with the number of bytes that this call transferred.
   */
  #transfer(
    name: 'read' | 'write',
    descriptor: number,
    bytes: Uint8Array,
    start: number,
    offset: number,
  ): Promise<number> {
    const remainingBytes = bytes.length - start;
    return this.#callWhileOpen<number>(name, (done) => {
      if (name === 'read') {
        this.#fs.read(descriptor, bytes, start, remainingBytes, offset + start, done);
      } else {
        this.#fs.write(descriptor, bytes, start, remainingBytes, offset + start, done);
      }
    });
  }

  #callWhileOpen<Result = void>(
    what: string,
    start: (done: Callback<Result>) => void,
  ): Promise<Result> {
    return callWithRetries(`${what} ${this.#absolute}`, (done) => {
      // Check on each attempt, because the file may have been closed while the call waited to be
      // retried.
      if (this.#closed) done(new DiskError('IO', `${this.#absolute} is closed`));
      else start(done);
    });
  }

  /**
   * Blocks further writes and syncs (invariant 2), unless the sync failed only for lack of space or
   * resources.
   */
  #recordSyncFailure(error: unknown): void {
    if (error instanceof DiskError && !error.retryable) this.#syncFailure ??= error;
  }

  #assertOpen(): void {
    // Never use a closed descriptor, because its number may already belong to another file.
    if (this.#closed) throw new DiskError('IO', `${this.#absolute} is closed`);
  }

  #assertNoSyncFailure(): void {
    if (this.#syncFailure === undefined) return;
    throw new DiskError('IO', `${this.#absolute}: an earlier sync failed`, this.#syncFailure);
  }
}

type Callback<Result> = (error: Error | null, result?: Result) => void;

/** Delays between retries of a call that failed for lack of memory or file descriptors. */
const PAUSES_MS = [1, 4, 16, 64, 256, 1024];

function callWithRetries<Result = void>(
  what: string,
  start: (done: Callback<Result>) => void,
  pausesMs: readonly number[] = PAUSES_MS,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    let retries = 0;
    const done: Callback<Result> = (error, result) => {
      if (error === null) {
        resolve(result as Result);
        return;
      }
      const failure = asDiskError(error, what);
      const isOutOfResources = failure instanceof DiskError && failure.code === 'NO_RESOURCES';
      const pauseMs = isOutOfResources ? pausesMs[retries++] : undefined;
      if (pauseMs === undefined) reject(failure);
      else setTimeout(() => start(done), pauseMs);
    };
    start(done);
  });
}

function callOnce(what: string, start: (done: Callback<void>) => void): Promise<void> {
  return callWithRetries(what, start, []);
}

function checkedParts(path: string): string[] {
  assert(
    !path.startsWith('/') && !path.includes('\0'),
    'a disk path must be relative to its root, and must not contain NUL',
  );
  const parts = path.split('/').filter((part) => part !== '' && part !== '.');
  assert(!parts.includes('..'), 'a disk path must stay below its root');
  return parts;
}
