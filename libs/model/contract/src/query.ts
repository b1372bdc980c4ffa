/**
 * A query reads multiple keys from a storage. The storage waits up to `waitMs` until it reaches
 * `minIndex` and `minRevision`, then returns one page from a consistent state. `state-machine`
 * defines the queries and their encoding.
 *
 *   query: u64 min index · u64 min revision · u32 wait ms · query
 *   reply: u8 status · u64 revision · result (empty unless it was served)
 */
import {
  ByteReader,
  ByteWriter,
  logIndex,
  type LogIndex,
  revision,
  type Revision,
} from '@kvstore/std';
import { decodeQuery, encodeQuery, type Query } from '@kvstore/state-machine';
import { decodeReadStatus, type ReadStatus } from './read.ts';

export interface QueryRequest {
  readonly minIndex: LogIndex;
  readonly minRevision: Revision;
  readonly waitMs: number;
  readonly query: Query;
}

export interface QueryReply {
  readonly status: ReadStatus;
  /** The store's revision at the time of the read. */
  readonly revision: Revision;
  /** The encoded result, to be passed to `decodeResult`. */
  readonly result: Uint8Array;
}

export function encodeQueryRequest(request: QueryRequest): Uint8Array {
  const query = encodeQuery(request.query);
  return ByteWriter.pooled(20 + query.length)
    .u64(request.minIndex)
    .u64(request.minRevision)
    .u32(request.waitMs)
    .raw(query)
    .finish();
}

export function decodeQueryRequest(body: Uint8Array): QueryRequest {
  const reader = new ByteReader(body);
  return {
    minIndex: logIndex(reader.u64()),
    minRevision: revision(reader.u64()),
    waitMs: reader.u32(),
    query: decodeQuery(reader.raw(reader.remaining)),
  };
}

export function encodeQueryReply(reply: QueryReply): Uint8Array {
  const writer = new ByteWriter(9 + reply.result.length);
  return beginQueryReply(writer, reply.status, reply.revision).raw(reply.result).finish();
}

/** The caller appends the result. */
export function beginQueryReply(writer: ByteWriter, status: ReadStatus, at: Revision): ByteWriter {
  return writer.u8(status).u64(at);
}

export function decodeQueryReply(body: Uint8Array): QueryReply {
  const reader = new ByteReader(body);
  return {
    status: decodeReadStatus(reader.u8()),
    revision: revision(reader.u64()),
    result: reader.raw(reader.remaining),
  };
}
