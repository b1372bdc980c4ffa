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
 *
 * The fields, in order:
 *   u64        `epoch`: the sender's epoch
 *   u64        `peerEpoch`: the receiver's epoch, or 0 if unknown
 *   u8         1 if the sender is the seed
 *   u64        `acknowledged`: the stamp up to which the sender has the receiver's writes
 *   position   `next`: where the receiver continues reading
 *   u16        the number of stamps, followed by a u64 for each
 *   the rest   `MirrorItem`s: one write for each stamp, or one chunk of a large value
 */
import {
  type ActivePosition,
  type ActiveResult,
  type ActiveState,
  decodeMirrorItems,
  type MirrorItem,
  readActivePosition,
  writeActivePosition,
  writeMirrorItem,
} from '@kvstore/state-machine';
import { ByteReader, ByteWriter } from '@kvstore/std';

export interface Part extends Pick<ActiveState, 'epoch' | 'peerEpoch' | 'isSeed'> {
  /** The sender had received its peer's writes up to this stamp when it read the part. */
  readonly acknowledged: number;
  readonly next: ActivePosition;
  readonly stamps: readonly number[];
  readonly items: readonly MirrorItem[];
}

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

export function encodePart(part: Part): Uint8Array {
  const writer = new ByteWriter().u64(part.epoch).u64(part.peerEpoch).u8(Number(part.isSeed));
  writeActivePosition(writer.u64(part.acknowledged), part.next).u16(part.stamps.length);
  for (const stamp of part.stamps) writer.u64(stamp);
  for (const item of part.items) writeMirrorItem(writer, item);
  return writer.finish();
}

/** Throws `DecodeError`. */
export function decodePart(bytes: Uint8Array): Part {
  const reader = new ByteReader(bytes);
  return {
    epoch: reader.u64(),
    peerEpoch: reader.u64(),
    isSeed: reader.flag(),
    acknowledged: reader.u64(),
    next: readActivePosition(reader),
    stamps: reader.list(reader.u16(), () => reader.u64()),
    items: decodeMirrorItems(bytes.subarray(bytes.length - reader.remaining)),
  };
}
