/**
 * A gateway's question for a member's term, with which it confirms the leader itself (ADR 56). The
 * member answers at once. The question travels on the subject `read-index`.
 *
 *   query: u8 the position of the addressee in `ADDRESSEES`
 *   reply: u64 clusterTag · u64 term · [u64 index · voters · outgoing]
 *
 * A list of nodes is `u8 count × u8+id`.
 */
import {
  ByteReader,
  ByteWriter,
  DecodeError,
  encodeName,
  logIndex,
  type LogIndex,
  type NodeId,
  term,
  type Term,
} from '@kvstore/std';
import { type BodyFormat, FrameKind } from './frame.ts';
import { readNodeId } from './propose.ts';

const ADDRESSEES = ['voter', 'leader', 'leader-of-busy-gateway'] as const;

export interface TermQuery {
  /** What the gateway takes the member for. It decides only which queries wait for each other. */
  readonly to: (typeof ADDRESSEES)[number];
}

/** A leader's commit index. It serves a read only once a quorum of these voters has confirmed the term. */
export interface UnconfirmedIndex {
  readonly index: LogIndex;
  readonly voters: readonly NodeId[];
  readonly outgoing: readonly NodeId[];
}

export interface TermReply {
  readonly clusterTag: number;
  readonly term: Term;
  /** Only from a leader that has committed an entry of this term. */
  readonly unconfirmed: UnconfirmedIndex | undefined;
}

export const TERM_QUERY: BodyFormat<TermQuery> = {
  kind: FrameKind.termQuery,
  encode: encodeTermQuery,
  decode: decodeTermQuery,
};

export const TERM_REPLY: BodyFormat<TermReply> = {
  kind: FrameKind.termReply,
  encode: encodeTermReply,
  decode: decodeTermReply,
};

export function encodeTermQuery({ to }: TermQuery): Uint8Array {
  return ByteWriter.pooled(1).u8(ADDRESSEES.indexOf(to)).finish();
}

export function decodeTermQuery(body: Uint8Array): TermQuery {
  const reader = new ByteReader(body);
  const to = ADDRESSEES[reader.u8()];
  if (to === undefined) throw new DecodeError('unknown term query');
  reader.end();
  return { to };
}

export function encodeTermReply(reply: TermReply): Uint8Array {
  const { clusterTag, unconfirmed } = reply;
  const writer = ByteWriter.pooled(96).u64(clusterTag).u64(reply.term);
  if (unconfirmed === undefined) return writer.finish();
  writer.u64(unconfirmed.index);
  for (const nodes of [unconfirmed.voters, unconfirmed.outgoing]) {
    writer.u8(nodes.length);
    for (const node of nodes) writer.bytes8(encodeName(node));
  }
  return writer.finish();
}

export function decodeTermReply(body: Uint8Array): TermReply {
  const reader = new ByteReader(body);
  const reply = {
    clusterTag: reader.u64(),
    term: term(reader.u64()),
    unconfirmed: reader.remaining === 0 ? undefined : readUnconfirmedIndex(reader),
  };
  reader.end();
  return reply;
}

function readUnconfirmedIndex(reader: ByteReader): UnconfirmedIndex {
  return {
    index: logIndex(reader.u64()),
    voters: reader.list(reader.u8(), readNodeId),
    outgoing: reader.list(reader.u8(), readNodeId),
  };
}
