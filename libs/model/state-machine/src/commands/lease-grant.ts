/**
 * Creates a lease. Keys that are written with it are deleted when it expires or is revoked.
 *
 *   idempotency key · u64 ttl ms · (from level 17 on) u8 is wide · [i64 id]
 */
import { invalidLeaseTtl } from '../command-validity.ts';
import { WIDE_LEASES_LEVEL } from '../feature-level.ts';
import { leasedOutcome } from '../leases/leased-keys.ts';
import { rejected, RejectCode } from '../outcomes/outcome.ts';
import { readWideId, writeWideId } from '../leases/wide-ids.ts';
import type { Write } from './write.ts';
import {
  requestDigest,
  keyWriteBytesMax,
  readIdempotencyKey,
  writeIdempotencyKey,
} from './wire-fields.ts';
import type { WriteType } from './write-type.ts';

const COMMAND_NUMBER = 9;
const NO_KEY = new Uint8Array(0);

export interface LeaseGrantCommand extends Write {
  readonly kind: 'lease-grant';
  readonly ttlMs: number;
  /**
   * Set for a wide lease: one with a 64-bit id and a longer maximum time to live, as in etcd. `id`
   * is the id that the client chose, or 0n to let the store assign one.
   */
  readonly wide?: { readonly id: bigint };
}

export const leaseGrant: WriteType<LeaseGrantCommand> = {
  number: COMMAND_NUMBER,
  // Ordinary leases exist from feature level 3 on.
  requiredLevel: ({ wide }) => (wide === undefined ? 3 : WIDE_LEASES_LEVEL),
  // The command has no key and no conditions, so the bound for a write without them is enough.
  bytesMax: () => keyWriteBytesMax(NO_KEY, []),
  encode(writer, { idempotencyKey, ttlMs, wide }, level) {
    writeIdempotencyKey(writer, idempotencyKey);
    writer.u64(ttlMs);
    if (level >= WIDE_LEASES_LEVEL) writer.u8(wide === undefined ? 0 : 1);
    if (wide !== undefined) writeWideId(writer, wide.id);
  },
  decode(reader, { principal, namespace }, level) {
    const idempotencyKey = readIdempotencyKey(reader);
    const start = reader.offset;
    const ttlMs = reader.u64();
    const isWide = level >= WIDE_LEASES_LEVEL && reader.flag();
    const wideField = isWide ? { wide: { id: readWideId(reader) } } : undefined;
    const digest = requestDigest(reader, start, COMMAND_NUMBER, { namespace, idempotencyKey });
    return {
      kind: 'lease-grant',
      namespace,
      principal,
      idempotencyKey,
      digest,
      ttlMs,
      ...wideField,
    };
  },
  invalidReason: ({ ttlMs, wide }) => invalidLeaseTtl(ttlMs, wide !== undefined),
  apply(keyspace, { namespace, ttlMs, principal, wide }) {
    const { leases, revision } = keyspace;
    if (wide !== undefined && leases.findIn(namespace, wide.id) !== undefined) {
      return rejected(RejectCode.leaseExists, revision, `the lease ${wide.id} exists already`);
    }
    return leasedOutcome(
      keyspace,
      leases.grant(namespace, ttlMs, principal, wide?.id),
      wide !== undefined,
    );
  },
};
