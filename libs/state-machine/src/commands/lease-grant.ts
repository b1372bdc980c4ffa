/**
 * Creates a lease. Keys that are written with it are deleted when it ends.
 *
 *   once · u64 ttl ms
 */
import { invalidLeaseTtl } from '../command-validity.ts';
import type { Write } from './write.ts';
import { digestOf, onKeyBytesMax, readOnce, writeOnce } from './wire-fields.ts';
import type { WriteType } from './write-type.ts';

const NUMBER = 9;
const NO_KEY = new Uint8Array(0);

export interface LeaseGrantCommand extends Write {
  readonly kind: 'lease-grant';
  readonly ttlMs: number;
}

export const leaseGrant: WriteType<LeaseGrantCommand> = {
  number: NUMBER,
  level: () => 3,
  bytesMax: () => onKeyBytesMax(NO_KEY, []),
  encode(writer, { idempotencyKey, ttlMs }) {
    writeOnce(writer, idempotencyKey);
    writer.u64(ttlMs);
  },
  decode(reader, { principal, namespace }) {
    const idempotencyKey = readOnce(reader);
    const start = reader.offset;
    const ttlMs = reader.u64();
    const digest = digestOf(reader, start, NUMBER, { namespace, idempotencyKey });
    return { kind: 'lease-grant', namespace, principal, idempotencyKey, digest, ttlMs };
  },
  invalidReason: ({ ttlMs }) => invalidLeaseTtl(ttlMs),
  apply({ leases }, { namespace, ttlMs, principal }) {
    const { id: lease, expiresAt } = leases.grant(namespace, ttlMs, principal);
    return { kind: 'leased', lease, ttlMs, expiresAt };
  },
};
