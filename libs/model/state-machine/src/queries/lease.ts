/**
 * The `lease` query: returns a lease and a page of its keys. A wide id is a 64-bit lease id of
 * etcd's API.
 *
 * Below, `·` means "followed by", and `u8+x` is a u8 length followed by the bytes of x.
 *
 *   query:            u8+namespace · u64 lease · u16+from
 *   query, wide id:   u8+namespace · i64 lease · u8 withoutKeys · u16+from
 *   result, no lease: u8 0
 *   result:           u8 1 · u64 ttlMs · u64 endsAt · total key count and owner (`writeKeysAndOwner`)
 *                     · u32 n · n times u16+key · u16+next (empty on the last page)
 */
import {
  type ByteReader,
  type ByteWriter,
  decodeUtf8,
  encodeUtf8,
  logTimeMs,
  type LogTimeMs,
} from '@kvstore/std';
import { isKey, isNamespace } from '../command-validity.ts';
import { type LeaseTable, readKeysAndOwner, writeKeysAndOwner } from '../leases/lease-table.ts';
import { decodeIdentity } from '../keys/ordered-keys.ts';
import { type LeaseId, readWideId, writeWideId } from '../leases/wide-ids.ts';
import { RESULT_BYTES_MAX } from './result.ts';

export interface LeaseQuery {
  readonly kind: 'lease';
  readonly namespace: string;
  readonly lease: LeaseId;
  /** If true, the result has only the number of keys. Applies only to queries with a wide id. */
  readonly withoutKeys?: boolean;
  /** The first key of this page: the previous page's `next`, or empty for the first page. */
  readonly from: Uint8Array;
  /** A lease is always read in its current state. */
  readonly at?: undefined;
}

/** `lease` is undefined if there is no such lease in the namespace. */
export interface LeaseResult {
  readonly lease: FoundLease | undefined;
}

export interface FoundLease {
  readonly ttlMs: number;
  /** When the lease expires unless it is extended. */
  readonly endsAt: LogTimeMs;
  /** The total number of keys of the lease. */
  readonly count: number;
  /** One page of the lease's keys, in order. */
  readonly keys: readonly Uint8Array[];
  /** First key of the next page. Undefined on the last page. */
  readonly next: Uint8Array | undefined;
  /** The principal that granted the lease. Undefined if it was imported, or granted below feature level 8. */
  readonly owner: string | undefined;
}

const PAGE_KEYS_MAX = 10_000;
const NONE: Uint8Array = new Uint8Array(0);

export function writeLeaseQuery(writer: ByteWriter, query: LeaseQuery): void {
  const { namespace, lease, from, withoutKeys } = query;
  writer.bytes8(encodeUtf8(namespace));
  // An ordinary id is a number, and a wide id is a bigint.
  if (typeof lease === 'number') writer.u64(lease);
  else writeWideId(writer, lease).u8(withoutKeys === true ? 1 : 0);
  writer.bytes16(from);
}

export function readLeaseQuery(reader: ByteReader, isWide: boolean): LeaseQuery {
  const namespace = decodeUtf8(reader.bytes8());
  const asked = isWide
    ? { lease: readWideId(reader), withoutKeys: reader.flag() }
    : { lease: reader.u64() };
  return { kind: 'lease', namespace, ...asked, from: reader.bytes16() };
}

export function readLeaseResult(reader: ByteReader): LeaseResult {
  if (!reader.flag()) return { lease: undefined };
  const ttlMs = reader.u64();
  const endsAt = logTimeMs(reader.u64());
  const { keys: count, owner } = readKeysAndOwner(reader);
  const keys = reader.list(reader.u32(), () => reader.bytes16());
  const nextKey = reader.bytes16();
  const next = nextKey.length === 0 ? undefined : nextKey;
  return { lease: { ttlMs, endsAt, count, keys, next, owner } };
}

/** Runs the query, and appends the encoded result to `writer`. */
export function runLease(leases: LeaseTable, query: LeaseQuery, writer: ByteWriter): void {
  const lease = isNamespace(query.namespace)
    ? leases.findIn(query.namespace, query.lease)
    : undefined;
  if (lease === undefined) {
    writer.u8(0);
    return;
  }
  writer.u8(1).u64(lease.ttlMs).u64(leases.expiryOf(lease));
  writeKeysAndOwner(writer, lease);
  const countAt = writer.length;
  // A placeholder for the number of keys in this page, which is filled in below.
  writer.u32(0);
  let count = 0;
  let next: Uint8Array = NONE;
  const from = isKey(query.from) ? query.from : undefined;
  for (const identity of query.withoutKeys === true ? [] : leases.keyIdentitiesOf(lease, from)) {
    const { key } = decodeIdentity(identity);
    if (count === PAGE_KEYS_MAX || writer.length + key.length > RESULT_BYTES_MAX) {
      next = key;
      break;
    }
    writer.bytes16(key);
    count += 1;
  }
  writer.patchU32(countAt, count);
  writer.bytes16(next);
}
