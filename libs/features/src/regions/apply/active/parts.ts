/**
 * In an active-active namespace, two regions accept writes, and exchange them. This file encodes
 * parts: the batches of writes that a region sends to the other one, its peer. The peer's
 * gateway puts each part into one command without decoding it, so this is both the log format and
 * the wire format between clusters.
 *
 * Terms in this file:
 *   stamp   a write's hybrid logical timestamp
 *   epoch   a random id that a region picks when it makes the namespace active-active
 *   seed    the region whose namespace already had keys when it became active-active
 */
import {
  ACTIVE_POSITION,
  type ActivePosition,
  type ActiveResult,
  type ActiveState,
  MIRROR_ITEMS,
  type MirrorItem,
} from '@kvstore/state-machine';
import { Field, list, struct, type ValueOf } from '@kvstore/std';

export type Part = ValueOf<typeof PART>;
const PART = struct({
  /** The sender's epoch. */
  epoch: Field.u64,
  /** The receiver's epoch, or 0 if unknown. */
  peerEpoch: Field.u64,
  /** Whether the sender is the seed. */
  isSeed: Field.flag,
  /** The sender had received its peer's writes up to this stamp when it read the part. */
  acknowledged: Field.u64,
  /** Where the receiver continues reading. */
  next: ACTIVE_POSITION,
  stamps: list(Field.u16, Field.u64),
  /** One write for each stamp, or one chunk of a large value. */
  items: MIRROR_ITEMS,
});

export const { encode: encodePart, decode: decodePart } = PART;

/**
 * Encodes the result of an `active` query, which has read the outgoing writes that follow the
 * position `after`. The result must include the namespace's state.
 *
 * If the last write has a large value, `chunks` are that value's chunks. Each chunk becomes a part
 * of its own, ahead of the part with the writes. Only that final part advances the receiver's
 * position.
 */
export function encodeActiveParts(
  after: ActivePosition,
  result: ActiveResult,
  chunks: readonly Uint8Array[],
): readonly Uint8Array[] {
  const { namespace, epoch, peerEpoch, isSeed, cursor } = result.states[0] as ActiveState;
  // `cursor` is about the opposite direction: how far this region has read its peer's writes.
  const sender = { epoch, peerEpoch, isSeed, acknowledged: cursor.stamp };
  const items = result.writes.map(({ key, record }): MirrorItem => {
    if (record?.kind !== 'value') {
      return { kind: 'delete', namespace, key, hasExpired: record?.cause === 'expire' };
    }
    const { chunks: large, checksum = 0 } = record;
    return large === undefined
      ? { kind: 'put', namespace, key, content: record }
      : { kind: 'put-chunks', namespace, key, content: record, bytes: large.bytes, checksum };
  });
  const stamps = result.writes.map(({ stamp }) => stamp);
  const chunkParts = chunks.map((bytes): Part => {
    return { ...sender, next: after, stamps: [], items: [{ kind: 'chunk', namespace, bytes }] };
  });
  return [...chunkParts, { ...sender, next: result.next, stamps, items }].map(encodePart);
}
