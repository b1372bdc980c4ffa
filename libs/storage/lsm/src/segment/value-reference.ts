/**
 * The reference that a segment stores for a value in a value file. It repeats the value's first
 * byte, which says whether this version records the deletion of its key (`HistoryRules`), so a
 * merge need not read the value.
 *
 *   u8 first byte of the value, u32 id of the value file, u32 length of the value, [head]
 *
 * The head repeats the value's leading bytes, so that the owner can read the fields at the start of
 * a large value without its value file (`KeyRules.valueHeads`).
 */
import { DecodeError } from '@kvstore/std';
import { SeparatedValue, ValueHead } from '../stored.ts';
import { putU32, u32At } from './u32.ts';

/** The size of a reference without a head. */
export const REFERENCE_BYTES = 9;
export const HEAD_BYTES_MAX = 255;

export function isReferenceLength(length: number): boolean {
  return length >= REFERENCE_BYTES && length <= REFERENCE_BYTES + HEAD_BYTES_MAX;
}

export function writeReference(
  into: Uint8Array,
  firstValueByte: number,
  file: number,
  length: number,
): void {
  into[0] = firstValueByte;
  putU32(into, 1, file);
  putU32(into, 5, length);
}

/** Throws `DecodeError`. */
export function readReference(bytes: Uint8Array, at: number, length: number): SeparatedValue {
  if (!isReferenceLength(length)) throw new DecodeError('invalid reference to a value');
  return new SeparatedValue(u32At(bytes, at + 1), u32At(bytes, at + 5));
}

/** Returns a view of the reference's head, if it has one. Throws `DecodeError`. */
export function readHead(bytes: Uint8Array, at: number, length: number): ValueHead | undefined {
  if (length === REFERENCE_BYTES) return undefined;
  const { length: valueLength } = readReference(bytes, at, length);
  if (length - REFERENCE_BYTES > valueLength) throw new DecodeError('a head beyond its value');
  return new ValueHead(bytes.subarray(at + REFERENCE_BYTES, at + length), valueLength);
}
