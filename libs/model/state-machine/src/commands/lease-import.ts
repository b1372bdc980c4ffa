/**
 * Sets the time to live and the remaining time of a lease imported from etcd, which has a 64-bit
 * ("wide") id. A lease that does not exist is created without an owner, as etcd's leases have none.
 * The command is safe to retry.
 */
import { Field, struct, type ValueOf } from '@kvstore/std';
import { invalidLeaseTtl } from '../command-validity.ts';
import { LEASE_IMPORT_LEVEL } from '../feature-level.ts';
import { leasedOutcome } from '../leases/leased-keys.ts';
import { rejected, RejectCode } from '../outcomes/outcome.ts';
import { WIDE_ID } from '../leases/wide-ids.ts';
import { COMMON_BYTES_MAX } from './wire-fields.ts';
import { declaredCodec, type WriteType } from './write-type.ts';
import type { Write } from './write.ts';

const FIELDS = struct({
  lease: WIDE_ID,
  /** A keep-alive extends the lease by this time. */
  ttlMs: Field.u64,
  remainingMs: Field.u64,
});

export interface LeaseImportCommand extends Write, ValueOf<typeof FIELDS> {
  readonly kind: 'lease-import';
  readonly idempotencyKey: undefined;
}

export const leaseImport: WriteType<LeaseImportCommand> = {
  // Identifies this kind of command on the wire.
  number: 32,
  requiredLevel: () => LEASE_IMPORT_LEVEL,
  bytesMax: () => COMMON_BYTES_MAX,
  ...declaredCodec('lease-import', FIELDS),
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
