/**
 * Distinguishes a folder of backups from the bare mount point that is left at its path after
 * `umount`. Backups there would fill the underlying disk, and be hidden by the next `mount`.
 *
 * A directory that has no backups and nothing mounted on it is refused in two cases:
 *   - This process has used a different directory at the same path, and has not found the path
 *     missing since.
 *   - A file system was mounted at this path when it was last used. A state file remembers that
 *     across restarts.
 */
import type { Stats } from 'node:fs';
import { readdir, realpath, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { BackupError } from '../backup-error.ts';
import { readStateFile, writeStateFile } from '../state-file.ts';
import { isHistoryId } from '../repository/cluster-folder.ts';

export interface MountGuardOptions {
  /** The path of the state file, in the data directory. */
  readonly stateFilePath: string;
  readonly clusterId: string;
}

const stateSchema = z.object({ folder: z.string(), isMounted: z.boolean() });

export class MountGuard {
  readonly #root: string;
  readonly #options: MountGuardOptions;
  /** The device and inode of the directory that last passed `check`. */
  #inUse: Pick<Stats, 'dev' | 'ino'> | undefined;

  constructor(root: string, options: MountGuardOptions) {
    this.#root = root;
    this.#options = options;
  }

  /**
   * Called when the folder is missing. Unmounting would have left the mount point, so the folder
   * was deleted. A directory that appears here later was created on purpose, and is not refused
   * merely for being a different one.
   */
  recordMissing(): void {
    this.#inUse = undefined;
  }

  /** `found` is what is at the path now. Throws `BackupError` TARGET_INVALID, or an error of the file system. */
  async check(found: Stats): Promise<void> {
    const isSameDirectory = found.dev === this.#inUse?.dev && found.ino === this.#inUse.ino;
    if (isSameDirectory) return;
    const { stateFilePath, clusterId } = this.#options;
    const saved = await readStateFile(stateFilePath, stateSchema);
    const wasMounted = saved?.folder === this.#root && saved.isMounted;
    // A mounted directory is on a different device than its parent.
    const parent = await stat(dirname(await realpath(this.#root)));
    const isMounted = parent.dev !== found.dev;
    const hasUsedOtherDirectory = this.#inUse !== undefined;
    const isSuspect = !isMounted && (wasMounted || hasUsedOtherDirectory);
    // A suspect directory is still accepted if it has backups, which are kept in folders that are
    // named by a cluster id.
    if (isSuspect && !(await readdir(this.#root)).some(isHistoryId)) {
      throw new BackupError(
        'TARGET_INVALID',
        `${this.#root} is not the folder that has the backups: its file system is not mounted, or it was replaced`,
        `Mount it again. To start over in this folder instead, run \`mkdir ${join(this.#root, clusterId)}\`.`,
      );
    }
    if (isMounted !== wasMounted)
      await writeStateFile(stateFilePath, { folder: this.#root, isMounted });
    this.#inUse = found;
  }
}
