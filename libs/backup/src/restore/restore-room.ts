/** Refuses a restore that would take the disk space which the store keeps for itself (ADR 53). */
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { roomForWrites } from '@kvstore/cluster-client';
import { describeShortage, shortageOf } from '@kvstore/contract';
import { BackupError } from '../backup-error.ts';
import type { RebuildRoom } from '../scratch/rebuild.ts';
import type { WorkRoom } from '../work-room.ts';

const SPACE_REMEDY =
  'Enlarge the disk, or free space with `kvstore del` and `kvstore compact`. `kvstore restore` can put the backup on another disk.';

export function scratchRoom(room: WorkRoom, folder: string): RebuildRoom {
  const expectRoom = async (needsBytes: number): Promise<number> => {
    const roomBytes = await room.forScratch();
    expectFits("the restore's temporary copy of the backup", needsBytes, roomBytes);
    return roomBytes;
  };
  return {
    // A resumed restore has some of the files.
    forFiles: async (bytes) => void (await expectRoom(bytes - (await bytesIn(folder)))),
    forLog: expectRoom,
  };
}

/**
 * Returns the space that the changes take on each member. The keys are assumed to compress as well as
 * they do in the scratch store, which has `liveBytes` of keys and values in `folder`.
 */
export async function expectRoomInStore(
  room: WorkRoom,
  changes: { readonly keys: number; readonly bytes: number },
  { folder, liveBytes }: { readonly folder: string; readonly liveBytes: number },
): Promise<number> {
  if (changes.keys === 0) return 0;
  const ratio = Math.min(1, (await bytesIn(folder)) / Math.max(1, liveBytes));
  const needsBytes = Math.ceil(roomForWrites(changes) * ratio);
  expectFits('the restore', needsBytes, await room.inStore());
  return needsBytes;
}

export function storeFullError(): BackupError {
  return new BackupError('NO_SPACE', 'the disks of the store have become full', SPACE_REMEDY);
}

function expectFits(name: string, needsBytes: number, roomBytes: number): void {
  const shortage = shortageOf(needsBytes, roomBytes);
  if (shortage !== undefined)
    throw new BackupError('NO_SPACE', describeShortage(name, shortage), SPACE_REMEDY);
}

/** Files that the engine removes meanwhile count as empty. */
async function bytesIn(folder: string): Promise<number> {
  let bytes = 0;
  for (const name of await readdir(folder, { recursive: true }).catch(() => []))
    bytes += (await stat(join(folder, name)).catch(() => undefined))?.size ?? 0;
  return bytes;
}
