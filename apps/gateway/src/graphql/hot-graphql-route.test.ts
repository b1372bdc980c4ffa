import 'reflect-metadata';
import { connect } from 'node:net';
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

/** Sends a document and half-closes the connection. The gateway cannot tell that from a close. */
async function sendAndEnd(query: string): Promise<unknown> {
  const body = JSON.stringify({ query });
  const head = [
    'POST /graphql?timeout=60s HTTP/1.1',
    'host: test',
    'content-type: application/json',
    `content-length: ${Buffer.byteLength(body)}`,
  ];
  const socket = connect(gateway.gateway.httpPort, '127.0.0.1');
  socket.end(`${head.join('\r\n')}\r\n\r\n${body}`);
  return parseAnswer(await buffer(socket)).json();
}

test('a client that has ended its connection does not get the lock that it waited for', async () => {
  const [holder, waiter] = [await grantLease(), await grantLease()];
  const lock = '/api/v1/locks/report';
  await gateway.request(lock, { method: 'POST', body: JSON.stringify({ lease: holder }) });
  const watch = jest.spyOn(gateway.client, 'watch');
  const answer = sendAndEnd(
    `mutation { lockAcquire(input: {name: "report", lease: ${waiter}, wait: true}) { revision } }`,
  );
  await eventually('the client waits', () => watch.mock.calls.length > 0);

  await gateway.request(`${lock}?lease=${holder}`, { method: 'DELETE' });

  expect(await answer).toMatchObject({ errors: [{ message: 'The client has gone.' }] });
  expect((await gateway.request(lock)).json()).toMatchObject({ detail: 'The lock is free.' });
});
