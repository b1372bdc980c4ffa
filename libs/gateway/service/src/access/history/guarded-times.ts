/**
 * Converts the time of a caller's request to a revision. The request then continues as one at that
 * revision, and is authorized as such. This class only decides who may learn how times map to
 * revisions: a caller who may read some key of the namespace.
 *
 * Invariant: an isolated user without `kvstore:history` learns nothing about times more than two
 * minutes ago. They are all refused alike, even if their revision is still current, because the
 * difference would reveal when others wrote and where history begins.
 */
import type { KvCluster, QueryOptions } from '@kvstore/cluster-client';
import { type Failure, failure, isFailure } from '@kvstore/contract';
import { HISTORY_AGE_MS_MIN, type ResultOf, type TimeQuery } from '@kvstore/state-machine';
import type { LogTimeMs, Revision } from '@kvstore/std';
import type { Authorizer } from '../guard/authorizer.ts';
import type { Need } from '../rights/need.ts';
import { allows, isIsolated } from '../rights/rules.ts';

export interface TimeRequest {
  readonly time: LogTimeMs;
  /** Undefined for all namespaces. */
  readonly namespace: string | undefined;
  /** The changes after a time can begin before the first write, at revision 0. Keys cannot be read there. */
  readonly reads: 'keys' | 'changes';
}

export interface ResolvedTime {
  readonly revision: Revision;
  /** The store's revision, with the requested consistency. */
  readonly storeRevision: Revision;
}

export class GuardedTimes {
  readonly #client: KvCluster;
  readonly #authorizer: Authorizer;

  constructor(client: KvCluster, authorizer: Authorizer) {
    this.#client = client;
    this.#authorizer = authorizer;
  }

  async resolve(
    request: TimeRequest,
    options: QueryOptions,
    timeoutMs: number,
  ): Promise<ResolvedTime | Failure> {
    const { time, namespace, reads } = request;
    const refusal = await this.#refusalOf(request);
    if (refusal !== undefined) return refusal;
    const answer = await this.#client.query({ kind: 'time', time }, options, timeoutMs);
    // Check again, because the rules may have changed while the query ran.
    const lateRefusal = await this.#refusalOf(request);
    if (lateRefusal !== undefined) return lateRefusal;
    if (isFailure(answer)) return answer;
    const { revision, oldest } = answer.result;
    if (revision !== undefined || (reads === 'changes' && oldest === 0))
      return { revision: revision ?? oldest, storeRevision: answer.revision };
    return this.#isLimited(namespace) ? this.#beforeHorizon() : beforeHistory(time, answer.result);
  }

  async #refusalOf({ time, namespace }: TimeRequest): Promise<Failure | undefined> {
    const refusal = await this.#authorizer.authorize(this.#needs, namespace);
    if (refusal !== undefined || !this.#isLimited(namespace)) return refusal;
    return time < this.#client.logTimeMs - HISTORY_AGE_MS_MIN ? this.#beforeHorizon() : undefined;
  }

  /** Either `kvstore:list` or `kvstore:read` is enough. */
  readonly #needs = (namespace: string | undefined): readonly Need[] => {
    const user = this.#authorizer.limitedUser;
    const mayList = user !== undefined && allows(user, someKeys('list', namespace));
    return mayList ? [] : [someKeys('read', namespace)];
  };

  #isLimited(namespace: string | undefined): boolean {
    const user = this.#authorizer.limitedUser;
    return user !== undefined && isIsolated(user) && !allows(user, someKeys('history', namespace));
  }

  #beforeHorizon(): Failure {
    const detail = `For ${this.#authorizer.caller.principal}, history ends at most two minutes ago. To read at an earlier time, it needs the permission kvstore:history for these keys`;
    return failure('REVISION_COMPACTED', detail);
  }
}

function someKeys(verb: 'list' | 'read' | 'history', namespace: string | undefined): Need {
  return { service: 'kvstore', verb, namespace, keys: 'some' };
}

function beforeHistory(time: number, { oldest, oldestTime }: ResultOf<TimeQuery>): Failure {
  const asked = new Date(time).toISOString();
  const remedy = `A backup may reach further: kvstore backup restore --time ${asked} --prefix PREFIX`;
  if (oldestTime === undefined)
    return failure('REVISION_COMPACTED', `Nothing was ever written to this store. ${remedy}`);
  const oldest_time = new Date(oldestTime).toISOString();
  const detail = `${asked} is before the history: the oldest time that can be read is ${oldest_time}. ${remedy}`;
  return failure('REVISION_COMPACTED', detail, {
    extra: { oldest: Math.max(oldest, 1), oldest_time },
  });
}
