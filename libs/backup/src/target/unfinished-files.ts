/**
 * Files that are being written to a folder: they stay in a separate directory until they are
 * complete.
 *
 * Files left by a crash are removed only after a day, because another process may still be writing
 * them. Their age is measured by the clock of the file system, which may be on another machine.
 */
import { randomUUID } from 'node:crypto';
import { type FileHandle, lstat, mkdir, open, readdir, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { GIT_IGNORE, writeGitIgnore } from '@kvstore/files';
import { systemCodeOf } from '@kvstore/std';
import { ABANDONED_AFTER_MS, Leftovers } from './leftovers.ts';

/** Cannot collide with an object, because object paths never begin with a dot. */
const DIRECTORY = '.unfinished';

export interface UnfinishedFile {
  readonly path: string;
  readonly file: FileHandle;
}

export class UnfinishedFiles {
  readonly #directory: string;
  readonly #leftovers = new Leftovers();

  constructor(root: string) {
    this.#directory = join(root, DIRECTORY);
  }

  /** Throws raw file system errors. */
  async create(): Promise<UnfinishedFile> {
    await makeDirectory(this.#directory);
    await writeGitIgnore(this.#directory);
    const path = join(this.#directory, randomUUID());
    const file = await open(path, 'wx', 0o600);
    if (this.#leftovers.tryBeginScan()) {
      // Errors are ignored, because a failed cleanup must not block a backup.
      await this.#clean(file).catch(() => undefined);
    }
    return { path, file };
  }

  async #clean(newFile: FileHandle): Promise<void> {
    // The file was just created, so its modification time is the file system's current time.
    const { mtimeMs: nowMs } = await newFile.stat();
    const old: string[] = [];
    for (const name of await readdir(this.#directory)) {
      if (name === GIT_IGNORE) continue;
      const path = join(this.#directory, name);
      const { mtimeMs } = await lstat(path);
      if (nowMs - mtimeMs > ABANDONED_AFTER_MS) old.push(path);
    }
    // Remove only the files that also looked abandoned in the previous scan.
    for (const path of this.#leftovers.confirmAbandoned(old)) await unlink(path);
  }
}

/** Creates a directory unless it already exists. The parent must exist. */
export async function makeDirectory(path: string): Promise<void> {
  try {
    await mkdir(path, { mode: 0o700 });
  } catch (error) {
    if (systemCodeOf(error) !== 'EEXIST') throw error;
  }
}
