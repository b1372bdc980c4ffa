/** Bytes that come in parts: web streams, Node.js streams and files. */
import { typeOf } from './checks.ts';
import { KvError } from './errors.ts';

/** The sources that `putStream` accepts. A Node.js stream is an `AsyncIterable`, and a `File` is a `Blob`. */
export type ByteSource = ReadableStream<Uint8Array> | AsyncIterable<Uint8Array> | Blob;

/** The store's size limit for a value. */
const VALUE_BYTES_MAX = 16 * 1_024 * 1_024;

export interface PartsReader {
  next(): Promise<{ readonly done?: boolean | undefined; readonly value?: Uint8Array | undefined }>;
  cancel(): unknown;
}

/** Avoids `for await`, because web streams are not iterable in some browsers. */
export function readerOf(
  source: ReadableStream<Uint8Array> | AsyncIterable<Uint8Array>,
): PartsReader {
  if ('getReader' in source) {
    const reader = source.getReader();
    return { next: () => reader.read(), cancel: () => reader.cancel() };
  }
  const parts = source[Symbol.asyncIterator]();
  return { next: () => parts.next(), cancel: () => parts.return?.() };
}

export function isByteSource(value: unknown): value is ByteSource {
  if (typeof value !== 'object' || value === null) return false;
  return Symbol.asyncIterator in value || 'getReader' in value || isBlob(value);
}

function isBlob(value: object): value is Blob {
  return typeof Blob === 'function' && value instanceof Blob;
}

/** Reads the whole source. Throws once it exceeds the size limit for a value. */
export async function readAllBytes(source: ByteSource): Promise<Uint8Array> {
  const reader = readerOf(isBlob(source) ? source.stream() : source);
  const parts: Uint8Array[] = [];
  let bytes = 0;
  for (;;) {
    const { done = false, value } = await reader.next();
    if (done) return concatParts(parts, bytes);
    // Unlike `instanceof`, `typeOf` also recognizes an array from another realm.
    if (value === undefined || typeOf(value) !== 'Uint8Array') {
      await reader.cancel();
      throw new KvError(
        'INVALID_ARGUMENT',
        `a part of the stream is not bytes, but a ${typeof value}`,
      );
    }
    parts.push(value);
    bytes += value.length;
    if (bytes <= VALUE_BYTES_MAX) continue;
    await reader.cancel();
    throw new KvError('VALUE_TOO_LARGE', `The value is larger than ${VALUE_BYTES_MAX} bytes.`);
  }
}

export function concatParts(parts: readonly Uint8Array[], bytes: number): Uint8Array {
  const [only] = parts;
  if (parts.length === 1 && only !== undefined) return only;
  const whole = new Uint8Array(bytes);
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}

/** Requests each part only when the previous one is consumed. */
export function streamOf(parts: AsyncGenerator<Uint8Array, void>): ReadableStream<Uint8Array> {
  return new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        const { done, value } = await parts.next();
        if (done === true) controller.close();
        else controller.enqueue(value);
      },
      async cancel() {
        await parts.return();
      },
    },
    { highWaterMark: 0 },
  );
}
