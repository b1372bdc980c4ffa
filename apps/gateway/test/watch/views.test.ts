/** The shared views of the TypeScript client, over its own socket and over GraphQL. */
import 'reflect-metadata';
import { indexRange, type Entry, KvClient, type View, type ViewSnapshot } from '@kvstore/client';
import { resuming, sharedView } from '@kvstore/client/graphql';
import { useView } from '@kvstore/client/react';
import { eventually, forSeeds } from '@kvstore/testing';
import { type Client, createClient } from 'graphql-ws';
import { createElement } from 'react';
import { renderToString } from 'react-dom/server';
import { z } from 'zod';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { openWatches } from '../../test-support/watch-client.ts';

interface Row {
  readonly key: string;
  readonly createdAt?: Date | string | undefined;
  readonly updatedAt?: Date | string | undefined;
}

const QUERY = `subscription ($from: BigInt, $prefix: String, $index: String) {
  watch(prefix: $prefix, index: $index, current: true, fromRevision: $from) {
    revision snapshot { first last } events { type key order createdAt updatedAt }
  }
}`;
/** JavaScript and the store sort the last two differently. */
const NAMES = ['a', 'ab', 'B', 'é', '\uff5e', '😀'];

let gateway: GatewayHarness;
let kv: KvClient;
let graphql: Client;

beforeAll(async () => {
  gateway = await new GatewayHarness().start();
  const { address } = gateway;
  kv = new KvClient(address, { timeout: '60s' });
  graphql = resuming(createClient, { url: `ws://${address}/graphql` });
  await kv.call('IndexAdd', { name: 'rank', fields: ['number:/rank'] });
});
afterAll(async () => {
  await Promise.all([kv.close(), graphql.dispose()]);
  await gateway.close();
});

const VIEWS = {
  websocket: (prefix: string, index?: string): View<Row> =>
    kv.namespace('default').view(prefix, index ? { index } : {}),
  graphql: (prefix: string, index?: string): View<Row> =>
    sharedView(graphql, { query: QUERY, variables: { prefix, index } }),
};
const keysOf = (rows: readonly Row[]) => rows.map(({ key }) => key);

async function until<Item>(
  view: View<Item>,
  holds: (snapshot: ViewSnapshot<Item>) => boolean,
): Promise<ViewSnapshot<Item>> {
  const { promise, resolve } = Promise.withResolvers<ViewSnapshot<Item>>();
  return promise.finally(view.subscribe((snapshot) => holds(snapshot) && resolve(snapshot)));
}

describe.each(['websocket', 'graphql'] as const)('over %s', (protocol) => {
  const viewOf = VIEWS[protocol];
  afterEach(() => eventually('the watch has ended', () => openWatches(gateway, protocol) === 0));

  test.each([undefined, 'rank'])(
    'each snapshot stays the query at its revision, in order (index: %s)',
    (index) =>
      forSeeds(1, async (dice) => {
        const view = viewOf('m/', index);
        const snapshots: ViewSnapshot<Row>[] = [];
        const unsubscribe = view.subscribe((snapshot) => snapshots.push(snapshot));
        for (let step = 0; step < 15; step++) {
          const written = dice.pick(NAMES);
          const change = kv.atomic().set(`m/${written}`, { rank: dice.pick([-1, 2, 10]) });
          for (const name of NAMES.filter((each) => each !== written)) {
            if (dice.oneIn(5)) change.delete(`m/${name}`);
            else if (dice.oneIn(3)) change.set(`m/${name}`, dice.pick([{}, { rank: 2 }]));
          }
          const { revision } = await change.commit();
          await until(view, (snapshot) => snapshot.revision >= revision);
        }
        unsubscribe();
        for (const { revision, entries } of snapshots.filter((each) => each.revision > 0)) {
          const query = index
            ? kv.find(index, indexRange(), { prefix: 'm/', revision })
            : kv.list('m/', { revision });
          expect(keysOf(entries)).toEqual(keysOf(await Array.fromAsync(query)));
        }
      }),
  );

  test.each([undefined, 'rank'])(
    'entries have the times of the store, also after a change (index: %s)',
    async (index) => {
      const key = `times/${protocol}/${index}`;
      const view = viewOf(key, index);
      await kv.put(key, { rank: 1 });
      const unsubscribe = view.subscribe(() => undefined);
      const expectTimes = async () => {
        const { revision, createdAt, updatedAt } = (await kv.get(key))!;
        const [row] = (await until(view, (now) => now.revision >= revision)).entries;
        expect([new Date(row!.createdAt!), new Date(row!.updatedAt!)]).toEqual([
          createdAt,
          updatedAt,
        ]);
      };
      await expectTimes();
      await kv.put(key, { rank: 2 });
      await expectTimes();
      unsubscribe();
    },
  );

  test('a late subscriber gets the snapshot of the shared watch, and unchanged entries keep their identity', async () => {
    const prefix = `${protocol}/`;
    await kv.put(`${prefix}b`, 1);
    const first = await until(viewOf(prefix), ({ status }) => status === 'ready');
    const late = jest.fn();
    const unsubscribe = viewOf(prefix).subscribe(late);
    expect(late.mock.calls).toEqual([[first]]);
    await kv.put(`${prefix}a`, 1);
    const second = await until(viewOf(prefix), ({ entries }) => entries.length === 2);
    expect(second.entries[1]).toBe(first.entries[0]);
    expect(Object.isFrozen(second.entries)).toBe(true);
    expect(openWatches(gateway, protocol)).toBe(1);
    unsubscribe();
  });

  test('a view of a missing index fails, and loads on retry once the index exists', async () => {
    const view = viewOf('none/', protocol);
    const unsubscribe = view.subscribe(() => undefined);
    expect((await until(view, ({ status }) => status === 'failed')).error).toMatchObject({
      code: 'KEY_NOT_FOUND',
    });
    await kv.addIndex(protocol, { prefix: 'none/', fields: ['/a'] });
    view.retry();
    expect(await until(view, ({ status }) => status !== 'loading')).toMatchObject({
      status: 'ready',
      entries: [],
    });
    unsubscribe();
  });
});

test('only equal queries share a view', () => {
  const view = kv.view('a/', { index: 'rank', eq: 1 });
  expect(kv.view('a/', { eq: [1], index: 'rank' })).toBe(view);
  expect(kv.view('a/', { index: 'rank', eq: 2 })).not.toBe(view);
  expect(kv.namespace('other').view('a/', { index: 'rank', eq: 1 })).not.toBe(view);
  expect(() => kv.view('a/', { index: 'rank', eq: undefined as never })).toThrow('eq must be');
});

test('the view of a collection has its keys and checked values', async () => {
  const schema = z.object({ isDone: z.boolean().default(false) });
  await kv.put('c/1', {});
  const view = kv.collection('c/', schema).view();
  expect(kv.collection('c/', schema).view()).toBe(view);
  expect(kv.collection('c/', z.string()).view()).not.toBe(view);
  const { entries } = await until(view, ({ status }) => status === 'ready');
  expect(entries).toMatchObject([{ key: '1', value: { isDone: false } }]);
});

test('the view of a collection reads JSON of any content type, and outlasts a bad entry', async () => {
  const json = '{"n":1}';
  const stored = [
    ['{bad', 'application/json'],
    ['{"n":"x"}', 'application/json'],
    [`\ufeff${json}`, 'application/json'],
    [`\ufeff${json}`, 'text/plain'],
    [`\ufeff${json}`, 'application/octet-stream'],
    [json, 'text/plain'],
  ] as const;
  const unindexed = kv.namespace('unindexed');
  for (const [i, [text, contentType]] of stored.entries())
    await unindexed.put(`any/${i}`, Buffer.from(text), { contentType });
  const view = unindexed.collection('any/', z.object({ n: z.number() })).view();
  const { entries } = await until(view, ({ status }) => status === 'ready');
  expect(() => entries[0]?.value).toThrow('not valid JSON');
  expect(() => entries[1]?.value).toThrow('does not fit');
  expect(entries.slice(2).map(({ value }) => value.n)).toEqual([1, 1, 1, 1]);
});

test('a view of one key follows only that key', async () => {
  const cards = kv.collection('one/', z.number());
  const views: View<Entry>[] = [kv.view({ key: 'one/a' }), cards.view({ key: 'a' })];
  const stops = views.map((view) => view.subscribe(() => undefined));
  const valuesAt = (revision: number) =>
    Promise.all(
      views.map(async (view) => {
        await until(view, (now) => now.status === 'ready' && now.revision >= revision);
        return view.getSnapshot().entries.map(({ value }) => value);
      }),
    );
  expect(await valuesAt(0)).toEqual([[], []]);
  await kv.put('one/ab', 2);
  expect(await valuesAt((await kv.put('one/a', 1)).revision)).toEqual([[1], [1]]);
  const { revision } = await kv.atomic().delete('one/a').commit();
  expect(await valuesAt(revision)).toEqual([[], []]);
  for (const stop of stops) stop();
  expect(cards.view({ key: 'b' })).not.toBe(views[1]);
});

test('a view of one key needs a key, and nothing beside it', () => {
  const key = undefined as never;
  expect(() => kv.view({ key })).toThrow('the key');
  expect(() => kv.view({ key: '' })).toThrow('the key is empty');
  expect(() => kv.view({ key: 'a', prefix: 'a' })).toThrow('prefix');
  expect(() => kv.collection('c/', z.number()).view({ key })).toThrow('the key');
});

test('useView renders on a server, and without a view', () => {
  const Status = () => `${useView(kv.view('a/')).status} ${useView(undefined).status}`;
  expect(renderToString(createElement(Status))).toBe('loading loading');
});

test('a shared view that is given a revision fails without waiting for a change', async () => {
  const { revision: from } = await kv.put('resumed/a', 1);
  const view = sharedView(graphql, { query: QUERY, variables: { prefix: 'resumed/', from } });
  const { error } = await until(view, ({ status }) => status === 'failed');
  expect(error?.message).toContain('begins with a snapshot');
});
