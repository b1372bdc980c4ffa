/**
 * Produces JSON text in pieces of bounded size. Escaping can make a value six times as long, so a
 * long value is converted in three stages:
 *   1. A slice is up to `SLICE_BYTES` of the value's bytes.
 *   2. A part is a short string of JSON, such as an escaped slice or punctuation.
 *   3. A piece is a buffer to send: consecutive parts, encoded as UTF-8.
 */
import { type Encoding, textOfBytes } from './encoding.ts';

/** Text is collected until a piece has this size. Only the last piece of a document may be shorter. */
export const PIECE_BYTES_MIN = 96 * 1024;
/**
 * The memory to reserve for a piece: `PIECE_BYTES_MIN` plus the text that crosses that threshold,
 * such as an escaped slice with its key and metadata. `piecesOf` does not enforce it.
 */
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
    // `length` counts UTF-16 units, each of which takes 1 to 3 bytes in UTF-8. So a piece reaches
    // the minimum in bytes too, but non-ASCII text makes it up to three times as large.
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
