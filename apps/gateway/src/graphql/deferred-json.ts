/** Writes the parts of an answer into a shared `JsonWriter`, in pieces of bounded size. */
import {
  type Encoding,
  type JsonWriter,
  PIECE_BYTES_MIN,
  SLICE_BYTES,
  stringParts,
} from '@kvstore/api';
import { assert } from '@kvstore/std';

/** The most bytes that a UTF-16 code unit takes in UTF-8. */
const CHARACTER_BYTES_MAX = 3;

/**
 * Appends JSON to the writer. Yields the writer's content whenever it has reached `PIECE_BYTES_MIN`,
 * and leaves the rest in the writer.
 */
export type DeferredJson = (json: JsonWriter) => Generator<Buffer>;

/** Writes text that is already JSON. */
export function writeText(json: JsonWriter, text: string): Generator<Buffer> {
  return writeParts(json, slicesOf(text));
}

/** Writes `text[from, to)` without the generators of `writeText`, unless it could complete a piece. */
export function tryWriteText(json: JsonWriter, text: string, from: number, to: number): boolean {
  if (json.length + (to - from) * CHARACTER_BYTES_MAX >= PIECE_BYTES_MIN) return false;
  json.raw(text.slice(from, to));
  return true;
}

/** Writes a value as a JSON string. With `utf8`, the bytes must be valid UTF-8. */
export function* writeValue(
  json: JsonWriter,
  bytes: Uint8Array,
  encoding: Encoding,
): Generator<Buffer> {
  if (bytes.length > SLICE_BYTES) yield* writeParts(json, stringParts(bytes, encoding));
  else if (encoding === 'base64') json.base64(bytes);
  else assert(json.tryUtf8(bytes, 0, bytes.length), 'a text is not UTF-8');
  if (json.length >= PIECE_BYTES_MIN) yield* takePiece(json);
}

/** Other answers use the writer during the `yield`, and one that fails leaves its bytes there. */
export function* takePiece(json: JsonWriter): Generator<Buffer> {
  yield json.finish();
  json.clear();
}

function* writeParts(json: JsonWriter, parts: Iterable<string>): Generator<Buffer> {
  for (const part of parts) {
    if (json.raw(part).length >= PIECE_BYTES_MIN) yield* takePiece(json);
  }
}

/** Splits `text` into slices of about `SLICE_BYTES` characters, without splitting a surrogate pair. */
function* slicesOf(text: string): Generator<string> {
  for (let start = 0; start < text.length;) {
    let end = start + SLICE_BYTES;
    if ((text.codePointAt(end - 1) ?? 0) > 0xffff) end += 1;
    yield text.slice(start, end);
    start = end;
  }
}
