/** A single GET with limits on response size and time. Redirects are not followed. */
import type { IncomingMessage } from 'node:http';
import { errorCode } from '@kvstore/lifecycle';
import { HttpClient, LimitError, readBody, type ReadTls } from '@kvstore/outbound';

export interface FetchOptions {
  /**
   * The caller must have validated the URL with `refusedAddress`, which allows plain `http` only
   * within this machine.
   */
  readonly url: string;
  readonly tls: ReadTls | undefined;
  readonly bytesMax: number;
  readonly timeoutMs: number;
}

/** Rejects with an `Error` whose message is for operators. */
export async function fetchBytes({
  url,
  tls,
  bytesMax,
  timeoutMs,
}: FetchOptions): Promise<Uint8Array> {
  const headers = { accept: 'application/jwk-set+json, application/json' };
  const request = { method: 'GET', headers, timeoutMs };
  try {
    return await new HttpClient({ tls }).send(new URL(url), request, (response) =>
      bodyOf(response, bytesMax),
    );
  } catch (error) {
    if (error instanceof LimitError) {
      const message =
        error.code === 'TIMEOUT'
          ? `it has not answered within ${timeoutMs} ms`
          : `it answers with more than ${bytesMax} bytes`;
      throw new Error(message, { cause: error });
    }
    const code = errorCode(error);
    throw code === undefined
      ? error
      : new Error(`it cannot be reached (${code})`, { cause: error });
  }
}

async function bodyOf(response: IncomingMessage, bytesMax: number): Promise<Uint8Array> {
  const { statusCode = 0 } = response;
  if (statusCode >= 300 && statusCode < 400) {
    throw new Error(`it answers with a redirect (${statusCode}), which is not followed`);
  }
  if (statusCode !== 200) throw new Error(`it answers with the status ${statusCode}`);
  return readBody(response, bytesMax);
}
