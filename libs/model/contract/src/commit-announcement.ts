/**
 * The leader publishes a commit announcement regularly, on the subject `mark`. It says what is
 * committed, and which nodes are members. Entries pushed on the `live` subject arrive sooner but
 * may get lost; the announcement makes sure that storages learn of every commit. Gateways and
 * storages take the sender of an announcement to be the leader.
 */
import { Field, list, struct, type ValueOf } from '@kvstore/std';

/**
 * A node that is started by mistake with another cluster's directory or founders may send
 * announcements under this cluster's name. Their `clusterTag` differs. A process without a disk,
 * such as a gateway, ignores such announcements until its own cluster has been silent for this
 * long.
 */
export const CLUSTER_FORGOTTEN_MS = 30_000;

/**
 * A process that listens for this long receives an announcement from every leader that it can
 * reach, even an idle one.
 */
export const ANNOUNCEMENT_LISTEN_MS = 1_500;

export type CommitAnnouncement = ValueOf<typeof ANNOUNCEMENT>;
const ANNOUNCEMENT = struct({
  /** Distinguishes founded clusters that share a name. The data of a storage belongs to one tag forever. */
  clusterTag: Field.u64,
  commitIndex: Field.logIndex,
  chain: Field.chain,
  /** The storages of a majority of the voters hold everything up to here durably, so logs may be compacted up to it. */
  cutPoint: Field.logIndex,
  /**
   * A storage that has applied this index, but not made it durable, must flush now. A membership
   * change or a re-encryption is waiting for that. The index may be above `cutPoint`. 0 means that
   * no flush is needed.
   */
  flushTo: Field.logIndex,
  /** Number of the stream to which the committed log is archived. 0: none yet. */
  epoch: Field.u32,
  /** The first entry that is not in the stream of `epoch` yet. 0: not known. */
  archiveFrom: Field.logIndex,
  /** The leader is idle and announces again after this time, unless something happens. 0: it is not idle. */
  restMs: Field.u16,
  /** Every node that is sent the log, learners and outgoing voters included; at most 255. */
  members: list(Field.u8, Field.nodeId),
});

export const { encode: encodeAnnouncement, decode: decodeAnnouncement } = ANNOUNCEMENT;
