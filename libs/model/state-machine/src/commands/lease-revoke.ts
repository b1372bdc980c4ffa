/**
 * Revokes a lease: its keys are deleted immediately, in one revision.
 *
 *   idempotency key · lease id (`wide-ids.ts`)
 */
import { endLease, leaseNotFound } from '../leases/leased-keys.ts';
import { type LeaseId, levelOfLeaseId, readLeaseId, writeLeaseId } from '../leases/wide-ids.ts';
import type { Write } from './write.ts';
import {
  requestDigest,
  keyWriteBytesMax,
  readIdempotencyKey,
  writeIdempotencyKey,
} from './wire-fields.ts';
import type { WriteType } from './write-type.ts';

const NUMBER = 11;
const NO_KEY = new Uint8Array(0);

export interface LeaseRevokeCommand extends Write {
  readonly kind: 'lease-revoke';
  readonly lease: LeaseId;
}

export const leaseRevoke: WriteType<LeaseRevokeCommand> = {
  number: NUMBER,
  requiredLevel: ({ lease }) => levelOfLeaseId(lease),
  bytesMax: () => keyWriteBytesMax(NO_KEY, []),
  encode(writer, { idempotencyKey, lease }, level) {
    writeIdempotencyKey(writer, idempotencyKey);
    writeLeaseId(writer, lease, level);
  },
  decode(reader, { principal, namespace }, level) {
    const idempotencyKey = readIdempotencyKey(reader);
    const start = reader.offset;
    const lease = readLeaseId(reader, level);
    const digest = requestDigest(reader, start, NUMBER, { namespace, idempotencyKey });
    return { kind: 'lease-revoke', namespace, principal, idempotencyKey, digest, lease };
  },
  invalidReason: () => undefined,
  apply(keyspace, { namespace, lease: id }) {
    const lease = keyspace.leases.findIn(namespace, id);
    if (lease === undefined) return leaseNotFound(keyspace);
    const deleted = endLease(keyspace, lease, 'delete');
    return { kind: 'lease-revoked', revision: keyspace.revision, deleted };
  },
};
