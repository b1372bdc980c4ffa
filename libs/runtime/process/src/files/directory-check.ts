/**
 * Checks that the data path still leads to the files that this process has opened. Open files keep
 * accepting writes after they are deleted, moved or hidden by a mount, and those writes would be
 * lost at the next start.
 *
 * `run` checks that `identity.json` is still the one that this process wrote, and checks each path
 * that was added with `pin` or `requireWhileInUse`.
 *
 * Invariant: a fault is reported only if it is certain. Any other error of the file system is
 * passed on.
 */
import type { BigIntStats } from 'node:fs';
import { type FileHandle, open, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { DirectoryFault } from '@kvstore/contract';
import { errorCode } from '@kvstore/lifecycle';
import type { NodeIdentity } from './data-directory.ts';

type Check = () => Promise<DirectoryFault | undefined>;
type RunIdentity = Pick<NodeIdentity, 'disk' | 'incarnation'>;

export class DirectoryCheck {
  readonly #checks: Check[];
  readonly #pinned: FileHandle[] = [];
  #isClosed = false;

  /** `folder` contains the `identity.json` that this process wrote at startup. */
  constructor(folder: string, start: RunIdentity) {
    this.#checks = [identityCheck(join(folder, 'identity.json'), start)];
  }

  /** From now on, `path` has to stay the same file or folder. It is held open, so that its inode is not reused. */
  async pin(path: string): Promise<void> {
    const handle = await open(path, 'r');
    this.#pinned.push(handle);
    let expected = await handle.stat({ bigint: true });
    this.#checks.push(async () => {
      const found = await statOf(path);
      if (found === undefined) return 'directory-missing';
      // Stat the handle again: some network file systems renumber their inodes.
      if (!isSameFile(found, expected) && !this.#isClosed)
        expected = await handle.stat({ bigint: true });
      return isSameFile(found, expected) ? undefined : 'directory-replaced';
    });
  }

  /**
   * From now on, `path` has to exist while `isInUse`. Use this instead of `pin` for a file that the
   * process itself replaces.
   */
  requireWhileInUse(path: string, isInUse: () => boolean): void {
    this.#checks.push(async () => {
      // Ask `isInUse` again after the stat, because the process may have stopped using the file
      // meanwhile.
      const isMissing = isInUse() && (await statOf(path)) === undefined && isInUse();
      return isMissing ? 'directory-missing' : undefined;
    });
  }

  async run(): Promise<DirectoryFault | undefined> {
    const faults = await Promise.all(this.#checks.map((check) => check()));
    return faults.find((fault) => fault !== undefined);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#pinned.splice(0).map((handle) => handle.close()));
  }
}

/**
 * Detects a directory that was overwritten in place with files from another disk or incarnation.
 * Rereads the identity file only if it has changed.
 */
function identityCheck(path: string, expected: RunIdentity): Check {
  let verifiedNs: bigint | undefined;
  return async () => {
    const found = await statOf(path);
    if (found === undefined) return 'directory-missing';
    if (found.ctimeNs === verifiedNs) return undefined;
    if (!isIdentityOf(expected, await readFile(path, 'utf8'))) return 'directory-replaced';
    verifiedNs = found.ctimeNs;
    return undefined;
  };
}

function isIdentityOf(expected: RunIdentity, text: string): boolean {
  try {
    const { disk, incarnation } = JSON.parse(text) as RunIdentity;
    return disk === expected.disk && incarnation === expected.incarnation;
  } catch {
    return false;
  }
}

async function statOf(path: string): Promise<BigIntStats | undefined> {
  try {
    return await stat(path, { bigint: true });
  } catch (error) {
    if (errorCode(error) === 'ENOENT' || errorCode(error) === 'ENOTDIR') return undefined;
    throw error;
  }
}

function isSameFile(one: BigIntStats, other: BigIntStats): boolean {
  return one.ino === other.ino && one.dev === other.dev;
}
