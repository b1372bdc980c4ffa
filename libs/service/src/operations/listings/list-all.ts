/**
 * A whole listing of one revision, in parts. A part is read only when the one before was taken.
 * Each part has the time limit of a request.
 */
import type { ListRequest } from '@kvstore/api';
import type { RangeQuery, RangeResult } from '@kvstore/state-machine';
import { readOptionsOf, refuseField } from '../fields.ts';
import { linesOf } from './list-page.ts';
import { rangeOf } from './list.ts';
import type { OperationContext, WholeListing } from '../operation.ts';
import { QueryRun } from '../query-run.ts';

/** `limit` applies to the whole listing. 0: no limit. Throws `FailureException`. */
export async function listAll(
  request: ListRequest,
  { client, timeoutMs }: Pick<OperationContext, 'client' | 'timeoutMs'>,
): Promise<WholeListing> {
  for (const name of ['cursor', 'count_only', 'delimiter', 'every'] as const) {
    if (request[name])
      refuseField(`${name} applies only to pages: a stream returns the whole listing`);
  }
  const query = rangeOf(request);
  const run = new QueryRun(client, readOptionsOf(request), timeoutMs);
  const first = await run.ask(query);
  return { revision: first.at.revision, parts: partsOf(run, query, first, request.limit) };
}

async function* partsOf(
  run: QueryRun,
  query: RangeQuery,
  first: RangeResult,
  limit: number,
): AsyncGenerator<Uint8Array> {
  let left = limit === 0 ? Infinity : limit;
  let part = first;
  for (;;) {
    const { at, resumeAt } = part;
    // Empty parts are yielded too, so that the reader can stop during a long run of deleted keys.
    yield* linesOf(query.namespace, part, left);
    left -= part.count;
    if (resumeAt === undefined || left <= 0) return;
    run.extend();
    part = await run.ask({ ...query, at, resumeAt });
  }
}
