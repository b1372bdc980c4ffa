/** A read from its arrival to its answer. It gets exactly one. */
import type { Failure } from '@kvstore/contract';
import { type NodeId, revision, type Revision } from '@kvstore/std';
import { type Query, revisionNeededBy } from '@kvstore/state-machine';
import type { Consistency, GetRequest, GetResult, QueryAnswer, QueryOptions } from './kv-client.ts';

interface Waiting {
  /** Needs an index: of a ReadIndex round, or of a lease. */
  readonly isLinearizable: boolean;
  /** The index of a lease will do. */
  readonly mayUseLease: boolean;
  readonly minRevision: Revision;
  readonly deadlineMs: number;
  /** Storages that did not serve it. Emptied when all have been tried. */
  tried: readonly NodeId[];
  /** A ReadIndex round has answered for this read. */
  hasIndex: boolean;
  settled: boolean;
}

/** A read of one key. Travels together with others. */
export interface WaitingGet extends Waiting {
  readonly kind: 'get';
  readonly request: GetRequest;
  resolve: (result: GetResult) => void;
}

/** Travels alone: its page may fill a frame, and takes as long as many keys. */
export interface WaitingQuery extends Waiting {
  readonly kind: 'query';
  readonly query: Query;
  resolve: (answer: QueryAnswer<Query>) => void;
}

export type WaitingRead = WaitingGet | WaitingQuery;

const NONE: readonly NodeId[] = [];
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
    tried: NONE,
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
    isLinearizable: isLinearizable(consistency),
    mayUseLease: consistency.kind === 'lease',
    minRevision: minRevisionOf(consistency, minRevision, revisionNeededBy(query)),
    deadlineMs,
    resolve,
    tried: NONE,
    hasIndex: false,
    settled: false,
  };
}

/**
 * Replaces `resolve` after an answer. The tables that the reader's `Set` has outgrown keep their reads
 * until the next full collection, and would keep the answers with them.
 */
const ignore = (): void => undefined;

/** No effect the second time. */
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

export function fail(read: WaitingRead, why: Failure): void {
  if (read.settled) return;
  read.settled = true;
  read.resolve(why);
}

/** `storage` did not serve these; of `count` storages. */
export function noteTried(reads: readonly WaitingRead[], storage: NodeId, count: number): void {
  for (const read of reads) {
    read.tried = read.tried.length + 1 < count ? [...read.tried, storage] : NONE;
  }
}

function isLinearizable({ kind }: Consistency): boolean {
  return kind === 'linearizable' || kind === 'lease';
}

/** A read of a past revision without a round waits until the storage has reached that revision. */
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
