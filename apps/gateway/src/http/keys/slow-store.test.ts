/** The time limit of an upload counts the time of its client, and not the time of the store. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import type { IncomingMessage, Server } from 'node:http';
import { connect, type Socket } from 'node:net';
import { CHUNK_BYTES_MAX } from '@kvstore/state-machine';
import { eventually } from '@kvstore/testing';
import { GatewayHarness } from '../../../test-support/gateway-harness.ts';

const PATH = '/api/v1/keys/a';
const VALUE = Buffer.alloc(4 * 1024 * 1024, 'value');
const HEAD = `PUT ${PATH} HTTP/1.1\r\nhost: test\r\ncontent-length: ${VALUE.length}\r\n\r\n`;
const TIMED_OUT = /HTTP\/1\.1 408 .*did not arrive completely within the time limit/s;
/** Four chunks in flight and the next one. After these the gateway waits for the store. */
const READ_AHEAD_BYTES = HEAD.length + 5 * CHUNK_BYTES_MAX;

let gateway: GatewayHarness;
let socket: Socket;
let received: string;

beforeEach(async () => {
  gateway = await new GatewayHarness().start({ timeoutCheckMs: 2 });
  socket = connect(gateway.gateway.httpPort, '127.0.0.1');
  received = '';
  socket.on('data', (bytes: Buffer) => (received += bytes.toString()));
});

afterEach(async () => {
  jest.restoreAllMocks();
  socket.destroy();
  await gateway.close();
});

test('an upload that waits for the store beyond the time limit is stored', async () => {
  await uploadUntilTimeLimit(VALUE, 300_000);
  expect(await nextAnswer()).toMatch(/^HTTP\/1\.1 201 /);
  expect((await gateway.request(PATH)).body.equals(VALUE)).toBe(true);
});

test('a client that uses up the added time gets 408', async () => {
  await uploadUntilTimeLimit(VALUE.subarray(0, -1), 0);
  expect(await nextAnswer()).toMatch(TIMED_OUT);
  expect((await gateway.request(PATH)).status).toBe(404);
});

test('the next request on the connection has the usual time limit', async () => {
  await uploadUntilTimeLimit(VALUE, 300_000);
  expect(await nextAnswer()).toMatch(/^HTTP\/1\.1 201 /);
  socket.write(HEAD);
  expect(await nextAnswer()).toMatch(TIMED_OUT);
});

/** Sends `body` to a store that accepts no chunk for at least `heldMs`, and until Node's limit has expired. */
async function uploadUntilTimeLimit(body: Buffer, heldMs: number): Promise<void> {
  const held = Promise.withResolvers<void>();
  const released = Promise.withResolvers<void>();
  const write = gateway.client.write.bind(gateway.client);
  jest.spyOn(gateway.client, 'write').mockImplementation(async (command, ...rest) => {
    if (command.kind === 'upload-chunk') {
      held.resolve();
      await released.promise;
    }
    return write(command, ...rest);
  });

  const started = nextRequest();
  socket.write(HEAD);
  socket.write(body);
  const { request, server } = await started;
  await held.promise;
  await eventually('the gateway has read ahead', () => request.socket.bytesRead > READ_AHEAD_BYTES);

  const now = performance.now.bind(performance);
  jest.spyOn(performance, 'now').mockImplementation(() => now() + heldMs);
  Object.assign(server, { headersTimeout: 1, requestTimeout: 1 });
  await once(server, 'clientError');
  released.resolve();
}

interface Started {
  readonly request: IncomingMessage;
  readonly server: Server;
}

function nextRequest(): Promise<Started> {
  return new Promise((resolve) => {
    subscribe('http.server.request.start', function onStart(message) {
      unsubscribe('http.server.request.start', onStart);
      resolve(message as Started);
    });
  });
}

async function nextAnswer(): Promise<string> {
  await eventually('an answer has arrived', () => received.endsWith('}'));
  const answer = received;
  received = '';
  return answer;
}
