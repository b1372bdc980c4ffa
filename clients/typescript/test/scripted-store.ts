/** A fake gateway whose responses are scripted by the test. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { RELEASE } from '../src/http/older-gateway.ts';
import { rethrow } from '../src/runtime/rethrow.ts';

export interface Asked {
  readonly method: string;
  /** The path without the query string. */
  readonly path: string;
  readonly headers: IncomingMessage['headers'];
  readonly body: string;
}

/** A document, a problem with its status, or `drop`: the connection breaks after the request was received. */
export type Scripted =
  object | { readonly status: number; readonly code: string } | 'drop' | 'hang';

export class ScriptedStore {
  readonly asked: Asked[] = [];
  address = '';
  readonly #server = createServer(
    (request, response) => void this.#take(request, response).catch(rethrow),
  );
  readonly #answer: (asked: Asked, count: number) => Scripted;

  private constructor(answer: (asked: Asked, count: number) => Scripted) {
    this.#answer = answer;
  }

  /** `answer` also receives the number of earlier requests. */
  static async start(answer: (asked: Asked, count: number) => Scripted): Promise<ScriptedStore> {
    const store = new ScriptedStore(answer);
    store.#server.listen(0, '127.0.0.1');
    await once(store.#server, 'listening');
    store.address = `127.0.0.1:${(store.#server.address() as AddressInfo).port}`;
    return store;
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  async #take(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const chunks = await Array.fromAsync(request, (chunk) => chunk as Buffer);
    const { method = '', url = '', headers } = request;
    const [path = ''] = url.split('?');
    // Behaves like a gateway that does not know its store id yet.
    if (path === '/livez') return void response.end();
    const asked = { method, path, headers, body: Buffer.concat(chunks).toString() };
    this.asked.push(asked);
    const answer = this.#answer(asked, this.asked.length - 1);
    if (answer === 'hang') return;
    if (answer === 'drop') return void request.socket.destroy();
    if ('status' in answer && 'code' in answer) {
      const retryable = ['NO_LEADER', 'NOT_PRIMARY', 'OVERLOADED', 'UNAVAILABLE'].includes(
        String(answer.code),
      );
      const problem = { ...answer, detail: `${String(answer.code)}, says the test`, retryable };
      response.writeHead(Number(answer.status), {
        'content-type': 'application/problem+json',
        'kv-release': RELEASE,
      });
      response.end(JSON.stringify(problem));
      return;
    }
    response.writeHead(200, { 'content-type': 'application/json', 'kv-revision': '0' });
    response.end(JSON.stringify(answer));
  }
}
