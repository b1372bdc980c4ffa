/**
 * The messages with which storages compare their data. A slice is a run of key-value pairs that
 * starts at the key `from`. A storage asks the others for the checksum (sum) of one slice at one
 * revision. If the sums differ, it tells them to check their own data. Sent only when the feature
 * level of the state is 5 or higher.
 *
 * What a sum covers is defined in `state-machine`.
 */
import { checked, Field, union, type ValueOf, variant } from '@kvstore/std';

/** Limits the size of a slice, because its checksum is computed on the thread that applies entries. */
const PAIRS_MAX = 100_000;
const BYTES_MAX = 16 * 1024 * 1024;

export type CompareRequest = ValueOf<typeof REQUEST>;
export type SumRequest = Extract<CompareRequest, { kind: 'sum' }>;
const REQUEST = union('unknown comparison', {
  /**
   * Asks for the checksum of the slice at `from`. The sum covers the revisions from `oldest` to
   * `revision` (`SumPoint`). `pairs` and `bytes` limit the slice's size (`SumLimits`).
   */
  sum: variant(1, {
    clusterTag: Field.u64,
    /**
     * The answering storage must have applied the log at least up to this index. If the slice lies
     * in a part of the state that keeps no history, the storage must be at exactly this index,
     * because it cannot read that part as it was earlier.
     */
    index: Field.logIndex,
    revision: Field.revision,
    oldest: Field.revision,
    pairs: Field.u32,
    bytes: Field.u32,
    from: Field.bytes16,
  }),
  /**
   * Announces that the slice at `from` differs between storages, so that each checks whether its
   * own copy is wrong. Gets no reply.
   */
  look: variant(2, {
    clusterTag: Field.u64,
    /** The revision at which the slice differed. */
    revision: Field.revision,
    from: Field.bytes16,
  }),
});

export type CompareReply = ValueOf<typeof REPLY>;
const REPLY = union('unknown reply to a comparison', {
  sum: variant(1, { pairs: Field.u32, hash: Field.u32 }),
  /**
   * This storage is not serving, or is behind or past the requested point. That says nothing about
   * its data.
   */
  unavailable: variant(2, {}),
  /**
   * This storage stopped serving `sinceMs` ago, because a comparison found no majority of storages
   * with the same data.
   */
  'no-majority': variant(3, { sinceMs: Field.u64 }),
});

export const encodeCompareRequest = REQUEST.encode;
/** The returned `from` is a view into the body. */
export const decodeCompareRequest = checked(REQUEST, invalidReason).decode;
export const { encode: encodeCompareReply, decode: decodeCompareReply } = REPLY;

function invalidReason(request: CompareRequest): string | undefined {
  if (request.kind !== 'sum') return undefined;
  if (request.pairs > PAIRS_MAX || request.bytes > BYTES_MAX) return 'the slice is too large';
  return request.oldest > request.revision ? "the checksum's revision range is empty" : undefined;
}
