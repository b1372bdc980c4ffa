/**
 * Produces JSON text in pieces of bounded size. Escaping can make a value six times as long, so a
 * long value is cut into slices first. Each slice is converted to a short text (a part), and
 * `piecesOf` joins parts into pieces.
 */
import { type Encoding, textOfBytes } from './encoding.ts';

/** Text is collected until a piece has this size. Only the last piece of a document may be shorter. */
export const PIECE_BYTES_MIN = 96 * 1024;
/** The maximum size of a piece: room for `PIECE_BYTES_MIN` plus one more escaped entry. */
export const PIECE_BYTES_MAX = 320 * 1024;
/** Longer values are converted in slices of this size. A multiple of 3, so that base64 needs no padding. */
export const SLICE_BYTES = 30 * 1024;

/** A JSON string with its quotes. With `utf8`, the bytes must be valid UTF-8. */
export function* stringParts(bytes: Uint8Array, encoding: Encoding): Generator<string> {
  yield '"';
  for (const text of textSlices(bytes, encoding)) {
    yield encoding === 'utf8' ? JSON.stringify(text).slice(1, -1) : text;
  }
  yield '"';
}

/** Converts the bytes to text, one slice at a time. No slice ends within a UTF-8 character. */
export function* textSlices(bytes: Uint8Array, encoding: Encoding): Generator<string> {
  for (let start = 0; start < bytes.length;) {
    let end = start + SLICE_BYTES;
    while (encoding === 'utf8' && isContinuation(bytes[end])) end -= 1;
    yield textOfBytes(bytes.subarray(start, end), encoding);
    start = end;
  }
}

/** Joins short texts, and encodes them as UTF-8. The last piece may be empty. */
export function* piecesOf(parts: Iterable<string>): Generator<Buffer> {
  let text = '';
  for (const part of parts) {
    text += part;
    if (text.length < PIECE_BYTES_MIN) continue;
    const piece = Buffer.from(text);
    text = '';
    yield piece;
  }
  yield Buffer.from(text);
}

function isContinuation(byte = 0): boolean {
  return (byte & 0xc0) === 0x80;
}
