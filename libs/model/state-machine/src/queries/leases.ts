/**
 * The `leases` query: lists the wide (64-bit etcd) ids of a namespace's leases, in pages. Every
 * page reads the current state.
 */
import {
  type ByteWriter,
  constant,
  Field,
  list,
  struct,
  type ValueOf,
  zeroAsNone,
} from '@kvstore/std';
import type { LeaseTable } from '../leases/lease-table.ts';
import { WIDE_ID } from '../leases/wide-ids.ts';
import type { Slice } from './slice.ts';

export type LeasesQuery = ValueOf<typeof LEASES_QUERY>;
export const LEASES_QUERY = struct({
  kind: constant('leases'),
  namespace: Field.text8,
  /** The lease's own id (not its wide id) at which the page begins: `next` of the previous page, or 0. */
  from: Field.u64,
});

export type LeasesResult = ValueOf<typeof LEASES_RESULT>;
export const LEASES_RESULT = struct({
  /** A page may be empty even if more pages follow. */
  ids: list(Field.u32, WIDE_ID),
  /** Undefined on the last page. */
  next: zeroAsNone(Field.u64),
});

/** Runs the query, and appends the encoded result to `writer`. `slice` is the page's work budget. */
export function runLeases(
  leases: LeaseTable,
  query: LeasesQuery,
  slice: Slice,
  writer: ByteWriter,
): void {
  const ids: bigint[] = [];
  let next: number | undefined;
  for (const { id, namespace, wideId } of leases.leasesFrom(query.from)) {
    if (slice.isSpent) {
      next = id;
      break;
    }
    // A lease without a wide id is listed under its own id.
    if (namespace === query.namespace) ids.push(wideId ?? BigInt(id));
    slice.spend(1);
    // `isSpent` stays false until progress has been recorded. So every page gets past at least one
    // lease, however small its budget.
    slice.recordProgress();
  }
  LEASES_RESULT.write(writer, { ids, next });
}
