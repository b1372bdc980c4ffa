/**
 * Sends one HTTP request and reads its response, within the caller's limits. Does not follow
 * redirects or retry. `HttpClient` adds connection pooling, TLS trust and address checks.
 */
import { addAbortListener, once } from 'node:events';
import type { IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import type { RequestOptions } from 'node:https';
import { dialOptions } from './resolve-name.ts';
import { USER_AGENT } from './user-agent.ts';

export interface HttpRequest {
  readonly method: string;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string | Uint8Array | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Limits the whole exchange, until its reader has finished. */
  readonly timeoutMs?: number;
  /** An idle timeout: limits the time between bytes, so that a slow link still works. */
  readonly silenceMs?: number;
}

export type Reader<Answer> = (response: IncomingMessage) => Answer | Promise<Answer>;

export interface TextAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

export class LimitError extends Error {
  override readonly name = 'LimitError';
  readonly code: 'TIMEOUT' | 'TOO_LARGE';

  constructor(code: LimitError['code'], message: string) {
    super(message);
    this.code = code;
  }
}

const ANSWER_BYTES_MAX = 64 * 1024 * 1024;

/** Rejects with `LimitError`, or with the error of Node.js or of `read`. The connection is closed then. */
export async function exchange<Answer>(
  target: RequestOptions,
  { method, headers = {}, body, signal, timeoutMs, silenceMs }: HttpRequest,
  read: Reader<Answer>,
): Promise<Answer> {
  const request = httpModuleFor(target.protocol).request({
    ...dialOptions(),
    ...target,
    method,
    headers: {
      'user-agent': USER_AGENT,
      ...headers,
      // Set the length explicitly, because Node.js would send the body of a DELETE without one.
      ...(body !== undefined && { 'content-length': Buffer.byteLength(body) }),
    },
    signal,
    timeout: silenceMs,
  });
  // A destroyed request emits its error only once it has a socket, which a proxy may delay. So
  // while there is no socket, emit the error directly.
  const failIfNoSocket = (error: unknown): void => {
    if (!request.socket) request.emit('error', error);
  };
  const abortListener = signal && addAbortListener(signal, () => failIfNoSocket(signal.reason));
  let timeoutError: LimitError | undefined;
  const expire = (limitMs: number): void => {
    timeoutError = new LimitError('TIMEOUT', `no answer within ${limitMs} ms`);
    request.destroy(timeoutError);
    failIfNoSocket(timeoutError);
  };
  const timer = timeoutMs === undefined ? undefined : setTimeout(expire, timeoutMs, timeoutMs);
  if (silenceMs !== undefined) {
    // The socket's idle timeout starts only with the socket, so a separate timer covers the wait
    // for it.
    const socketWaitTimer = setTimeout(expire, silenceMs, silenceMs).unref();
    request
      .on('socket', () => clearTimeout(socketWaitTimer))
      .on('timeout', () => expire(silenceMs));
  }
  // An error before the response rejects `once` below. This empty listener is for errors after the
  // response, which would otherwise end the process.
  request.on('error', () => undefined).end(body);
  try {
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return await read(response);
  } catch (error) {
    request.destroy();
    throw timeoutError ?? error;
  } finally {
    clearTimeout(timer);
    abortListener?.[Symbol.dispose]();
  }
}

/** Loaded on demand, so that a CLI command loads only the module that it needs. */
export function httpModuleFor(protocol: RequestOptions['protocol']) {
  return process.getBuiltinModule(protocol === 'https:' ? 'node:https' : 'node:http');
}

export async function readBody(response: IncomingMessage, bytesMax: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > bytesMax) throw new LimitError('TOO_LARGE', 'the response is too large');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

export function textAnswer(bytesMax = ANSWER_BYTES_MAX): Reader<TextAnswer> {
  return async (response) => ({
    status: response.statusCode ?? 0,
    headers: response.headers,
    text: String(await readBody(response, bytesMax)),
  });
}

/** Discards the body, for a receiver that acknowledges by status code. A truncated body is not an error. */
export function discardBody(response: IncomingMessage): Promise<IncomingMessage> {
  return new Promise((resolve) => response.on('close', () => resolve(response)).resume());
}
