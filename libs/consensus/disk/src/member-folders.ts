/**
 * Converts the folder layout of a standalone node to that of a cluster member:
 *
 *   before: standalone/{identity.json, consensus/g0, storage/g0}
 *   after: node-1/consensus/{identity.json, g0}, node-1/storage/{identity.json, g0}
 *
 * Invariant: there is always exactly one copy of the data, which either the standalone node or the
 * member serves. `moveMember` moves the data with one rename. `prepareMember` runs before that, and
 * does not affect the standalone node, so an interrupted conversion can be repeated.
 */
import { readFileSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { replaceFileSync } from '@kvstore/files';
import { NodeDisk } from './node-disk.ts';

const IDENTITY = 'identity.json';
const PARTS = ['consensus', 'storage'];

/** Copies the node's identity to both consensus and storage. The folder must not be in use. */
export async function prepareMember(standaloneFolder: string): Promise<void> {
  const identity = readFileSync(join(standaloneFolder, IDENTITY));
  for (const part of PARTS) {
    const path = join(standaloneFolder, part, IDENTITY);
    replaceFileSync(path, identity, { mode: 0o600 });
    await new NodeDisk(join(standaloneFolder, part)).syncDirectory('');
  }
}

/** `to` is the member's folder. Rejects with the system error if the move fails. */
export async function moveMember(standaloneFolder: string, to: string): Promise<void> {
  renameSync(standaloneFolder, to);
  await new NodeDisk(dirname(to)).syncDirectory('');
}

/**
 * Removes the standalone node's leftover files from the moved folder. Call only after the folder's
 * lock is released, because releasing the lock accesses the lock files.
 */
export function clearMember(folder: string): void {
  for (const leftover of [IDENTITY, `${IDENTITY}.new`, 'lock', 'lock-journal']) {
    rmSync(join(folder, leftover), { force: true });
  }
}
