/**
 * The messages that transfer a snapshot from one storage to another. The receiver asks for pieces
 * of files, and the sender answers from files that do not change while the transfer is open.
 *
 * File 0 is the manifest, in the engine's own encoding. The other files are numbered from 1, in the
 * order in which the manifest lists them. A piece is shorter than requested only where its file
 * ends.
 */
import {
  checked,
  converted,
  crc32c,
  DecodeError,
  Field,
  struct,
  union,
  type ValueOf,
  variant,
} from '@kvstore/std';
import { Limits } from './limits.ts';

const PIECE_LENGTH = checked(Field.u32, (length) =>
  length === 0 || length > Limits.snapshotPieceBytesMax
    ? 'a piece of a snapshot is out of range'
    : undefined,
);

export type SnapshotRequest = ValueOf<typeof REQUEST>;
const REQUEST = union('unknown snapshot request', {
  open: variant(1, {
    /** The tag of the founded cluster whose data is wanted. */
    clusterTag: Field.u64,
    /** The snapshot must be at or above this index: from there on the receiver can pull the log. */
    minIndex: Field.logIndex,
  }),
  read: variant(2, {
    transfer: Field.u64,
    /** File 0 is the manifest. */
    file: Field.u32,
    offset: Field.u64,
    /** 1 to `Limits.snapshotPieceBytesMax`. */
    length: PIECE_LENGTH,
  }),
  /** Is published, and gets no reply. */
  close: variant(3, { transfer: Field.u64 }),
});

export const SnapshotRefusal = {
  /** The limit on open transfers is reached. */
  busy: 1,
  /** This storage has not yet made `minIndex` durable. */
  behind: 2,
  /** The transfer is unknown: it has ended, or the storage has restarted. */
  unknown: 3,
  /** The storage is not serving, or has the data of another cluster. */
  unavailable: 4,
} as const;
export type SnapshotRefusal = (typeof SnapshotRefusal)[keyof typeof SnapshotRefusal];

const REFUSAL = converted(Field.u8, {
  fromStored(code) {
    const refusal = Object.values(SnapshotRefusal).find((each) => each === code);
    if (refusal === undefined) throw new DecodeError('unknown reason of a snapshot refusal');
    return refusal;
  },
  toStored: (refusal) => refusal,
});

const CHECKSUMMED_BYTES = converted(struct({ checksum: Field.u32, bytes: Field.bytes32 }), {
  fromStored({ checksum, bytes }) {
    if (crc32c(bytes) !== checksum) throw new DecodeError('a piece fails its checksum');
    return bytes;
  },
  toStored: (bytes) => ({ checksum: crc32c(bytes), bytes }),
});

export type SnapshotReply = ValueOf<typeof REPLY>;
const REPLY = union('unknown snapshot reply', {
  opened: variant(1, {
    transfer: Field.u64,
    position: Field.logPosition,
    manifestBytes: Field.u64,
  }),
  piece: variant(2, { bytes: CHECKSUMMED_BYTES }),
  refused: variant(3, { reason: REFUSAL }),
});

export const { encode: encodeSnapshotRequest, decode: decodeSnapshotRequest } = REQUEST;
export const { encode: encodeSnapshotReply, decode: decodeSnapshotReply } = REPLY;
