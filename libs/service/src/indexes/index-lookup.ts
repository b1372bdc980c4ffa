/** `IndexQuery`: one page of the keys that an index finds. Most pages are one answer of a storage. */
import type { RequestOf } from '@kvstore/api';
import { type Failure, failure, FailureException, Limits } from '@kvstore/contract';
import type { IndexQuery, IndexResult, RangeResult } from '@kvstore/state-machine';
import { assertNever, ByteReader, ByteWriter, type LogTimeMs, type Revision } from '@kvstore/std';
import { checkNamespace } from '../kv/kv-input.ts';
import { decodeCursor, encodeCursor, type Listing } from '../operations/cursor.ts';
import { knownNamespace, readOptionsOf, refuseField, revisionOf } from '../operations/fields.ts';
import { ListPage } from '../operations/list-page.ts';
import type { Handler } from '../operations/operation.ts';
import { PageRoom } from '../operations/page-room.ts';
import { QueryRun } from '../operations/query-run.ts';

const FIELDS_MAX = 3;

export const queryIndex: Handler<'IndexQuery'> = async (request, { client, timeoutMs }) => {
  const first = queryOf(request);
  const { namespace, name, equal, reverse } = first;
  const { from, to, revision, cursor } = request;
  const listing: Listing = ['index', namespace, name, from, to, reverse, revision, ...equal];
  const room = new PageRoom(request.limit);
  const run = new QueryRun(client, readOptionsOf(request), timeoutMs);
  let { at, resumeAt } = cursor === '' ? first : decodeCursor(cursor, listing, readPosition);
  const parts: RangeResult[] = [];
  do {
    const { limit, bytesMax } = room;
    const part = await askIndex(run, { ...first, at, resumeAt, limit, bytesMax });
    parts.push(part);
    ({ at, resumeAt } = part);
    for (const { key, record } of part.entries) room.take(key, record);
  } while (resumeAt !== undefined && !room.isFull && !run.isLate);
  const next_cursor = resumeAt && encodeCursor(listing, writePosition(at, resumeAt));
  return new ListPage(namespace, parts, { next_cursor, revision: at.revision }).message();
};

/** One answer of a storage. Throws `FailureException`, also if the index cannot be read at the point. */
export async function askIndex(run: QueryRun, query: IndexQuery): Promise<RangeResult> {
  const result = await run.ask(query);
  if (result.page !== undefined) return result.page;
  throw new FailureException(failureOf(query, result));
}

export function indexName(name: string): string {
  const isValid = checkNamespace(name) === undefined;
  return isValid ? name : refuseField('name must match [a-z0-9][a-z0-9._-]{0,62}');
}

export function noIndex({ namespace, name }: Pick<IndexQuery, 'namespace' | 'name'>): Failure {
  const detail = `The namespace ${namespace} has no index ${name}. \`kvstore index list\` shows those that exist.`;
  return failure('KEY_NOT_FOUND', detail);
}

function failureOf(query: IndexQuery, { status, readyAt, detail }: IndexResult): Failure {
  const { name } = query;
  const notReady = (why: string): Failure =>
    failure('CONDITION_FAILED', `The index ${name} ${why}`, { extra: { state: status } });
  switch (status) {
    case 'missing':
      return noIndex(query);
    case 'building':
      return notReady('is being built. Query it again when it is ready.');
    case 'failed':
      return notReady(`could not be built. \`kvstore index get ${name}\` says why.`);
    case 'too-early':
      return failure(
        'REVISION_COMPACTED',
        `The index ${name} was built later: it can be read from revision ${readyAt} on.`,
        { extra: { oldest: readyAt } },
      );
    case 'found':
    case 'invalid':
      return failure('INVALID_ARGUMENT', `The query does not fit the index ${name}: ${detail}.`);
    default:
      return assertNever(status);
  }
}

function queryOf(request: RequestOf<'IndexQuery'>): IndexQuery {
  const { eq: equal, from, to } = request;
  if (equal.length > FIELDS_MAX) refuseField('eq has more values than any index has fields');
  if ([...equal, from, to].some((text) => text.length > Limits.keyBytesMax)) {
    refuseField('eq, from or to is longer than 256 bytes');
  }
  const revision = revisionOf(request.revision, 'revision');
  return {
    kind: 'index',
    namespace: knownNamespace(request),
    name: indexName(request.name),
    equal,
    from: from || undefined,
    to: to || undefined,
    reverse: request.reverse,
    keysOnly: request.keys_only,
    limit: 0,
    bytesMax: 0,
    at: revision && { revision, logTime: undefined },
    resumeAt: undefined,
  };
}

/** u64 revision · u64 log time (0: none) · u16+row to resume at */
function writePosition(at: RangeResult['at'], resumeAt: Uint8Array): Uint8Array {
  const writer = new ByteWriter(resumeAt.length + 18).u64(at.revision).u64(at.logTime ?? 0);
  return writer.bytes16(resumeAt).finish();
}

function readPosition(bytes: Uint8Array): Pick<IndexQuery, 'at' | 'resumeAt'> {
  const reader = new ByteReader(bytes);
  const revision = reader.u64() as Revision;
  const logTime = (reader.u64() || undefined) as LogTimeMs | undefined;
  const resumeAt = reader.bytes16();
  reader.end();
  return { at: { revision, logTime }, resumeAt };
}
