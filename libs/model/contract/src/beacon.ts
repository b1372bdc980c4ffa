/**
 * The beacon is a status message that every storage publishes regularly: what it has applied, what
 * is durable, and whether it is serving. Gateways use beacons to choose their home storage. The
 * leader uses them for back-pressure, for clock entries, and to decide how far the log may be
 * compacted.
 */
import { Field, struct, tagged, tail, type ValueOf, zeroAsNone } from '@kvstore/std';

/**
 * A storage without a beacon for this time counts as gone. An idle storage sends two beacons in
 * this time.
 */
export const STORAGE_SILENT_MS = 6_500;

export type Beacon = ValueOf<typeof BEACON> & ReturnType<typeof BEACON_TAIL.decode>;

export const BEACON = struct({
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
  /**
   * Set while this storage receives a snapshot: the first entry that it will pull afterwards. The
   * consensus logs retain entries from this index on, for a limited time.
   */
  needs: zeroAsNone(Field.logIndex),
});

/** What a storage may need of its volume without any further write. */
export type BeaconSpace = ValueOf<typeof BEACON_SPACE>;
export const BEACON_SPACE = struct({
  volume: Field.u32,
  flushBytes: Field.u64,
  mergeBytes: Field.u64,
});

export const BEACON_TAIL = tail({
  /** The level of the storage's state. Processes without a state learn the store's level from it. */
  featureLevel: tagged(1, Field.u16),
  /** Not set below `LEVEL_FLOOR`, where an old process may refuse it. */
  space: tagged(2, BEACON_SPACE),
  /** Whether it cannot store more entries, as for lack of disk space or file descriptors. */
  cannotFlush: tagged(3, Field.flag),
  /** Whether removals in the background would take the room of deletes. Not set below `PAUSED_REMOVALS_LEVEL`. */
  pausesRemovals: tagged(4, Field.flag),
});
