/**
 * The leader publishes a commit announcement regularly, on the subject `mark`. It says what is
 * committed, and which nodes are members. Entries pushed on the `live` subject arrive sooner but
 * may get lost; the announcement makes sure that storages learn of every commit. Gateways and
 * storages take the sender of an announcement to be the leader.
 *
 * The encoded fields, in order:
 *
 *   u64 clusterTag · u64 commitIndex · u64 chain at commitIndex · u64 cutPoint · u64 flushTo
 *   · u32 epoch · u64 archiveFrom · u16 restMs · u8 member count · each member: u8 length and id
 */
import {
  ByteReader,
  ByteWriter,
  chain,
  type Chain,
  encodeUtf8,
  logIndex,
  type LogIndex,
  type NodeId,
} from '@kvstore/std';
import { readNodeId } from './propose.ts';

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

export interface CommitAnnouncement {
  /** Distinguishes founded clusters that share a name. The data of a storage belongs to one tag forever. */
  readonly clusterTag: number;
  readonly commitIndex: LogIndex;
  readonly chain: Chain;
  /** The storages of a majority of the voters hold everything up to here durably, so logs may be compacted up to it. */
  readonly cutPoint: LogIndex;
  /**
   * A storage that has applied this index, but not made it durable, must flush now. A membership
   * change or a re-encryption is waiting for that. The index may be above `cutPoint`. 0 means that
   * no flush is needed.
   */
  readonly flushTo: LogIndex;
  /** Number of the stream to which the committed log is archived. 0: none yet. */
  readonly epoch: number;
  /** The first entry that is not in the stream of `epoch` yet. 0: not known. */
  readonly archiveFrom: LogIndex;
  /** The leader is idle and announces again after this time, unless something happens. 0: it is not idle. */
  readonly restMs: number;
  /** Every node that is sent the log, learners and outgoing voters included; at most 255. */
  readonly members: readonly NodeId[];
}

export function encodeAnnouncement(announcement: CommitAnnouncement): Uint8Array {
  const writer = new ByteWriter(64)
    .u64(announcement.clusterTag)
    .u64(announcement.commitIndex)
    .u64(announcement.chain)
    .u64(announcement.cutPoint)
    .u64(announcement.flushTo)
    .u32(announcement.epoch)
    .u64(announcement.archiveFrom)
    .u16(announcement.restMs)
    .u8(announcement.members.length);
  for (const node of announcement.members) writer.bytes8(encodeUtf8(node));
  return writer.finish();
}

export function decodeAnnouncement(body: Uint8Array): CommitAnnouncement {
  const reader = new ByteReader(body);
  const announcement = {
    clusterTag: reader.u64(),
    commitIndex: logIndex(reader.u64()),
    chain: chain(reader.u64()),
    cutPoint: logIndex(reader.u64()),
    flushTo: logIndex(reader.u64()),
    epoch: reader.u32(),
    archiveFrom: logIndex(reader.u64()),
    restMs: reader.u16(),
    members: reader.list(reader.u8(), readNodeId),
  };
  reader.end();
  return announcement;
}
