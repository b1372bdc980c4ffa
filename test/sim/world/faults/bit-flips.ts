/** Simulates bit rot by corrupting some bytes of one durable file. */
import type { MemoryDisk } from '@kvstore/testing';
import type { Dice } from '../dice.ts';

const DIRECTORY = 'consensus/g0';
const HEAD_SHARE = 0.3;
const HEAD_BYTES = 4096;
const LOG_SHARE = 0.6;
/** Far enough from the end to reach the header of a small record. */
const LAST_BYTES = 128;

/** Returns the damaged file, or undefined if no file has any content. */
export function flipBits(disk: MemoryDisk, dice: Dice): string | undefined {
  const files = disk
    .files()
    .filter((path) => path.startsWith(DIRECTORY) && writtenBytes(disk.peek(path)) > 0);
  if (files.length === 0) return undefined;
  const logs = files.filter((path) => path.endsWith('.log'));
  const path = dice.pick(dice.chance(LOG_SHARE) && logs.length > 0 ? logs : files);
  const bytes = disk.peek(path);
  // Only the written part is damaged, because the rest of a segment is preallocated zeros.
  const written = writtenBytes(bytes);
  const reach = dice.chance(HEAD_SHARE) ? Math.min(written, HEAD_BYTES) : written;
  for (let flips = dice.between(1, 3); flips > 0; flips--) {
    const at = dice.below(reach);
    bytes[at] = (bytes[at] as number) ^ (1 << dice.below(8));
  }
  disk.damage(path, bytes);
  return path;
}

/** Flips one bit near the end of the newest segment that has records. Returns that file, if there is one. */
export function flipLastRecord(disk: MemoryDisk, dice: Dice): string | undefined {
  const path = disk
    .files()
    .toSorted()
    .findLast((each) => each.endsWith('.log') && writtenBytes(disk.peek(each)) > HEAD_BYTES);
  if (path === undefined) return undefined;
  const bytes = disk.peek(path);
  const at = writtenBytes(bytes) - 1 - dice.below(LAST_BYTES);
  bytes[at] = (bytes[at] as number) ^ (1 << dice.below(8));
  disk.damage(path, bytes);
  return path;
}

function writtenBytes(bytes: Uint8Array): number {
  return bytes.findLastIndex((byte) => byte !== 0) + 1;
}
