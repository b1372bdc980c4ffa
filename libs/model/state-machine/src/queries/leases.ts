/**
 * The `leases` query: lists the wide (64-bit etcd) ids of a namespace's leases, in pages. Every
 * page reads the current state.
 *
 *   query:  u8+namespace · u64 from
 *   result: u32 leases × i64 wide id · u64 next (0: last page)
 */
import { type ByteReader, type ByteWriter, decodeUtf8, encodeUtf8 } from '@kvstore/std';
import type { LeaseTable } from '../leases/lease-table.ts';
import { readWideId, writeWideId } from '../leases/wide-ids.ts';
import type { Slice } from './slice.ts';

export interface LeasesQuery {
  readonly kind: 'leases';
  readonly namespace: string;
  /** The lease's own id (not its wide id) at which the page begins: `next` of the previous page, or 0. */
  readonly from: number;
}

export interface LeasesResult {
  /** A page may be empty even if more pages follow. */
  readonly ids: readonly bigint[];
  readonly next: number | undefined;
}

export function writeLeasesQuery(writer: ByteWriter, { namespace, from }: LeasesQuery): void {
  writer.bytes8(encodeUtf8(namespace)).u64(from);
}

export function readLeasesQuery(reader: ByteReader): LeasesQuery {
  return { kind: 'leases', namespace: decodeUtf8(reader.bytes8()), from: reader.u64() };
}

export function readLeasesResult(reader: ByteReader): LeasesResult {
  return { ids: reader.list(reader.u32(), readWideId), next: reader.u64() || undefined };
}

/** Runs the query, and appends the encoded result to `writer`. `slice` is the page's work budget. */
export function runLeases(
  leases: LeaseTable,
  query: LeasesQuery,
  slice: Slice,
  writer: ByteWriter,
): void {
  const countAt = writer.length;
  // A placeholder for the count, which is filled in below.
  writer.u32(0);
  let [count, next] = [0, 0];
  for (const { id, namespace, wideId } of leases.leasesFrom(query.from)) {
    if (slice.isSpent) {
      next = id;
      break;
    }
    if (namespace === query.namespace) {
      // A lease without a wide id is listed under its own id.
      writeWideId(writer, wideId ?? BigInt(id));
      count += 1;
    }
    slice.spend(1);
    // `isSpent` stays false until progress has been recorded. So every page gets past at least one
    // lease, however small its budget.
    slice.recordProgress();
  }
  writer.patchU32(countAt, count);
  writer.u64(next);
}
