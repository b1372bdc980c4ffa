import 'reflect-metadata';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { eventually } from '@kvstore/testing';
import { GatewayHarness, parseAnswer } from '../../test-support/gateway-harness.ts';

let gateway: GatewayHarness;

beforeEach(async () => {
  gateway = await new GatewayHarness().start();
});
afterEach(() => gateway.close());

async function grantLease(): Promise<number> {
  const answer = await gateway.request('/api/v1/leases', { method: 'POST', body: '{"ttl":"1h"}' });
  return answer.json<{ lease: number }>().lease;
}

function sendDocument(query: string): Socket {
  const body = JSON.stringify({ query });
  const head = [
    'POST /graphql?timeout=60s HTTP/1.1',
    'host: test',
    'content-type: application/json',
    `content-length: ${Buffer.byteLength(body)}`,
  ];
  const socket = connect(gateway.gateway.httpPort, '127.0.0.1');
  socket.write(`${head.join('\r\n')}\r\n\r\n${body}`);
  return socket;
}

test('a client that disconnects gets neither the lock that it waits for nor a later one', async () => {
  const [holder, waiter] = [await grantLease(), await grantLease()];
  const body = JSON.stringify({ lease: holder });
  await gateway.request('/api/v1/locks/held', { method: 'POST', body });
  const watch = jest.spyOn(gateway.client, 'watch');
  const socket = sendDocument(`mutation {
    held: lockAcquire(input: {name: "held", lease: ${waiter}, wait: true}) { revision }
    free: lockAcquire(input: {name: "free", lease: ${waiter}}) { revision }
  }`);
  await eventually('the client waits', () => watch.mock.calls.length > 0);

  // The gateway cannot tell a half-close from a close, and the test can still read the answer.
  await once(socket.end(), 'finish');
  await gateway.request(`/api/v1/locks/held?lease=${holder}`, { method: 'DELETE' });

  const gone = { message: 'The client has disconnected.' };
  expect(parseAnswer(await buffer(socket)).json()).toMatchObject({ errors: [gone, gone] });
  for (const name of ['held', 'free']) {
    const lock = await gateway.request(`/api/v1/locks/${name}`);
    expect(lock.json()).toMatchObject({ detail: 'The lock is free.' });
  }
});
