import 'reflect-metadata';
import { connect, type Socket } from 'node:net';
import { failure } from '@kvstore/contract';
import { GatewayHarness, parseAnswer, problemOf } from '../../../test-support/gateway-harness.ts';

const STREAM = { accept: 'application/x-ndjson' };
const VALUES = 60;
const VALUE_BYTES = 300_000;
let gateway: GatewayHarness;

beforeEach(async () => {
  gateway = await new GatewayHarness().start();
});
afterEach(() => gateway.close());

async function putLarge(): Promise<void> {
  const value = Buffer.alloc(VALUE_BYTES, 'x');
  for (let i = 0; i < VALUES; i++) await gateway.put(`/api/v1/keys/k${100 + i}`, value);
}

/** The complete lines, without the sizes of the chunks. A long line has several chunks. */
function linesIn(text: string): readonly Record<string, unknown>[] {
  const body = text.replaceAll(/\r\n[\da-f]+\r\n/g, '');
  const lines = body
    .split('\n')
    .slice(0, -1)
    .filter((line) => line.startsWith('{'));
  return lines.map((line) => JSON.parse(line) as Record<string, unknown>);
}

/** Everything that arrives until the server closes. */
function stream(query = '', method = 'GET'): Promise<string> {
  const head = `${method} /api/v1/keys${query} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n`;
  return gateway.exchange(`${head}accept: application/x-ndjson\r\n\r\n`);
}

test('every entry of one revision is streamed as a line, with no page limit', async () => {
  for (let i = 0; i < 1_200; i++) await gateway.put(`/api/v1/keys/k${1_000 + i}`, '');
  const all = await stream('?keys_only=true');
  expect(linesIn(all)).toHaveLength(1_200);
  expect(linesIn(all)[0]).toEqual({ key: 'k1000', version: 1, mod_revision: 1 });
  const { status, headers } = parseAnswer(Buffer.from(all, 'latin1'));
  expect(status).toBe(200);
  expect(headers).toMatchObject({ 'content-type': 'application/x-ndjson', 'kv-revision': '1200' });
  expect(linesIn(await stream('?limit=1100&prefix=k'))).toHaveLength(1_100);
  expect(linesIn(await stream('?prefix=none'))).toEqual([]);
  expect(linesIn(await stream('', 'HEAD'))).toEqual([]);
});

test.each([
  ['1', 'true'],
  ['True', 'true'],
  ['0', 'false'],
  ['False', 'false'],
])('keys_only=%s means %s', async (text, meaning) => {
  await gateway.put('/api/v1/keys/a', 'value');
  const [line] = linesIn(await stream(`?keys_only=${text}`));
  expect(line).toHaveProperty('key', 'a');
  expect('value' in line!).toBe(meaning === 'false');
});

test('a refused request gets a problem document before anything is streamed', async () => {
  for (const query of [
    'cursor=x',
    'count_only=true',
    'delimiter=/',
    'keys_only=true&every=2',
    'namespace=No',
  ]) {
    const answer = await gateway.request(`/api/v1/keys?${query}`, { headers: STREAM });
    expect(problemOf(answer).code).toBe('INVALID_ARGUMENT');
  }
  gateway.client.failing = failure('NO_LEADER', 'No leader.');
  const answer = await gateway.request('/api/v1/keys', { headers: STREAM });
  expect(problemOf(answer).code).toBe('NO_LEADER');
});

test('a client that does not read pauses the listing, and still gets the original revision', async () => {
  await putLarge();
  const asked = jest.spyOn(gateway.client, 'query');
  const socket = await openUnread();
  await untilStill(() => asked.mock.calls.length);
  const before = asked.mock.calls.length;
  expect(before).toBeLessThan(VALUES);
  await gateway.request('/api/v1/keys/k159', { method: 'DELETE' });
  const entries = linesIn(await readAll(socket));
  expect(entries).toHaveLength(VALUES);
  expect(asked.mock.calls.length).toBeGreaterThan(before);
});

test('the listing stops reading when its client disconnects', async () => {
  await putLarge();
  const asked = jest.spyOn(gateway.client, 'query');
  const taker = await openUnread();
  taker.destroy();
  await untilStill(() => asked.mock.calls.length);
  expect(asked.mock.calls.length).toBeLessThan(VALUES / 2);

  // Answers without a key, as after many deletes. So nothing is written, and no write can fail.
  const at = { revision: 1, logTime: undefined };
  const result = { at, count: 0, entries: [], prefixes: [], resumeAt: Buffer.from('k') };
  asked.mockResolvedValue({ kind: 'answered', result, revision: 1 } as never);
  const waiter = await openUnread();
  waiter.destroy();
  await untilStill(() => asked.mock.calls.length);
});

test('a listing that cannot continue ends within its body', async () => {
  await putLarge();
  const socket = await openUnread();
  gateway.client.failing = failure('UNAVAILABLE', 'Gone.');
  const text = await readAll(socket);
  expect(linesIn(text.replace(/\r\n$/, '')).length).toBeLessThan(VALUES);
  expect(text.endsWith('0\r\n\r\n')).toBe(false);
});

/** A connection whose answer has begun, but was not read. */
async function openUnread(): Promise<Socket> {
  const socket = connect(gateway.gateway.httpPort, '127.0.0.1');
  socket.write(
    'GET /api/v1/keys HTTP/1.1\r\nhost: x\r\nconnection: close\r\naccept: application/x-ndjson\r\n\r\n',
  );
  await new Promise((resolve) => socket.once('readable', resolve));
  return socket;
}

async function readAll(socket: Socket): Promise<string> {
  const chunks = await Array.fromAsync(socket, (chunk) => chunk as Buffer);
  return Buffer.concat(chunks).toString('latin1');
}

/** Waits until the number has not changed for many turns of the event loop. */
async function untilStill(number: () => number): Promise<void> {
  for (let same = 0, last = -1; same < 2_000;) {
    await new Promise(setImmediate);
    same = number() === last ? same + 1 : 0;
    last = number();
  }
}
