/**
 * The beacon is a status message that every storage publishes regularly: what it has applied, what
 * is durable, and whether it is serving. Gateways use beacons to choose their home storage. The
 * leader uses them for back-pressure, for clock entries, and to decide how far the log may be
 * compacted.
 *
 * A beacon is `FIXED_FIELDS`, `NEEDS`, `SPACE` if it is set, and a u8 of `Flag`s if one is set.
 */
import {
  ByteReader,
  ByteWriter,
  Field,
  type LogIndex,
  struct,
  type ValueOf,
  zeroAsNone,
} from '@kvstore/std';

/**
 * A storage without a beacon for this time counts as gone. An idle storage sends two beacons in
 * this time.
 */
export const STORAGE_SILENT_MS = 6_500;

const SPACE_BYTES = 4 + 8 + 8;
const Flag = { cannotFlush: 1, pausesRemovals: 2, all: 3 } as const;

const FIXED_FIELDS = struct({
  /**
   * Identifies the cluster to which the data belongs. A storage sends no beacon until it knows its
   * cluster.
   */
  clusterTag: Field.u64,
  applied: Field.logIndex,
  durable: Field.logIndex,
  /** The chain at the index `applied`. */
  chain: Field.chain,
  /** When the earliest key, session or idempotency key expires. */
  nextDue: zeroAsNone(Field.logTime),
  /** Whether the storage is serving and can receive requests. */
  healthy: Field.flag,
  /** The node's wall clock. Log time follows the clocks of a majority. */
  wallMs: Field.u64,
});
const NEEDS = zeroAsNone(Field.logIndex);

export interface Beacon extends ValueOf<typeof FIXED_FIELDS> {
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
export type BeaconSpace = ValueOf<typeof SPACE>;
const SPACE = struct({
  volume: Field.u32,
  flushBytes: Field.u64,
  mergeBytes: Field.u64,
});

export function encodeBeacon(beacon: Beacon): Uint8Array {
  const writer = FIXED_FIELDS.write(new ByteWriter(), beacon);
  NEEDS.write(writer, beacon.needs);
  if (beacon.space !== undefined) SPACE.write(writer, beacon.space);
  const flags =
    (beacon.cannotFlush === true ? Flag.cannotFlush : 0) |
    (beacon.pausesRemovals === true ? Flag.pausesRemovals : 0);
  if (flags !== 0) writer.u8(flags);
  return writer.finish();
}

export function decodeBeacon(body: Uint8Array): Beacon {
  const reader = new ByteReader(body);
  const fixed = FIXED_FIELDS.read(reader);
  const needs = NEEDS.read(reader);
  const space = reader.remaining < SPACE_BYTES ? undefined : SPACE.read(reader);
  const flags = reader.remaining === 1 ? (body.at(-1) as number) : 0;
  if (flags === 0 || flags > Flag.all) reader.end();
  return {
    ...fixed,
    needs,
    ...((flags & Flag.cannotFlush) !== 0 && { cannotFlush: true }),
    ...((flags & Flag.pausesRemovals) !== 0 && { pausesRemovals: true }),
    ...(space && { space }),
  };
}
