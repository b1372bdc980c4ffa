/** Decodes a file that may be too large for memory, by the same rules as `decodeText`. */
import { encodingByMark, MARK_BYTES_MAX } from '@kvstore/std';

export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

export class InvalidTextError extends Error {}

/**
 * Yields the text up to the first invalid byte or NUL, and then throws `InvalidTextError`. A
 * byte-order mark takes precedence over `encoding`.
 */
export async function* decodeChunks(
  chunks: Chunks,
  encoding = 'utf-8',
): AsyncGenerator<string, void> {
  let strict, lenient;
  for await (const [bytes, stream] of withWholeMark(chunks)) {
    strict ??= new TextDecoder(encodingByMark(bytes) ?? encoding, { fatal: true });
    // The lenient decoder shows where an invalid byte is, by writing U+FFFD for it.
    lenient ??= new TextDecoder(strict.encoding);
    const text = lenient.decode(bytes, { stream });
    let end = text.indexOf('\0');
    try {
      strict.decode(bytes, { stream });
    } catch {
      if (end === -1 || text.lastIndexOf('\uFFFD', end) !== -1) end = text.indexOf('\uFFFD');
    }
    yield end === -1 ? text : text.slice(0, end);
    if (text[end] === '\0')
      throw new InvalidTextError('it has a NUL, which suggests UTF-16 without a byte-order mark');
    if (end !== -1) throw new InvalidTextError(`it is not ${strict.encoding.toUpperCase()}`);
  }
}

/** Joins the first chunks, because a pipe may split the byte-order mark. */
async function* withWholeMark(
  chunks: Chunks,
): AsyncGenerator<readonly [bytes: Uint8Array, hasMore: boolean], void> {
  let start: Uint8Array | undefined = new Uint8Array();
  for await (const chunk of chunks) {
    const bytes: Uint8Array = start === undefined ? chunk : Buffer.concat([start, chunk]);
    start = start !== undefined && bytes.length < MARK_BYTES_MAX ? bytes : undefined;
    if (start === undefined) yield [bytes, true];
  }
  yield [start ?? new Uint8Array(), false];
}
