import 'reflect-metadata';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { eventually } from '@kvstore/testing';
import { crash } from '@kvstore/std';
import { WebSocket } from 'ws';
import { GatewayHarness, problemOf } from '../../../test-support/gateway-harness.ts';
import { WatchClient } from '../../../test-support/watch-client.ts';
import { WebSockets } from './web-sockets.ts';

const PAGE = 'http://127.0.0.1:3000';
const HANDSHAKE = {
  connection: 'Upgrade',
  upgrade: 'websocket',
  'sec-websocket-version': '13',
  'sec-websocket-key': 'dGhlIHNhbXBsZSBub25jZQ==',
};
let gateway: GatewayHarness;

afterEach(() => gateway?.close());

test('a page of another origin opens no connection, unless its origin is allowed', async () => {
  gateway = await new GatewayHarness().start({}, [PAGE]);
  const own = `http://${gateway.address}`;
  for (const [status, headers] of [
    [101, {}],
    [101, { origin: PAGE }],
    [101, { origin: PAGE, 'sec-fetch-site': 'cross-site' }],
    [101, { origin: own }],
    // Behind a proxy that changes the host.
    [101, { origin: 'http://kv.test', 'sec-fetch-site': 'same-origin' }],
    [403, { origin: 'http://127.0.0.1:3001' }],
    [403, { origin: 'null' }],
    [403, { origin: own, 'sec-fetch-site': 'same-site' }],
  ] as const) {
    expect([headers, await statusOf('/api/v1/watch', headers)]).toEqual([headers, status]);
  }
  expect(await statusOf('/graphql', { origin: 'http://127.0.0.1:3001' })).toBe(403);
  const refused = await gateway.request('/api/v1/watch', {
    headers: { ...HANDSHAKE, origin: 'http://127.0.0.1:3001' },
  });
  expect(problemOf(refused).code).toBe('PERMISSION_DENIED');
});

async function statusOf(path: string, headers: Record<string, string>): Promise<number> {
  const socket = new WebSocket(`ws://${gateway.address}${path}`, [], {
    headers,
  });
  try {
    return await new Promise((resolve) => {
      socket.on('open', () => resolve(101));
      socket.on('unexpected-response', (_request: unknown, { statusCode }: IncomingMessage) =>
        resolve(statusCode ?? 0),
      );
      socket.on('error', () => undefined);
    });
  } finally {
    socket.terminate();
  }
}

test('a request that is not a handshake on a WebSocket path is answered as an ordinary request', async () => {
  gateway = await new GatewayHarness().start();
  await gateway.put('/api/v1/keys/a', 'hello');
  const h2c = { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': '' };
  for (const headers of [HANDSHAKE, h2c, { ...HANDSHAKE, origin: PAGE }]) {
    for (const path of ['/api/v1/keys/a', '/readyz']) {
      expect((await gateway.request(path, { headers })).status).toBe(200);
    }
  }
  for (const [path, headers] of [
    ['/api/v1/watch', { ...HANDSHAKE, 'sec-websocket-version': '7' }],
    ['/api/v1/watch', { ...HANDSHAKE, 'sec-websocket-key': 'x' }],
    ['/api/v1/watch?prefix=a', HANDSHAKE],
    ['/api/v1/watch/a', HANDSHAKE],
  ] as const) {
    expect(problemOf(await gateway.request(path, { headers })).detail).toContain('WebSocket');
  }
});

test('WebSockets count toward the connections of the server', async () => {
  gateway = await new GatewayHarness().start({ connectionsMax: 2 });
  const { httpPort } = gateway.gateway;
  const open = [await WatchClient.open(httpPort), await WatchClient.open(httpPort)];
  await expect(WatchClient.open(httpPort)).rejects.toThrow(/hang up|ECONNRESET/);
  for (const { socket } of open) socket.terminate();
});

describe('with a short tick', () => {
  let server: Server;
  let sockets: WebSockets;
  let isIdle: boolean;

  beforeEach(async () => {
    sockets = new WebSockets(crash, 20);
    isIdle = false;
    const handler = {
      receive: () => undefined,
      onDrained: () => undefined,
      onClosed: () => undefined,
      get isIdle() {
        return isIdle;
      },
    };
    server = createServer().listen(0, '127.0.0.1');
    server.on('upgrade', (request, socket, head) => {
      sockets.upgrade(request, socket, head, () => handler).catch(crash);
    });
    await once(server, 'listening');
  });
  afterEach(() => {
    sockets.stop(0);
    server.close();
  });

  const connect = async (autoPong: boolean): Promise<WebSocket> => {
    const { port } = server.address() as AddressInfo;
    const socket = new WebSocket(`ws://127.0.0.1:${port}`, [], { autoPong });
    await once(socket, 'open');
    return socket;
  };

  test('an unresponsive peer is dropped, and a peer without a subscription is closed', async () => {
    const silent = await connect(false);
    const [code] = (await once(silent, 'close')) as [number];
    expect(code).toBe(1008);
    const idle = await connect(true);
    isIdle = true;
    expect((await once(idle, 'close'))[0]).toBe(1000);
    await eventually('none is left', () => sockets.size === 0);
  });
});
