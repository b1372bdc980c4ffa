/**
 * The beacon is a status message that every storage publishes regularly: what it has applied, what
 * is durable, and whether it is serving. Gateways use beacons to choose their home storage. The
 * leader uses them for back-pressure, for clock entries, and to decide how far the log may be
 * compacted.
 *
 * The encoded fields, in order:
 *
 *   u64  clusterTag
 *   u64  applied
 *   u64  durable
 *   u64  chain, at the index `applied`
 *   u64  nextDue in ms, or 0 if nothing expires
 *   u8   healthy
 *   u64  wallMs
 *   u64  needs, or 0 if unset
 *   u32  volume, u64 flushBytes and u64 mergeBytes, only with `space`
 *   u8   flags, only if one is set: 1 for `cannotFlush`, 2 for `pausesRemovals`
 */
import {
  ByteReader,
  ByteWriter,
  chain,
  type Chain,
  logIndex,
  type LogIndex,
  logTimeMs,
  type LogTimeMs,
} from '@kvstore/std';

/**
 * A storage without a beacon for this time counts as gone. An idle storage sends two beacons in
 * this time.
 */
export const STORAGE_SILENT_MS = 6_500;

const SPACE_BYTES = 4 + 8 + 8;
const Flag = { cannotFlush: 1, pausesRemovals: 2, all: 3 } as const;

export interface Beacon {
  /**
   * Identifies the cluster to which the data belongs. A storage sends no beacon until it knows its
   * cluster.
   */
  readonly clusterTag: number;
  readonly applied: LogIndex;
  readonly durable: LogIndex;
  readonly chain: Chain;
  /** When the earliest key, session or idempotency key expires. */
  readonly nextDue: LogTimeMs | undefined;
  /** Whether the storage is serving and can receive requests. */
  readonly healthy: boolean;
  /** The node's wall clock. Log time follows the clocks of a majority. */
  readonly wallMs: number;
  /**
   * Set while this storage receives a snapshot: the first entry that it will pull afterwards. The
   * consensus logs retain entries from this index on, for a limited time.
   */
  readonly needs?: LogIndex | undefined;
  /** Whether it cannot store more entries, as for lack of disk space or file descriptors. */
  readonly cannotFlush?: boolean | undefined;
  /** Whether removals in the background would take the room of deletes. Not set below `PAUSED_REMOVALS_LEVEL`. */
  readonly pausesRemovals?: boolean | undefined;
  /** Not set below `LEVEL_FLOOR`, where an old process may refuse it. */
  readonly space?: BeaconSpace | undefined;
}

/** What a storage may need of its volume without any further write. */
export interface BeaconSpace {
  readonly volume: number;
  readonly flushBytes: number;
  readonly mergeBytes: number;
}

export function encodeBeacon(beacon: Beacon): Uint8Array {
  const writer = new ByteWriter(58)
    .u64(beacon.clusterTag)
    .u64(beacon.applied)
    .u64(beacon.durable)
    .u64(beacon.chain)
    .u64(beacon.nextDue ?? 0)
    .u8(beacon.healthy ? 1 : 0)
    .u64(beacon.wallMs)
    .u64(beacon.needs ?? 0);
  const { space } = beacon;
  if (space !== undefined) writer.u32(space.volume).u64(space.flushBytes).u64(space.mergeBytes);
  const flags =
    (beacon.cannotFlush === true ? Flag.cannotFlush : 0) |
    (beacon.pausesRemovals === true ? Flag.pausesRemovals : 0);
  if (flags !== 0) writer.u8(flags);
  return writer.finish();
}

export function decodeBeacon(body: Uint8Array): Beacon {
  const reader = new ByteReader(body);
  const clusterTag = reader.u64();
  const applied = logIndex(reader.u64());
  const durable = logIndex(reader.u64());
  const appliedChain = chain(reader.u64());
  const due = reader.u64();
  const healthy = reader.flag();
  const wallMs = reader.u64();
  const needed = reader.u64();
  const space =
    reader.remaining < SPACE_BYTES
      ? undefined
      : { volume: reader.u32(), flushBytes: reader.u64(), mergeBytes: reader.u64() };
  const flags = reader.remaining === 1 ? (body.at(-1) as number) : 0;
  if (flags === 0 || flags > Flag.all) reader.end();
  const nextDue = due === 0 ? undefined : logTimeMs(due);
  const needs = needed === 0 ? undefined : logIndex(needed);
  return {
    clusterTag,
    applied,
    durable,
    chain: appliedChain,
    nextDue,
    healthy,
    wallMs,
    needs,
    ...((flags & Flag.cannotFlush) !== 0 && { cannotFlush: true }),
    ...((flags & Flag.pausesRemovals) !== 0 && { pausesRemovals: true }),
    ...(space && { space }),
  };
}
