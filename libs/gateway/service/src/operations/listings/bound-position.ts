/**
 * Binds the position of a cursor to a request field that its digest leaves out. The binding is a
 * suffix of the key to resume at:
 *
 *   before a key   key with its last byte lowered by 1 · FF FF FF FF · "for:" · 8-byte hash
 *   after a key    key · 00 · 00 00 00 00 · "for:" · 8-byte hash
 *
 * The gateway that gets the cursor checks the hash, and restores the exact position.
 */
import { hash } from 'node:crypto';
import { invalidCursorError } from './cursor.ts';

const BELOW = Buffer.from('\xff\xff\xff\xfffor:', 'latin1');
const ABOVE = Buffer.from('\0\0\0\0for:', 'latin1');
const HASH_BYTES = 8;
const SUFFIX_BYTES = BELOW.length + HASH_BYTES;

/** The position just before `key`. It is left unbound if the last byte cannot be lowered. */
export function boundPositionBefore(key: Uint8Array, field: string): Uint8Array {
  const last = key.at(-1) ?? 0;
  if (last === 0) return key;
  return Buffer.concat([key.subarray(0, -1), Uint8Array.of(last - 1), BELOW, hashOf(field)]);
}

/** The position just after `key`. */
export function boundPositionAfter(key: Uint8Array, field: string): Uint8Array {
  return Buffer.concat([key, Uint8Array.of(0), ABOVE, hashOf(field)]);
}

/** Returns the exact position. Throws `FailureException` if it is bound to another value. */
export function unbindPosition(position: Uint8Array, field: string): Uint8Array {
  if (position.length <= SUFFIX_BYTES) return position;
  const marker = position.subarray(-SUFFIX_BYTES, -HASH_BYTES);
  const isLowered = BELOW.equals(marker);
  if (!isLowered && !ABOVE.equals(marker)) return position;
  if (!hashOf(field).equals(position.subarray(-HASH_BYTES))) throw invalidCursorError();
  const exact = Uint8Array.from(position.subarray(0, -SUFFIX_BYTES));
  if (isLowered) exact[exact.length - 1] = (exact.at(-1) as number) + 1;
  return exact;
}

function hashOf(field: string): Buffer {
  return hash('sha256', field, 'buffer').subarray(0, HASH_BYTES);
}
