/** Validates a `Watch` request and converts it to a `WatchTarget`. Throws `FailureException`. */
import type { StreamRequestOf } from '@kvstore/api';
import type { Consistency, KvCluster, WatchRange } from '@kvstore/cluster-client';
import { orThrow, refuse } from '@kvstore/contract';
import { isCount, type LogTimeMs, phrase, type Revision } from '@kvstore/std';
import { checkKey } from '../kv/kv-input.ts';
import { leaseIdOf } from '../operations/coordination/leases.ts';
import {
  boundOf,
  bytesOf,
  consistencyOf,
  validatedNamespace,
  refuseField,
} from '../operations/fields.ts';
import { readTimeOf } from '../operations/time-field.ts';
import type { StoreIdentity } from '../status/store-identity.ts';
import type { RetainedOperation } from './watch-share.ts';

const PROGRESS_MS_DEFAULT = 10_000;
const PROGRESS_MS_MIN = 100;
const PROGRESS_MS_MAX = 3_600_000;
const LIMIT_MAX = 5_000;

export type WatchCall = StreamRequestOf<'Watch'> & {
  /**
   * The id of the store that `from_revision` came from. A client sends this id if it cannot itself
   * detect that the store was replaced.
   */
  readonly from_store?: string | undefined;
  /**
   * True if the request has a `key` field that is empty, which is refused. Never set over gRPC,
   * where an empty field cannot be distinguished from an absent one.
   */
  readonly hasEmptyKey?: boolean;
  readonly retained?: RetainedOperation;
};

/**
 * A watch of the keys that match a query on an index. `eq`, `from` and `to` are values of the
 * indexed fields.
 */
interface LiveQuery extends Pick<WatchCall, 'namespace' | 'eq' | 'from' | 'to' | 'reverse'> {
  readonly index: string;
  readonly prefix: Uint8Array;
}

/**
 * Looks up the query's index with the caller's client, and returns the range to watch. The
 * watch has passed the rate limits already. Throws `FailureException`.
 */
export type LiveQueryResolver = (
  query: LiveQuery,
  client: KvCluster,
  timeoutMs: number,
) => Promise<WatchRange>;

export interface WatchTarget {
  readonly range: WatchRange;
  /** Set for a watch of an index. Once the index has been looked up, the resulting range replaces `range`. */
  readonly liveQuery?: LiveQuery | undefined;
  /** Only this many keys are watched: the first ones, or with `reverse` the last ones. */
  readonly limit?: number | undefined;
  readonly reverse?: boolean;
  /** The lease that the watch keeps alive. */
  readonly lease?: number | undefined;
  /** True if the watch only keeps a lease alive. It covers no keys, so a gap in history does not end it. */
  readonly leaseOnly?: boolean;
  /** The request's `from_revision`, if any. The watch resumes with the changes after this revision. */
  readonly after: Revision | undefined;
  /** The request's `time`, if any. The watch begins after the revision of that time. */
  readonly afterTime?: LogTimeMs | undefined;
  /** The id of the store that `after` belongs to, if it is known. */
  readonly afterStore?: string | undefined;
  /**
   * Gives the id of the store that the gateway currently serves. If this field is absent, the watch
   * does not notice when the store is replaced.
   */
  readonly store?: Pick<StoreIdentity, 'id'>;
  /** With `eventual`, a region that is not the primary serves the watch too. */
  readonly consistency?: Consistency;
  /** Whether each event includes the entry as it was before the change. */
  readonly previous: boolean;
  readonly progressMs: number;
  /** If true, the watch first sends a snapshot of the existing keys, unless it can resume at `after`. */
  readonly current?: boolean;
  /**
   * If true, the watch keeps trying to open during an outage instead of failing. A watch that is
   * already open always waits.
   */
  readonly waitsForStore?: boolean;
}

export function watchTargetOf(request: WatchCall): WatchTarget {
  const { from_revision: after, progress_ms: progressMs, previous, current } = request;
  if (request.hasEmptyKey === true)
    refuse('The key is empty. Specify a key, or omit the key field to watch a prefix or all keys.');
  if (after !== undefined && !isCount(after)) refuseField('from_revision', 'is above 2^53-1');
  const isTooFrequent = progressMs !== 0 && progressMs < PROGRESS_MS_MIN;
  if (isTooFrequent || progressMs > PROGRESS_MS_MAX) {
    refuseField('progress_ms', `must be between ${PROGRESS_MS_MIN} and ${PROGRESS_MS_MAX}`);
  }
  if (request.consistency === 'SESSION')
    refuse(
      phrase`A watch has no {consistency} SESSION: use {from_revision} to begin after a revision.`,
    );
  const { lease } = request;
  const range = request.lease_only ? leaseOnlyRange(request) : rangeOf(request);
  return {
    range,
    liveQuery: liveQueryOf(request, range),
    ...orderAndLimitOf(request),
    lease: lease === undefined ? undefined : leaseIdOf({ lease }),
    leaseOnly: request.lease_only,
    // A lease-only watch ignores `from_revision`: it covers no keys, so the client cannot have
    // missed a change.
    after: request.lease_only ? undefined : (after as Revision | undefined),
    afterTime: startTimeOf(request),
    afterStore: request.from_store,
    consistency: consistencyOf(request.consistency, undefined),
    previous,
    current,
    progressMs: progressMs || PROGRESS_MS_DEFAULT,
  };
}

function startTimeOf(request: WatchCall): LogTimeMs | undefined {
  if (request.time === '') return undefined;
  if (request.from_revision !== undefined)
    refuseField(
      'time',
      phrase`cannot be combined with {from_revision}: to resume, pass only {from_revision}`,
    );
  if (request.current)
    refuseField(
      'time',
      'cannot be combined with current: list the keys at that time, and watch from the revision of the listing',
    );
  return readTimeOf(request.time);
}

const ONE_RANGE =
  'A watch covers a key, a prefix, or a range from start to end: specify only one of the three. In a URL the prefix follows /watch/.';

function rangeOf(request: StreamRequestOf<'Watch'>): WatchRange {
  const namespace = validatedNamespace(request);
  const { key, prefix, start, end } = request;
  const isRange = start !== '' || end !== '';
  const selectors = [key !== '', prefix !== '', isRange].filter(Boolean);
  if (selectors.length > 1) refuse(ONE_RANGE);
  if (isRange) {
    const to = end === '' ? undefined : boundOf({ end }, 'end');
    return { namespace, kind: 'range', from: boundOf({ start }, 'start'), to };
  }
  if (key === '') return { namespace, kind: 'prefix', prefix: boundOf({ prefix }, 'prefix') };
  const bytes = bytesOf(key);
  orThrow(checkKey(bytes));
  return { namespace, kind: 'key', key: bytes };
}

/** Returns a range that matches only the empty key. That key cannot exist, so the watch gets no changes. */
function leaseOnlyRange(request: WatchCall): WatchRange {
  if (request.lease === undefined) refuseField('lease_only', 'needs lease');
  const selectors = [
    'key',
    'prefix',
    'start',
    'end',
    'index',
    'current',
    'previous',
    'limit',
    'reverse',
    'time',
  ] as const;
  const given = selectors.find((name) => request[name]);
  if (given !== undefined) refuseField('lease_only', `watches no keys: leave out ${given}`);
  return { namespace: validatedNamespace(request), kind: 'key', key: new Uint8Array(0) };
}

function orderAndLimitOf({
  key,
  limit,
  reverse,
}: WatchCall): Pick<WatchTarget, 'limit' | 'reverse'> {
  if (limit === 0 || (limit ?? 0) > LIMIT_MAX)
    refuseField('limit', `must be between 1 and ${LIMIT_MAX}: leave it out to watch all keys`);
  if (key !== '' && (limit !== undefined || reverse))
    refuse('A watch of one key has no limit and no reverse. Leave them out, or watch a prefix.');
  return { limit, reverse };
}

function liveQueryOf(request: WatchCall, range: WatchRange): LiveQuery | undefined {
  const { index, eq, from, to, reverse } = request;
  if (index === undefined) {
    if (eq.length === 0 && from === '' && to === '') return undefined;
    refuse(
      phrase`eq, from and to are values in an index: set {index} as well. For a key range use start and end, and to resume a watch use {from_revision}.`,
    );
  }
  if (range.kind !== 'prefix')
    refuse('A watch of an index accepts prefix, but not key, start or end.');
  return { namespace: range.namespace, prefix: range.prefix, index, eq, from, to, reverse };
}
