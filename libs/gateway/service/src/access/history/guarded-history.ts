/**
 * Ends the history of an isolated user at the horizon, two minutes ago, unless it has
 * `kvstore:history` for all keys of its request. To such a caller, the store looks as if it were
 * compacted there, so clients recover as they do after a compaction.
 *
 * An answer is checked after it was read. By then the gateway has the rules that were in force at
 * the read, and knows that the revision exists.
 *
 * Such a caller also sees no authors or messages, however recent they are.
 *
 * Invariant: such a caller gets no value that was replaced more than two minutes before its request.
 * A watch is one request, so its own reads are not checked again (`isWithinWatch`).
 */
import {
  followUpOptions,
  type GetRequest,
  type GetResult,
  type KvCluster,
  type QueryAnswer,
  type WriteResult,
} from '@kvstore/cluster-client';
import { type Failure, failure, isFailure } from '@kvstore/contract';
import {
  type ChangesResult,
  flattenBranch,
  type HistoryQuery,
  type HistoryResult,
  type Query,
  type ResultOf,
  type WriteRequest,
} from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import type { Authorizer } from '../guard/authorizer.ts';
import { type Need, needsOfGet, needsOfWrite } from '../rights/need.ts';
import { allows, isIsolated } from '../rights/rules.ts';
import type { HistoryHorizon } from './history-horizon.ts';

/** Returns the permissions that a request needs apart from `kvstore:history`. */
type Needs = () => readonly Need[];
type Answered<Asked extends Query> = Exclude<QueryAnswer<Asked>, Failure>;

const NOTHING_SEEN = 0 as Revision;

export class GuardedHistory {
  readonly #client: KvCluster;
  readonly #authorizer: Authorizer;
  readonly #horizon: HistoryHorizon;

  constructor(client: KvCluster, authorizer: Authorizer, horizon: HistoryHorizon) {
    this.#client = client;
    this.#authorizer = authorizer;
    this.#horizon = horizon;
  }

  /** Whether the horizon applies to a request, by the cached rules. */
  isLimited(needs: Needs): boolean {
    const user = this.#authorizer.limitedUser;
    if (user === undefined || !isIsolated(user)) return false;
    const keyNeeds = needs().filter((need) => need.service === 'kvstore');
    const hasHistory = keyNeeds.every(
      ({ namespace, keys }) =>
        keys !== 'some' && allows(user, { service: 'kvstore', verb: 'history', namespace, keys }),
    );
    return keyNeeds.length === 0 || !hasHistory;
  }

  /**
   * Refuses a read of the keys at `revision`, or of the changes after it. `current` is a revision
   * that the store has reached, if one is known.
   */
  async refusalAt(
    revision: number,
    needs: Needs,
    current?: Revision,
  ): Promise<Failure | undefined> {
    if (revision === current || !this.isLimited(needs)) return undefined;
    const oldest = await this.#horizon.oldest(current ?? NOTHING_SEEN);
    if (typeof oldest !== 'number') return oldest;
    return revision < oldest ? this.#tooOld(oldest) : undefined;
  }

  /** A version that was still current at the horizon can be read at any of its revisions. */
  async checkedGet(
    request: GetRequest,
    atRevision: Revision,
    result: GetResult,
    timeoutMs: number,
  ): Promise<GetResult> {
    if (isFailure(result) && result.code !== 'REVISION_COMPACTED') return result;
    const current = isFailure(result) ? undefined : result.revision;
    const refusal = await this.refusalAt(atRevision, () => needsOfGet(request), current);
    if (refusal?.code !== 'REVISION_COMPACTED') return refusal ?? result;
    const oldest = refusal.extra?.['oldest'] as Revision;
    const kept = await this.#readAt(request, oldest, timeoutMs);
    if (isFailure(kept)) return kept;
    return kept.kind === 'found' && kept.entry.modRevision <= atRevision ? kept : refusal;
  }

  async checkedAnswer<Asked extends Query>(
    query: Asked,
    answer: Answered<Asked>,
    needs: Needs,
    timeoutMs: number,
  ): Promise<QueryAnswer<Asked>> {
    if (query.kind === 'history') {
      if (!this.isLimited(needs)) return answer;
      const versions = withoutAuthors(answer) as Answered<HistoryQuery>;
      return (await this.#recentVersions(query, versions, timeoutMs)) as QueryAnswer<Asked>;
    }
    const revision = revisionReadBy(query);
    if (revision === undefined) return answer;
    const hidesAuthors = query.kind === 'changes' && this.isLimited(needs);
    const refusal = await this.refusalAt(revision, needs, answer.revision);
    return refusal ?? (hidesAuthors ? withoutAuthors(answer) : answer);
  }

  /**
   * The ranges of an etcd Txn are read after its writes, so a revision that is too old has to be
   * refused before them. Returns undefined if the write can be sent at once.
   */
  checkRanges(request: WriteRequest): Promise<Failure | undefined> | undefined {
    if (request.kind !== 'nested-transaction') return undefined;
    const reads = flattenBranch(request)
      .leaves.filter((leaf) => leaf.kind === 'range')
      .filter(({ revision }) => revision > 0);
    if (reads.length === 0) return undefined;
    const oldest = Math.min(...reads.map(({ revision }) => revision));
    const onlyReads = { ...request, compares: [], success: reads, failure: [] };
    return this.refusalAt(oldest, () => needsOfWrite(onlyReads, this.#client.definitionKinds));
  }

  /**
   * A retry gets the stored outcome of its transaction for up to a day, with the small values that
   * it has read. This removes them from an old outcome. They are then read like large values, and
   * found only if they were still current at the horizon.
   */
  async checkedReplay(request: WriteRequest, result: WriteResult): Promise<WriteResult> {
    if (isFailure(result) || result.outcome.kind !== 'transaction') return result;
    const { outcome } = result;
    if (!outcome.results.some((each) => each.kind === 'got' && each.record)) return result;
    const readAt = outcome.revision - (outcome.results.every(({ kind }) => kind === 'got') ? 0 : 1);
    const needs = () => needsOfWrite(request, this.#client.definitionKinds);
    if ((await this.refusalAt(readAt, needs)) === undefined) return result;
    const results = outcome.results.map((each) =>
      each.kind === 'got' ? { ...each, record: undefined } : each,
    );
    return { ...result, outcome: { ...outcome, results } };
  }

  /** Keeps the versions after the horizon, and the value that was current at it. */
  async #recentVersions(
    query: HistoryQuery,
    answer: Answered<HistoryQuery>,
    timeoutMs: number,
  ): Promise<QueryAnswer<HistoryQuery>> {
    const oldest = await this.#horizon.oldest(answer.revision);
    if (typeof oldest !== 'number') return oldest;
    const { result } = answer;
    if (oldest <= result.oldest) return answer;
    const versions = result.versions.filter(({ modRevision }) => modRevision > oldest);
    const firstOld = result.versions[versions.length];
    if (firstOld === undefined) {
      // A position below the horizon would reveal the revision of a version that may be hidden.
      const resumeBelow =
        result.resumeBelow && (Math.max(result.resumeBelow, oldest + 1) as Revision);
      return { ...answer, result: { oldest, versions, resumeBelow } };
    }
    // A cursor may have skipped the version that was current at the horizon.
    const kept = await this.#readAt(query, oldest, timeoutMs);
    if (isFailure(kept)) return kept;
    if (kept.kind === 'found' && kept.entry.modRevision === firstOld.modRevision)
      versions.push(firstOld);
    return { ...answer, result: { oldest, versions, resumeBelow: undefined } };
  }

  #readAt(
    { namespace, key }: Pick<GetRequest, 'namespace' | 'key'>,
    atRevision: Revision,
    timeoutMs: number,
  ): Promise<GetResult> {
    const request = { namespace, key, atRevision, ...followUpOptions(atRevision) };
    return this.#client.get(request, timeoutMs);
  }

  #tooOld(oldest: Revision): Failure {
    const detail = `For ${this.#authorizer.caller.principal}, history ends two minutes ago, at revision ${oldest}. To read further back, it needs the permission kvstore:history for these keys`;
    return failure('REVISION_COMPACTED', detail, { extra: { oldest } });
  }
}

function withoutAuthors<Asked extends Query>(answer: Answered<Asked>): Answered<Asked> {
  const result = answer.result as HistoryResult | ChangesResult;
  return { ...answer, result: { ...result, attributions: undefined } as ResultOf<Asked> };
}

/** The revision whose keys a query reads, or after which it reads changes. Undefined for the present. */
function revisionReadBy(query: Query): number | undefined {
  if (query.kind === 'index-changes') return revisionReadBy(query.changes);
  if (!('at' in query) || query.at === undefined) return undefined;
  return query.kind === 'changes' ? query.at.revision - 1 : query.at.revision;
}
