/**
 * The REST API of the other store. After any failure it moves on to the next address, and reads its
 * files again, so that rotated tokens and certificates take effect. Redirects are not followed.
 *
 * Invariant: no failure has a credential, because status and logs show it.
 */
import { once } from 'node:events';
import * as http from 'node:http';
import * as https from 'node:https';
import type { TlsFiles } from '@kvstore/config';
import { ErrorCodes, type Failure, failure } from '@kvstore/contract';
import { judgedLookup } from '@kvstore/identity';

export interface Credentials extends TlsFiles {
  /** The value of the header field. */
  readonly authorization: string | undefined;
}

interface Connection {
  readonly agent: http.Agent;
  readonly authorization: string | undefined;
}

/** A full page in base64, with the largest settings that are likely. */
const ANSWER_BYTES_MAX = 64 * 1024 * 1024;
const DETAIL_LENGTH_MAX = 600;
const UNTRUSTED = /SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)/;

export class Peer {
  readonly #urls: readonly string[];
  readonly #credentials: () => Credentials;
  readonly #section: string;
  #at = 0;
  #connection: Connection | undefined;

  /** `credentials` may throw. `section`: where the configuration has them. */
  constructor(urls: readonly string[], credentials: () => Credentials, section = 'mirror') {
    this.#section = section;
    this.#urls = urls;
    this.#credentials = credentials;
  }

  /**
   * `path` is below `/api/v1`. `silenceMs` limits the time without a byte, so a slow link still works.
   * The answer is parsed, and not checked.
   */
  async call<Answer extends object>(
    method: 'GET' | 'POST',
    path: string,
    fields: Readonly<Record<string, string | number | boolean | object | undefined>>,
    silenceMs: number,
    signal?: AbortSignal,
  ): Promise<Answer | Failure> {
    const at = this.#at;
    const origin = this.#urls[at] as string;
    const url = new URL(`/api/v1${path}`, origin);
    for (const [name, value] of method === 'GET' ? Object.entries(fields) : []) {
      if (typeof value === 'object' || value === undefined || value === '') continue;
      url.searchParams.set(name, String(value));
    }
    url.search = url.search.replaceAll('+', '%20');
    let why: Failure;
    try {
      const body = method === 'GET' ? undefined : JSON.stringify(fields);
      const { status, document } = await this.#exchange(url, body, silenceMs, signal);
      if (status === 200 && document !== undefined) return document as Answer;
      why = failureOf(origin, this.#section, status, document);
    } catch (error) {
      const { message, code } = error as NodeJS.ErrnoException;
      // Why replaced: the message of Node.js advises one of its own flags.
      const cause = UNTRUSTED.test(code ?? '')
        ? `its certificate is not trusted (${code}). Name its authority in ${this.#section}.ca_file`
        : message || code;
      why = failure('UNAVAILABLE', `${origin} cannot be reached: ${cause}.`);
    }
    if (at === this.#at) {
      this.#at = (at + 1) % this.#urls.length;
      this.#retire();
    }
    return why;
  }

  close(): void {
    this.#connection?.agent.destroy();
    this.#connection = undefined;
  }

  /** Other calls that are under way keep their sockets. */
  #retire(): void {
    const agent = this.#connection?.agent;
    this.#connection = undefined;
    if (agent === undefined) return;
    agent.maxFreeSockets = 0;
    for (const socket of Object.values(agent.freeSockets).flat()) socket?.destroy();
  }

  async #exchange(url: URL, body: string | undefined, timeout: number, signal?: AbortSignal) {
    const protocol = url.protocol === 'https:' ? https : http;
    if (this.#connection === undefined) {
      const { authorization, ...tls } = this.#credentials();
      const options = { keepAlive: true, lookup: judgedLookup({ isLocal: false }), ...tls };
      const agent = new protocol.Agent({ ...options, allowPartialTrustChain: true });
      this.#connection = { agent, authorization };
    }
    const { agent, authorization } = this.#connection;
    const headers = {
      ...(body !== undefined && { 'content-type': 'application/json' }),
      ...(authorization !== undefined && { authorization }),
    };
    const method = body === undefined ? 'GET' : 'POST';
    const request = protocol.request(url, { method, agent, headers, timeout, signal });
    request.on('timeout', () => request.destroy(new Error(`no answer within ${timeout} ms`)));
    request.on('error', () => undefined).end(body);
    const [answer] = (await once(request, 'response')) as [http.IncomingMessage];
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of answer as AsyncIterable<Buffer>) {
      if ((bytes += chunk.length) > ANSWER_BYTES_MAX) throw new Error('its answer is too large');
      chunks.push(chunk);
    }
    return { status: answer.statusCode ?? 0, document: objectIn(Buffer.concat(chunks).toString()) };
  }
}

function objectIn(text: string): object | undefined {
  try {
    const document: unknown = JSON.parse(text);
    return typeof document === 'object' ? (document ?? undefined) : undefined;
  } catch {
    return undefined;
  }
}

function failureOf(
  origin: string,
  section: string,
  status: number,
  document: object = {},
): Failure {
  const { code: given, detail } = document as {
    readonly code?: unknown;
    readonly detail?: unknown;
  };
  const code = ErrorCodes.find((each) => each === given);
  if (status === 404 && code !== 'KEY_NOT_FOUND') {
    return failure(
      'CONDITION_FAILED',
      `${origin} has no mirrors: upgrade it, or check the address.`,
    );
  }
  if (code === undefined || typeof detail !== 'string') {
    return failure('UNAVAILABLE', `${origin} answers with ${status}, and not as a KVStore does.`);
  }
  const said = `${origin} answers: ${detail.slice(0, DETAIL_LENGTH_MAX)}`;
  // Why another code: the credentials of the caller are not at fault.
  return code === 'UNAUTHENTICATED' || code === 'PERMISSION_DENIED'
    ? failure(
        'CONDITION_FAILED',
        `${said} Check the credentials under \`${section}\` in the configuration.`,
      )
    : failure(code, said);
}
