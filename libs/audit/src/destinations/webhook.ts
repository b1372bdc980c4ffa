/** POSTs batches of records, one on each line. Any status of 2xx accepts them. Redirects are not followed. */
import { once } from 'node:events';
import * as http from 'node:http';
import * as https from 'node:https';
import type { TlsFiles } from '@kvstore/config';
import { judgedLookup } from '@kvstore/identity';
import { type Destination, SEND_MS_MAX } from './destination.ts';

export interface WebhookOptions {
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly tls: TlsFiles;
}

export class WebhookDestination implements Destination {
  /** Without path and query, which may hold a token. */
  readonly place: string;
  readonly #options: WebhookOptions;
  readonly #protocol: typeof http | typeof https;
  readonly #agent: http.Agent;

  constructor(options: WebhookOptions) {
    const isPlain = options.url.protocol === 'http:';
    const lookup = judgedLookup({ isLocal: isPlain });
    this.place = options.url.origin;
    this.#options = options;
    this.#protocol = isPlain ? http : https;
    this.#agent = new this.#protocol.Agent({ keepAlive: true, lookup, ...options.tls });
  }

  async write(lines: Uint8Array): Promise<void> {
    const request = this.#protocol.request(this.#options.url, {
      method: 'POST',
      agent: this.#agent,
      headers: { 'content-type': 'application/x-ndjson', ...this.#options.headers },
    });
    const late = setTimeout(() => request.destroy(new Error('it does not answer')), SEND_MS_MAX);
    request.on('error', () => undefined).on('close', () => clearTimeout(late));
    request.end(lines);
    const [answer] = (await once(request, 'response')) as [http.IncomingMessage];
    await new Promise((resolve) => answer.on('close', resolve).resume());
    const { statusCode = 0 } = answer;
    if (statusCode < 200 || statusCode > 299) throw new Error(`it answers with ${statusCode}`);
  }

  async close(): Promise<void> {
    this.#agent.destroy();
  }
}
