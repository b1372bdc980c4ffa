/** How much disk space the store's own work may take, by the members' statuses (ADR 53). */
import { type DiskRoom, SpaceLevel } from '@kvstore/contract';
import type { NodeStatus } from '../kv-cluster.ts';
import { leaderOf } from './way-out.ts';

/** What a revision takes on disk besides its key and value. */
const REVISION_BYTES = 150;
/** Values of this size get files of their own, which a merge does not copy. */
const LARGE_VALUE_BYTES = 1_024;
/** A merge copies the segments, and deletes get a quarter of that again. */
const MERGE_RESERVE_FACTOR = 1.25;
/** A log that gives up its reserve keeps its current file and the spare one. */
const LOG_BYTES_MIN = 32 * 1024 ** 2;

/** The room that writes take on each member. `bytes` counts their keys and values. */
export function roomForWrites({ keys, bytes }: { keys: number; bytes: number }): number {
  const overheadBytes = keys * REVISION_BYTES;
  const mergedBytes = overheadBytes + (bytes < keys * LARGE_VALUE_BYTES ? bytes : 0);
  return Math.ceil(bytes + overheadBytes + mergedBytes * MERGE_RESERVE_FACTOR);
}

/**
 * The room for work that every member stores, such as a restore: the most that a majority has.
 * Members on one volume share its room. A member that reports none counts as unlimited. A store
 * that refuses its writers has no room.
 */
export function roomInStore(nodes: readonly NodeStatus[]): number {
  if ((leaderOf(nodes)?.space?.admission ?? SpaceLevel.ample) >= SpaceLevel.low) return 0;
  const rooms = nodes.map(({ consensus, storage }) => {
    if (storage?.disk === undefined) return Infinity;
    const { volume, isLimited, roomBytes } = storage.disk;
    const onVolume = nodes.filter((each) => each.storage?.disk?.volume === volume);
    const sharers = isLimited ? 1 : onVolume.length;
    const logReserveBytes = Math.max(0, (consensus?.logBytes ?? 0) - LOG_BYTES_MIN);
    return roomBytes / sharers + (consensus?.space?.isHeldForBackup ? 0 : logReserveBytes);
  });
  return rooms.toSorted((a, b) => b - a)[Math.floor(rooms.length / 2)] ?? Infinity;
}

/** The room for files beside the store, such as a scratch store. Members may be on the same volume. */
export function roomBesideStore(disk: DiskRoom | undefined, nodes: readonly NodeStatus[]): number {
  if (disk === undefined) return Infinity;
  const ofMembers = nodes.flatMap(({ storage }) =>
    storage?.disk?.volume === disk.volume ? storage.disk.roomBytes : [],
  );
  return Math.min(disk.roomBytes, ...ofMembers);
}
