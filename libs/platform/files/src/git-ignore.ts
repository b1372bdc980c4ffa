/**
 * Keeps folders of data and secrets out of `git add -A`, by a `.gitignore` that ignores everything.
 *
 * Invariants
 *   1. No file of the user is hidden: a folder that has one gets no `.gitignore`.
 *   2. An existing `.gitignore` is never changed.
 *   3. System errors are ignored, because a store must start on a full disk. The next call tries
 *      again.
 */
import {
  chownSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { systemCodeOf } from '@kvstore/std';

export const GIT_IGNORE = '.gitignore';

const CONTENT = '# Written by kvstore: this folder holds data or secrets.\n*\n';
const WRITE_OPTIONS = { flag: 'wx', mode: 0o600, flush: true } as const;

/**
 * `isOwn` recognizes the entries of `folder` that kvstore writes. If there are others, or if `folder`
 * is the working directory, it belongs to the user, and only its own subfolders are ignored.
 */
export function keepOutOfGit(folder: string, isOwn: (name: string) => boolean): void {
  try {
    const entries = readdirSync(folder, { withFileTypes: true });
    const hasGitIgnore = entries.some(({ name }) => name === GIT_IGNORE);
    if (hasGitIgnore && readFileSync(join(folder, GIT_IGNORE), 'utf8') === CONTENT) return;
    const own = entries.filter(({ name }) => name !== GIT_IGNORE && isOwn(name));
    if (own.length === entries.length && realpathSync(folder) !== process.cwd()) {
      writeGitIgnoreSync(folder);
      return;
    }
    for (const entry of own) if (entry.isDirectory()) writeGitIgnoreSync(join(folder, entry.name));
  } catch (error) {
    if (systemCodeOf(error) === undefined) throw error;
  }
}

/** Ignores a folder that only kvstore writes to. */
export async function writeGitIgnore(folder: string): Promise<void> {
  const path = join(folder, GIT_IGNORE);
  try {
    await writeFile(path, CONTENT, WRITE_OPTIONS);
  } catch (error) {
    // A full disk leaves an empty file, which would never be replaced.
    if (systemCodeOf(error) === 'ENOSPC') await rm(path).catch(() => undefined);
  }
}

function writeGitIgnoreSync(folder: string): void {
  const path = join(folder, GIT_IGNORE);
  try {
    writeFileSync(path, CONTENT, WRITE_OPTIONS);
  } catch (error) {
    if (systemCodeOf(error) === 'ENOSPC') rmSync(path, { force: true });
    return;
  }
  // `kvstore restore` often runs as root, and the service does not.
  const { uid, gid } = statSync(folder);
  if (process.getuid?.() === 0 && uid !== 0) chownSync(path, uid, gid);
}
