/**
 * Answers of storages to reads. While the store has access rules, an answer names their revision in
 * front of its body: the gateway has to know these rules before it passes on what it has read. A
 * gateway that knows no access rules does not know these frames either, and so gets no answer.
 *
 *   u64 revision of the access rules · body of the plain answer
 */
import { ByteReader, ByteWriter, DecodeError, term } from '@kvstore/std';
import { type FrameCodec, FrameKind } from './frame.ts';
import type { Payload } from './payload.ts';

const UNDER_RULES = {
  [FrameKind.readReply]: FrameKind.readReplyUnderRules,
  [FrameKind.queryReply]: FrameKind.queryReplyUnderRules,
} as const;

type PlainAnswer = keyof typeof UNDER_RULES;

export interface OpenedAnswer {
  /** Revision of the access rules when it was read. 0: there were none. */
  readonly access: number;
  /** A view. */
  readonly body: Uint8Array;
}

export function sealAnswer(
  frames: FrameCodec,
  kind: PlainAnswer,
  access: number,
  body: Uint8Array,
): Uint8Array {
  if (access === 0) return frames.seal(kind, term(0), body);
  const whole = ByteWriter.pooled(8 + body.length)
    .u64(access)
    .raw(body)
    .finish();
  return frames.seal(UNDER_RULES[kind], term(0), whole);
}

/** Undefined if the frame is refused. */
export function openAnswer(
  frames: FrameCodec,
  kind: PlainAnswer,
  payload: Payload,
): OpenedAnswer | undefined {
  const frame = frames.open(payload, kind, UNDER_RULES[kind]);
  if (frame === undefined) return undefined;
  if (frame.kind === kind) return { access: 0, body: frame.body };
  const reader = new ByteReader(frame.body);
  const access = reader.u64();
  if (access === 0) throw new DecodeError('an answer under access rules that do not exist');
  return { access, body: reader.raw(reader.remaining) };
}
