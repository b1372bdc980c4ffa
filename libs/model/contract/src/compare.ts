/**
 * The messages with which storages compare their data. A slice is a run of key-value pairs that
 * starts at the key `from`. A storage asks the others for the checksum (sum) of one slice at one
 * revision. If the sums differ, it tells them to check their own data. Sent only when the feature
 * level of the state is 5 or higher.
 *
 * Requests
 *   sum          u8 1 · u64 cluster tag · u64 index · u64 revision · u64 oldest revision
 *                · u32 pairs · u32 bytes · u16+from
 *   look         u8 2 · u64 cluster tag · u64 revision · u16+from
 *
 * `look` means "check your data", and gets no reply. Replies to `sum`:
 *   sum          u8 1 · u32 pairs · u32 hash
 *   unavailable  u8 2
 *   no-majority  u8 3 · u64 ms since
 *
 * What a sum covers is defined in `state-machine`.
 */
import {
  ByteReader,
  ByteWriter,
  DecodeError,
  logIndex,
  type LogIndex,
  revision,
  type Revision,
} from '@kvstore/std';
import type { SumLimits, SumPoint } from '@kvstore/state-machine';

/**
 * Asks for the checksum of the slice at `from`. The sum covers the revisions from `oldest` to
 * `revision` (`SumPoint`). `pairs` and `bytes` limit the slice's size (`SumLimits`).
 */
export interface SumRequest extends SumPoint, SumLimits {
  readonly kind: 'sum';
  readonly clusterTag: number;
  /**
   * The answering storage must have applied the log at least up to this index. If the slice lies in
   * a part of the state that keeps no history, the storage must be at exactly this index, because
   * it cannot read that part as it was earlier.
   */
  readonly index: LogIndex;
  readonly from: Uint8Array;
}

/**
 * Announces that the slice at `from` differs between storages, so that each checks whether its own
 * copy is wrong.
 */
export interface SelfCheckRequest {
  readonly kind: 'look';
  readonly clusterTag: number;
  /** The revision at which the slice differed. */
  readonly revision: Revision;
  readonly from: Uint8Array;
}

export type CompareRequest = SumRequest | SelfCheckRequest;

export type CompareReply =
  | { readonly kind: 'sum'; readonly pairs: number; readonly hash: number }
  /**
   * This storage is not serving, or is behind or past the requested point. That says nothing about
   * its data.
   */
  | { readonly kind: 'unavailable' }
  /**
   * This storage stopped serving `sinceMs` ago, because a comparison found no majority of storages
   * with the same data.
   */
  | { readonly kind: 'no-majority'; readonly sinceMs: number };

/** Limits the size of a slice, because its checksum is computed on the thread that applies entries. */
const PAIRS_MAX = 100_000;
const BYTES_MAX = 16 * 1024 * 1024;

const RequestKind = { sum: 1, look: 2 } as const;
const ReplyKind = { sum: 1, unavailable: 2, noMajority: 3 } as const;

export function encodeCompareRequest(request: CompareRequest): Uint8Array {
  // The fixed fields of a `sum` request, the larger of the two kinds, take 43 bytes.
  const writer = new ByteWriter(43 + request.from.length);
  if (request.kind === 'look') {
    return writer
      .u8(RequestKind.look)
      .u64(request.clusterTag)
      .u64(request.revision)
      .bytes16(request.from)
      .finish();
  }
  return writer
    .u8(RequestKind.sum)
    .u64(request.clusterTag)
    .u64(request.index)
    .u64(request.revision)
    .u64(request.oldest)
    .u32(request.pairs)
    .u32(request.bytes)
    .bytes16(request.from)
    .finish();
}

/** The returned `from` is a view into `body`. */
export function decodeCompareRequest(body: Uint8Array): CompareRequest {
  const reader = new ByteReader(body);
  const request = readRequest(reader);
  reader.end();
  return request;
}

function readRequest(reader: ByteReader): CompareRequest {
  const kind = reader.u8();
  const clusterTag = reader.u64();
  if (kind === RequestKind.look) {
    return { kind: 'look', clusterTag, revision: revision(reader.u64()), from: reader.bytes16() };
  }
  if (kind !== RequestKind.sum) throw new DecodeError('unknown comparison');
  const request = {
    kind: 'sum',
    clusterTag,
    index: logIndex(reader.u64()),
    revision: revision(reader.u64()),
    oldest: revision(reader.u64()),
    pairs: reader.u32(),
    bytes: reader.u32(),
    from: reader.bytes16(),
  } as const;
  const { pairs, bytes, oldest } = request;
  if (pairs > PAIRS_MAX || bytes > BYTES_MAX) throw new DecodeError('the slice is too large');
  if (oldest > request.revision) throw new DecodeError("the checksum's revision range is empty");
  return request;
}

export function encodeCompareReply(reply: CompareReply): Uint8Array {
  if (reply.kind === 'unavailable') return Uint8Array.of(ReplyKind.unavailable);
  if (reply.kind === 'no-majority')
    return new ByteWriter(9).u8(ReplyKind.noMajority).u64(reply.sinceMs).finish();
  return new ByteWriter(9).u8(ReplyKind.sum).u32(reply.pairs).u32(reply.hash).finish();
}

export function decodeCompareReply(body: Uint8Array): CompareReply {
  const reader = new ByteReader(body);
  const reply = readReply(reader);
  reader.end();
  return reply;
}

function readReply(reader: ByteReader): CompareReply {
  switch (reader.u8()) {
    case ReplyKind.sum:
      return { kind: 'sum', pairs: reader.u32(), hash: reader.u32() };
    case ReplyKind.unavailable:
      return { kind: 'unavailable' };
    case ReplyKind.noMajority:
      return { kind: 'no-majority', sinceMs: reader.u64() };
    default:
      throw new DecodeError('unknown reply to a comparison');
  }
}
