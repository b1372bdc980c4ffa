/**
 * The data of one node alone, and the same as that of a member of a cluster:
 *
 *   standalone/{identity.json, consensus/g0, storage/g0}
 *   node-1/consensus/{identity.json, g0}, node-1/storage/{identity.json, g0}
 *
 * Invariant: there is one copy at every moment, which either the one or the other serves. One rename moves it; what
 * comes before changes nothing for the node alone, so a move that was cut off is made again.
 */
import { readFileSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { replaceFileSync } from '@kvstore/files';
import { NodeDisk } from './node-disk.ts';

const IDENTITY = 'identity.json';
const PARTS = ['consensus', 'storage'];

/** Both parts get the identity that the node has had. Nothing may use the folder. */
export async function prepareMember(alone: string): Promise<void> {
  const identity = readFileSync(join(alone, IDENTITY));
  for (const part of PARTS) {
    const path = join(alone, part, IDENTITY);
    replaceFileSync(path, identity, { mode: 0o600 });
    await new NodeDisk(join(alone, part)).syncDirectory('');
  }
}

/** `to`: the folder of the member. Rejects with the error of the system if it cannot be moved. */
export async function moveMember(alone: string, to: string): Promise<void> {
  renameSync(alone, to);
  await new NodeDisk(dirname(to)).syncDirectory('');
}

/** To be called when nothing holds the lock of the folder any more: closing it looks for its files. */
export function clearMember(folder: string): void {
  for (const left of [IDENTITY, `${IDENTITY}.new`, 'lock', 'lock-journal']) {
    rmSync(join(folder, left), { force: true });
  }
}
