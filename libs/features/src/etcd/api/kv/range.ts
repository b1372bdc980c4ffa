/**
 * etcd's Range: chooses what to scan, then applies the request's filters, order and limit. A scan
 * for 'attributes' reads keys without their values.
 *
 * A result that is too large for memory is "paged". gRPC sends the size of a message first, so the
 * rows of such a result are read twice: once to measure them, and again while they are sent.
 *
 * `readRange` first tries to scan the range into memory:
 *   - A small range goes to `rangeResponse`. That may still page the result, for example because of
 *     large values, whose chunks a scan does not read.
 *   - A large range goes to the `largeBy…` function for its sort target, and is paged. The
 *     exception is a sort by value, which first tries again in memory, under a separate size limit.
 */
import { FailureException } from '@kvstore/contract';
import type { ReadPoint } from '@kvstore/state-machine';
import { compareBytes } from '@kvstore/std';
import { EtcdErrors } from '../errors.ts';
import {
  type RangeRequest,
  type RangeResponse,
  type ResponseHeader,
  SortOrder,
  SortTarget,
} from '../messages.ts';
import type { MaybePaged } from '../paged-rows.ts';
import type { RequestReader, Row, ScanOptions, ScanResult } from './reads.ts';
import { byKey, NO_BYTES, spanOf } from './span.ts';
import { RANK_BYTES, sortedByValue } from './value-order.ts';

type Comparator = (a: Row, b: Row) => number;

const COMPARATORS: Readonly<Record<number, Comparator>> = {
  [SortTarget.KEY]: byKey,
  [SortTarget.VERSION]: (a, b) => a.version - b.version,
  [SortTarget.CREATE]: (a, b) => a.create_revision - b.create_revision,
  [SortTarget.MOD]: (a, b) => a.mod_revision - b.mod_revision,
  [SortTarget.VALUE]: (a, b) => compareBytes(a.value, b.value),
};

/** Throws `FailureException`. */
export function checkRange({ key, sort_order: order, sort_target: target }: RangeRequest): void {
  if (key.length === 0) throw new FailureException(EtcdErrors.emptyKey);
  if (order < 0 || order > SortOrder.DESCEND || !(target in COMPARATORS))
    throw new FailureException(EtcdErrors.invalidSort);
}

export function scanOf(request: RangeRequest): ScanOptions {
  const { sort_order: order, sort_target: target } = request;
  if (request.count_only) return { give: 'count', reverse: false, limit: 0 };
  const give = request.keys_only && target !== SortTarget.VALUE ? 'attributes' : 'entries';
  // Filters are applied after the scan, so a filtered scan cannot stop at the limit.
  const limit = hasFilter(request) ? Infinity : limitOf(request);
  if (target === SortTarget.KEY) return { give, reverse: order === SortOrder.DESCEND, limit };
  // With a sort target but no sort order, etcd reads only the first `limit + 1` keys and sorts
  // those. This scan does the same.
  return { give, reverse: false, limit: order === SortOrder.NONE ? limit + 1 : Infinity };
}

/** Reads the current revision if `readPoint` is undefined. `headerOf` is called after the first read. */
export async function readRange(
  request: RangeRequest,
  readPoint: ReadPoint | undefined,
  headerOf: () => ResponseHeader,
  reads: RequestReader,
): Promise<RangeResponse & MaybePaged> {
  const span = spanOf(request);
  const scan = scanOf(request);
  const rowsOrReadPoint = await reads.scanIfSmall(span, readPoint, scan);
  const header = headerOf();
  // A large range comes back as a `ReadPoint`: the point in history at which all its pages are
  // then read.
  if ('rows' in rowsOrReadPoint) return rangeResponse(request, rowsOrReadPoint, header, reads);
  // A span without an end is a single key, which needs no sorting.
  const isInKeyOrder = request.sort_target === SortTarget.KEY || span.end === undefined;
  const pageReadPoint = rowsOrReadPoint;
  return reads.runSerially(() => {
    if (isInKeyOrder) return largeByKey(request, pageReadPoint, header, reads);
    if (request.sort_target === SortTarget.VALUE)
      return largeByValue(request, pageReadPoint, header, reads);
    return largeByAttribute(request, pageReadPoint, header, reads);
  });
}

/** Serves a large range in key order. The scan has that order already, so its pages are streamed. */
async function largeByKey(
  request: RangeRequest,
  readPoint: ReadPoint,
  header: ResponseHeader,
  reads: RequestReader,
): Promise<RangeResponse & MaybePaged> {
  const limit = limitOf(request);
  let count = 0;
  let matchCount = 0;
  // The generator runs twice, to measure and to send, so it resets the counters. `count` is the
  // number of keys in the range, and `matchCount` the number of rows that match the filters.
  const paged = await reads.measurePagedRows(async function* () {
    count = 0;
    matchCount = 0;
    for await (const page of reads.pages(spanOf(request), readPoint, scanOf(request))) {
      const matching = page.rows.filter((row) => matchesFilters(request, row));
      const rows = matching.slice(0, Math.max(0, limit - matchCount));
      count += page.count;
      matchCount += matching.length;
      yield request.keys_only ? rows.map(withoutValue) : rows;
      // Empty the arrays, so that the rows can be garbage collected. Reading the next page may have
      // to wait for memory.
      matching.length = rows.length = 0;
    }
  });
  return { header, paged, more: hasMore(request, matchCount, count), count };
}

/**
 * Serves a large range that is sorted by version or revision. Sorts the keys in memory without
 * their values, and then reads the values in that order.
 */
async function largeByAttribute(
  request: RangeRequest,
  readPoint: ReadPoint,
  header: ResponseHeader,
  reads: RequestReader,
): Promise<RangeResponse & MaybePaged> {
  const keyRows = await reads.scan(spanOf(request), readPoint, {
    ...scanOf(request),
    give: 'attributes',
  });
  const { kvs = [], more, count } = selectRows(request, keyRows, header);
  const paged = await reads.measurePagedRows(() =>
    request.keys_only ? [kvs] : reads.readKeysInBatches(kvs, readPoint),
  );
  return { header, paged, more, count };
}

/**
 * Serves a large range that is sorted by value. Sorts the values in memory if they fit. Otherwise
 * keeps only the keys in memory, and streams the values to sort them.
 */
async function largeByValue(
  request: RangeRequest,
  readPoint: ReadPoint,
  header: ResponseHeader,
  reads: RequestReader,
): Promise<RangeResponse & MaybePaged> {
  const [span, scan] = [spanOf(request), scanOf(request)];
  const rowsOrReadPoint = await reads.scanIfSmall(span, readPoint, scan, reads.sortedBytesMax);
  if ('rows' in rowsOrReadPoint) return rangeResponse(request, rowsOrReadPoint, header, reads);
  const { rows, count } = await reads.scan(span, readPoint, { ...scan, give: 'attributes' });
  const matching = rows.filter((row) => matchesFilters(request, row));
  await reads.reserve(matching.length * RANK_BYTES);
  async function* valuesOf(keyRows: readonly Row[]): AsyncGenerator<Uint8Array> {
    for await (const batch of reads.readKeysInBatches(keyRows, readPoint)) {
      for await (const { value } of reads.eachWithValue(batch)) yield value;
    }
  }
  const direction = request.sort_order === SortOrder.DESCEND ? -1 : 1;
  const limit = limitOf(request);
  const kvs = (await sortedByValue(matching, valuesOf, direction)).slice(0, limit);
  const paged = await reads.measurePagedRows(() =>
    request.keys_only ? [kvs.map(withoutValue)] : reads.readKeysInBatches(kvs, readPoint),
  );
  return { header, paged, more: hasMore(request, matching.length, count), count };
}

/**
 * Builds the response from rows in memory, which were read by `scanOf(request)`. A large value is
 * stored in chunks, which the scan has not read. `withFullValues` reads them.
 */
export async function rangeResponse(
  request: RangeRequest,
  scanned: ScanResult,
  header: ResponseHeader,
  reads: RequestReader,
): Promise<RangeResponse & MaybePaged> {
  const { rows, count } = scanned;
  const hasChunks = rows.some((row) => row.chunked);
  // Sorting by value needs the chunks of all rows. Otherwise those of the selected rows are enough.
  const sortsByChunkedValues = hasChunks && request.sort_target === SortTarget.VALUE;
  const sortable = sortsByChunkedValues
    ? { rows: await reads.withFullValues(rows), count }
    : scanned;
  const response = selectRows(request, sortable, header);
  const { kvs } = response;
  if (kvs === undefined || kvs.length === 0) return response;
  // If the selected rows turn out too large, the response is paged after all.
  const isAdmitted = reads.tryAdmitUnpaged(kvs);
  if (!isAdmitted)
    return { ...response, kvs: undefined, paged: await reads.measurePagedRows(() => [kvs]) };
  return hasChunks ? { ...response, kvs: await reads.withFullValues(kvs) } : response;
}

/** Applies the filters, the order and the limit. Keys that sort as equal stay in ascending order. */
export function selectRows(
  request: RangeRequest,
  { rows, count }: ScanResult,
  header: ResponseHeader,
): RangeResponse {
  if (request.count_only) return { header, kvs: undefined, more: false, count };
  const { sort_order: order, sort_target: target } = request;
  const limit = limitOf(request);
  const isFiltered = hasFilter(request);
  let kvs = isFiltered ? rows.filter((row) => matchesFilters(request, row)) : rows;
  const more = hasMore(request, kvs.length, count);
  if (target !== SortTarget.KEY) {
    const ascending = COMPARATORS[target] as Comparator;
    kvs = kvs.toSorted(order === SortOrder.DESCEND ? (a, b) => ascending(b, a) : ascending);
  }
  if (kvs.length > limit) kvs = kvs.slice(0, limit);
  if (request.keys_only) kvs = kvs.map(withoutValue);
  return { header, kvs, more, count };
}

/**
 * Drops the rows of a response once it is encoded. If a request has waited long, V8 has moved its
 * objects to the old generation, which only a full garbage collection frees. Until then, those
 * objects would keep the rows alive, even after the request has ended (see `RangeResult.release`).
 */
export function releaseRows({ kvs }: RangeResponse): void {
  if (kvs !== undefined) (kvs as Row[]).length = 0;
}

function withoutValue(row: Row): Row {
  return { ...row, value: NO_BYTES, chunked: undefined };
}

function limitOf({ limit }: RangeRequest): number {
  return limit > 0 ? limit : Infinity;
}

/** Whether the limit has cut the result short. */
function hasMore(request: RangeRequest, matchingRows: number, keysInRange: number): boolean {
  // Without a filter, the scan may have stopped at the limit, so its rows do not tell.
  return (hasFilter(request) ? matchingRows : keysInRange) > limitOf(request);
}

function hasFilter(request: RangeRequest): boolean {
  const { min_mod_revision, max_mod_revision, min_create_revision, max_create_revision } = request;
  return (min_mod_revision || max_mod_revision || min_create_revision || max_create_revision) !== 0;
}

function matchesFilters(request: RangeRequest, row: Row): boolean {
  return (
    row.mod_revision >= request.min_mod_revision &&
    row.mod_revision <= (request.max_mod_revision || Infinity) &&
    row.create_revision >= request.min_create_revision &&
    row.create_revision <= (request.max_create_revision || Infinity)
  );
}
