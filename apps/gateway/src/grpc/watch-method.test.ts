import 'reflect-metadata';
import { type ClientReadableStream, type ServiceError, status } from '@grpc/grpc-js';
import { eventually } from '@kvstore/testing';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { errorDetails, GrpcTestClient } from '../../test-support/grpc-client.ts';
import { countOwnReads } from '../../test-support/watch-client.ts';

type Message = Readonly<Record<string, unknown>>;

let gateway: GatewayHarness;
let client: GrpcTestClient;
const calls: ClientReadableStream<Message>[] = [];

beforeAll(async () => {
  gateway = await new GatewayHarness().start();
  client = new GrpcTestClient(gateway.gateway.grpcPort);
});
beforeEach(() => gateway.client.clear());
afterEach(() => {
  for (const call of calls.splice(0)) call.cancel();
});
afterAll(async () => {
  client.close();
  await gateway.close();
});

interface Watched {
  readonly call: ClientReadableStream<Message>;
  readonly messages: Message[];
  error: ServiceError | undefined;
}

function watch(request: object): Watched {
  const call = client.stream('Watch', request);
  calls.push(call);
  const watched: Watched = { call, messages: [], error: undefined };
  call.on('data', (message: Message) => watched.messages.push(message));
  call.on('error', (error: ServiceError) => (watched.error = error));
  return watched;
}

const put = (key: string, value: string): Promise<unknown> =>
  client.call('Put', { key, value: Buffer.from(value) });

test('each revision is a message, after one that says where the watch begins', async () => {
  await put('a/1', 'old');
  const { messages } = watch({ prefix: 'a/', previous: true });
  await eventually('it is open', () => messages.length === 1);
  expect(messages[0]).toMatchObject({ revision: 1, events: [] });
  await client.call('Transaction', {
    operations: [
      { type: 'PUT', key: 'a/1', value: Buffer.from('new') },
      { type: 'PUT', key: 'b', value: Buffer.from('elsewhere') },
      { type: 'PUT', key: 'a/2', value: Buffer.from('more') },
    ],
  });
  await client.call('Delete', { key: 'a/2' });
  await eventually('all have come', () => messages.length === 3);
  expect(messages.slice(1)).toMatchObject([
    {
      revision: 2,
      events: [
        {
          type: 'put',
          key: 'a/1',
          value: Buffer.from('new'),
          version: 2,
          previous: { version: 1 },
        },
        { type: 'put', key: 'a/2', create_revision: 2, previous: null },
      ],
    },
    {
      revision: 3,
      events: [{ type: 'delete', key: 'a/2', previous: { value: Buffer.from('more') } }],
    },
  ]);
});

test('a compacted or future revision ends the call with its reason', async () => {
  for (const value of ['1', '2', '3']) await put('k', value);
  await gateway.client.compact();
  const endOf = async (request: object): Promise<ServiceError> => {
    const watched = watch(request);
    await eventually('it ended', () => watched.error !== undefined);
    return watched.error as ServiceError;
  };
  const gone = await endOf({ prefix: 'k', from_revision: 1 });
  expect(gone.code).toBe(status.OUT_OF_RANGE);
  expect(errorDetails(gone)).toMatchObject({
    reason: 'REVISION_COMPACTED',
    metadata: { oldest: '3' },
  });
  expect((await endOf({ from_revision: 900 })).details).toContain('another history');
  expect((await endOf({ key: 'a', prefix: 'b' })).code).toBe(status.INVALID_ARGUMENT);
});

test('a thousand watches on one connection each receive their own changes, and are removed when cancelled', async () => {
  const others: ClientReadableStream<Message>[] = [];
  const told: number[] = Array.from({ length: 1_000 }, () => 0);
  let opened = 0;
  for (const i of told.keys()) {
    const call = client.stream('Watch', { prefix: `p${i}/` });
    others.push(call);
    call.on('error', () => undefined);
    call.on('data', ({ events }: { events: readonly { key: string }[] }) => {
      if (events.length === 0) opened += 1;
      else if (events[0]?.key === `p${i}/x`) told[i]! += 1;
    });
  }
  await eventually('all are open', () => opened === told.length);
  for (const i of told.keys()) await put(`p${i}/x`, 'x');
  await eventually('all were told', () => told.every((count) => count === 1));
  for (const call of others) call.cancel();
  const open = (): unknown =>
    gateway.metrics
      .families()
      .find(({ name }) => name === 'kvstore_gateway_watches')
      ?.series.find(({ labels }) => labels['protocol'] === 'grpc');
  await eventually('the gateway has let them go', () =>
    JSON.stringify(open()).includes('"value":0'),
  );
});

test('large values are read once for all watchers', async () => {
  const watchers = [1, 2, 3, 4].map(() => watch({ prefix: 'k' }));
  const have = (count: number) => (): boolean =>
    watchers.every(({ messages }) => messages.length >= count);
  await eventually('all are open', have(1));
  const ownReads = countOwnReads(gateway);
  for (let count = 2; count < 6; count++) {
    await put('k', 'x'.repeat(300_000));
    await eventually('all have come', have(count));
  }
  expect(ownReads()).toBe(0);
});

test('a call that does not read misses nothing, and its end names the last delivered revision', async () => {
  const slow = watch({ prefix: 'k' });
  const quick = watch({ prefix: 'k' });
  await eventually('both are open', () => slow.messages.length + quick.messages.length === 2);
  slow.call.pause();
  for (let i = 0; i < 40; i++) await put('k', `${i}`.padEnd(200_000));
  await eventually('the quick one has all', () => quick.messages.length === 41);
  expect(slow.messages.length).toBeLessThan(41);
  slow.call.resume();
  await eventually('the slow one has all, too', () => slow.messages.length === 41);
  expect(slow.messages.map(({ revision }) => revision)).toEqual(
    quick.messages.map(({ revision }) => revision),
  );
  slow.call.pause();
  for (let i = 0; i < 40; i++) await put('k', `${i}`.padEnd(200_000));
  await eventually('the quick one has all', () => quick.messages.length === 81);
  gateway.client.clear();
  slow.call.resume();
  await eventually('it ended', () => slow.error !== undefined);
  const last = slow.messages.at(-1)?.['revision'];
  expect(errorDetails(slow.error as ServiceError).metadata['revision']).toBe(String(last));
});

test('a cancelled call receives no more messages', async () => {
  const { call, messages } = watch({ prefix: 'a' });
  await eventually('it is open', () => messages.length === 1);
  call.cancel();
  await new Promise((resolve) => call.once('close', resolve));
  await put('a', 'x');
  expect(messages).toHaveLength(1);
});
