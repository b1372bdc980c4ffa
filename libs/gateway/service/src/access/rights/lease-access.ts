/**
 * Decides who may revoke a lease or keep it alive. Both operations control when the lease's keys
 * are deleted and its locks are released. That can affect other users, who may have attached keys
 * or locks to the lease.
 *
 *   - If the lease has an owner, the owner and administrators may do both.
 *   - Another user must be allowed to write all of its keys, and the lease must have at least one
 *     key. A user who may write the whole namespace may keep even an empty lease alive.
 *   - A lease without an owner may be kept alive by every writer of its namespace, and revoked by a
 *     user who may write all of its keys. Administrators have no special right to such a lease.
 *
 * A revocation also deletes keys that were attached after the check. This race is accepted, because
 * their writers chose this lease.
 */
import { type KvCluster, LINEARIZABLE } from '@kvstore/cluster-client';
import { type Failure, failure, isFailure } from '@kvstore/contract';
import type { FoundLease, LeaseQuery, WriteRequest } from '@kvstore/state-machine';
import { ANONYMOUS } from '../../auth/authenticator.ts';
import { ALL_KEYS, type KeyRange, onlyKey } from './key-range.ts';
import type { KnownUser } from './known-user.ts';
import { permissionDenied } from './refused.ts';
import { allows } from './rules.ts';

type LeaseChange = Extract<WriteRequest, { readonly kind: 'lease-revoke' | 'lease-keep-alive' }>;

export function isLeaseChange(request: WriteRequest): request is LeaseChange {
  return request.kind === 'lease-revoke' || request.kind === 'lease-keep-alive';
}

/** Returns undefined if the user may make the change. */
export async function refusalOfLeaseChange(
  client: KvCluster,
  user: KnownUser,
  { kind, namespace, lease }: LeaseChange,
  timeoutMs: number,
): Promise<Failure | undefined> {
  const write = { service: 'kvstore', verb: 'write', namespace } as const;
  const mayWrite = (keys: KeyRange | 'some'): boolean => allows(user, { ...write, keys });
  const isAdministrator = allows(user, { service: 'cluster', verb: 'access' });
  const isKeepAlive = kind === 'lease-keep-alive';
  // A user who may write the whole namespace may keep any of its leases alive. An administrator
  // with that permission may also revoke them. Neither case needs to read the lease.
  if (mayWrite(ALL_KEYS) && (isKeepAlive || isAdministrator)) return undefined;
  // Each query returns the lease with one page of its keys. `from` is where the next page begins.
  let from: Uint8Array | undefined = new Uint8Array(0);
  while (from !== undefined) {
    const query: LeaseQuery = { kind: 'lease', namespace, lease, from };
    const answer = await client.query(query, LINEARIZABLE, timeoutMs);
    if (isFailure(answer)) return answer;
    const { lease: found } = answer.result;
    const owner = found && ownerOf(found);
    const hasOwner = owner !== undefined;
    if (hasOwner && (owner === user.username || isAdministrator)) return undefined;
    // `some` asks whether the user may write at least one key of the namespace.
    if (!mayWrite('some')) return permissionDenied(user, { ...write, keys: 'some' });
    // Allow the request if the lease is gone: it may be a retried revocation, which the store
    // answers by its idempotency key.
    if (found === undefined) return undefined;
    if (!hasOwner && isKeepAlive) return undefined;
    // From here on, the keys decide. An empty lease would pass their check for every user.
    if (hasOwner && found.count === 0) {
      const detail =
        'The lease belongs to another user and has no keys. Ask its owner or an administrator.';
      return failure('PERMISSION_DENIED', detail);
    }
    if (!found.keys.every((key) => mayWrite(onlyKey(key)))) {
      const remedy = hasOwner ? ' Ask its owner or an administrator.' : '';
      const detail = `The lease has keys that ${user.username} may not write.${remedy}`;
      return failure('PERMISSION_DENIED', detail);
    }
    from = found.next;
  }
  return undefined;
}

/**
 * A lease granted before the store had users belongs to `anonymous`, and counts as having no owner.
 * Otherwise its client, which now logs in under a user name, would be treated as another user.
 */
function ownerOf({ owner }: FoundLease): string | undefined {
  return owner === ANONYMOUS.principal ? undefined : owner;
}
