/**
 * The reference that a segment stores for a value in a value file. It repeats the value's first
 * byte, which says whether this version records the deletion of its key (`HistoryRules`), so a
 * merge need not read the value.
 *
 *   u8 first byte of the value, u32 id of the value file, u32 length of the value, [head]
 *
 * The head repeats the value's leading bytes, so that the owner can read the fields at the start of
 * a large value without its value file (`KeyRules.valueHeads`). If the highest bit of the length is
 * set, the head is followed by the fields at the value's end (`TrailerRule`):
 *
 *   …, head, trailer, u8 length of the trailer
 */
import { DecodeError } from '@kvstore/std';
import type { TrailerRule } from '../key-rules.ts';
import { SeparatedValue, ValueHead } from '../stored.ts';
import type { PlacedEntry } from './placed-entry.ts';
import { putU32, u32At } from './u32.ts';

/** The size of a reference without a head. */
export const REFERENCE_BYTES = 9;
export const EXCERPT_BYTES_MAX = 255;
const LENGTH_AT = 5;
/** The highest bit of the length, within its first byte. */
const HAS_TRAILER = 0x80;
const LENGTH_MASK = 0x7fff_ffff;

/** The parts of a value that its reference repeats. */
export interface ExcerptRule {
  readonly headBytes: number;
  readonly trailer: TrailerRule | undefined;
}

export const NO_EXCERPT: ExcerptRule = { headBytes: 0, trailer: undefined };

export function isReferenceLength(length: number): boolean {
  return length >= REFERENCE_BYTES && length <= REFERENCE_BYTES + EXCERPT_BYTES_MAX;
}

export function writeReference(
  into: Uint8Array,
  firstValueByte: number,
  file: number,
  length: number,
): void {
  into[0] = firstValueByte;
  putU32(into, 1, file);
  putU32(into, LENGTH_AT, length);
}

/** Extends the result of `writeReference`, and returns the new length of the reference. */
export function appendExcerpt(
  reference: Uint8Array,
  { bytes, valueOffset, valueLength }: PlacedEntry,
  { headBytes, trailer }: ExcerptRule,
): number {
  const value = bytes.subarray(valueOffset, valueOffset + valueLength);
  const payloadBytes =
    trailer === undefined || valueLength < trailer.headerBytes
      ? valueLength
      : u32At(value, trailer.payloadLengthAt);
  if (trailer === undefined || trailer.headerBytes + payloadBytes >= valueLength)
    return append(reference, REFERENCE_BYTES, value.subarray(0, headBytes));
  const head = value.subarray(0, Math.min(headBytes, valueLength - payloadBytes));
  const trailerAt = trailer.headerBytes + payloadBytes;
  const repeated = value.subarray(trailerAt, trailerAt + trailer.bytesMax);
  const end = append(reference, append(reference, REFERENCE_BYTES, head), repeated);
  reference[end] = repeated.length;
  reference[LENGTH_AT] = (reference[LENGTH_AT] as number) | HAS_TRAILER;
  return end + 1;
}

function append(into: Uint8Array, at: number, bytes: Uint8Array): number {
  into.set(bytes, at);
  return at + bytes.length;
}

/** Throws `DecodeError`. */
export function readReference(bytes: Uint8Array, at: number, length: number): SeparatedValue {
  if (!isReferenceLength(length)) throw new DecodeError('invalid reference to a value');
  return new SeparatedValue(u32At(bytes, at + 1), u32At(bytes, at + LENGTH_AT) & LENGTH_MASK);
}

/** Returns a view of the reference's head and trailer, if it has a head. Throws `DecodeError`. */
export function readHead(bytes: Uint8Array, at: number, length: number): ValueHead | undefined {
  if (length === REFERENCE_BYTES) return undefined;
  const { length: valueLength } = readReference(bytes, at, length);
  const headAt = at + REFERENCE_BYTES;
  let headEnd = at + length;
  let trailer: Uint8Array | undefined;
  if ((bytes[at + LENGTH_AT] as number) & HAS_TRAILER) {
    const trailerEnd = headEnd - 1;
    headEnd = trailerEnd - (bytes[trailerEnd] as number);
    if (headEnd <= headAt) throw new DecodeError('a trailer beyond its reference');
    trailer = bytes.subarray(headEnd, trailerEnd);
  }
  if (headEnd - headAt > valueLength) throw new DecodeError('a head beyond its value');
  return new ValueHead(bytes.subarray(headAt, headEnd), valueLength, trailer);
}
