/**
 * Reads the snapshot with which a watch can begin: the keys of the watched range at one revision, a
 * page at a time. These reads need the same permissions as the watch.
 */
import {
  boundsOf,
  withinWatchOptions,
  type IndexMatch,
  type KvCluster,
  matchedChange,
  type WatchRange,
} from '@kvstore/cluster-client';
import { type Failure, failure, isFailure } from '@kvstore/contract';
import {
  type Change,
  encodeIndexSpec,
  type IndexQuery,
  type RangeQuery,
  type RangeResult,
} from '@kvstore/state-machine';
import { assert, equalBytes, type Revision } from '@kvstore/std';

export interface SnapshotPage {
  readonly kind: 'page';
  readonly changes: readonly Change[];
  /** Where the next page begins. Undefined on the last page. */
  readonly resumeAt: Uint8Array | undefined;
}

export interface PageRequest {
  /** Undefined for the first page. */
  readonly resumeAt: Uint8Array | undefined;
  readonly reverse: boolean;
  /** The page has at most this many keys. */
  readonly limit: number;
}

interface KeysPage extends Omit<SnapshotPage, 'changes'> {
  readonly changes: readonly Pick<Change, 'key'>[];
}

const KEYS_MAX = 250;
/** A page with a single entry may be larger. */
const BYTES_MAX = 64 * 1024;
const TIMEOUT_MS = 5_000;
const EMPTY: SnapshotPage = { kind: 'page', changes: [], resumeAt: undefined };

/**
 * Reads one page for a watch of a single key, of an index query (`range.match`), or of a range of
 * keys. Each read uses `withinWatchOptions`, so it waits for the storage to reach `revision` without asking
 * the leader.
 */
export async function readSnapshotPage(
  client: KvCluster,
  range: WatchRange,
  revision: Revision,
  request: PageRequest,
): Promise<SnapshotPage | Failure> {
  // At revision 0 nothing has been written yet.
  if (revision === 0) return EMPTY;
  const { namespace } = range;
  if (range.kind === 'key') return readKey(client, namespace, range.key, revision);
  if (range.kind === 'prefix' && range.match)
    return readMatches(client, range.match, revision, request);
  const result = await readRange(client, range, revision, request, 'entries');
  if (isFailure(result)) return result;
  return { kind: 'page', changes: putsOf(namespace, result), resumeAt: result.resumeAt };
}

/** Like `readSnapshotPage` for a range of keys, but without the records. */
export async function readKeysPage(
  client: KvCluster,
  range: WatchRange,
  revision: Revision,
  request: PageRequest,
): Promise<KeysPage | Failure> {
  if (revision === 0) return EMPTY;
  const result = await readRange(client, range, revision, request, 'keys');
  if (isFailure(result)) return result;
  return { kind: 'page', changes: result.entries, resumeAt: result.resumeAt };
}

async function readRange(
  client: KvCluster,
  range: WatchRange,
  revision: Revision,
  { resumeAt, reverse, limit }: PageRequest,
  give: RangeQuery['give'],
): Promise<RangeResult | Failure> {
  const query: RangeQuery = {
    kind: 'range',
    ...boundsOf(range),
    prefix: new Uint8Array(0),
    delimiter: undefined,
    reverse,
    give,
    limit: Math.min(limit, KEYS_MAX),
    bytesMax: BYTES_MAX,
    // Read without a log time, so that keys past their TTL are included. The watch reports their
    // removal later, as a change.
    at: { revision, logTime: undefined },
    resumeAt,
  };
  const answer = await client.query(query, withinWatchOptions(revision), TIMEOUT_MS);
  return isFailure(answer) ? answer : answer.result;
}

async function readMatches(
  client: KvCluster,
  match: IndexMatch,
  revision: Revision,
  { resumeAt, reverse, limit }: PageRequest,
): Promise<SnapshotPage | Failure> {
  const at = { revision, logTime: undefined };
  const query: IndexQuery = {
    ...match.query,
    reverse,
    limit: Math.min(limit, KEYS_MAX),
    bytesMax: BYTES_MAX,
    at,
    resumeAt,
  };
  const answer = await client.query(query, withinWatchOptions(revision), TIMEOUT_MS);
  if (isFailure(answer)) return answer;
  const { page, spec } = answer.result;
  if (
    page === undefined ||
    spec === undefined ||
    !equalBytes(encodeIndexSpec(spec), match.index.build.body)
  ) {
    // This storage lacks the index, or has a different definition of it. The storage may just be
    // lagging, so return a failure that the caller retries. The retries are not endless: if the
    // index was really deleted, the watch itself fails, which stops them.
    return failure('UNAVAILABLE', `The index ${query.name} is not ready at this storage.`);
  }
  const changes = putsOf(query.namespace, page).map((change) => matchedChange(match, change));
  return { kind: 'page', changes, resumeAt: page.resumeAt };
}

function putsOf(namespace: string, { entries }: RangeResult): Change[] {
  return entries.map(({ key, record }) => {
    assert(record !== undefined, 'a listing of entries lacks a record');
    return { namespace, key, record };
  });
}

/** Reads a single key directly, because a range query would need the `list` permission. */
async function readKey(
  client: KvCluster,
  namespace: string,
  key: Uint8Array,
  atRevision: Revision,
): Promise<SnapshotPage | Failure> {
  const found = await client.get(
    { namespace, key, atRevision, ...withinWatchOptions(atRevision) },
    TIMEOUT_MS,
  );
  if (isFailure(found)) return found;
  if (found.kind === 'not-found') return EMPTY;
  return {
    kind: 'page',
    changes: [{ namespace, key, record: { ...found.entry, kind: 'value' } }],
    resumeAt: undefined,
  };
}
