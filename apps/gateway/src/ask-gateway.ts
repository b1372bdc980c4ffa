/**
 * Sends a request from this node to the gateway named in the `join` option, using this node's token
 * and certificate authority.
 */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { urlToHttpOptions } from 'node:url';
import type { Config } from '@kvstore/config';
import { exchange, LimitError, textAnswer, tlsOptions } from '@kvstore/outbound';
import { readTokens } from '@kvstore/service';

interface GatewayAnswer {
  /** The HTTP status, or 0 if there was no answer. */
  readonly status: number;
  readonly body: string;
  /** The error message, if the status is not 200. */
  readonly problem: string;
}

const TIMEOUT_MS = 10_000;

/** A POST if there is a `document`, otherwise a GET. Throws `StartError` if the token file cannot be read. */
export async function askGateway(
  { authTokenFile, tlsCaFile }: Pick<Config, 'authTokenFile' | 'tlsCaFile'>,
  url: URL,
  document?: object,
): Promise<GatewayAnswer> {
  const [token] = authTokenFile ? await readTokens(resolve(authTokenFile)) : [];
  const request = {
    method: document === undefined ? 'GET' : 'POST',
    silenceMs: TIMEOUT_MS,
    headers: {
      ...(document && { 'content-type': 'application/json' }),
      ...(token && { authorization: `Bearer ${token}` }),
    },
    body: document && JSON.stringify(document),
  };
  const ca = tlsCaFile ? readFileSync(resolve(tlsCaFile)) : undefined;
  // With `allowsPinning`, the CA file may hold the gateway's own certificate instead of a CA.
  const target = {
    ...urlToHttpOptions(url),
    ...tlsOptions({ ca, allowsPinning: ca !== undefined }),
  };
  try {
    const { status, text } = await exchange(target, request, textAnswer());
    return { status, body: text, problem: detailOf(text, status) };
  } catch (error) {
    const isTimeout = error instanceof LimitError && error.code === 'TIMEOUT';
    return {
      status: 0,
      body: '',
      problem: isTimeout ? 'no answer in time' : (error as Error).message,
    };
  }
}

function detailOf(body: string, status: number): string {
  try {
    const { detail } = JSON.parse(body) as { readonly detail?: unknown };
    if (typeof detail === 'string') return detail;
  } catch {
    // The response did not come from a gateway.
  }
  return `HTTP ${status}`;
}
