/** Plain HTTP with `fetch`, for REST and GraphQL. It moves to the next address when one fails. */
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { CallError, ConnectionRefused, type Fields, GRACE_MS, NO_ANSWER } from './wire.ts';

export interface HttpRequest {
  readonly method: string;
  readonly path: string;
  readonly query?: URLSearchParams;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | undefined;
}

export class Http {
  readonly #addresses: () => readonly string[];
  readonly #credentials: Readonly<Record<string, string>>;
  #turn: number;

  constructor(addresses: () => readonly string[], authorization: string | undefined, turn = 0) {
    this.#addresses = addresses;
    this.#credentials = authorization === undefined ? {} : { authorization };
    this.#turn = turn;
  }

  async send(request: HttpRequest, timeoutMs: number): Promise<{ text: string; headers: Headers }> {
    const query = new URLSearchParams([...(request.query ?? []), ['timeout', `${timeoutMs}ms`]]);
    const turn = this.#turn;
    try {
      const signal = AbortSignal.timeout(timeoutMs + GRACE_MS);
      const response = await this.#open({ ...request, query }, signal);
      return { text: await response.text(), headers: response.headers };
    } catch (error) {
      throw this.#failure(error, turn);
    }
  }

  /** Reads server-sent events. */
  async *events(
    request: HttpRequest,
    signal: AbortSignal,
  ): AsyncGenerator<{ readonly event: string; readonly data: Fields }> {
    const headers = { ...request.headers, accept: 'text/event-stream' };
    const turn = this.#turn;
    try {
      const { body } = await this.#open({ ...request, headers }, signal);
      const input = Readable.from(body ?? []);
      let [event, data] = ['', ''];
      for await (const line of createInterface({ input }).on('error', () => undefined)) {
        if (line.startsWith('event: ')) event = line.slice('event: '.length);
        if (line.startsWith('data: ')) data = line.slice('data: '.length);
        if (line !== '' || data === '') continue;
        yield { event, data: JSON.parse(data) as Fields };
        data = '';
      }
    } catch (error) {
      throw this.#failure(error, turn);
    }
  }

  async #open({ method, path, query, headers, body }: HttpRequest, signal: AbortSignal) {
    const addresses = this.#addresses();
    const url = `${addresses[this.#turn % addresses.length]}${path}?${String(query ?? '')}`;
    const response = await fetch(url, {
      method,
      headers: { ...headers, ...this.#credentials },
      body: body ?? null,
      signal,
    });
    if (response.ok) return response;
    const text = await response.text();
    const isOfStore = response.headers.get('content-type')?.includes('json') === true;
    if (!isOfStore) throw new Error(`a proxy answered ${response.status}`);
    throw errorOf(JSON.parse(text) as Fields);
  }

  #failure(error: unknown, turn: number): CallError {
    if (error instanceof CallError) return error;
    this.#turn = turn + 1;
    const cause = ((error as Error).cause ?? error) as NodeJS.ErrnoException;
    if (cause.code === 'ECONNREFUSED') return new ConnectionRefused(String(cause));
    return new CallError(NO_ANSWER, String(cause));
  }
}

/** Converts a problem document, or a GraphQL result with errors. */
export function errorOf({ code, detail, errors, ...details }: Fields): CallError {
  const [first] = (errors ?? []) as readonly { message: string; extensions?: Fields }[];
  return new CallError(
    String(code ?? first?.extensions?.['code']),
    first?.message ?? String(detail),
    details,
  );
}
