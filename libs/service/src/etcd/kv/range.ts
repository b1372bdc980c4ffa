/** etcd's Range: what to read for it, and its filters, order and limit. */
import { compareBytes } from '@kvstore/std';
import { EtcdErrors, raise } from '../errors.ts';
import {
  type RangeRequest,
  type RangeResponse,
  type ResponseHeader,
  SortOrder,
  SortTarget,
} from '../messages.ts';
import type { Reads, Row, Scan, Scanned } from './reads.ts';
import { byKey, NO_BYTES } from './span.ts';

type Order = (a: Row, b: Row) => number;

const ORDERS: Readonly<Record<number, Order>> = {
  [SortTarget.KEY]: byKey,
  [SortTarget.VERSION]: (a, b) => a.version - b.version,
  [SortTarget.CREATE]: (a, b) => a.create_revision - b.create_revision,
  [SortTarget.MOD]: (a, b) => a.mod_revision - b.mod_revision,
  [SortTarget.VALUE]: (a, b) => compareBytes(a.value, b.value),
};

/** Throws `FailureException`. */
export function checkRange({ key, sort_order: order, sort_target: target }: RangeRequest): void {
  if (key.length === 0) raise(EtcdErrors.emptyKey);
  if (order < 0 || order > SortOrder.DESCEND || !(target in ORDERS)) raise(EtcdErrors.invalidSort);
}

export function scanOf(request: RangeRequest): Scan {
  const { sort_order: order, sort_target: target } = request;
  if (request.count_only) return { give: 'count', reverse: false, limit: 0 };
  const give = request.keys_only && target !== SortTarget.VALUE ? 'attributes' : 'entries';
  const limit = hasFilter(request) ? Infinity : limitOf(request);
  if (target === SortTarget.KEY) return { give, reverse: order === SortOrder.DESCEND, limit };
  // With a target but no order, etcd sorts only the first keys: one more than the limit.
  return { give, reverse: false, limit: order === SortOrder.NONE ? limit + 1 : Infinity };
}

/** `scanned` was read by `scanOf(request)`. Of the values in chunks, it reads those that are needed. */
export async function rangeResponse(
  request: RangeRequest,
  scanned: Scanned,
  header: ResponseHeader,
  reads: Reads,
): Promise<RangeResponse> {
  const { rows, count } = scanned;
  if (!rows.some((row) => row.chunked)) return selection(request, scanned, header);
  if (request.sort_target === SortTarget.VALUE)
    return selection(request, { rows: await reads.whole(rows), count }, header);
  const response = selection(request, scanned, header);
  return request.keys_only ? response : { ...response, kvs: await reads.whole(response.kvs ?? []) };
}

/** Keys that sort as equal stay in ascending order. */
export function selection(
  request: RangeRequest,
  { rows, count }: Scanned,
  header: ResponseHeader,
): RangeResponse {
  if (request.count_only) return { header, kvs: undefined, more: false, count };
  const { sort_order: order, sort_target: target } = request;
  const limit = limitOf(request);
  let kvs = hasFilter(request) ? rows.filter((row) => passes(request, row)) : rows;
  const more = (kvs === rows ? count : kvs.length) > limit;
  if (target !== SortTarget.KEY) {
    const ascending = ORDERS[target] as Order;
    kvs = kvs.toSorted(order === SortOrder.DESCEND ? (a, b) => ascending(b, a) : ascending);
  }
  if (kvs.length > limit) kvs = kvs.slice(0, limit);
  if (request.keys_only) kvs = kvs.map((row) => ({ ...row, value: NO_BYTES }));
  return { header, kvs, more, count };
}

/** Drops the rows of a response that was encoded, for the reason of `RangeResult.release`. */
export function releaseRows({ kvs }: RangeResponse): void {
  if (kvs !== undefined) (kvs as Row[]).length = 0;
}

function limitOf({ limit }: RangeRequest): number {
  return limit > 0 ? limit : Infinity;
}

function hasFilter(request: RangeRequest): boolean {
  const { min_mod_revision, max_mod_revision, min_create_revision, max_create_revision } = request;
  return (min_mod_revision || max_mod_revision || min_create_revision || max_create_revision) !== 0;
}

function passes(request: RangeRequest, row: Row): boolean {
  return (
    row.mod_revision >= request.min_mod_revision &&
    row.mod_revision <= (request.max_mod_revision || Infinity) &&
    row.create_revision >= request.min_create_revision &&
    row.create_revision <= (request.max_create_revision || Infinity)
  );
}
