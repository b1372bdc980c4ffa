/** One POST to a key service, bounded in time and size. Redirects are not followed. */
import { once } from 'node:events';
import { type IncomingMessage, request as plainRequest } from 'node:http';
import { request as tlsRequest } from 'node:https';
import type { LookupFunction } from 'node:net';

export interface KeyService {
  /** Without a slash at its end. */
  readonly address: string;
  /** In PEM. Undefined: the authorities that Node.js trusts. */
  readonly ca?: string | undefined;
  readonly lookup?: LookupFunction;
  readonly timeoutMs: number;
}

export interface JsonAnswer {
  readonly status: number;
  /** Undefined if it is not JSON. */
  readonly body: unknown;
}

const ANSWER_BYTES_MAX = 64 * 1024;

/** Rejects with an `Error` whose message is for operators. */
export async function postJson(
  { address, ca, lookup, timeoutMs }: KeyService,
  path: string,
  headers: Readonly<Record<string, string>>,
  body: string,
): Promise<JsonAnswer> {
  const signal = AbortSignal.timeout(timeoutMs);
  const send = address.startsWith('https:') ? tlsRequest : plainRequest;
  const options = { method: 'POST', headers, agent: false, ca, lookup, signal };
  const request = send(`${address}${path}`, options);
  // Why: without a listener, an error after the response would end the process.
  request.on('error', () => undefined).end(body);
  try {
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    let text = '';
    for await (const part of response.setEncoding('utf8') as AsyncIterable<string>) {
      text += part;
      if (text.length > ANSWER_BYTES_MAX) throw new Error('its answer is too long');
    }
    return { status: response.statusCode ?? 0, body: parsed(text) };
  } catch (error) {
    if (signal.aborted) throw new Error(`no answer within ${timeoutMs} ms`, { cause: error });
    const code = fieldOf(error, 'code');
    throw typeof code === 'string' ? new Error(`no connection (${code})`, { cause: error }) : error;
  } finally {
    request.destroy();
  }
}

/** The value at `path` in a JSON document; undefined if there is none. */
export function fieldOf(document: unknown, ...path: readonly string[]): unknown {
  return path.reduce((value, name) => (value as Record<string, unknown> | null)?.[name], document);
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
