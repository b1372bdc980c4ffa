/** An HTTP client for responses of any size. It reads the whole body, and keeps only the start. */
import { type IncomingMessage, request } from 'node:http';

const KEPT_BYTES = 16 * 1024 * 1024;

export interface HttpRequest {
  readonly method: string;
  /** Path and query. */
  readonly target: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | undefined;
}

export interface HttpAnswer {
  readonly status: number;
  readonly text: string;
}

/** Each request has its own connection, which the server cannot have closed for being idle. */
export function openHttp(
  origin: string,
  { method, target, headers = {}, body }: HttpRequest,
): Promise<IncomingMessage> {
  const options = { method, headers: { connection: 'keep-alive', ...headers }, agent: false };
  return new Promise((resolve, reject) => {
    request(origin + target, options, resolve)
      .on('error', reject)
      .end(body);
  });
}

/** Rejects if the connection ends before the answer does. */
export async function sendHttp(origin: string, sent: HttpRequest): Promise<HttpAnswer> {
  const response = await openHttp(origin, sent);
  const kept: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    if (bytes < KEPT_BYTES) kept.push(chunk);
    bytes += chunk.length;
  }
  return { status: response.statusCode ?? 0, text: Buffer.concat(kept).toString() };
}
