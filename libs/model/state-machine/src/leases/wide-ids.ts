/**
 * Wide ids are lease ids as etcd's API shows them: signed 64-bit integers, which a client may
 * choose. A chosen id is an alias of the id that the store assigns, which keys and indexes use.
 */
import { type ByteReader, type ByteWriter, DecodeError, layout } from '@kvstore/std';
import { WIDE_LEASES_LEVEL } from '../feature-level.ts';
import { readU32 } from '../records/fixed-fields.ts';

/** The id that the store has assigned (`number`), or a wide id (`bigint`), which needs feature level 17. */
export type LeaseId = number | bigint;

interface Leased {
  readonly lease?: number | undefined;
  /** The wide id, if the client chose one. */
  readonly leaseAlias?: bigint | undefined;
}

/** The wide id of a key's lease, or 0n if it has none. */
export function wideLeaseId({ lease, leaseAlias }: Leased): bigint {
  return leaseAlias ?? (lease === undefined ? 0n : BigInt(lease));
}

export const WIDE_ID = layout({ read: readWideId, write: writeWideId });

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
  // `high | 0` reads the upper half as signed, which restores the sign of the id.
  return high === 0 ? BigInt(low) : (BigInt(high | 0) << 32n) | BigInt(low);
}

/** Returns the feature level that the id needs. Ordinary lease ids need level 3. */
export function levelOfLeaseId(id: LeaseId): number {
  return typeof id === 'bigint' ? WIDE_LEASES_LEVEL : 3;
}

/**
 * Below feature level 17, writes a u64. From level 17 on, writes a flag byte, followed by an i64
 * for a wide id or a u64 otherwise.
 */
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
