/**
 * Reads the body of a PUT: the value, byte for byte. A small body is read whole. A body that is
 * large, or of unknown length, is streamed in parts, and not read faster than it is stored.
 * Requests with a JSON body use `readSmallBody` directly, and are never streamed.
 *
 * A body that is too large is refused as soon as that is known. The rest is read and dropped, within
 * the server's time limit for a request, so that the client can read the answer.
 */
import type { IncomingMessage } from 'node:http';
import { type Failure, failure, FailureException, Limits } from '@kvstore/contract';
import { excludingBackpressure } from '@kvstore/nest-kit';
import { type IncomingValue, valueTooLarge } from '@kvstore/service';
import { verifiedByTrailers } from './digests.ts';

const EMPTY = new Uint8Array(0);

/** A client that sends nothing for this long during a streamed body gets REQUEST_TIMEOUT. */
const STALLED_MS = 30_000;

export type BodyReadResult = Uint8Array | IncomingValue | Failure;

export function readValue(request: IncomingMessage): Promise<BodyReadResult> | BodyReadResult {
  const contentLength = request.headers['content-length'];
  const isChunked = request.headers['transfer-encoding']?.toLowerCase() === 'chunked';
  const bytes = contentLength === undefined ? undefined : Number(contentLength);
  // A request with no length that is not chunked has either no body, or an unsupported
  // Transfer-Encoding. `readSmallBody` handles both.
  if (bytes === undefined && !isChunked) return readSmallBody(request);
  if (bytes !== undefined && bytes <= Limits.inlineBytesMax) return readSmallBody(request);
  if (bytes !== undefined && bytes > Limits.valueBytesMax) return valueTooLarge(bytes);
  // The time spent storing the parts does not count toward the client's time limit for sending the
  // request.
  const parts = excludingBackpressure(request, partsOf(request));
  return { bytes, parts: isChunked ? verifiedByTrailers(parts, request) : parts };
}

/**
 * Reads a whole body of at most `Limits.inlineBytesMax` bytes. Checks the headers itself, because a
 * JSON body has not passed through `readValue`, and may be chunked or too large.
 */
export function readSmallBody(
  request: IncomingMessage,
): Promise<Uint8Array | Failure> | Uint8Array | Failure {
  const contentLength = request.headers['content-length'];
  const transfer = request.headers['transfer-encoding'];
  if (transfer !== undefined && transfer.toLowerCase() !== 'chunked') {
    return failure('INVALID_ARGUMENT', 'The only supported Transfer-Encoding is chunked.');
  }
  if (contentLength === undefined && transfer === undefined) return EMPTY;
  if (contentLength === '0') return EMPTY;
  const { inlineBytesMax: max } = Limits;
  if (Number(contentLength) > max) return valueTooLarge(Number(contentLength), max);
  // The reader starts reading as soon as it is constructed.
  return new Promise((resolve) => new BodyReader(request, resolve));
}

async function* partsOf(request: IncomingMessage): AsyncGenerator<Uint8Array> {
  // Do not destroy the request, because the client must still get the answer.
  const parts = request.iterator({ destroyOnReturn: false }) as AsyncIterator<Buffer>;
  try {
    for (;;) {
      const next = await nextWithTimeout(parts);
      if (next.done === true) break;
      yield next.value;
    }
  } finally {
    // Close the iterator, then discard the rest of the body. `parts.return()` is not awaited: if
    // the client has stalled, that call waits behind a `parts.next()` that is still pending.
    const drop = (): void => void request.resume();
    parts.return?.().then(drop, drop);
  }
}

/** Returns the next part. Throws `FailureException` if the client has stalled or disconnected. */
async function nextWithTimeout(parts: AsyncIterator<Buffer>): Promise<IteratorResult<Buffer>> {
  let timer: NodeJS.Timeout | undefined;
  const stalled = new Promise<never>((_resolve, reject) => {
    const detail = 'No further part of the value arrived for 30 s.';
    const why = new FailureException(failure('REQUEST_TIMEOUT', detail));
    timer = setTimeout(() => reject(why), STALLED_MS);
  });
  try {
    return await Promise.race([parts.next(), stalled]);
  } catch (error) {
    throw error instanceof FailureException ? error : new FailureException(BODY_TRUNCATED);
  } finally {
    clearTimeout(timer);
  }
}

const BODY_TRUNCATED = failure(
  'INVALID_ARGUMENT',
  'The connection closed before the whole body was received.',
);

class BodyReader {
  readonly #request: IncomingMessage;
  readonly #resolve: (body: Uint8Array | Failure) => void;
  readonly #chunks: Buffer[] = [];
  #length = 0;

  constructor(request: IncomingMessage, resolve: (body: Uint8Array | Failure) => void) {
    this.#request = request;
    this.#resolve = resolve;
    request.on('data', this.#onData).on('end', this.#onEnd).on('error', this.#onError);
  }

  readonly #onData = (chunk: Buffer): void => {
    this.#length += chunk.length;
    const { inlineBytesMax: max } = Limits;
    if (this.#length > max) this.#stop(valueTooLarge(undefined, max));
    else this.#chunks.push(chunk);
  };

  readonly #onEnd = (): void => {
    const [first, ...more] = this.#chunks;
    if (first === undefined) this.#resolve(EMPTY);
    else if (more.length === 0) this.#resolve(first);
    else this.#resolve(Buffer.concat(this.#chunks, this.#length));
  };

  /** The client has disconnected. The answer cannot be sent, but the handler must end. */
  readonly #onError = (): void => {
    this.#stop(BODY_TRUNCATED);
  };

  #stop(refusal: Failure): void {
    this.#request.off('data', this.#onData).off('end', this.#onEnd);
    this.#request.resume();
    this.#resolve(refusal);
  }
}
