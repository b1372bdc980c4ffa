/**
 * `IndexQuery`: one page of the keys that an index finds, or their number. This reply page is
 * joined from one or more pages of a storage, usually one.
 *
 * Invariant: a cursor never reveals a key that the caller may not read.
 *
 * The risk is that a cursor holds an index row (term and key) unencrypted. Rows are ordered by
 * term, so a query for the prefix `ann/` also passes rows of `bob/`, and a storage may stop at one
 * of them. The storage then reports `resumesOutside`, and the search goes on to the next match. If
 * the deadline comes first, the request fails, unless the caller may read the whole index.
 */
import type { ReplyOf, RequestOf } from '@kvstore/api';
import {
  conditionFailed,
  type ConditionReason,
  type Failure,
  failure,
  FailureException,
  Limits,
} from '@kvstore/contract';
import {
  type AnswerMemory,
  boundOf,
  checkNamespace,
  ENTRY_BYTES,
  type Handler,
  keysWithPrefix,
  validatedNamespace,
  type OperationContext,
  PageRoom,
  QueryRun,
  readOptionsOf,
  refuseField,
  requestedReadPoint,
} from '@kvstore/service';
import {
  type IndexQuery,
  type IndexResult,
  type IndexSpec,
  type RangeResult,
} from '@kvstore/state-machine';
import { assertNever, phrase } from '@kvstore/std';
import { positionOf } from './index-cursor.ts';
import { IndexPage } from './index-page.ts';

const FIELDS_MAX = 3;
/** The most keys that a storage counts in one answer. */
const COUNTED_MAX = 1_000_000;

export type FoundResult = IndexResult & { readonly spec: IndexSpec; readonly page: RangeResult };

export const queryIndex: Handler<'IndexQuery'> = async (request, context) => {
  const { client, timeoutMs } = context;
  const query = queryOf(request);
  const run = new QueryRun(client, readOptionsOf(request), timeoutMs);
  return request.count_only
    ? countMatches(run, query)
    : readReplyPage(run, query, request, context);
};

async function countMatches(run: QueryRun, query: IndexQuery): Promise<ReplyOf<'IndexQuery'>> {
  let { at: readPoint, resumeAt } = query;
  let count = 0;
  do {
    const { page } = await readIndexPage(run, {
      ...query,
      at: readPoint,
      resumeAt,
      limit: COUNTED_MAX,
    });
    count += page.count;
    ({ at: readPoint, resumeAt } = page);
  } while (resumeAt !== undefined);
  return { entries: [], count, revision: readPoint.revision };
}

/**
 * Queries a storage repeatedly, and joins its pages into one reply, until the reply is full, the
 * matches end or the deadline is near. `room` tracks how many entries and bytes still fit.
 */
async function readReplyPage(
  run: QueryRun,
  firstQuery: IndexQuery,
  request: RequestOf<'IndexQuery'>,
  context: OperationContext,
): Promise<IndexPage> {
  const { namespace, name } = firstQuery;
  const room = new PageRoom(request.limit);
  let { at: readPoint, resumeAt } = request.cursor === '' ? firstQuery : positionOf(request);
  const storagePages: RangeResult[] = [];
  let lastResult: FoundResult;
  let needsMore: boolean;
  do {
    // Once the reply is full, a limit of 0 only moves the cursor to the next match.
    const { limit, bytesMax } = room.isFull ? { limit: 0, bytesMax: 0 } : room;
    lastResult = await readIndexPage(
      run,
      { ...firstQuery, at: readPoint, resumeAt, limit, bytesMax },
      context.memory,
    );
    storagePages.push(lastResult.page);
    ({ at: readPoint, resumeAt } = lastResult.page);
    for (const { key, record } of lastResult.page.entries) room.countEntry(key, record);
    needsMore = !room.isFull || lastResult.resumesOutside;
  } while (needsMore && resumeAt !== undefined && !run.isNearDeadline);
  // If the deadline ended the search, the cursor may still be outside the prefix. Only a caller who
  // may read the whole index can be given that cursor.
  const wouldRevealKey =
    lastResult.resumesOutside &&
    (await checkIndexKeyAccess(context, namespace, lastResult.spec)) !== undefined;
  if (wouldRevealKey) {
    const detail = `Timed out searching the index ${name} for this prefix. Narrow the query with eq, from or to, lower the limit, or raise the timeout.`;
    throw new FailureException(failure('DEADLINE_EXCEEDED', detail));
  }
  return new IndexPage({ request, query: firstQuery, spec: lastResult.spec, parts: storagePages });
}

export function pageFootprint({ page }: IndexResult): number {
  return page === undefined ? 0 : page.items.length + page.count * ENTRY_BYTES;
}

/**
 * Sends one query to a storage, and reserves its page in `memory`. Throws `FailureException`,
 * including when the index was not ready at the revision.
 */
export async function readIndexPage(
  run: QueryRun,
  query: IndexQuery,
  memory?: AnswerMemory,
): Promise<FoundResult> {
  const result = await (memory
    ? run.askReservingMemory(query, memory, pageFootprint)
    : run.ask(query));
  if (result.status === 'found') return result as FoundResult;
  throw new FailureException(failureOf(query, result));
}

/**
 * Returns a refusal unless the caller may list and read all keys of the index. A `changes` query
 * needs the same permissions, so one is checked here, but never run.
 */
export function checkIndexKeyAccess(
  { client }: OperationContext,
  namespace: string,
  { prefix }: IndexSpec,
): Promise<Failure | undefined> {
  const keys = keysWithPrefix(prefix);
  return client.refusalOfQuery({ kind: 'changes', namespace, ...keys, at: undefined, bytesMax: 0 });
}

/** Returns undefined if the request selects all keys of the index. Throws `FailureException`. */
export function prefixOf(request: { readonly prefix: string }): Uint8Array | undefined {
  return request.prefix === '' ? undefined : boundOf(request, 'prefix');
}

export function validatedIndexName(name: string, field = 'name'): string {
  // Index names follow the same rule as namespaces.
  const isValid = checkNamespace(name) === undefined;
  return isValid ? name : refuseField(field, 'must match [a-z0-9][a-z0-9._-]{0,62}');
}

export function indexNotFound({
  namespace,
  name,
}: Pick<IndexQuery, 'namespace' | 'name'>): Failure {
  const detail = `The namespace ${namespace} has no index ${name}. An administrator can add it, or list the indexes with \`kvstore index list\`.`;
  return failure('KEY_NOT_FOUND', detail);
}

function failureOf(query: IndexQuery, { status, readyAt, detail }: IndexResult): Failure {
  const { name } = query;
  const notReady = (reason: ConditionReason, why: string): Failure =>
    conditionFailed(reason, `The index ${name} ${why}`, { extra: { state: status } });
  switch (status) {
    case 'missing':
      return indexNotFound(query);
    case 'building':
      return notReady('index-building', 'is being built. Query it again when it is ready.');
    case 'failed':
      return notReady(
        'index-failed',
        `could not be built. An administrator sees why with \`kvstore index get ${name}\`.`,
      );
    case 'too-early':
      return failure(
        'REVISION_COMPACTED',
        `The index ${name} was built later: it can be read from revision ${readyAt} on.`,
        { extra: { oldest: readyAt } },
      );
    // 'found' never gets here. It is listed only to make the switch exhaustive.
    case 'found':
    case 'invalid':
      return failure('INVALID_ARGUMENT', `The query does not match the index ${name}: ${detail}.`);
    default:
      return assertNever(status);
  }
}

/** Throws `FailureException` for values that no index could accept. */
export function checkValues({
  eq,
  from,
  to,
}: Pick<RequestOf<'IndexQuery'>, 'eq' | 'from' | 'to'>): void {
  if (eq.length > FIELDS_MAX) refuseField('eq', 'has more values than any index has fields');
  for (const [field, texts] of Object.entries({ eq, from: [from], to: [to] })) {
    if (texts.some((text) => text.length > Limits.keyBytesMax))
      refuseField(field, 'is longer than 256 bytes');
  }
}

/**
 * Validates the request, and builds its query. `limit` and `bytesMax` are left at 0, for the sender
 * of each query to set as needed.
 */
function queryOf(request: RequestOf<'IndexQuery'>): IndexQuery {
  const { eq: equal, from, to } = request;
  checkValues(request);
  const hasPageOptions = request.keys_only || request.cursor !== '' || request.limit > 0;
  if (request.count_only && hasPageOptions) {
    refuseField(
      'count_only',
      phrase`counts all matches: leave out {keys_only}, {cursor} and {limit}`,
    );
  }
  const at = requestedReadPoint(request);
  return {
    kind: 'index',
    namespace: validatedNamespace(request),
    name: validatedIndexName(request.name),
    equal,
    from: from || undefined,
    to: to || undefined,
    reverse: request.reverse,
    keysOnly: request.keys_only,
    countOnly: request.count_only,
    prefix: prefixOf(request),
    limit: 0,
    bytesMax: 0,
    at,
    resumeAt: undefined,
  };
}
