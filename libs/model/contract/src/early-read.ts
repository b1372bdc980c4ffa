/**
 * A batch of key reads that a gateway sends before it knows their read index (ADR 56). The request
 * has the body of `read.ts`. The reply names the state that was read, so that the gateway can tell
 * afterwards whether it was new enough. A revision would not do, because log time expires keys
 * without one.
 *
 *   reply: u64 clusterTag · u64 applied index · u64 revision of the access rules · reply of `read.ts`
 */
import { ByteReader, ByteWriter, logIndex, type LogIndex } from '@kvstore/std';
import type { OpenedAnswer } from './access-answer.ts';
import { type BodyFormat, FrameKind } from './frame.ts';
import { decodeReadReply, encodeReadReply, READ, type ReadBatch, type ReadReply } from './read.ts';

export interface EarlyReadReply extends ReadReply {
  /** 0 if the storage knows no cluster yet. */
  readonly clusterTag: number;
  readonly applied: LogIndex;
}

export const EARLY_READ: BodyFormat<ReadBatch> = { ...READ, kind: FrameKind.earlyRead };

export const EARLY_READ_REPLY: BodyFormat<OpenedAnswer<EarlyReadReply>> = {
  kind: FrameKind.earlyReadReply,
  encode: encodeEarlyReadReply,
  decode: decodeEarlyReadReply,
};

export function encodeEarlyReadReply({
  accessRevision,
  body,
}: OpenedAnswer<EarlyReadReply>): Uint8Array {
  const reply = encodeReadReply(body);
  return ByteWriter.pooled(24 + reply.length)
    .u64(body.clusterTag)
    .u64(body.applied)
    .u64(accessRevision)
    .raw(reply)
    .finish();
}

export function decodeEarlyReadReply(bytes: Uint8Array): OpenedAnswer<EarlyReadReply> {
  const reader = new ByteReader(bytes);
  const clusterTag = reader.u64();
  const applied = logIndex(reader.u64());
  const accessRevision = reader.u64();
  const { status, revision, answers } = decodeReadReply(reader.raw(reader.remaining));
  return { accessRevision, body: { status, revision, answers, clusterTag, applied } };
}
