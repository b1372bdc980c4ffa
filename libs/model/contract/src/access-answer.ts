/**
 * Encodes a storage's replies to key reads and to queries, in frames without a Raft term
 * (`term(0)`). If the store has access rules, a reply is prefixed with their revision, because the
 * gateway must load those rules before it returns the data. A gateway too old to support access
 * rules cannot decode these frames, and so receives no data.
 *
 *   u64 revision of the access rules · the reply, encoded as without access rules
 *
 * The reply to a key read is "wrapped": within a thread, it travels as an object and is never
 * encoded. The reply to a query is "sealed": it is always encoded at once.
 */
import { ByteReader, ByteWriter, DecodeError, term } from '@kvstore/std';
import { type BodyFormat, claimedKind, type FrameCodec, FrameKind } from './frame.ts';
import type { Payload } from './payload.ts';
import { decodeReadReply, encodeReadReply, type ReadReply } from './read.ts';

export interface OpenedAnswer<Body = Uint8Array> {
  /** Revision of the access rules at the time of the read, or 0 if there were none. */
  readonly accessRevision: number;
  readonly body: Body;
}

const READ_REPLY: BodyFormat<OpenedAnswer<ReadReply>> = {
  kind: FrameKind.readReply,
  encode: ({ body }) => encodeReadReply(body),
  decode: (bytes) => ({ accessRevision: 0, body: decodeReadReply(bytes) }),
};

const READ_REPLY_UNDER_RULES: BodyFormat<OpenedAnswer<ReadReply>> = {
  kind: FrameKind.readReplyUnderRules,
  encode: ({ accessRevision, body }) => encodeUnderRules(accessRevision, encodeReadReply(body)),
  decode: (bytes) => {
    const { accessRevision, body } = decodeUnderRules(bytes);
    return { accessRevision, body: decodeReadReply(body) };
  },
};

/**
 * The reply may be passed on without encoding, so its records must be copies, not views into reused
 * buffers (see `payload.ts`).
 */
export function wrapReadReply(
  frames: FrameCodec,
  accessRevision: number,
  body: ReadReply,
): Payload {
  return frames.wrap(accessRevision === 0 ? READ_REPLY : READ_REPLY_UNDER_RULES, term(0), {
    accessRevision,
    body,
  });
}

/** Undefined if the frame is refused. */
export function unwrapReadReply(
  frames: FrameCodec,
  payload: Payload,
): OpenedAnswer<ReadReply> | undefined {
  const isPlain = claimedKind(payload) === FrameKind.readReply;
  return frames.unwrap(payload, isPlain ? READ_REPLY : READ_REPLY_UNDER_RULES)?.body;
}

/**
 * Encodes the reply as a frame immediately, unlike `wrapReadReply`. Encoding copies `body`, which
 * is necessary because its buffer is reused.
 */
export function sealQueryReply(
  frames: FrameCodec,
  accessRevision: number,
  body: Uint8Array,
): Uint8Array {
  if (accessRevision === 0) return frames.seal(FrameKind.queryReply, term(0), body);
  return frames.seal(
    FrameKind.queryReplyUnderRules,
    term(0),
    encodeUnderRules(accessRevision, body),
  );
}

/** Undefined if the frame is refused. Throws `DecodeError`. */
export function openQueryReply(frames: FrameCodec, payload: Payload): OpenedAnswer | undefined {
  const frame = frames.open(payload, FrameKind.queryReply, FrameKind.queryReplyUnderRules);
  if (frame === undefined) return undefined;
  const { kind, body } = frame;
  return kind === FrameKind.queryReply ? { accessRevision: 0, body } : decodeUnderRules(body);
}

function encodeUnderRules(accessRevision: number, body: Uint8Array): Uint8Array {
  return ByteWriter.pooled(8 + body.length)
    .u64(accessRevision)
    .raw(body)
    .finish();
}

function decodeUnderRules(bytes: Uint8Array): OpenedAnswer {
  const reader = new ByteReader(bytes);
  const accessRevision = reader.u64();
  if (accessRevision === 0) throw new DecodeError('an answer under access rules that do not exist');
  return { accessRevision, body: reader.raw(reader.remaining) };
}
