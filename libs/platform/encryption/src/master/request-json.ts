/**
 * One request to a key service, bounded in time and size. Like the clients of Vault and AWS, it
 * makes three attempts if the failure may be transient. Every request to a key service is safe to
 * repeat.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { HttpClient, LimitError, ProxyError, type ReadTls, textAnswer } from '@kvstore/outbound';
import { backoffMs } from '@kvstore/std';

export interface KeyService {
  /** The base URL, without a trailing slash. */
  readonly address: string;
  readonly tls?: ReadTls | undefined;
  /** Timeout for all attempts together. */
  readonly timeoutMs: number;
}

interface JsonRequest {
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Undefined for a GET request. */
  readonly body: string | undefined;
  /** Follows one redirect, with all headers, for example from a Vault standby to the active server. */
  readonly followsRedirect?: boolean;
}

export interface JsonAnswer {
  readonly status: number;
  /** Undefined if the response is not JSON. */
  readonly body: unknown;
  /** The server's clock, as Unix time. */
  readonly dateMs?: number | undefined;
}

const ANSWER_BYTES_MAX = 64 * 1024;
const RETRIES_MAX = 2;
const RETRY = { pauseMsMin: 500, pauseMsMax: 1_000 };
/** 412 means that a Vault standby has not caught up yet. */
const TRANSIENT_STATUSES = new Set([412, 429, 500, 502, 503, 504]);
const REDIRECTS = new Set([301, 302, 307, 308]);

/** Rejects with an `Error` whose message is for operators. */
export async function requestJson(service: KeyService, request: JsonRequest): Promise<JsonAnswer> {
  const { timeoutMs } = service;
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    for (let retries = 0; retries < RETRIES_MAX; retries++) {
      try {
        const answer = await attempt(service, request, signal);
        if (!isTransient(answer)) return answer;
      } catch (error) {
        if (fieldOf(error, 'code') !== 'ECONNRESET') throw error;
      }
      await sleep(backoffMs(RETRY, retries), undefined, { signal });
    }
    return await attempt(service, request, signal);
  } catch (error) {
    if (error instanceof ProxyError) throw error;
    if (signal.aborted) throw new Error(`no answer within ${timeoutMs} ms`, { cause: error });
    if (error instanceof LimitError) throw new Error('its answer is too long', { cause: error });
    const code = fieldOf(error, 'code');
    throw typeof code === 'string' ? new Error(`no connection (${code})`, { cause: error }) : error;
  }
}

async function attempt(
  { address, tls }: KeyService,
  { path, headers, body, followsRedirect }: JsonRequest,
  signal: AbortSignal,
): Promise<JsonAnswer> {
  const client = new HttpClient({ tls });
  const request = { method: body === undefined ? 'GET' : 'POST', headers, body, signal };
  const read = textAnswer(ANSWER_BYTES_MAX);
  const url = new URL(`${address}${path}`);
  let answer = await client.send(url, request, read);
  const { location } = answer.headers;
  if (followsRedirect === true && REDIRECTS.has(answer.status) && location !== undefined) {
    const next = new URL(location, url);
    if (url.protocol === 'https:' && next.protocol !== 'https:') {
      throw new Error(`it redirects to ${next.origin}, which has no TLS`);
    }
    answer = await client.send(next, request, read);
  }
  const dateMs = Date.parse(answer.headers.date ?? '') || undefined;
  return { status: answer.status, body: tryParseJson(answer.text), dateMs };
}

/** Also checks the error type in the body, because KMS reports throttling with the status 400. */
function isTransient({ status, body }: JsonAnswer): boolean {
  return (
    TRANSIENT_STATUSES.has(status) ||
    String(fieldOf(body, '__type')).endsWith('ThrottlingException')
  );
}

/** The value at `path` in a JSON document; undefined if there is none. */
export function fieldOf(document: unknown, ...path: readonly string[]): unknown {
  return path.reduce((value, name) => (value as Record<string, unknown> | null)?.[name], document);
}

function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
