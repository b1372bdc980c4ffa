/** Checks that keys can be attached to leases, and removes a lease together with its keys. */
import type { LoadedKey } from '../keys/key-change.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import { keysMaxOf, type Lease } from './lease-table.ts';
import { type LeasedOutcome, RejectCode, type Rejected, rejected } from '../outcomes/outcome.ts';
import type { TombstoneCause } from '../records/stored-record.ts';

interface LeasedWrite {
  /** The state of the key before the write. */
  readonly loadedKey: LoadedKey;
  /** The lease to attach the key to. */
  readonly lease: number | undefined;
}

/**
 * Checks that these writes, which are applied together, can attach their keys to their leases.
 * Returns the rejection, or undefined if they can.
 */
export function refusedByLease(
  keyspace: Keyspace,
  namespace: string,
  writes: readonly LeasedWrite[],
): Rejected | undefined {
  let keyCountByLease: Map<number, number> | undefined;
  for (const { loadedKey, lease: id } of writes) {
    if (id === undefined || id === loadedKey.live?.lease) continue;
    const lease = keyspace.leases.findIn(namespace, id);
    if (lease === undefined) return leaseNotFound(keyspace);
    keyCountByLease ??= new Map();
    const keyCount = keyCountByLease.get(id) ?? lease.keys;
    if (keyCount >= keysMaxOf(lease)) {
      const detail = `the lease has ${keysMaxOf(lease)} keys, which is the most`;
      return rejected(RejectCode.leaseFull, keyspace.revision, detail);
    }
    keyCountByLease.set(id, keyCount + 1);
  }
  return undefined;
}

/** `isWide` is true if the command uses etcd's 64-bit lease ids. */
export function leasedOutcome(
  { revision }: Keyspace,
  lease: Lease,
  isWide: boolean,
): LeasedOutcome {
  const { id, ttlMs, expiresAt, wideId } = lease;
  const outcome = { kind: 'leased', lease: id, ttlMs, expiresAt } as const;
  return isWide ? { ...outcome, wide: { id: wideId ?? BigInt(id), revision } } : outcome;
}

export function leaseNotFound({ revision }: Keyspace): Rejected {
  return rejected(RejectCode.leaseNotFound, revision, 'there is no such lease in this namespace');
}

/** Removes a lease and all its keys in one revision. Returns the number of keys. */
export function endLease(keyspace: Keyspace, lease: Lease, cause: TombstoneCause): number {
  const identities = keyspace.leases.remove(lease);
  keyspace.inOneRevision(() => {
    for (const identity of identities) keyspace.removeWithLease(identity, lease.id, cause);
  });
  return identities.length;
}
