/**
 * A batch of key reads. The storage waits up to `waitMs` until it reaches `minIndex` and
 * `minRevision`, then answers all reads from the same state.
 *
 * In the encoding, `·` means "followed by", and `u8+x` means x preceded by its length as a u8.
 *
 *   batch: u64 min index · u64 min revision · u32 wait ms · u16 count · count × read
 *   read:  u8+namespace · u16+key · u64 `atRevision` (0 for the current revision)
 *   reply: u8 status · u64 revision · u16 count · count × (u8 kind · u32+record)
 *
 * A reply with the status `served` holds the answers in order: at least one, and as many as fit in
 * one frame and in the storage's time budget. The caller asks again for the rest. Replies to
 * queries use the same statuses.
 */
import {
  ByteReader,
  ByteWriter,
  DecodeError,
  encodeName,
  logIndex,
  type LogIndex,
  revision,
  type Revision,
} from '@kvstore/std';
import { type BodyFormat, FrameKind } from './frame.ts';

export interface ReadOperation {
  readonly namespace: string;
  readonly key: Uint8Array;
  readonly atRevision: Revision | undefined;
}

export interface ReadBatch {
  readonly minIndex: LogIndex;
  readonly minRevision: Revision;
  readonly waitMs: number;
  readonly reads: readonly ReadOperation[];
}

export const READ: BodyFormat<ReadBatch> = {
  kind: FrameKind.read,
  encode: encodeRead,
  decode: decodeRead,
};

export function encodeRead(batch: ReadBatch): Uint8Array {
  // The initial capacity: 22 bytes for the batch's header, and an estimate of 64 for each read.
  const writer = ByteWriter.pooled(22 + batch.reads.length * 64)
    .u64(batch.minIndex)
    .u64(batch.minRevision)
    .u32(batch.waitMs)
    .u16(batch.reads.length);
  for (const read of batch.reads) {
    writer
      .bytes8(encodeName(read.namespace))
      .bytes16(read.key)
      .u64(read.atRevision ?? 0);
  }
  return writer.finish();
}

export function decodeRead(body: Uint8Array): ReadBatch {
  const reader = new ByteReader(body);
  const minIndex = logIndex(reader.u64());
  const minRevision = revision(reader.u64());
  const waitMs = reader.u32();
  const reads = reader.list(reader.u16(), () => {
    const namespace = reader.name8();
    const key = reader.bytes16();
    const at = reader.u64();
    return { namespace, key, atRevision: at === 0 ? undefined : revision(at) };
  });
  reader.end();
  return { minIndex, minRevision, waitMs, reads };
}

export const ReadStatus = {
  served: 1,
  /** The wait timed out, and nothing was read. */
  behind: 2,
  /** Too many reads are waiting here. */
  overloaded: 3,
  /** The query threw an unexpected error. */
  failed: 4,
} as const;
export type ReadStatus = (typeof ReadStatus)[keyof typeof ReadStatus];

export const AnswerKind = {
  /** The bytes are the stored record. */
  found: 1,
  notFound: 2,
  /** The history at `atRevision` is gone. The answer's bytes are the oldest retained revision, as a u64. */
  compacted: 3,
  /** `atRevision` is above the store's revision. */
  future: 4,
  /** Like `ReadStatus.failed`, for one read of a batch. */
  failed: 5,
} as const;
export type AnswerKind = (typeof AnswerKind)[keyof typeof AnswerKind];

export interface ReadAnswer {
  readonly kind: AnswerKind;
  readonly bytes: Uint8Array;
}

export interface ReadReply {
  readonly status: ReadStatus;
  /** The revision of the state from which all reads were answered. */
  readonly revision: Revision;
  readonly answers: readonly ReadAnswer[];
}

export function encodeReadReply(reply: ReadReply): Uint8Array {
  // The reply's header takes 11 bytes, and each answer takes 5 more than its record (see the layout
  // above).
  let bytes = 11;
  for (const answer of reply.answers) bytes += 5 + answer.bytes.length;
  const writer = ByteWriter.pooled(bytes)
    .u8(reply.status)
    .u64(reply.revision)
    .u16(reply.answers.length);
  for (const answer of reply.answers) writer.u8(answer.kind).bytes32(answer.bytes);
  return writer.finish();
}

const ANSWER_KINDS = Object.values(AnswerKind);
const READ_STATUSES = Object.values(ReadStatus);

export function decodeReadReply(body: Uint8Array): ReadReply {
  const reader = new ByteReader(body);
  const status = decodeReadStatus(reader.u8());
  const at = revision(reader.u64());
  const answers = reader.list(reader.u16(), () => ({
    kind: decodeEnum(ANSWER_KINDS, reader.u8(), 'unknown answer kind'),
    bytes: reader.bytes32(),
  }));
  reader.end();
  return { status, revision: at, answers };
}

export function decodeReadStatus(value: number): ReadStatus {
  return decodeEnum(READ_STATUSES, value, 'unknown read status');
}

function decodeEnum<Value extends number>(
  values: readonly Value[],
  value: number,
  message: string,
): Value {
  for (const each of values) if (each === value) return each;
  throw new DecodeError(message);
}
