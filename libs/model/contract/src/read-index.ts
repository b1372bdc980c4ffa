/** The ReadIndex request from a gateway to the leader, and its reply. The term is in the frame header. */
import {
  ByteReader,
  ByteWriter,
  DecodeError,
  encodeUtf8,
  logIndex,
  type LogIndex,
  type NodeId,
} from '@kvstore/std';
import { readOptionalNodeId } from './propose.ts';

export interface ReadIndexRequest {
  /**
   * True if the gateway serves many concurrent reads, and so will ask again soon. Busy threads of a
   * gateway share their requests.
   */
  readonly isBusy: boolean;
}

export type ReadIndexReply =
  /** Everything acknowledged before the request was sent is at or below `index`. */
  | { readonly kind: 'granted'; readonly index: LogIndex }
  | { readonly kind: 'not-leader'; readonly leader: NodeId | undefined }
  | { readonly kind: 'overloaded' };

const EMPTY = new Uint8Array(0);
const BUSY = Uint8Array.of(1);

export function encodeReadIndexRequest({ isBusy }: ReadIndexRequest): Uint8Array {
  return isBusy ? BUSY : EMPTY;
}

export function decodeReadIndexRequest(body: Uint8Array): ReadIndexRequest {
  if (body.length === 0) return { isBusy: false };
  if (body.length === 1 && body[0] === BUSY[0]) return { isBusy: true };
  throw new DecodeError('unknown read-index request');
}

export function encodeReadIndexReply(reply: ReadIndexReply): Uint8Array {
  const writer = ByteWriter.pooled(48);
  if (reply.kind === 'granted') return writer.u8(1).u64(reply.index).finish();
  if (reply.kind === 'not-leader') {
    return writer
      .u8(2)
      .bytes8(encodeUtf8(reply.leader ?? ''))
      .finish();
  }
  return writer.u8(3).finish();
}

export function decodeReadIndexReply(body: Uint8Array): ReadIndexReply {
  const reader = new ByteReader(body);
  const reply = decodeReply(reader);
  reader.end();
  return reply;
}

function decodeReply(reader: ByteReader): ReadIndexReply {
  const kind = reader.u8();
  if (kind === 1) return { kind: 'granted', index: logIndex(reader.u64()) };
  if (kind === 2) return { kind: 'not-leader', leader: readOptionalNodeId(reader) };
  if (kind === 3) return { kind: 'overloaded' };
  throw new DecodeError('unknown read-index reply');
}
