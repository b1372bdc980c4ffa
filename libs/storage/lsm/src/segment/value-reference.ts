/**
 * The reference that a segment stores for a value in a value file. It repeats the value's first
 * byte, which says whether this version records the deletion of its key (`HistoryRules`), so a
 * merge need not read the value.
 *
 *   u8 first byte of the value, u32 id of the value file, u32 length of the value
 */
import { DecodeError } from '@kvstore/std';
import { SeparatedValue } from '../stored.ts';
import { putU32, u32At } from './u32.ts';

export const REFERENCE_BYTES = 9;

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
  if (length !== REFERENCE_BYTES) throw new DecodeError('invalid reference to a value');
  return new SeparatedValue(u32At(bytes, at + 1), u32At(bytes, at + 5));
}
