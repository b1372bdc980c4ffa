/** Guests and one person take all that they may. Another person is still served. */
import 'reflect-metadata';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { AnswerBudget } from '@kvstore/service';
import { eventually } from '@kvstore/testing';
import { WebSocket } from 'ws';
import { type Login, loginOf, PeopleHarness } from '../../test-support/people-harness.ts';

const MIB = 1024 ** 2;
const WATCHERS_MAX = 128;

let store: PeopleHarness;
const sockets: Socket[] = [];
const webSockets: WebSocket[] = [];

async function start(
  limits: PeopleHarness['gateway']['limits'],
  answerBytes?: number,
): Promise<void> {
  store = new PeopleHarness();
  store.gateway.answers = new AnswerBudget(answerBytes);
  store.gateway.limits = limits;
  await store.start();
}

afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  for (const socket of webSockets.splice(0)) socket.terminate();
  await store.close();
});

/** Sends the subscriptions over one GraphQL socket, and returns how many of them have opened. */
async function subscribe(login: Login, queries: readonly string[]): Promise<number> {
  const socket = new WebSocket(`ws://${store.address}/graphql`, ['graphql-transport-ws'], {
    headers: login,
  });
  webSockets.push(socket);
  await once(socket, 'open');
  socket.send(JSON.stringify({ type: 'connection_init' }));
  await once(socket, 'message');
  const answers: string[] = [];
  socket.on('message', (text: Buffer) => answers.push(text.toString()));
  for (const [id, query] of queries.entries())
    socket.send(JSON.stringify({ id: `${id}`, type: 'subscribe', payload: { query } }));
  await eventually('each subscription is answered', () => answers.length === queries.length);
  const refusals = answers.filter((text) => !text.includes('"next"'));
  expect(refusals.filter((text) => !text.includes('RATE_LIMITED'))).toEqual([]);
  return answers.length - refusals.length;
}

const watchOf = (prefix: string): string =>
  `subscription { watch(prefix: "${prefix}") { revision } }`;

const times = (count: number, query: string): string[] => Array<string>(count).fill(query);

function stallUpload({ authorization }: Login, key: string): Socket {
  const socket = connect(store.gateway.gateway.httpPort, '127.0.0.1');
  sockets.push(socket);
  const login = authorization === undefined ? '' : `Authorization: ${authorization}\r\n`;
  socket.on('error', () => undefined);
  socket.write(
    `PUT /api/v1/keys/${key}?timeout=60s HTTP/1.1\r\nHost: a\r\n${login}Content-Length: ${MIB}\r\n\r\nx`,
  );
  return socket;
}

/** Stalls uploads, and waits until `refusals` of them are answered. */
async function stallUploads(login: Login, key: string, count: number, refusals: number) {
  const answers: string[] = [];
  for (let n = 0; n < count; n++)
    stallUpload(login, key).once('data', (head: Buffer) =>
      answers.push(head.toString().slice(9, 12)),
    );
  await eventually('the excess is refused', () => answers.length >= refusals);
  expect(answers).toEqual(times(refusals, '429'));
}

test('with little memory, guests get a quarter of the watches and a person a sixteenth, less their document', async () => {
  await start({ watchersMax: WATCHERS_MAX });
  const [ann, bob] = [await loginOf('ann'), await loginOf('bob')];
  expect(await subscribe({}, times(WATCHERS_MAX, watchOf('public/')))).toBe(30);
  expect(await subscribe(ann, times(WATCHERS_MAX, watchOf('users/ann/')))).toBe(6);
  expect(await subscribe(bob, [watchOf('users/bob/')])).toBe(1);
  // The share is the same for all protocols.
  expect((await store.gateway.request('/api/v1/watch/public/')).status).toBe(429);
  webSockets[0]?.terminate();
  await eventually(
    'the share is free again',
    async () => (await subscribe({}, [watchOf('public/')])) === 1,
  );
});

test('subscriptions with large documents use up a share sooner', async () => {
  await start({ watchersMax: WATCHERS_MAX });
  const queries = Array.from({ length: 20 }, (_, n) => watchOf(`public/${n}`).padEnd(25_000));
  expect(await subscribe({}, queries)).toBe(2);
});

test('stalled uploads of a person are refused beyond its share', async () => {
  await start({});
  await stallUploads(await loginOf('ann'), 'users/ann/a', 20, 4);
  expect(store.gateway.gateway.service.kv.values.activeUploads).toBe(16);
  await store.as(await loginOf('bob')).put('users/bob/a', new Uint8Array(MIB));
});

test('stalled bodies of a person leave memory and the queue to others', async () => {
  await start({ bodiesBytesMax: 4 * MIB });
  // One body gets memory, and eight wait for it.
  await stallUploads(await loginOf('ann'), 'users/ann/a', 12, 3);
  await store.as(await loginOf('bob')).put('users/bob/a', new Uint8Array(MIB));
});

test("a person's page of a listing keeps to its share of the memory for answers", async () => {
  await start({}, 12 * MIB);
  const login = await loginOf('ann');
  const ann = store.as(login);
  for (let n = 0; n < 30; n++) await ann.put(`users/ann/${n}`, new Uint8Array(100_000));
  const { text } = await store.gateway.request('/api/v1/keys?prefix=users/ann/', {
    headers: login,
  });
  const page = JSON.parse(text) as { readonly entries: readonly unknown[] };
  expect(page.entries.length * 100_000).toBeLessThan(1.5 * MIB);
  expect(await Array.fromAsync(ann.list('users/ann/'))).toHaveLength(30);
});
