/** A guest or a person who takes all that it may of what the callers of a gateway have in common. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocket } from 'ws';

const MIB = 1024 ** 2;
/** The details of the refusals that show that a share is used up, unlike those of a rate. */
const SHARE_IS_USED = /at most \d+ (open watches|KiB of keys)/;
/** Spreads the transfers, so that the rate limits admit them. */
const TRANSFERS_MS = 8_000;
const SPACES = Buffer.alloc(4 * MIB, ' ');
const FIELDS = Array.from({ length: 90 }, (_, n) => `a${n}: key`).join(' ');

export class GreedyCaller {
  /** What it holds, or has done, by the name of the resource. */
  readonly taken: Record<string, number> = {};
  readonly #origin: URL;
  readonly #folder: string;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #sockets: (Socket | WebSocket)[] = [];
  readonly #loops: Promise<void>[] = [];
  #isStopped = false;

  /** `folder` has small keys below `small/`, keys of 100 KB below `medium/`, and `large`. */
  constructor(origin: string, folder: string, token?: string) {
    this.#origin = new URL(origin);
    this.#folder = folder;
    this.#headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
  }

  /** Watches with different limits, so that no two share a window. */
  takeWindows(): Promise<void> {
    return this.#untilShareIsUsed('windows', (n) =>
      this.#stall(`GET /api/v1/watch/${this.#folder}small/?limit=${1_000 - n}`),
    );
  }

  /** Opens `count` subscriptions with documents of their own, on one socket. */
  async takeSubscriptions(count: number): Promise<void> {
    const socket = new WebSocket(`ws://${this.#origin.host}/graphql`, ['graphql-transport-ws'], {
      headers: this.#headers,
    });
    this.#sockets.push(socket);
    await once(socket, 'open');
    socket.send(JSON.stringify({ type: 'connection_init' }));
    await once(socket, 'message');
    for (let n = 0; n < count; n++) {
      const query = `subscription { watch(namespace: "board", prefix: "${this.#folder}${n}") { events { ${FIELDS} } } }`;
      socket.send(JSON.stringify({ id: `${n}`, type: 'subscribe', payload: { query } }));
      if (String(await once(socket, 'message')).includes('"next"')) this.#count('subscriptions');
    }
  }

  /** Each watch has a connection of its own, which takes the most memory. */
  takeWatches(): Promise<void> {
    return this.#untilShareIsUsed('watches', (n) =>
      this.#stall(`GET /api/v1/watch/${this.#folder}${n}?`),
    );
  }

  /**
   * Begins `count` downloads, listings, uploads and requests with a large body each, and finishes
   * none. Those that wait for memory get no answer, so the count must exceed every share.
   */
  async stallTransfers(count: number): Promise<void> {
    for (let n = 0; n < count; n++) {
      this.#send(`GET /api/v1/keys/${this.#folder}large?`).pause();
      this.#send(`GET /api/v1/keys?prefix=${this.#folder}medium/`).pause();
      this.stallUpload();
      this.#send('POST /graphql?', MIB / 2);
      await sleep(TRANSFERS_MS / count);
    }
  }

  stallUpload(): void {
    this.#send(`PUT /api/v1/keys/${this.#folder}up/${this.#sockets.length}?`, 4 * MIB);
  }

  /** Until `stop` or `signal`, sends requests as fast as the rate limit admits them. */
  repeat(
    resource: string,
    request: (n: number) => readonly [string, string, string],
    signal?: AbortSignal,
  ): void {
    const loop = async (): Promise<void> => {
      for (let n = 0; !this.#isStopped && signal?.aborted !== true; n++) {
        const [method, path, body] = request(n);
        const headers = { ...this.#headers, 'content-type': 'application/json' };
        const answer = await fetch(new URL(path, this.#origin), { method, headers, body });
        const text = await answer.text();
        if (answer.ok && !text.includes('"errors"')) this.#count(resource);
        else await sleep(20);
      }
    };
    // A request fails if the node dies, which the test reports.
    this.#loops.push(loop().catch(() => undefined));
  }

  /** Each document is new. Comments are the cheapest way to a large syntax tree. */
  repeatDocuments(): void {
    for (const comments of [0, 300, 3_000, 15_000]) {
      this.repeat('documents', (n) => {
        const query = `{ keys(namespace: "board", prefix: "${this.#folder}${n}-", first: 1) { nodes { key } } }`;
        return ['POST', '/graphql', JSON.stringify({ query: query + '#\n'.repeat(comments) })];
      });
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const socket of this.#sockets) {
      if (socket instanceof WebSocket) socket.terminate();
      else socket.destroy();
    }
    await Promise.all(this.#loops);
  }

  async #untilShareIsUsed(resource: string, take: (n: number) => Promise<string>): Promise<void> {
    for (;;) {
      const answer = await take(this.taken[resource] ?? 0);
      if (SHARE_IS_USED.test(answer)) return;
      if (answer.startsWith('HTTP/1.1 200')) this.#count(resource);
      else if (answer.includes('requests a second')) await sleep(20);
      else throw new Error(`${resource} after ${JSON.stringify(this.taken)}: ${answer}`);
    }
  }

  #count(resource: string): void {
    this.taken[resource] = (this.taken[resource] ?? 0) + 1;
  }

  /** Returns the start of the answer, and reads no more of it. */
  async #stall(request: string): Promise<string> {
    const socket = this.#send(request);
    const answer = String(await once(socket, 'data'));
    if (answer.startsWith('HTTP/1.1 200')) socket.pause();
    else socket.destroy();
    return answer.slice(0, 1_000);
  }

  /** With `bodyBytes`, the last byte of the body never comes. */
  #send(request: string, bodyBytes = 0): Socket {
    const socket = connect(Number(this.#origin.port), this.#origin.hostname);
    this.#sockets.push(socket.on('error', () => undefined));
    const headers = Object.entries({
      host: this.#origin.host,
      ...this.#headers,
      ...(bodyBytes > 0 && { 'content-length': bodyBytes, 'content-type': 'application/json' }),
    }).map(([name, value]) => `${name}: ${value}\r\n`);
    const query = request.includes('/graphql') ? '' : '&namespace=board&timeout=60s';
    socket.write(`${`${request}${query}`.replace('?&', '?')} HTTP/1.1\r\n${headers.join('')}\r\n`);
    if (bodyBytes > 0) socket.write(SPACES.subarray(0, bodyBytes - 1));
    return socket;
  }
}
