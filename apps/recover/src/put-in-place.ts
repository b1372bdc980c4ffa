/**
 * Puts the new data directory in the place of the old one. Each step is a rename.
 *
 *   1. recovery.new → recovery.ready      from here on no node starts in this directory
 *   2. old files → before-recovery/      a copy of the old secret stays, to verify audit files
 *   3. recovery.ready → standalone, or the name of a member
 *
 * Invariant: once `recovery.ready` exists it is complete, and its note records where the old files
 * belong. So running the command again finishes an interrupted recovery.
 */
import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BEFORE_RECOVERY_PREFIX, keepDataOutOfGit, RECOVERED_FOLDER } from '@kvstore/config';
import { NodeDisk } from '@kvstore/disk';
import { errorCode, StartError } from '@kvstore/lifecycle';
import { decodeText } from '@kvstore/std';
import { keepFormerSecret } from './former-secret.ts';
import { copyOwnership } from './private-copy.ts';
import { oldStoreFiles } from './survivor.ts';

export const BUILD_FOLDER = 'recovery.new';
const NOTE_FILE = 'recovered.json';

export interface RecoveryNote {
  readonly cluster: string;
  readonly node: string;
  readonly cluster_id: string;
  /** The folder for the new data. */
  readonly folder: string;
  /** The folder for the old files. */
  readonly aside: string;
}

export type Move = (from: string, to: string) => void;

/**
 * Writes the note into `recovery.new`, renames that folder to `recovery.ready`
 * (`RECOVERED_FOLDER`), and runs the remaining steps. `recovery.new` must be complete and durable.
 */
export async function putInPlace(
  dataDir: string,
  note: Omit<RecoveryNote, 'aside'>,
  move: Move = renameSync,
): Promise<RecoveryNote> {
  const unfinished = join(dataDir, BUILD_FOLDER);
  const text = JSON.stringify({ ...note, aside: unusedAsideName(dataDir) } satisfies RecoveryNote);
  writeFileSync(join(unfinished, NOTE_FILE), `${text}\n`, { mode: 0o600, flush: true });
  // Give everything in the folder the same owner as the folder itself, because this command often
  // runs as root, and the service does not.
  copyOwnership(unfinished, unfinished);
  await sync(unfinished);
  move(unfinished, join(dataDir, RECOVERED_FOLDER));
  await sync(dataDir);
  return finishRecovery(dataDir, move);
}

/** Runs steps 2 and 3. Safe to repeat after an interruption. */
export async function finishRecovery(
  dataDir: string,
  move: Move = renameSync,
): Promise<RecoveryNote> {
  const ready = join(dataDir, RECOVERED_FOLDER);
  const note = JSON.parse(decodeText(readFileSync(join(ready, NOTE_FILE)))) as RecoveryNote;
  const aside = join(dataDir, note.aside);
  mkdirSync(aside, { recursive: true, mode: 0o700 });
  keepFormerSecret(dataDir, note.cluster_id);
  await sync(dataDir);
  for (const name of oldStoreFiles(dataDir))
    moveOrThrow(move, join(dataDir, name), join(aside, name));
  copyOwnership(ready, aside, /* isRecursive */ false);
  await sync(aside);
  await sync(dataDir);
  moveOrThrow(move, ready, join(dataDir, note.folder));
  keepDataOutOfGit(dataDir);
  await sync(dataDir);
  return note;
}

function moveOrThrow(move: Move, from: string, to: string): void {
  try {
    move(from, to);
  } catch (error) {
    throw new StartError(
      'DATA_DIR_NOT_WRITABLE',
      `cannot rename ${from} to ${to} (${errorCode(error) ?? 'unknown error'})`,
      'Move it there yourself, then run the same command again: it resumes from this step.',
      error,
    );
  }
}

function unusedAsideName(dataDir: string): string {
  const taken = new Set(readdirSync(dataDir));
  let name = BEFORE_RECOVERY_PREFIX;
  for (let number = 2; taken.has(name); number += 1) name = `${BEFORE_RECOVERY_PREFIX}-${number}`;
  return name;
}

async function sync(path: string): Promise<void> {
  await new NodeDisk(path).syncDirectory('');
}
