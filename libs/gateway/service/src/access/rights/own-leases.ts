/**
 * Keeps "isolated" users from using each other's leases. These users have permissions that depend
 * on the claims of their identity, such as those in a JWT. They share a namespace without trusting
 * each other, and could guess the id of a lease. So an isolated user gets "not found" for another
 * owner's lease. Guests have no leases. `lease-access.ts` has the rules for all other users.
 *
 * Invariant: the checks of one caller complete in the order in which they began, which pipelined
 * writes require. Only the refusal of a guest is immediate.
 */
import { type KvCluster, LINEARIZABLE } from '@kvstore/cluster-client';
import { type Failure, failure, isFailure } from '@kvstore/contract';
import {
  type LeaseQuery,
  flattenBranch,
  type Query,
  type WriteRequest,
} from '@kvstore/state-machine';
import { leaseNotFound } from '../../kv/rejection.ts';
import type { KnownUser } from './known-user.ts';
import { isLeaseChange } from './lease-access.ts';
import { isIsolated } from './rules.ts';

type LeaseId = LeaseQuery['lease'];

/**
 * The check needs only the lease's owner, so it requests a page that starts after all of the
 * lease's keys.
 */
const AFTER_KEYS = Buffer.from('\u{10ffff}');
const NOT_FOR_GUESTS = failure(
  'PERMISSION_DENIED',
  'Leases and locks need an owner. Send credentials, or give the key a time to live instead.',
);

export class OwnLeases {
  readonly #client: KvCluster;
  /**
   * Resolves when the most recent check has ended. Each check waits for the previous one, which
   * keeps them in order. Undefined if no check is pending.
   */
  #lastCheck: Promise<unknown> | undefined;

  constructor(client: KvCluster) {
    this.#client = client;
  }

  /**
   * Checks the owners of the leases that a write names. The promise resolves with the refusal, or
   * with undefined if the write is allowed. Returns no promise if the write names no lease and no
   * earlier check is pending, so that the write can be sent at once.
   */
  check(
    user: KnownUser,
    request: WriteRequest,
    timeoutMs: number,
  ): Promise<Failure | undefined> | undefined {
    const leases = [...new Set(leasesOf(request))];
    if (user.isGuest && (leases.length > 0 || request.kind === 'lease-grant')) {
      return Promise.resolve(NOT_FOR_GUESTS);
    }
    if (leases.length === 0 && this.#lastCheck === undefined) return undefined;
    const refusals = leases.map((lease) => this.#checkOwner(user, request, lease, timeoutMs));
    return this.#firstRefusalInOrder(refusals);
  }

  /** Resolves with the first refusal, if any, but only after the previous check has ended. */
  #firstRefusalInOrder(
    refusals: readonly Promise<Failure | undefined>[],
  ): Promise<Failure | undefined> {
    const previousCheck = this.#lastCheck;
    const check = Promise.all([Promise.all(refusals), previousCheck]).then(([refusalPerLease]) =>
      refusalPerLease.find(isFailure),
    );
    const clearLastCheck = (): void => {
      const isStillLast = this.#lastCheck === settled;
      if (isStillLast) this.#lastCheck = undefined;
    };
    const settled = check.then(clearLastCheck, clearLastCheck);
    this.#lastCheck = settled;
    return check;
  }

  async #checkOwner(
    { username }: KnownUser,
    request: WriteRequest,
    lease: LeaseId,
    timeoutMs: number,
  ): Promise<Failure | undefined> {
    const query = { kind: 'lease', namespace: request.namespace, lease, from: AFTER_KEYS } as const;
    const answer = await this.#client.query(query, LINEARIZABLE, timeoutMs);
    if (isFailure(answer)) return answer;
    const { lease: found } = answer.result;
    // If the lease does not exist, refuse only a revoke or a renewal. Any other write is passed on,
    // because it may be the retry of a put that succeeded before the lease ended. The store
    // recognizes such a retry by its idempotency key, and repeats the answer.
    const isAllowed = found === undefined ? !isLeaseChange(request) : found.owner === username;
    return isAllowed ? undefined : leaseNotFound(answer.revision);
  }
}

/**
 * Refuses all lease queries of a guest, and the listing of leases (`leases`) by an isolated user. A
 * query for one lease passes here, because `guarded-client.ts` removes another owner's lease from
 * the result.
 */
export function refusalOfLeaseQuery(user: KnownUser, { kind }: Query): Failure | undefined {
  if (kind !== 'lease' && kind !== 'leases') return undefined;
  if (user.isGuest) return NOT_FOR_GUESTS;
  if (kind === 'lease' || !isIsolated(user)) return undefined;
  const detail = `${user.username} may use only its own leases, and cannot list the leases of a namespace.`;
  return failure('PERMISSION_DENIED', detail);
}

function leasesOf(request: WriteRequest): readonly LeaseId[] {
  switch (request.kind) {
    case 'transaction':
      return [...request.success, ...request.failure].flatMap(leaseIn);
    case 'nested-transaction':
      return flattenBranch(request).leaves.flatMap(leaseIn);
    default:
      return leaseIn(request);
  }
}

/** The id 0 stands for no lease. */
function leaseIn({ lease }: { kind: string; lease?: LeaseId | undefined }): readonly LeaseId[] {
  return lease ? [lease] : [];
}
