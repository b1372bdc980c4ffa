/**
 * Wide ids are lease ids as etcd's API shows them: signed 64-bit integers, which a client may
 * choose. A chosen id is an alias of the lease's own number, which keys and indexes still use.
 */
import { type ByteReader, type ByteWriter, DecodeError } from '@kvstore/std';
import { WIDE_LEASES_LEVEL } from './feature-level.ts';
import { readU32 } from './fixed-fields.ts';

/** A number is a lease's own id. A bigint is its wide id, and needs feature level 17. */
export type LeaseId = number | bigint;

interface Leased {
  readonly lease?: number | undefined;
  readonly leaseAlias?: bigint | undefined;
}

/** The wide id of a key's lease, or 0n if it has none. */
export function wideLeaseId({ lease, leaseAlias }: Leased): bigint {
  return leaseAlias ?? (lease === undefined ? 0n : BigInt(lease));
}

export function writeWideId(writer: ByteWriter, id: bigint): ByteWriter {
  return writer.u32(Number(BigInt.asUintN(32, id >> 32n))).u32(Number(BigInt.asUintN(32, id)));
}

export function readWideId(reader: ByteReader): bigint {
  return fromHalves(reader.u32(), reader.u32());
}

export function wideIdAt(bytes: Uint8Array, at: number): bigint {
  return fromHalves(readU32(bytes, at), readU32(bytes, at + 4));
}

function fromHalves(high: number, low: number): bigint {
  return high === 0 ? BigInt(low) : (BigInt(high | 0) << 32n) | BigInt(low);
}

export function levelOfLeaseId(id: LeaseId): number {
  return typeof id === 'bigint' ? WIDE_LEASES_LEVEL : 3;
}

/** u64, and from level 17 on: u8 is wide · u64 or i64. */
export function writeLeaseId(writer: ByteWriter, id: LeaseId, level: number): void {
  if (typeof id === 'bigint') writeWideId(writer.u8(1), id);
  else if (level < WIDE_LEASES_LEVEL) writer.u64(id);
  else writer.u8(0).u64(id);
}

/** Throws `DecodeError`. */
export function readLeaseId(reader: ByteReader, level: number): LeaseId {
  return level >= WIDE_LEASES_LEVEL && reader.flag() ? readWideId(reader) : reader.u64();
}

/** Returns `id`, or throws `DecodeError` if it is 0. */
export function nonZeroId(id: bigint): bigint {
  if (id === 0n) throw new DecodeError('a lease with the id 0');
  return id;
}
