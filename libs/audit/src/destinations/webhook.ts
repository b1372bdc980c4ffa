/** POSTs batches of records, one on each line. Any status of 2xx accepts them. Redirects are not followed. */
import { discardBody, HttpClient, LimitError, type ReadTls } from '@kvstore/outbound';
import { type Destination, SEND_MS_MAX } from './destination.ts';

export interface WebhookOptions {
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly tls: ReadTls;
}

export class WebhookDestination implements Destination {
  /** Without path and query, which may hold a token. */
  readonly place: string;
  readonly #options: WebhookOptions;
  readonly #client: HttpClient;

  constructor(options: WebhookOptions) {
    this.place = options.url.origin;
    this.#options = options;
    this.#client = new HttpClient({ tls: options.tls, keepAlive: true });
  }

  async write(lines: Uint8Array): Promise<void> {
    const headers = { 'content-type': 'application/x-ndjson', ...this.#options.headers };
    const request = { method: 'POST', headers, body: lines, timeoutMs: SEND_MS_MAX };
    const { statusCode = 0 } = await this.#client
      .send(this.#options.url, request, discardBody)
      .catch((error: unknown) => {
        throw error instanceof LimitError ? new Error('it does not answer') : error;
      });
    if (statusCode < 200 || statusCode > 299) throw new Error(`it answers with ${statusCode}`);
  }

  async close(): Promise<void> {
    this.#client.close();
  }
}
