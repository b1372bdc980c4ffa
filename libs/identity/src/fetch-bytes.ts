/** One GET, of which neither the length nor the time is up to the server. Redirects are not followed. */
import { once } from 'node:events';
import { get as getPlain, type IncomingMessage } from 'node:http';
import { get as getEncrypted } from 'node:https';
import { errorCode } from '@kvstore/lifecycle';
import { judgedLookup } from './judged-lookup.ts';

export interface FetchOptions {
  /** Passed by `refusedAddress`. `http` stays within this machine. */
  readonly url: string;
  /** In PEM. Undefined: the authorities that Node.js trusts. */
  readonly ca: string | undefined;
  readonly bytesMax: number;
  readonly timeoutMs: number;
}

/** Rejects with an `Error` whose message is for operators. */
export async function fetchBytes({
  url,
  ca,
  bytesMax,
  timeoutMs,
}: FetchOptions): Promise<Uint8Array> {
  const target = new URL(url);
  const isLocal = target.protocol === 'http:';
  const signal = AbortSignal.timeout(timeoutMs);
  const request = (isLocal ? getPlain : getEncrypted)(target, {
    // Why: the agent that all share may send requests through a proxy, and judged addresses with them.
    agent: false,
    lookup: judgedLookup({ isLocal }),
    headers: { accept: 'application/jwk-set+json, application/json' },
    signal,
    ...(ca !== undefined && { ca }),
  });
  // Why: without a listener, an error that comes after the response would end the process.
  request.on('error', () => undefined);
  try {
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return await bodyOf(response, bytesMax);
  } catch (error) {
    if (signal.aborted)
      throw new Error(`it has not answered within ${timeoutMs} ms`, { cause: error });
    const code = errorCode(error);
    throw code === undefined
      ? error
      : new Error(`it cannot be reached (${code})`, { cause: error });
  } finally {
    request.destroy();
  }
}

async function bodyOf(response: IncomingMessage, bytesMax: number): Promise<Uint8Array> {
  const { statusCode = 0 } = response;
  if (statusCode >= 300 && statusCode < 400) {
    throw new Error(`it answers with a redirect (${statusCode}), which is not followed`);
  }
  if (statusCode !== 200) throw new Error(`it answers with the status ${statusCode}`);
  const parts: Buffer[] = [];
  let length = 0;
  for await (const part of response as AsyncIterable<Buffer>) {
    length += part.length;
    if (length > bytesMax) throw new Error(`it answers with more than ${bytesMax} bytes`);
    parts.push(part);
  }
  return Buffer.concat(parts);
}
