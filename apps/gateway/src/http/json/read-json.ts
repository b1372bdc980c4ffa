/**
 * Reads the JSON of a request strictly. If a body is nested more deeply than any valid request, it
 * is refused before it is parsed. Parsing a million brackets takes several hundred milliseconds,
 * during which nothing else is served. Throws `FieldError`.
 */
import { FieldError, nestingDepthOf, NESTING_MAX, parseJson } from '@kvstore/api';

/**
 * Bodies up to this size skip the depth check: they parse quickly at any depth, and unknown fields
 * are rejected afterwards.
 */
const UNCHECKED_BYTES_MAX = 64 * 1024;

/** Numbers inside members named `exactMember` keep their full precision (see `parseJson`). */
export function readJson(bytes: Uint8Array, exactMember?: string): unknown {
  if (bytes.length > UNCHECKED_BYTES_MAX) {
    const levels = nestingDepthOf(decodeForDepthCheck(bytes));
    if (levels > NESTING_MAX) {
      throw new FieldError(
        `The body has ${levels} levels of nesting, the limit is ${NESTING_MAX}.`,
      );
    }
  }
  return parseJson(bytes, exactMember);
}

/**
 * Decodes the body for the depth check: as UTF-16 if it has that byte order mark, otherwise as
 * Latin-1. Latin-1 garbles the non-ASCII characters of UTF-8. That is harmless, because the
 * brackets and quotes of JSON are ASCII.
 */
function decodeForDepthCheck(bytes: Uint8Array): string {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return new TextDecoder('utf-16le').decode(bytes);
  if (first === 0xfe && second === 0xff) return new TextDecoder('utf-16be').decode(bytes);
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
}
