/**
 * `List` with `every`: the keys that split a range into parts of `every` keys each, for parallel
 * readers. This needs only range queries, so storages of any version can answer.
 *
 * Invariant: all pages read the same revision, unless the cursor is unpinned (`unpinListCursor`).
 * Together they contain the keys at positions 0, N, 2N … (N = `every`), wherever the page breaks
 * fall. Keys that are not UTF-8 are left out: no request can name them as the bound of a part.
 */
import { isUtf8 } from 'node:buffer';
import type { ListRequest, ReplyOf } from '@kvstore/api';
import type { RangeQuery, RangeResult } from '@kvstore/state-machine';
import { Field, phrase, type Revision, struct } from '@kvstore/std';
import type { AnswerMemory } from '../../answers/answer-memory.ts';
import { rangeFootprint } from '../../answers/footprint.ts';
import {
  decodeCursor,
  encodeCursor,
  type ListingIdentity,
  OPTIONAL_CURSOR_POINT,
} from './cursor.ts';
import { refuseField } from '../fields.ts';
import { ListPage } from './list-page.ts';
import { PageRoom } from './page-room.ts';
import type { QueryRun } from '../query-run.ts';

/** What a cursor holds. */
const POSITION = struct({
  at: OPTIONAL_CURSOR_POINT,
  /** The number of keys to skip from `resumeAt` to reach the next split point. */
  skip: Field.u32,
  resumeAt: Field.bytes16,
});

/**
 * Returns one page of split points. `baseListing` has the request's parameters other than `every`.
 * A cursor is valid only for the same parameters and the same `every`. Throws `FailureException`.
 */
export async function splitPoints(
  run: QueryRun,
  query: RangeQuery,
  { every, cursor, limit }: ListRequest,
  baseListing: ListingIdentity,
  memory: AnswerMemory,
): Promise<ListPage> {
  if (query.give !== 'keys') refuseField('every', phrase`needs {keys_only}`);
  if (query.delimiter !== undefined) refuseField('every', 'cannot be combined with delimiter');
  const listing = [...baseListing, every];
  // A page is limited in entries and in bytes. The byte limit can be ignored here: a page has at
  // most a thousand keys and no values, which always fit.
  const { limit: pointsMax } = new PageRoom(limit);
  // Each of these results holds exactly one key.
  const pointResults: RangeResult[] = [];
  const start =
    cursor === '' ? { ...query, skip: 0 } : decodeCursor(cursor, listing, POSITION.decode);
  let { at: readPoint, skip: keysToSkip, resumeAt } = start;
  do {
    // While keys remain to be skipped, the query reads up to that many, and they are discarded.
    // When none remain, the query reads a single key: the next split point.
    const isAtSplitPoint: boolean = keysToSkip === 0;
    const next = { ...query, at: readPoint, resumeAt, limit: isAtSplitPoint ? 1 : keysToSkip };
    const result: RangeResult = await (isAtSplitPoint
      ? run.askReservingMemory(next, memory, rangeFootprint)
      : run.ask(next));
    ({ at: readPoint, resumeAt } = result);
    if (isAtSplitPoint && result.count > 0) {
      if (result.entries.every(({ key }) => isUtf8(key))) pointResults.push(result);
      // The key just read is the first of its part. Skip the rest of that part.
      keysToSkip = every - result.count;
    } else {
      keysToSkip -= result.count;
    }
  } while (resumeAt !== undefined && pointResults.length < pointsMax && !run.isNearDeadline);
  return new ListPage(
    query.namespace,
    pointResults,
    {
      next_cursor:
        resumeAt &&
        encodeCursor(listing, POSITION.encode({ at: readPoint, skip: keysToSkip, resumeAt })),
      revision: readPoint.revision,
    },
    readPoint,
  );
}

/**
 * Returns a cursor that continues after one of the split points in `reply`. `resumeAt` is just past
 * that point's key.
 */
export function cursorAfterPoint(
  baseListing: ListingIdentity,
  every: number,
  { next_cursor: next, revision }: ReplyOf<'List'>,
  resumeAt: Uint8Array,
): string {
  const listing = [...baseListing, every];
  // The last page has no cursor to take the read point from, so only its revision is known.
  const readPoint = next
    ? decodeCursor(next, listing, POSITION.decode).at
    : { revision: revision as Revision, logTime: undefined };
  return encodeCursor(listing, POSITION.encode({ at: readPoint, skip: every - 1, resumeAt }));
}
