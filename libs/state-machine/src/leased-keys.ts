/** Adds keys to leases, and removes them with their lease. */
import type { KeyAtHand, Keyspace } from './keyspace.ts';
import { type Lease, LEASE_KEYS_MAX } from './lease-table.ts';
import { rejected, RejectCode, type Rejected } from './outcome.ts';
import type { TombstoneCause } from './stored-record.ts';

interface LeasedWrite {
  readonly at: KeyAtHand;
  /** The lease that the key shall have. */
  readonly lease: number | undefined;
}

/** The lease with this id, if it belongs to the namespace. */
export function leaseIn(keyspace: Keyspace, namespace: string, id: number): Lease | undefined {
  const lease = keyspace.leases.find(id);
  return lease?.namespace === namespace ? lease : undefined;
}

/**
 * Why these writes, which are carried out together, cannot have their leases. Undefined if they
 * can.
 */
export function refusedByLease(
  keyspace: Keyspace,
  namespace: string,
  writes: readonly LeasedWrite[],
): Rejected | undefined {
  let keys: Map<number, number> | undefined;
  for (const { at, lease: id } of writes) {
    if (id === undefined || id === at.live?.lease) continue;
    const lease = leaseIn(keyspace, namespace, id);
    if (lease === undefined) return leaseNotFound(keyspace);
    keys ??= new Map();
    const before = keys.get(id) ?? lease.keys;
    if (before >= LEASE_KEYS_MAX) {
      const detail = `the lease has ${LEASE_KEYS_MAX} keys, which is the most`;
      return rejected(RejectCode.leaseFull, keyspace.revision, detail);
    }
    keys.set(id, before + 1);
  }
  return undefined;
}

export function leaseNotFound({ revision }: Keyspace): Rejected {
  return rejected(RejectCode.leaseNotFound, revision, 'there is no such lease in this namespace');
}

/** Removes a lease and all its keys in one revision. Returns the number of keys. */
export function endLease(keyspace: Keyspace, lease: Lease, cause: TombstoneCause): number {
  const identities = keyspace.leases.remove(lease);
  keyspace.atOnce(() => {
    for (const identity of identities) keyspace.endWithLease(identity, lease.id, cause);
  });
  return identities.length;
}
