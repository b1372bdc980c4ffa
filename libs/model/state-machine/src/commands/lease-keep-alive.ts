/**
 * Extends a lease by its whole time to live from now on. Retrying this is harmless, so it needs no
 * idempotency key.
 *
 * The command's only field of its own is the lease id, encoded as in `wide-ids.ts`.
 */
import { leasedOutcome, leaseNotFound } from '../leases/leased-keys.ts';
import { type LeaseId, levelOfLeaseId, readLeaseId, writeLeaseId } from '../leases/wide-ids.ts';
import type { Write } from './write.ts';
import { keyWriteBytesMax } from './wire-fields.ts';
import type { WriteType } from './write-type.ts';

const NO_KEY = new Uint8Array(0);

export interface LeaseKeepAliveCommand extends Write {
  readonly kind: 'lease-keep-alive';
  readonly idempotencyKey: undefined;
  readonly lease: LeaseId;
}

export const leaseKeepAlive: WriteType<LeaseKeepAliveCommand> = {
  number: 10,
  requiredLevel: ({ lease }) => levelOfLeaseId(lease),
  bytesMax: () => keyWriteBytesMax(NO_KEY, []),
  encode(writer, { lease }, level) {
    writeLeaseId(writer, lease, level);
  },
  decode(reader, { principal, namespace }, level) {
    const write = { namespace, principal, idempotencyKey: undefined, digest: 0 };
    return { kind: 'lease-keep-alive', ...write, lease: readLeaseId(reader, level) };
  },
  invalidReason: () => undefined,
  apply(keyspace, { namespace, lease: id }) {
    const lease = keyspace.leases.findIn(namespace, id);
    if (lease === undefined) return leaseNotFound(keyspace);
    // A request that names the lease by its wide id, the 64-bit id of etcd's API, has a `bigint`.
    const isWideId = typeof id === 'bigint';
    return leasedOutcome(keyspace, keyspace.leases.keepAlive(lease), isWideId);
  },
};
