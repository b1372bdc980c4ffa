/** Live queries and connection leases at a gateway, in every protocol. */
import 'reflect-metadata';
import { KvClient } from '@kvstore/client';
import type { Watch } from '@kvstore/cluster-client';
import { type Failure, failure } from '@kvstore/contract';
import type { User } from '@kvstore/service';
import { amount, eventually, forSeeds, longTest } from '@kvstore/testing';
import { z } from 'zod';
import { passwordUser, storeRules } from '../../test-support/access-rules.ts';
import { Detour } from '../../test-support/detour.ts';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';
import { openWatches } from '../../test-support/watch-client.ts';
import { LiveQueryModel } from './live-query-model.test-support.ts';
import { type Message, type Protocol, type Request, WATCHERS } from './watchers.ts';

const PROTOCOLS = Object.keys(WATCHERS) as readonly Protocol[];
const OWNER = { prefix: 'c/', fields: ['/owner'] };
const OF_ANN = { index: 'owner', eq: ['ann'] };
const ANN = `Basic ${btoa('ann:secret')}`;

const gateway = gatewayForAllTests(userAuthenticator);
const disconnects: (() => void)[] = [];
let kv: KvClient;

beforeEach(async () => {
  gateway.client.clear();
  kv = gateway.connect();
  await kv.put('c/0', { owner: 'bob' });
  await kv.addIndex('owner', OWNER);
});
afterEach(async () => {
  jest.restoreAllMocks();
  gateway.client.isTimeUp = () => false;
  for (const disconnect of disconnects.splice(0)) disconnect();
  await kv.close();
});

/** Resolves when the watch has opened or was refused. */
async function watch(protocol: Protocol, request: Request) {
  const messages: Message[] = [];
  const opened = Promise.withResolvers<void>();
  const ended = Promise.withResolvers<string>();
  const message = (received: Message): void => {
    messages.push(received);
    opened.resolve();
  };
  disconnects.push(WATCHERS[protocol](gateway, request, { message, end: ended.resolve }));
  await Promise.race([opened.promise, ended.promise]);
  return { events: () => messages.flatMap(({ events = [] }) => events), end: ended.promise };
}

test('at every revision, the view of a live query equals its query', async () => {
  const counts = { left: 0, delete: 0, expire: 0 };
  await forSeeds(amount(1, 10, 4), async (dice) => {
    gateway.client.clear();
    const isSliced = dice.oneIn(2);
    gateway.client.isTimeUp = () => isSliced;
    const model = new LiveQueryModel(kv, dice);
    disconnects.push(() => model.close());
    await model.start(amount(8, 15), () => [gateway.gateway]);
    for (let round = 0; round < 2; round++) {
      await model.write(15);
      gateway.client.nowMs += 1_000;
      await model.check();
    }
    const snapshots = model.count('snapshot');
    for (const viewer of model.viewers) viewer.disconnect();
    await kv.put('other/unseen', {});
    await gateway.client.compact();
    await model.check();
    await eventually(
      'each viewer has one more snapshot',
      () => model.count('snapshot') === snapshots + model.viewers.length,
    );
    for (const kind of ['left', 'delete', 'expire'] as const) counts[kind] += model.count(kind);
    model.close();
  });
  expect(Object.values(counts)).not.toContain(0);
}, 250_000);

test('a key that leaves the result shows nothing of its new value, and a rebuilt index ends the watch', async () => {
  const watches = await Promise.all(
    PROTOCOLS.map((each) => watch(each, { live: OF_ANN, previous: true })),
  );
  await kv.put('c/1', { owner: 'ann' });
  await kv.put('c/1', { owner: 'secret' }, { tags: { tag: 'secret' } });
  await eventually('the key has left', () => watches.every(({ events }) => events().length === 2));
  await kv.call('IndexRemove', { name: 'owner' });
  await kv.addIndex('owner', OWNER);
  await kv.put('c/1', { owner: 'ann' });
  for (const { events, end } of watches) {
    expect(await end).toMatch(/CONDITION/);
    expect(events()).toMatchObject([{ key: 'c/1' }, { key: 'c/1', left: true }]);
    expect(JSON.stringify(events())).not.toContain('secret');
  }
});

longTest()('a removed index ends a watch although no key changes', async () => {
  const changes = kv.watch('', OF_ANN);
  await changes.ready;
  await kv.call('IndexRemove', { name: 'owner' });
  await expect(changes.next()).rejects.toThrow('The index owner was removed or rebuilt');
});

longTest()(
  'a change takes one read for all live queries, and more terms than the hub holds are still delivered',
  async () => {
    await kv.addIndex('wide', { prefix: 'w/', fields: ['/a', '/b', 'each:number:/n'] });
    const wide = {
      a: 'a'.repeat(256),
      b: 'b'.repeat(256),
      n: Array.from({ length: 256 }, (_, n) => n),
    };
    const watches = [1, 2, 3].map((n) => kv.watch('', { index: 'wide', eq: [wide.a, wide.b, n] }));
    await Promise.all(watches.map(({ ready }) => ready));
    const query = jest.spyOn(gateway.client, 'query');
    const batches = watches.map((each) => each.batches());
    const readsForWriting = async (): Promise<readonly string[]> => {
      query.mockClear();
      const atomic = kv.atomic();
      for (let n = 0; n < 32; n++) atomic.put(`w/${n}`, wide);
      await atomic.commit();
      for (const each of batches) expect((await each.next()).value?.events).toHaveLength(32);
      return query.mock.calls.flatMap(([asked]) => {
        if (asked.kind === 'index-terms') return asked.versions.length > 0 ? asked.kind : [];
        return asked.kind === 'index-changes' ? asked.kind : [];
      });
    };
    expect(await readsForWriting()).toEqual(['index-terms']);
    expect(await readsForWriting()).toContain('index-changes');
  },
);

test('a collection watches an index within its prefix, and an empty snapshot is a batch', async () => {
  const cards = kv.collection('c/own/', z.object({ owner: z.string() }));
  const batches = cards.watch({ ...OF_ANN, current: true }).batches();
  expect((await batches.next()).value?.events).toEqual([]);
  await kv.put('c/1', { owner: 'ann' });
  await cards.put('1', { owner: 'ann' });
  expect((await batches.next()).value?.events).toMatchObject([
    { key: '1', order: expect.any(String) },
  ]);
  await cards.put('1', { owner: 'bob' });
  expect((await batches.next()).value?.events).toMatchObject([
    { type: 'delete', key: '1', left: true },
  ]);
  expect(() => kv.watch('', { index: 'owner', eq: undefined as never })).toThrow('eq');
  expect(() => kv.watch('', { from: 7 })).toThrow('fromRevision');
});

test.each([
  ['index=nope', 'has no index nope'],
  ['index=', 'index must match'],
  ['index=owner&eq=a&eq=b', 'does not match the index'],
  ['index=owner&key=a', 'not key, start or end'],
  ['index=owner&from_revision=0', 'was built later'],
  ['from=7', 'set index as well'],
  ['limit=0', 'between 1 and 5000'],
  ['limit=5001', 'between 1 and 5000'],
  ['key=a&reverse=true', 'one key has no limit'],
  ['lease=0', 'lease is missing'],
  ['lease=7', 'LEASE_NOT_FOUND'],
  ['lease_only=true', 'needs lease'],
  ['lease=7&lease_only=true&key=a', 'leave out key'],
])('a watch with %s is refused: %s', async (query, why) => {
  const answer = await fetch(`http://${gateway.address}/api/v1/watch/?${query}`);
  expect(await answer.text()).toContain(why);
});

test('an empty key is refused, except in gRPC, where it means no key', async () => {
  for (const protocol of ['sse', 'websocket', 'graphql'] as const) {
    const { end } = await watch(protocol, { key: '' });
    expect(await end).toMatch(/INVALID_ARGUMENT|400/);
  }
  const { events } = await watch('grpc', { key: '', from: 0 });
  await eventually('a key has come', () => events().length === 1);
});

test('the gateway renews a lease while a watch is open, and ends the watch with the lease', async () => {
  const lease = await kv.lease('1s', { keepAlive: 'connection' });
  const watches = await Promise.all(PROTOCOLS.map((each) => watch(each, { lease: lease.id })));
  const expiry = async () => (await kv.call('LeaseGet', { lease: lease.id })).expires_at;
  const before = await expiry();
  gateway.client.nowMs += 900;
  await eventually('the lease is renewed', async () => (await expiry()) !== before);
  await kv.call('LeaseRevoke', { lease: lease.id });
  for (const { end } of watches) expect(await end).toMatch(/NOT_FOUND/);
  await eventually('the client knows', () => lease.signal.aborted);
  await eventually('no watch is left', () => openWatches(gateway, 'websocket') === 0);
});

test('a watch with lease_only outlasts gaps in history', async () => {
  const { lease = 0 } = await kv.call('LeaseGrant', { ttl_seconds: 1 });
  const { mock } = jest.spyOn(gateway.client, 'watch');
  const watches = await Promise.all(
    PROTOCOLS.map((each) => watch(each, { lease, lease_only: true })),
  );
  for (const code of ['REVISION_COMPACTED', 'INVALID_ARGUMENT'] as const) {
    const watchers = mock.results
      .splice(0)
      .map(({ value }) => value as Watch & { end(why: Failure): void });
    expect(watchers).toHaveLength(PROTOCOLS.length);
    await eventually('all are open', () => watchers.every((each) => each.delivered !== undefined));
    for (const watcher of watchers) watcher.end(failure(code, 'The position is gone.'));
  }
  await kv.call('LeaseRevoke', { lease });
  for (const { end } of watches) expect(await end).toMatch(/NOT_FOUND/);
});

longTest()(
  'a lease outlives a reconnect, and is not renewed after its connection has gone',
  async () => {
    const detour = await Detour.start(gateway.gateway.httpPort);
    disconnects.push(() => detour.end());
    const lease = await new KvClient(`127.0.0.1:${detour.port}`).lease('5s', {
      keepAlive: 'connection',
    });
    const untilWatches = (count: number) =>
      eventually(`${count} watches`, () => openWatches(gateway, 'websocket') === count);
    detour.close();
    await untilWatches(0);
    detour.isOpen = true;
    const write = jest.spyOn(gateway.client, 'write');
    await eventually('more than its time to live has passed', () => write.mock.calls.length >= 5);
    expect(lease.signal.aborted).toBe(false);
    detour.close();
    await untilWatches(0);
    write.mockClear();
    await eventually('the client gives the lease up', () => lease.signal.aborted);
    expect(write).not.toHaveBeenCalled();
  },
);

// This test comes last, because the gateway keeps its rules when the store is cleared.
test('a live query has the permissions of its index query, for as long as it is open', async () => {
  const allowAnn = (permissions: readonly string[]) => {
    const ann: User = passwordUser('ann', 'app', 'secret');
    return storeRules(gateway, { roles: [{ name: 'app', permissions }], users: [ann] });
  };
  const { revision: from } = await kv.put('c/bob/1', { owner: 'ann' });
  for (const key of ['c/bob/2', 'c/ann/1']) await kv.put(key, { owner: 'ann' });
  for (const protocol of PROTOCOLS) {
    await allowAnn(['kvstore:*:c/ann/*']);
    const request = { live: OF_ANN, authorization: ANN };
    const whole = await watch(protocol, request);
    expect(await whole.end).toMatch(/PERMISSION_DENIED|403/);
    const own = await Promise.all(
      [{ current: true }, { from }].map((start) =>
        watch(protocol, { ...request, ...start, prefix: 'c/ann/' }),
      ),
    );
    await eventually('the key has come', () => own.every(({ events }) => events().length > 0));
    await allowAnn(['kvstore:list:c/ann/*']);
    for (const { events, end } of own) {
      expect(await end).toBe('PERMISSION_DENIED');
      expect(events()).toMatchObject([{ key: 'c/ann/1' }]);
    }
  }
});
