/**
 * Sets the time to live and the remaining time of a lease imported from etcd, which has a 64-bit
 * ("wide") id. A lease that does not exist is created without an owner, as etcd's leases have none.
 * The command is safe to retry.
 *
 *   i64 id · u64 ttl ms · u64 remaining ms
 */
import { invalidLeaseTtl } from '../command-validity.ts';
import { LEASE_IMPORT_LEVEL } from '../feature-level.ts';
import { leasedOutcome } from '../leases/leased-keys.ts';
import { rejected, RejectCode } from '../outcomes/outcome.ts';
import { readWideId, writeWideId } from '../leases/wide-ids.ts';
import { keyWriteBytesMax } from './wire-fields.ts';
import type { WriteType } from './write-type.ts';
import type { Write } from './write.ts';

export interface LeaseImportCommand extends Write {
  readonly kind: 'lease-import';
  readonly idempotencyKey: undefined;
  readonly lease: bigint;
  /** A keep-alive extends the lease by this time. */
  readonly ttlMs: number;
  readonly remainingMs: number;
}

const NO_KEY = new Uint8Array(0);

export const leaseImport: WriteType<LeaseImportCommand> = {
  // Identifies this kind of command on the wire.
  number: 32,
  requiredLevel: () => LEASE_IMPORT_LEVEL,
  // The command names no key, so its size bound is that of a write with an empty key and no
  // conditions.
  bytesMax: () => keyWriteBytesMax(NO_KEY, []),
  encode(writer, { lease, ttlMs, remainingMs }) {
    writeWideId(writer, lease).u64(ttlMs).u64(remainingMs);
  },
  decode: (reader, origin) => ({
    kind: 'lease-import',
    ...origin,
    idempotencyKey: undefined,
    // The digest is used only with an idempotency key, and this command has none.
    digest: 0,
    lease: readWideId(reader),
    ttlMs: reader.u64(),
    remainingMs: reader.u64(),
  }),
  // Returns the rule that the command violates, or undefined if it is valid.
  invalidReason({ lease, ttlMs, remainingMs }) {
    if (lease === 0n) return 'an imported lease needs an id';
    if (remainingMs > ttlMs) return 'the remaining time of a lease is at most its time to live';
    return (
      invalidLeaseTtl(ttlMs, /* isWide */ true) ?? invalidLeaseTtl(remainingMs, /* isWide */ true)
    );
  },
  apply(keyspace, { namespace, lease: id, ttlMs, remainingMs }) {
    const { leases, revision } = keyspace;
    // The `undefined` argument is the new lease's owner.
    const lease = leases.findIn(namespace, id) ?? leases.grant(namespace, ttlMs, undefined, id);
    // The id is taken by a lease that was not created through etcd's API.
    if (lease.wideId === undefined) {
      return rejected(RejectCode.leaseExists, revision, `the lease ${id} belongs to another API`);
    }
    return leasedOutcome(
      keyspace,
      leases.importTimes(lease, ttlMs, remainingMs),
      /* isWide */ true,
    );
  },
};
