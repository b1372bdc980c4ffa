/**
 * Makes working copies of a node's storage and log, because opening either one modifies its files.
 *
 * Invariant: the node's original files never change. Files that a store may overwrite are copied.
 * Files that it only reads or deletes are hard-linked, which takes no space.
 */
import {
  chownSync,
  constants,
  copyFileSync,
  existsSync,
  fsyncSync,
  linkSync,
  mkdirSync,
  openSync,
  closeSync,
  readdirSync,
  statSync,
} from 'node:fs';
import { join } from 'node:path';

const STORAGE = 'storage/g0';
const SEGMENTS = `${STORAGE}/segments`;
/** The name of a preallocated log file, which holds no entries. */
const SPARE = 'spare';

/** Copies the storage of the node in `from`. The copy is durable once the folders in `to` are synced too. */
export function copyStorage(from: string, to: string): void {
  mkdirSync(join(to, SEGMENTS), { recursive: true, mode: 0o700 });
  // Copy every file whose name starts with `manifest.db`, because after a crash the SQLite database
  // needs its journal.
  const manifest = namesIn(join(from, STORAGE)).filter((name) => name.startsWith('manifest.db'));
  for (const name of manifest) copyDurably(join(from, STORAGE, name), join(to, STORAGE, name));
  // The `.fenced` file marks data that must not be served, so the copy needs it too.
  if (existsSync(join(from, `${STORAGE}.fenced`))) {
    copyDurably(join(from, `${STORAGE}.fenced`), join(to, `${STORAGE}.fenced`));
  }
  for (const name of namesIn(join(from, SEGMENTS))) {
    linkOrCopy(join(from, SEGMENTS, name), join(to, SEGMENTS, name));
  }
}

/** Copies the folder of a log. Only the newest of its segment files is ever written again. */
export function copyLog(from: string, to: string): void {
  mkdirSync(to, { recursive: true, mode: 0o700 });
  const names = namesIn(from).filter((name) => name !== SPARE);
  const newest = names.filter((name) => name.endsWith('.log')).at(-1);
  for (const name of names) {
    const copyFile = name.endsWith('.log') && name !== newest ? linkOrCopy : copyDurably;
    copyFile(join(from, name), join(to, name));
  }
}

/**
 * Gives `folder` the same owner as `reference`, recursively if `isRecursive`. Why: this command often runs as
 * root, and the service does not.
 */
export function copyOwnership(reference: string, folder: string, isRecursive = true): void {
  if (process.getuid?.() !== 0) return;
  const { uid, gid } = statSync(reference);
  const names = isRecursive ? readdirSync(folder, { recursive: true, encoding: 'utf8' }) : [];
  for (const name of ['', ...names]) chownSync(join(folder, name), uid, gid);
}

function namesIn(folder: string): readonly string[] {
  return existsSync(folder) ? readdirSync(folder).toSorted() : [];
}

/** Not every file system has hard links. */
function linkOrCopy(from: string, to: string): void {
  try {
    linkSync(from, to);
  } catch {
    copyDurably(from, to);
  }
}

/** `to` must not exist. */
export function copyDurably(from: string, to: string): void {
  copyFileSync(from, to, constants.COPYFILE_EXCL | constants.COPYFILE_FICLONE);
  const file = openSync(to, 'r+');
  try {
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}
