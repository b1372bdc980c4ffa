/**
 * Appends to a file, and rotates it by size: `audit.log` becomes `audit.log.1`, and so on. An
 * operator may also move, delete or empty the file at any time. The file is then opened again, and
 * any loss of records is reported.
 *
 * Invariants
 *   1. Only one process writes a file: the one that holds the lock `.audit.log.lock` beside it.
 *   2. A failed write is rolled back completely. Only a crash can leave a part of a line.
 */
import { existsSync } from 'node:fs';
import { type FileHandle, open, rename, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { keepOutOfGit } from '@kvstore/files';
import { errorCode } from '@kvstore/lifecycle';
import { acquireDirectoryLock, type DirectoryLock } from '@kvstore/sqlite';
import type { Destination, OpenedFile } from './destination.ts';

export interface FileOptions {
  /** Absolute path of the audit file. */
  readonly path: string;
  readonly bytesMax: number;
  /** Rotated files that are kept. */
  readonly filesMax: number;
}

const NEWLINE = 0x0a;
/** The suffix of a file that a gateway or logrotate has rotated. */
const ROTATED = /[.-]\d+(\.gz)?$/;

export class FileDestination implements Destination {
  readonly place: string;
  readonly #options: FileOptions;
  #lock: DirectoryLock | undefined;
  #file: FileHandle | undefined;
  /**
   * The inode and the expected size of the open file, by which `prepare` notices changes by other
   * programs.
   */
  #inode = 0;
  #bytes = 0;
  #isJustOpened = false;
  /**
   * Set if another program deleted or truncated the previous file. `prepare` reports this until a
   * write succeeds.
   */
  #previousFileLoss: OpenedFile['previous'];

  constructor(options: FileOptions) {
    this.place = options.path;
    this.#options = options;
  }

  /**
   * Opens, reopens or rotates the file as needed, before each `write`. Returns details for the
   * audit record `open` if nothing was written since the file was opened, and otherwise undefined.
   */
  async prepare(): Promise<OpenedFile | undefined> {
    const { path, bytesMax } = this.#options;
    this.#lock ??= lockFile(path);
    // Checked before every write, because an operator may have moved, deleted or emptied the file.
    const found = await stat(path).catch(ignoreMissing);
    if (found?.isFile() === false) throw new Error('it is not a regular file');
    const isFull = found !== undefined && found.size >= bytesMax;
    const isAsLastWritten = found?.ino === this.#inode && found.size === this.#bytes;
    if (isFull || !isAsLastWritten) {
      this.#previousFileLoss ??= await this.#findLoss();
      await this.#closeFile();
    }
    if (isFull) await this.#rotate();
    this.#file ??= await this.#open();
    return this.#isJustOpened
      ? { offset: this.#bytes, previous: this.#previousFileLoss }
      : undefined;
  }

  async write(lines: Uint8Array): Promise<void> {
    const file = this.#file as FileHandle;
    try {
      await file.appendFile(lines);
    } catch (error) {
      await file.truncate(this.#bytes);
      throw error;
    }
    this.#bytes += lines.length;
    this.#isJustOpened = false;
    this.#previousFileLoss = undefined;
  }

  async sync(): Promise<void> {
    await this.#file?.datasync();
  }

  async close(): Promise<void> {
    await this.#closeFile().finally(() => this.#lock?.release());
  }

  async #open(): Promise<FileHandle> {
    const { path } = this.#options;
    const file = await open(path, 'a+', 0o600);
    try {
      const { ino, size } = await file.stat();
      // A crash may have left a part of a line, so check the last byte. If the file is empty, the
      // buffer keeps its newline.
      const { buffer } = await file.read(Buffer.of(NEWLINE), 0, 1, Math.max(size - 1, 0));
      const isTorn = buffer[0] !== NEWLINE;
      if (isTorn) await file.appendFile('\n');
      await syncFolder(dirname(path));
      this.#inode = ino;
      this.#bytes = isTorn ? size + 1 : size;
      this.#isJustOpened = true;
      return file;
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  /** Detects whether another program deleted or truncated the open file. A rename loses nothing. */
  async #findLoss(): Promise<OpenedFile['previous']> {
    if (this.#file === undefined) return undefined;
    // On NFS, the handle of a deleted file is stale.
    const held = await this.#file.stat().catch(() => undefined);
    if (held === undefined || held.nlink === 0) return 'deleted';
    return held.size < this.#bytes ? 'truncated' : undefined;
  }

  async #closeFile(): Promise<void> {
    const file = this.#file;
    await file?.datasync().finally(() => {
      this.#file = undefined;
      return file.close();
    });
  }

  /**
   * Renames `audit.log` to `audit.log.1`, after moving older files up by one number. Only the files
   * below the first unused number move. If no number is unused, the oldest file is overwritten. An
   * interrupted rotation is safe to repeat: it leaves a gap in the numbers, and the next rotation
   * fills that gap instead of overwriting another file.
   */
  async #rotate(): Promise<void> {
    const { path, filesMax } = this.#options;
    let free = 1;
    while (free < filesMax && (await stat(`${path}.${free}`).catch(ignoreMissing))) free++;
    for (; free > 1; free--) await rename(`${path}.${free - 1}`, `${path}.${free}`);
    await rename(path, `${path}.1`);
  }
}

/** Creates the file's folder if it is missing. */
function lockFile(path: string): DirectoryLock {
  const folder = dirname(path);
  const lock = acquireDirectoryLock(join(folder, `.${basename(path)}.lock`));
  // Gateways may share the folder. Each of their files, rotated or not, has a lock.
  const hasLock = (name: string): boolean => existsSync(join(folder, `.${name}.lock`));
  keepOutOfGit(
    folder,
    (name) => /^\..+\.lock$/.test(name) || hasLock(name) || hasLock(name.replace(ROTATED, '')),
  );
  return lock;
}

async function syncFolder(path: string): Promise<void> {
  const folder = await open(path, 'r');
  await folder.sync().finally(() => folder.close());
}

function ignoreMissing(error: unknown): undefined {
  if (errorCode(error) !== 'ENOENT') throw error;
  return undefined;
}
