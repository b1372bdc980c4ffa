/**
 * Backups in a local folder or on a network drive. Several processes may use it.
 *
 * Invariants
 *   1. A file under its final name is whole and durable: it is written elsewhere, synced and
 *      renamed, then the directories above it are synced.
 *   2. Nothing is read, written or removed outside of the folder: paths are checked, and symbolic
 *      links inside of it are not followed.
 *   3. The folder itself is never created. If it were, backups for an unmounted network drive would
 *      fill the underlying disk. For the same reason `MountGuard` refuses a bare mount point.
 *   4. Calls go through `FileCalls`, which runs one at a time, so that a file system that hangs
 *      blocks only one thread of the process. The exception is a last attempt to close a file.
 */
import { constants } from 'node:fs';
import { type FileHandle, lstat, open, readdir, rename, stat, unlink } from 'node:fs/promises';
import { hostname } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { GIT_IGNORE, writeGitIgnore } from '@kvstore/files';
import { systemCodeOf } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import { isHistoryId } from '../repository/cluster-folder.ts';
import type { BackupTarget, FolderFacts, StoredObject } from './backup-target.ts';
import { FileCalls } from './file-calls.ts';
import { folderError, linkError } from './folder-errors.ts';
import { MountGuard, type MountGuardOptions } from './mount-guard.ts';
import { checkObjectPath, checkPathPrefix, isSegment } from './object-path.ts';
import { makeDirectory, UnfinishedFiles } from './unfinished-files.ts';

const READ_BYTES = 256 * 1024;
/**
 * A file is synced each time this many bytes were written. Otherwise the kernel buffers gigabytes,
 * which delays the database's syncs.
 */
const SYNC_BYTES = 4 * 1024 * 1024;

export class FolderTarget implements BackupTarget {
  readonly name: string;
  readonly #root: string;
  readonly #unfinished: UnfinishedFiles;
  readonly #mountGuard: MountGuard | undefined;
  /**
   * Mostly used through `#runFileCall`, which turns any error into a `BackupError`. Used directly
   * where an error such as ENOENT needs its own handling.
   */
  readonly #calls = new FileCalls();
  #hasIgnoredHistories = false;

  constructor(folder: string, mount?: MountGuardOptions) {
    this.#root = resolve(folder);
    this.name = this.#root;
    this.#mountGuard = mount && new MountGuard(this.#root, mount);
    this.#unfinished = new UnfinishedFiles(this.#root);
  }

  async put(path: string, parts: AsyncIterable<Uint8Array>): Promise<void> {
    checkObjectPath(path);
    await this.#checkRoot();
    const { path: temporary, file } = await this.#runFileCall('write to', () =>
      this.#unfinished.create(),
    );
    try {
      try {
        await this.#write(file, parts);
      } finally {
        await this.#closeFile(file);
      }
      const directories = await this.#makeDirectories(dirname(path));
      await this.#runFileCall('write to', () => rename(temporary, join(this.#root, path)));
      for (const directory of directories) await this.#syncDirectory(directory);
    } catch (error) {
      await this.#calls.run(() => unlink(temporary)).catch(() => undefined);
      throw error;
    }
  }

  async *get(path: string, offset = 0, buffer?: Uint8Array): AsyncGenerator<Uint8Array> {
    checkObjectPath(path);
    const file = (await this.#hasDirectory(dirname(path))) ? await this.#open(path) : undefined;
    if (file === undefined) throw this.#notFound(path);
    try {
      for (let at = offset; ;) {
        const bytes = buffer ?? new Uint8Array(READ_BYTES);
        const { bytesRead } = await this.#runFileCall('read', () =>
          file.read(bytes, 0, bytes.length, at),
        );
        if (bytesRead === 0) return;
        at += bytesRead;
        yield bytes.subarray(0, bytesRead);
      }
    } finally {
      await this.#closeFile(file);
    }
  }

  async *list(prefix: string, after = ''): AsyncGenerator<StoredObject> {
    checkPathPrefix(prefix);
    // Split the prefix after its last slash. For `logs/ab`, this method lists the names in `logs/`
    // that begin with `ab`.
    const nameStart = prefix.lastIndexOf('/') + 1;
    const directory = prefix.slice(0, nameStart);
    if (await this.#hasDirectory(directory))
      yield* this.#listRecursively(directory, prefix.slice(nameStart), after);
  }

  async remove(path: string): Promise<void> {
    checkObjectPath(path);
    if (!(await this.#hasDirectory(dirname(path)))) return;
    const absolute = join(this.#root, path);
    try {
      await this.#calls.run(() => unlink(absolute));
    } catch (error) {
      if (systemCodeOf(error) === 'ENOENT') return;
      throw folderError(error, `cannot remove from ${this.name}`);
    }
    // Make the removal durable. Otherwise a power failure could bring back a backup's record after
    // its files were removed.
    await this.#syncDirectory(dirname(absolute));
  }

  /**
   * Returns an identity of the physical folder, and whether its subdirectory `child` exists and is
   * empty.
   */
  async folderFacts(child: string): Promise<FolderFacts> {
    checkObjectPath(child);
    const names = (await this.#hasDirectory(child))
      ? await this.#runFileCall('list', () => readdir(join(this.#root, child)))
      : undefined;
    // Include the creation time, because a new file system may get the device and inode numbers of
    // the former one.
    const { dev, ino, birthtimeMs } = await this.#runFileCall('use', () => stat(this.#root));
    return {
      identity: [hostname(), dev, ino, birthtimeMs].join(':'),
      hasEmptyChild: names?.every((name) => name === GIT_IGNORE) === true,
    };
  }

  async close(): Promise<void> {}

  /**
   * Recursively lists the entries of `directory` whose names begin with `namePrefix`. `directory`
   * is '' or ends with a slash. Only files whose path sorts after `after` are listed.
   */
  async *#listRecursively(
    directory: string,
    namePrefix: string,
    after: string,
  ): AsyncGenerator<StoredObject> {
    const absolute = join(this.#root, directory);
    const entries = await this.#runFileCall('list', () =>
      readdir(absolute, { withFileTypes: true }),
    );
    // `isSegment` accepts only valid components of an object's path, which excludes hidden files. A
    // directory gets its slash before sorting, so that whole paths come out in order: `a-b` comes
    // before `a/b`.
    const names = entries
      .filter(({ name }) => name.startsWith(namePrefix) && isSegment(name))
      .filter((entry) => entry.isDirectory() || entry.isFile())
      .map((entry) => (entry.isDirectory() ? `${entry.name}/` : entry.name))
      .sort();
    for (const name of names) {
      const path = directory + name;
      if (name.endsWith('/')) {
        yield* this.#listRecursively(path, '', after);
        continue;
      }
      const bytes = path > after ? await this.#size(path) : undefined;
      if (bytes !== undefined) yield { path, bytes };
    }
  }

  /** Returns undefined if another process has removed the file. */
  async #size(path: string): Promise<number | undefined> {
    try {
      return (await this.#calls.run(() => lstat(join(this.#root, path)))).size;
    } catch (error) {
      if (systemCodeOf(error) === 'ENOENT') return undefined;
      throw folderError(error, `cannot list ${this.name}`);
    }
  }

  async #open(path: string): Promise<FileHandle | undefined> {
    const flags = constants.O_RDONLY | constants.O_NOFOLLOW;
    try {
      return await this.#calls.run(() => open(join(this.#root, path), flags));
    } catch (error) {
      if (systemCodeOf(error) === 'ENOENT') return undefined;
      throw folderError(error, `cannot read ${this.name}`);
    }
  }

  async #checkRoot(): Promise<void> {
    try {
      await this.#calls.run(async () => {
        const stats = await stat(this.#root);
        if (stats.isDirectory()) return this.#mountGuard?.check(stats);
        const remedy = 'Specify a folder for the backups.';
        throw new BackupError('TARGET_INVALID', `${this.name} is not a folder`, remedy);
      });
    } catch (error) {
      // A missing folder was deleted, not unmounted: unmounting leaves the mount point in place. So
      // the guard may accept a new folder at this path.
      if (systemCodeOf(error) === 'ENOENT') this.#mountGuard?.recordMissing();
      throw error instanceof BackupError ? error : folderError(error, `cannot use ${this.name}`);
    }
  }

  /**
   * False if the directory does not exist. Throws if the backup folder is unusable, or if a part of
   * the path is a symbolic link or a file (invariant 2). `directory` is relative, `.` for the
   * folder itself.
   */
  async #hasDirectory(directory: string): Promise<boolean> {
    await this.#checkRoot();
    for (const path of this.#directoriesTo(directory)) {
      try {
        if (!(await this.#calls.run(() => lstat(path))).isDirectory()) throw linkError(path);
      } catch (error) {
        if (systemCodeOf(error) === 'ENOENT') return false;
        throw error instanceof BackupError ? error : folderError(error, `cannot use ${this.name}`);
      }
    }
    return true;
  }

  /**
   * Creates `directory` and its missing parents. Returns the directories to sync, from the deepest
   * up to the backup folder itself.
   */
  async #makeDirectories(directory: string): Promise<readonly string[]> {
    const paths = this.#directoriesTo(directory);
    for (const path of paths) {
      await this.#runFileCall('write to', () => makeDirectory(path));
      if (!(await this.#runFileCall('use', () => lstat(path))).isDirectory()) throw linkError(path);
    }
    await this.#keepOutOfGit(paths[0]);
    return [this.#root, ...paths].reverse();
  }

  /**
   * The folder itself belongs to the user (invariant 3), so each subfolder gets a `.gitignore`. The
   * first call includes those of earlier histories, to which nothing is written any more.
   */
  async #keepOutOfGit(subfolder: string | undefined): Promise<void> {
    if (subfolder !== undefined)
      await this.#runFileCall('write to', () => writeGitIgnore(subfolder));
    if (this.#hasIgnoredHistories) return;
    const entries = await this.#runFileCall('list', () =>
      readdir(this.#root, { withFileTypes: true }),
    );
    for (const { name } of entries.filter((each) => each.isDirectory() && isHistoryId(each.name)))
      await this.#runFileCall('write to', () => writeGitIgnore(join(this.#root, name)));
    this.#hasIgnoredHistories = true;
  }

  /**
   * Returns the absolute path of each directory on the way to `directory`, including `directory`
   * but not the backup folder.
   */
  #directoriesTo(directory: string): string[] {
    const names = directory.split('/').filter((name) => name !== '' && name !== '.');
    return names.map((_, index) => join(this.#root, ...names.slice(0, index + 1)));
  }

  async #write(file: FileHandle, parts: AsyncIterable<Uint8Array>): Promise<void> {
    let unsynced = 0;
    for await (const part of parts) {
      await this.#runFileCall('write to', () => writeAll(file, part));
      unsynced += part.length;
      if (unsynced < SYNC_BYTES) continue;
      await this.#runFileCall('write to', () => file.datasync());
      unsynced = 0;
    }
    await this.#runFileCall('write to', () => file.datasync());
  }

  async #closeFile(file: FileHandle): Promise<void> {
    try {
      await this.#runFileCall('close a file of', () => file.close());
    } catch (error) {
      // `FileCalls` runs nothing while another call hangs, so the file may still be open. Close it
      // directly, because Node must not garbage-collect an open file.
      file.close().catch(() => undefined);
      throw error;
    }
  }

  #syncDirectory(directory: string): Promise<void> {
    return this.#runFileCall('sync', () => syncDirectory(directory));
  }

  /** Like `#calls.run`, but turns a failure into a `BackupError`. */
  async #runFileCall<Result>(verb: string, call: () => Promise<Result>): Promise<Result> {
    try {
      return await this.#calls.run(call);
    } catch (error) {
      throw folderError(error, `cannot ${verb} ${this.name}`);
    }
  }

  #notFound(path: string): BackupError {
    const remedy = 'Check that the folder is correct and that nothing was removed.';
    return new BackupError('NOT_FOUND', `${this.name} has no ${path}`, remedy);
  }
}

async function writeAll(file: FileHandle, bytes: Uint8Array): Promise<void> {
  for (let writtenBytes = 0; writtenBytes < bytes.length;) {
    const { bytesWritten } = await file.write(bytes, writtenBytes);
    if (bytesWritten === 0) throw new Error('nothing was written');
    writtenBytes += bytesWritten;
  }
}

async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, 'r');
  try {
    await directory.sync();
  } catch (error) {
    // Some network file systems cannot sync directories.
    if (!['EINVAL', 'ENOTSUP'].includes(systemCodeOf(error) ?? '')) throw error;
  } finally {
    await directory.close();
  }
}
