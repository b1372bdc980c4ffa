/** A streaming or waiting call of the etcd port's JSON gateway. */
import { type ClientRequest, request } from 'node:http';
import { createInterface } from 'node:readline';
import { eventually } from '@kvstore/testing';

type Message = Readonly<Record<string, unknown>>;

export class JsonStream {
  readonly #request: ClientRequest;
  readonly #lines: string[] = [];

  /** `route` is relative to `/v3/`. */
  constructor({ url }: { readonly url: string }, route: string, headers = {}) {
    const ignore = (): void => undefined;
    this.#request = request(`${url}/v3/${route}`, { method: 'POST', headers, agent: false });
    this.#request.on('error', ignore).on('response', (input) => {
      createInterface({ input })
        .on('error', ignore)
        .on('line', (line) => this.#lines.push(line));
    });
  }

  send(message: object): this {
    this.#request.write(JSON.stringify(message));
    return this;
  }

  halfClose(): this {
    this.#request.end();
    return this;
  }

  /** The next result, or the error. */
  async next(): Promise<Message> {
    await eventually('a response arrives', () => this.#lines.length > 0);
    const message = JSON.parse(this.#lines.shift() as string) as { result?: Message };
    return message.result ?? message;
  }

  close(): void {
    this.#request.destroy();
  }
}
