/**
 * `ListAll`: streams a complete listing at one revision, in parts. A part is read only when the
 * previous one has been consumed. The request timeout applies to each part separately.
 *
 * All answers of a gateway share a memory budget (`AnswerMemory`). A listing reserves room for one
 * part at a time, and gives it back before it reads the next part.
 */
import { type ListRequest, PIECE_BYTES_MAX, type ValueForm } from '@kvstore/api';
import { Limits, orThrow } from '@kvstore/contract';
import type { RangeQuery, RangeResult } from '@kvstore/state-machine';
import type { AnswerMemory } from '../../answers/answer-memory.ts';
import { readOptionsOf, refuseField } from '../fields.ts';
import { jsonLinesOf } from './list-page.ts';
import { rangeQueryOf } from './list.ts';
import type { OperationContext, WholeListing } from '../operation.ts';
import { QueryRun } from '../query-run.ts';

/** JSON escaping expands one byte to at most this many. */
const ESCAPED_BYTES_MAX = 6;

/** `limit` applies to the whole listing. 0: no limit. Throws `FailureException`. */
export async function listAll(
  request: ListRequest,
  { client, memory, timeoutMs }: OperationContext,
): Promise<WholeListing> {
  for (const name of ['cursor', 'count_only', 'delimiter', 'every'] as const) {
    if (request[name])
      refuseField(name, 'applies only to pages: a stream returns the whole listing');
  }
  const query = rangeQueryOf(request);
  const queryRun = new QueryRun(client, readOptionsOf(request), timeoutMs);
  const first = await queryRun.askReservingMemory(query, memory, footprintOf);
  return {
    revision: first.at.revision,
    parts: (form) => partsOf(queryRun, memory, query, first, { limit: request.limit, form }),
  };
}

async function* partsOf(
  queryRun: QueryRun,
  memory: AnswerMemory,
  query: RangeQuery,
  first: RangeResult,
  { limit, form }: { readonly limit: number; readonly form: ValueForm },
): AsyncGenerator<Uint8Array> {
  let entriesLeft = limit === 0 ? Infinity : limit;
  let part = first;
  for (;;) {
    const { at, resumeAt } = part;
    // When memory is short, answers take turns to reserve more. End this answer's turn now, so that
    // the others need not wait until the client has read this part.
    memory.finishGrowing();
    // Empty parts are yielded too, because the consumer can stop this generator only at a yield. A
    // long run of deleted keys may produce nothing but empty parts.
    yield* jsonLinesOf(query.namespace, part, entriesLeft, form);
    entriesLeft -= part.count;
    if (resumeAt === undefined || entriesLeft <= 0) return;
    // Return the part's reservation to the memory budget, and then drop its buffers.
    memory.release(footprintOf(part));
    part.release();
    const read = () => {
      queryRun.restartTimeout();
      return queryRun.ask({ ...query, at, resumeAt });
    };
    // Each later part waits for memory as long as possible, because giving up would abort a stream
    // that has already begun.
    part = orThrow(await memory.read(read, footprintOf, Limits.timeoutMsMax));
  }
}

/**
 * The bytes to reserve for a part: its encoded entries (`items`), plus their JSON. The JSON is
 * produced a piece at a time, so it needs at most `PIECE_BYTES_MAX`.
 */
function footprintOf({ items }: RangeResult): number {
  return items.length + Math.min(items.length * ESCAPED_BYTES_MAX, PIECE_BYTES_MAX);
}
