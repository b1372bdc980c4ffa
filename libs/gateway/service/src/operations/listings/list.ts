/**
 * Handles `List`, which returns one page of a range of keys. A page may require several storage
 * queries, whose answers are called parts.
 *
 * All pages of a listing must show the same state. So the cursor of the next page holds the key at
 * which to continue (`resumeAt`), and also the read point (`at`): the revision and the log time at
 * which the first page was read. The exception is an "unpinned" cursor, which has no read point,
 * and continues at the current revision.
 *
 * A request can also ask for only the number of keys (`count_only`), or for a sample (`every`).
 */
import type { ListRequest } from '@kvstore/api';
import { failure, FailureException } from '@kvstore/contract';
import { RangeItemCursor, type RangeQuery, type RangeResult } from '@kvstore/state-machine';
import { assert, phrase } from '@kvstore/std';
import type { AnswerMemory } from '../../answers/answer-memory.ts';
import { rangeFootprint } from '../../answers/footprint.ts';
import {
  decodeCursor,
  encodeCursor,
  type ListingIdentity,
  RANGE_POSITION,
  unpinCursor,
} from './cursor.ts';
import { decodeKeys } from '../entry.ts';
import { boundOf, validatedNamespace, namespaceOf, readOptionsOf, refuseField } from '../fields.ts';
import { type ListMessage, ListPage } from './list-page.ts';
import type { Handler } from '../operation.ts';
import { PageRoom } from './page-room.ts';
import { requestedReadPoint } from './read-point.ts';
import { QueryRun, rangePages } from '../query-run.ts';
import { cursorAfterPoint, splitPoints } from './split-points.ts';

/** The maximum number of entries in one storage answer. A storage may return fewer. */
const PART_ENTRIES_MAX = 1_000;
const PART_BYTES_MAX = 1024 * 1024;
/**
 * The maximum number of keys that one storage query counts. It can be high because no entries are
 * returned.
 */
const COUNTED_KEYS_MAX = 1_000_000;

export const list: Handler<'List'> = async (request, { client, memory, timeoutMs }) => {
  const query = rangeQueryOf(request);
  const queryRun = new QueryRun(client, readOptionsOf(request), timeoutMs);
  const listingIdentity = listingIdentityOf(request);
  // With `every: n`, only every n-th key is listed. These keys are the split points at which
  // parallel readers can divide the range.
  if (request.every > 0) return splitPoints(queryRun, query, request, listingIdentity, memory);
  if (request.count_only) return countOf(queryRun, query);
  const { cursor } = request;
  const room = new PageRoom(request.limit);
  if (cursor === '') return pageOf(queryRun, query, room, listingIdentity, memory);
  const { at, resumeAt } = decodeCursor(cursor, listingIdentity, RANGE_POSITION.decode);
  try {
    return await pageOf(queryRun, { ...query, at, resumeAt }, room, listingIdentity, memory);
  } catch (error) {
    // A request that names a revision cannot continue at another one, so its error gets no cursor.
    throw query.at === undefined ? withResumeCursor(error, listingIdentity, resumeAt) : error;
  }
};

/**
 * If the revision of a listing was compacted between two pages, adds a cursor to the error, so that
 * the client can continue at the current revision.
 */
function withResumeCursor(
  error: unknown,
  listingIdentity: ListingIdentity,
  resumeAt: Uint8Array,
): unknown {
  if (!(error instanceof FailureException)) return error;
  const { code, detail, extra } = error.failure;
  if (code !== 'REVISION_COMPACTED') return error;
  const next_cursor = encodeCursor(
    listingIdentity,
    RANGE_POSITION.encode({ at: undefined, resumeAt }),
  );
  const detailWithRemedy = `${detail}; next_cursor continues at the current revision`;
  return new FailureException(
    failure(code, detailWithRemedy, { extra: { ...extra, next_cursor } }),
  );
}

async function countOf(queryRun: QueryRun, query: RangeQuery): Promise<ListPage> {
  let count = 0;
  let revision = 0;
  for await (const countedPart of rangePages(queryRun, { ...query, limit: COUNTED_KEYS_MAX })) {
    count += countedPart.count;
    ({ revision } = countedPart.at);
  }
  return new ListPage(query.namespace, [], { revision, count });
}

/**
 * Reads parts until the range ends or the page is full. `room` tracks how many entries and bytes
 * the page can still take.
 */
async function pageOf(
  queryRun: QueryRun,
  query: RangeQuery,
  room: PageRoom,
  listingIdentity: ListingIdentity,
  memory: AnswerMemory,
): Promise<ListPage> {
  const parts: RangeResult[] = [];
  let { at, resumeAt } = query;
  do {
    const { limit, bytesMax } = room;
    const part: RangeResult = await queryRun.askReservingMemory(
      { ...query, at, resumeAt, limit, bytesMax },
      memory,
      rangeFootprint,
    );
    parts.push(part);
    ({ at, resumeAt } = part);
    const hasRangeEnded = resumeAt === undefined;
    if (hasRangeEnded || part.count >= limit) break;
    // A page that exceeds its caller's share of the memory might have to wait for other callers.
    if (memory.bytes > Math.max(memory.shareBytes - PART_BYTES_MAX, PART_BYTES_MAX / 2)) break;
    const items = new RangeItemCursor(part.items);
    while (items.next()) room.countEntry(items.key, items.record);
    // Skipping many deleted keys can take long. Near the deadline, return a short page instead of
    // timing out.
  } while (!room.isFull && !queryRun.isNearDeadline);
  return new ListPage(query.namespace, parts, {
    next_cursor: resumeAt && encodeCursor(listingIdentity, RANGE_POSITION.encode({ at, resumeAt })),
    revision: at.revision,
    prefixes: query.delimiter && decodeKeys(parts.flatMap(({ prefixes }) => prefixes)),
  });
}

/** Returns a function from the position of an entry in `reply` to the cursor that continues after it. */
export function entryCursors(
  request: ListRequest,
  reply: ListMessage,
): (position: number) => string {
  let storedEntries: RangeResult['entries'] | undefined;
  return (position) => {
    storedEntries ??= reply.stored?.parts.flatMap(({ entries }) => entries);
    const entry = storedEntries?.[position];
    assert(entry !== undefined, 'a listed entry must have its stored form');
    return cursorAfterKey(request, reply, entry.key);
  };
}

function cursorAfterKey(request: ListRequest, reply: ListMessage, key: Uint8Array): string {
  const { reverse, every } = request;
  const listingIdentity = listingIdentityOf(request);
  // Going forward, `resumeAt` is inclusive, so a zero byte is appended to get the next possible
  // key. In reverse order `resumeAt` is exclusive, so the key itself is used.
  const resumeAt = reverse ? key : Buffer.concat([key, Uint8Array.of(0)]);
  if (every > 0) return cursorAfterPoint(listingIdentity, every, reply, resumeAt);
  const at = reply.stored?.parts[0]?.at;
  return encodeCursor(listingIdentity, RANGE_POSITION.encode({ at, resumeAt }));
}

/**
 * Returns the request's cursor, changed so that the listing continues at the current revision
 * instead of the revision of its first page. Throws `FailureException`.
 */
export function unpinListCursor(request: ListRequest): string {
  const { cursor, every } = request;
  const listingIdentity = listingIdentityOf(request);
  // A cursor of split points is valid only for the same `every`. So append `every` to the identity,
  // as `splitPoints` does.
  return unpinCursor(cursor, every > 0 ? [...listingIdentity, every] : listingIdentity);
}

/** The requested range, without the position of the page. Throws `FailureException`. */
export function rangeQueryOf(request: ListRequest): RangeQuery {
  const { reverse, keys_only: keysOnly, count_only: countOnly } = request;
  if (countOnly && (keysOnly || request.cursor !== '')) {
    refuseField('count_only', phrase`cannot be combined with {keys_only} or {cursor}`);
  }
  const at = requestedReadPoint(request);
  return {
    kind: 'range',
    namespace: validatedNamespace(request),
    prefix: boundOf(request, 'prefix'),
    from: boundOf(request, 'start'),
    to: request.end === '' ? undefined : boundOf(request, 'end'),
    delimiter: request.delimiter === '' ? undefined : boundOf(request, 'delimiter'),
    reverse,
    give: projectionOf(request),
    limit: PART_ENTRIES_MAX,
    bytesMax: PART_BYTES_MAX,
    at,
    resumeAt: undefined,
  };
}

function projectionOf(request: ListRequest): RangeQuery['give'] {
  if (request.count_only) return 'count';
  return request.keys_only ? 'keys' : 'entries';
}

/** Returns the parameters that identify a listing. A cursor is valid only for the same parameters. */
function listingIdentityOf(request: ListRequest): ListingIdentity {
  const { prefix, start, end, delimiter, reverse, revision } = request;
  return ['list', namespaceOf(request), prefix, start, end, delimiter, reverse, revision];
}
