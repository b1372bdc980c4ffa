/** A WebSocket client for `/api/v1/watch`, built on the `ws` library. */
import { once } from 'node:events';
import { eventually } from '@kvstore/testing';
import { WebSocket } from 'ws';
import type { GatewayHarness } from './gateway-harness.ts';

export type Told = Readonly<Record<string, unknown>> & { readonly op: string };

/** The number of open watches in the gateway's metrics. */
export function openWatches({ metrics }: GatewayHarness, protocol: string): unknown {
  const family = metrics.families().find(({ name }) => name === 'kvstore_gateway_watches');
  const series = family?.series.find(({ labels }) => labels['protocol'] === protocol);
  return series && 'value' in series ? series.value : undefined;
}

/** Starts counting the changes that watches read individually instead of through a shared read. */
export function countOwnReads({ client }: GatewayHarness): () => number {
  const query = jest.spyOn(client, 'query');
  return () => {
    const own = query.mock.calls.filter(
      ([asked]) => asked.kind === 'changes' && asked.namespace !== '',
    );
    query.mockRestore();
    return own.length;
  };
}

export class WatchClient {
  readonly told: Told[] = [];
  readonly socket: WebSocket;
  closed: { readonly code: number; readonly reason: string } | undefined;

  private constructor(socket: WebSocket) {
    this.socket = socket;
    socket.on('message', (text: Buffer) => this.told.push(JSON.parse(text.toString()) as Told));
    socket.on('close', (code: number, reason: Buffer) => {
      this.closed = { code, reason: reason.toString() };
    });
  }

  /** `protocols` may carry the token, which is how a browser sends it. */
  static async open(port: number, protocols: readonly string[] = []): Promise<WatchClient> {
    const url = `ws://127.0.0.1:${port}/api/v1/watch`;
    const client = new WatchClient(new WebSocket(url, [...protocols]));
    await once(client.socket, 'open');
    return client;
  }

  send(message: unknown): void {
    this.socket.send(typeof message === 'string' ? message : JSON.stringify(message));
  }

  /** Waits for `count` messages after the first `before` ones, and returns them. */
  async next(count: number, before = 0): Promise<readonly Told[]> {
    await eventually(`${before + count} messages`, () => this.told.length >= before + count);
    return this.told.slice(before, before + count);
  }

  /** Sends a message and returns the answer, which is the next message. */
  async ask(message: unknown): Promise<Told> {
    const before = this.told.length;
    this.send(message);
    return (await this.next(1, before))[0] as Told;
  }

  async end(): Promise<{ readonly code: number; readonly reason: string }> {
    await eventually('the connection has closed', () => this.closed !== undefined);
    return this.closed ?? { code: 0, reason: '' };
  }
}
