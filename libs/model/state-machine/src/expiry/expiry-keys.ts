/**
 * Keys of the two expiry indexes, ordered by the due time. Leases have their own index, so they
 * never wait for other items that expire at the same time.
 *
 *   key: u8 system space (0) · u8 table · u64 due at · u8 kind · id
 */
import { DecodeError } from '@kvstore/std';
import { readU64, writeU64 } from '../records/fixed-fields.ts';
import { Space, System } from '../keys/ordered-keys.ts';

/** Kinds of items, with the format of their ids. */
export const ExpiryKind = {
  /** The encoded namespace and key of a user key (its identity). */
  key: 1,
  /** The session's id, as a u64. */
  session: 2,
  /** The idempotency table's key. */
  idempotency: 3,
  /** The lease's id, as a u64. */
  lease: 4,
  /** The upload's id, as a u64. */
  upload: 5,
} as const;
export type ExpiryKind = (typeof ExpiryKind)[keyof typeof ExpiryKind];

const KINDS: ReadonlySet<unknown> = new Set(Object.values(ExpiryKind));
/** Where each field of a key begins. A new array already has the 0 of the system space. */
const Offset = { space: 0, table: 1, dueAt: 2, kind: 10, id: 11 } as const;

/** The two expiry indexes. */
export const ExpiryTable = { leases: System.leaseExpiry, others: System.expiry } as const;
export type ExpiryTable = (typeof ExpiryTable)[keyof typeof ExpiryTable];

export function expiryKey(
  dueAt: number,
  kind: ExpiryKind,
  id: Uint8Array,
  table: ExpiryTable = ExpiryTable.others,
): Uint8Array {
  const bytes = new Uint8Array(Offset.id + id.length);
  bytes[Offset.table] = table;
  writeU64(bytes, Offset.dueAt, dueAt);
  bytes[Offset.kind] = kind;
  bytes.set(id, Offset.id);
  return bytes;
}

/** Returns the lower bound for a scan of the items that are due at `dueAt` or later. */
export function expiryFrom(dueAt: number, table: ExpiryTable): Uint8Array {
  const bytes = new Uint8Array(Offset.kind);
  bytes[Offset.table] = table;
  writeU64(bytes, Offset.dueAt, dueAt);
  return bytes;
}

export function expiryEnd(table: ExpiryTable): Uint8Array {
  return Uint8Array.of(Space.system, table + 1);
}

export function dueAtOf(expiryIndexKey: Uint8Array): number {
  return readU64(expiryIndexKey, Offset.dueAt);
}

export interface ExpiryItem {
  readonly dueAt: number;
  readonly kind: ExpiryKind;
  readonly id: Uint8Array;
}

/** The returned `id` is a view into `bytes`, not a copy. Throws `DecodeError`. */
export function decodeExpiryKey(bytes: Uint8Array): ExpiryItem {
  const kind = bytes[Offset.kind];
  if (
    bytes[Offset.space] !== Space.system ||
    (bytes[Offset.table] !== ExpiryTable.others && bytes[Offset.table] !== ExpiryTable.leases)
  ) {
    throw new DecodeError('no key of an expiry index');
  }
  if (!KINDS.has(kind)) throw new DecodeError('unknown kind in the expiry index');
  return {
    dueAt: dueAtOf(bytes),
    kind: kind as ExpiryKind,
    id: bytes.subarray(Offset.id),
  };
}
