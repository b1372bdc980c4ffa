/**
 * Decides how short of space a disk is (ADR 48). Pure: a measurement in, a level out.
 *
 * From a full disk upwards, the free space is set aside for:
 *   1. flushes and the largest merge;
 *   2. essential writes, which get a quarter of the margin;
 *   3. deletes, which get the rest of the margin;
 *   4. deletes and the store's own removals, which share a quarter of the largest merge.
 * Growing writes get what is left.
 */
import { type ShortDisk, SpaceLevel } from '@kvstore/contract';

export interface DiskSpace {
  readonly sizeBytes: number;
  readonly freeBytes: number;
}

export interface DiskUsage extends DiskSpace {
  readonly usedBytes: number;
}

/** The space that a storage may need without any further write. */
export interface SpaceNeeds {
  readonly flushBytes: number;
  readonly mergeBytes: number;
  /** The history that a compaction could drop. */
  readonly historyBytes: number;
}

export const NO_NEEDS: SpaceNeeds = { flushBytes: 0, mergeBytes: 0, historyBytes: 0 };

const MIB = 1024 ** 2;
const MARGIN_FRACTION = 1 / 8;
const MARGIN_BYTES_MAX = 512 * MIB;
/** The log grows and shrinks by whole files, so three of them must not make writes resume. */
const LOG_SWING_BYTES = 48 * MIB;
const SWING_FRACTION_MAX = 1 / 5;

/** How much more can be stored until growing writes are refused. Negative once they are. */
export function roomBytes(disk: DiskSpace, { flushBytes, mergeBytes }: SpaceNeeds): number {
  const forDeletes = mergeBytes / 4;
  return disk.freeBytes - flushBytes - mergeBytes - forDeletes - marginBytes(disk);
}

/** How much the store's own removals may write until only the room for the deletes of clients is left. */
export function removalRoomBytes(disk: DiskSpace, { flushBytes, mergeBytes }: SpaceNeeds): number {
  // A flush takes its size from the free space, and adds it to the largest merge.
  return disk.freeBytes - 2 * flushBytes - mergeBytes - marginBytes(disk);
}

/** What the store's own work may take, so that growing writes are still admitted afterwards. */
export function spareBytes(disk: DiskSpace, needs: SpaceNeeds): number {
  return Math.max(0, roomBytes(disk, needs) - marginBytes(disk) / 2);
}

/** The disk of a directory that may take `limitBytes`. Undefined if its volume has less room. */
export function withinLimit(
  volume: DiskSpace | undefined,
  limitBytes: number,
  usedBytes: number,
): DiskUsage | undefined {
  if (limitBytes === Infinity) return undefined;
  const disk = { sizeBytes: limitBytes, freeBytes: Math.max(0, limitBytes - usedBytes), usedBytes };
  const isTighter = volume === undefined || roomBytes(disk, NO_NEEDS) < roomBytes(volume, NO_NEEDS);
  return isTighter ? disk : undefined;
}

export function spaceLevel(disk: DiskSpace, needs: SpaceNeeds, previous: SpaceLevel): SpaceLevel {
  const margin = marginBytes(disk);
  const forEssentials = essentialBytes(disk);
  // Without history to drop, only deletes can free space. So they do not wait for room for a merge.
  const forMerge = needs.historyBytes < forEssentials ? 0 : needs.mergeBytes;
  const deleteRoom = disk.freeBytes - needs.flushBytes - forMerge - forEssentials;
  if (deleteRoom < (previous === SpaceLevel.critical ? forEssentials : 0))
    return SpaceLevel.critical;
  const room = roomBytes(disk, needs);
  const resumeBytes = roomToResume(disk);
  if (room < (previous >= SpaceLevel.low ? resumeBytes : 0)) return SpaceLevel.low;
  return room < 2 * resumeBytes + margin ? SpaceLevel.tight : SpaceLevel.ample;
}

export function shortDiskOf(disk: DiskUsage): ShortDisk {
  return {
    // Blocks that are reserved for root are of no use to the store.
    sizeBytes: disk.usedBytes + disk.freeBytes,
    usedBytes: disk.usedBytes,
    freeBytesMin: marginBytes(disk) + roomToResume(disk),
    historyBytesMin: essentialBytes(disk),
  };
}

function roomToResume(disk: DiskSpace): number {
  const swing = Math.min(LOG_SWING_BYTES, disk.sizeBytes * SWING_FRACTION_MAX);
  return Math.max(marginBytes(disk) / 2, swing);
}

function essentialBytes(disk: DiskSpace): number {
  return marginBytes(disk) / 4;
}

function marginBytes({ sizeBytes }: DiskSpace): number {
  return Math.min(sizeBytes * MARGIN_FRACTION, MARGIN_BYTES_MAX);
}
