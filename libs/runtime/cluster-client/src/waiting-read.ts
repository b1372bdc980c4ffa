/** The state of a pending read. Each read is answered exactly once. */
import type { Failure } from '@kvstore/contract';
import { type NodeId, revision, type Revision } from '@kvstore/std';
import { type Query, revisionNeededBy } from '@kvstore/state-machine';
import type { Consistency } from './consistency.ts';
import type { GetRequest, GetResult, QueryAnswer, QueryOptions } from './kv-cluster.ts';

interface Waiting {
  /** The read needs the leader's commit index, from a ReadIndex round or from the leader's lease. */
  readonly isLinearizable: boolean;
  /** The read may take its index from the leader's lease instead of a ReadIndex round. */
  readonly mayUseLease: boolean;
  readonly minRevision: Revision;
  readonly deadlineMs: number;
  /** Storages that did not serve the read. Emptied when all have been tried. */
  tried: readonly NodeId[];
  /** A ReadIndex round has answered for this read. */
  hasIndex: boolean;
  settled: boolean;
}

/** A read of one key, sent in a batch with others. */
export interface WaitingGet extends Waiting {
  readonly kind: 'get';
  readonly request: GetRequest;
  resolve: (result: GetResult) => void;
}

/** A query is sent alone, because its page may fill a frame and costs as much as many key reads. */
export interface WaitingQuery extends Waiting {
  readonly kind: 'query';
  readonly query: Query;
  /** The storages that have a copy of the query, and have not answered it yet. */
  heldBy: readonly NodeId[];
  resolve: (answer: QueryAnswer<Query>) => void;
}

export type WaitingRead = WaitingGet | WaitingQuery;

const NONE_TRIED: readonly NodeId[] = [];
const NO_REVISION = revision(0);

export function waitingGet(
  request: GetRequest,
  deadlineMs: number,
  resolve: (result: GetResult) => void,
): WaitingGet {
  const { consistency, minRevision, atRevision } = request;
  return {
    kind: 'get',
    request,
    isLinearizable: isLinearizable(consistency),
    mayUseLease: consistency.kind === 'lease',
    minRevision: minRevisionOf(consistency, minRevision, atRevision),
    deadlineMs,
    resolve,
    tried: NONE_TRIED,
    hasIndex: false,
    settled: false,
  };
}

export function waitingQuery(
  query: Query,
  { consistency, minRevision }: QueryOptions,
  deadlineMs: number,
  resolve: (answer: QueryAnswer<Query>) => void,
): WaitingQuery {
  return {
    kind: 'query',
    query,
    heldBy: [],
    isLinearizable: isLinearizable(consistency),
    mayUseLease: consistency.kind === 'lease',
    minRevision: minRevisionOf(consistency, minRevision, revisionNeededBy(query)),
    deadlineMs,
    resolve,
    tried: NONE_TRIED,
    hasIndex: false,
    settled: false,
  };
}

/**
 * Replaces `resolve` once a read is answered, so that the answer can be garbage-collected before
 * the read is. A read that has waited long is in V8's old generation, and stays in memory until the
 * next full collection.
 */
const ignore = (): void => undefined;

/** Does nothing if the read is already settled. */
export function settleGet(read: WaitingGet, result: GetResult): void {
  if (read.settled) return;
  read.settled = true;
  read.resolve(result);
  read.resolve = ignore;
}

export function settleQuery(read: WaitingQuery, answer: QueryAnswer<Query>): void {
  if (read.settled) return;
  read.settled = true;
  read.resolve(answer);
  read.resolve = ignore;
}

/** Leaves `resolve` in place, since a failure holds no value that is worth freeing early. */
export function failRead(read: WaitingRead, why: Failure): void {
  if (read.settled) return;
  read.settled = true;
  read.resolve(why);
}

/**
 * Records that `storage` did not serve these reads. Once a read has tried all storages, its list is
 * emptied, so that it can try each again.
 */
export function recordTried(
  reads: readonly WaitingRead[],
  storage: NodeId,
  storageCount: number,
): void {
  for (const read of reads) {
    read.tried = read.tried.length + 1 < storageCount ? [...read.tried, storage] : NONE_TRIED;
  }
}

function isLinearizable({ kind }: Consistency): boolean {
  return kind === 'linearizable' || kind === 'lease';
}

/**
 * Returns the revision that a storage must reach before it answers: the highest of `minRevision`,
 * the session's revision, and `atRevision`. A linearizable read ignores `atRevision` here, because
 * it already waits for everything that is committed.
 */
function minRevisionOf(
  consistency: Consistency,
  minRevision: Revision | undefined,
  atRevision: Revision | undefined,
): Revision {
  let min = minRevision ?? NO_REVISION;
  if (consistency.kind === 'session' && consistency.minRevision > min)
    min = consistency.minRevision;
  if (!isLinearizable(consistency) && atRevision !== undefined && atRevision > min)
    min = atRevision;
  return min;
}
