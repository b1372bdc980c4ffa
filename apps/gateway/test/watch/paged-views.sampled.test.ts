/** Views with a limit: how they grow, and how they return after an outage or a rebuild of their index. */
import 'reflect-metadata';
import {
  indexRange,
  KvClient,
  type PagedSnapshot,
  type View,
  type ViewSnapshot,
} from '@kvstore/client';
import { resuming, sharedView } from '@kvstore/client/graphql';
import { eventually, forSeeds, longTest, some } from '@kvstore/testing';
import { type Client, createClient } from 'graphql-ws';
import { Detour } from '../../test-support/detour.ts';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import { openWatches } from '../../test-support/watch-client.ts';

interface Row {
  readonly key: string;
}

interface Query {
  readonly index?: string;
  readonly reverse?: boolean;
  readonly limit?: number;
}

const QUERY = `subscription ($from: BigInt, $index: String, $reverse: Boolean, $limit: Int) {
  watch(prefix: "p/", index: $index, reverse: $reverse, limit: $limit, current: true, fromRevision: $from) {
    revision snapshot { first last } events { type key order modRevision }
  }
}`;
const RANK = { prefix: 'p/', fields: ['number:/rank'] };
const ORDERS: readonly Query[] = [
  {},
  { reverse: true },
  { index: 'rank', reverse: true },
  { index: 'rank' },
];
const NEWEST = { index: 'created', reverse: true, limit: 5 };

const gateway = gatewayForAllTests();
const stops: (() => void)[] = [];
let detour: Detour;
/** Is never disconnected. */
let writer: KvClient;
let kv: KvClient;
let graphql: Client;
let posts: number;

beforeEach(async () => {
  gateway.client.clear();
  posts = 0;
  detour = await Detour.start(gateway.gateway.httpPort);
  writer = gateway.connect();
  kv = new KvClient(`127.0.0.1:${detour.port}`, { timeout: '60s' });
  graphql = resuming(createClient, { url: `ws://127.0.0.1:${detour.port}/graphql` });
  await writer.addIndex('rank', RANK);
  await writer.addIndex('created', { prefix: 'p/', fields: ['create_revision'] });
});
afterEach(async () => {
  for (const stop of stops.splice(0)) stop();
  await eventually(
    'no watch is left',
    () => openWatches(gateway, 'websocket') === 0 && openWatches(gateway, 'graphql') === 0,
  );
  await Promise.all([writer.close(), kv.close(), graphql.dispose()]);
  detour.end();
});

const VIEWS = {
  websocket: (query: Query): View<Row> => kv.view('p/', query),
  graphql: (query: Query): View<Row> =>
    sharedView(graphql, { query: QUERY, variables: { ...query } }),
};
const keysOf = (rows: readonly Row[]) => rows.map(({ key }) => key);

/** The posts of one call share revisions, so they tie in the index `created`. */
async function post(count: number): Promise<void> {
  const keys = Array.from({ length: count }, () => `p/${10_000 + posts++}`);
  await Promise.all(keys.map((key) => writer.put(key, { rank: 1 })));
}

async function resultOf({ index, reverse = false }: Query, revision?: number): Promise<string[]> {
  const options = { reverse, ...(revision !== undefined && { revision }) };
  const rows = index ? writer.find(index, indexRange(), options) : writer.list('p/', options);
  return keysOf(await Array.fromAsync(rows));
}

/** Subscribes, and records all snapshots. */
function follow<Snapshot extends ViewSnapshot<Row>>(view: {
  subscribe(listener: (snapshot: Snapshot) => void): () => void;
}) {
  const seen: Snapshot[] = [];
  stops.push(view.subscribe((snapshot) => seen.push(snapshot)));
  const until = async (holds: (snapshot: Snapshot) => boolean): Promise<Snapshot> => {
    const describe = () => {
      const { entries, error, ...rest } = seen.at(-1)!;
      return `${String(holds)} of ${entries.length} entries, ${error} ${JSON.stringify(rest)}`;
    };
    await eventually(describe, () => holds(seen.at(-1)!), 60_000);
    return seen.at(-1)!;
  };
  return { seen, until, has: (count: number) => until(({ entries }) => entries.length === count) };
}

describe.each(['websocket', 'graphql'] as const)('over %s', (protocol) => {
  const viewOf = VIEWS[protocol];

  test.each(some(ORDERS, 2))(
    'a paged view of %j equals its query, and loses no entry, through ties, removals and reconnects',
    (query) =>
      forSeeds(1, async (dice) => {
        await post(30);
        const feed = viewOf({ ...query, limit: 3 }).paged();
        const { seen, until } = follow<PagedSnapshot<Row>>(feed);
        await until(({ hasMore }) => hasMore);
        feed.loadMore();
        const grownAt = seen.length - 1;
        for (let step = 0; step < 40; step++) {
          const change = writer.atomic().set(`p/${dice.below(9)}${step}`, { rank: dice.below(3) });
          for (const key of new Set(dice.list(3, () => `p/${10_000 + dice.below(30)}`)))
            if (dice.oneIn(2)) change.delete(key);
          await change.commit();
          if (dice.oneIn(5)) feed.loadMore(1 + dice.below(6));
          if (dice.oneIn(15)) detour.close();
          detour.isOpen = true;
        }
        const whole = await resultOf(query);
        await until(({ hasMore, isLoadingMore, entries }) => {
          if (hasMore && !isLoadingMore) feed.loadMore();
          return String(keysOf(entries)) === String(whole) && !hasMore;
        });
        let before = seen[grownAt]!;
        for (const now of seen.slice(grownAt)) {
          const result = await resultOf(query, now.revision);
          const keys = keysOf(now.entries);
          expect(keys).toEqual(result.slice(0, Math.max(3, keys.length)));
          expect(now.hasMore).toBe(result.length > keys.length);
          expect(now.revision).toBeGreaterThanOrEqual(before.revision);
          const remaining = before.entries.filter(({ key }) => result.includes(key));
          for (const entry of remaining) expect(now.entries).toContain(entry);
          before = now;
        }
      }),
  );

  test('a handle grows by itself, by the limit or by a count, and keeps its entries meanwhile', async () => {
    await post(30);
    const view = viewOf(NEWEST);
    const [feed, other] = [view.paged(), view.paged()];
    const [grown, ...unchanged] = [follow<PagedSnapshot<Row>>(feed), follow(other), follow(view)];
    for (const { has } of [grown, ...unchanged]) await has(5);
    feed.loadMore();
    await grown.has(10);
    feed.loadMore(2);
    const states = grown.seen.map((it) => [it.entries.length, it.isLoadingMore]);
    expect(states).toEqual([
      [0, false],
      [5, false],
      [5, true],
      [10, false],
      [12, false],
    ]);
    await post(1);
    await grown.has(13);
    for (const { until } of unchanged)
      expect((await until(({ entries }) => entries[0]?.key === 'p/10030')).entries).toHaveLength(5);
    expect(() => feed.loadMore({} as never)).toThrow('count must be an integer above 0');
    expect(() => viewOf({}).paged()).toThrow('needs a view with a limit');
  });

  const largeTest = protocol === 'websocket' ? test : longTest();
  largeTest(
    'a paged view grows to 5,000 entries, and then a new one pushes the last one out',
    async () => {
      await post(5_010);
      const feed = viewOf({ reverse: true, limit: 50 }).paged();
      const { has, until } = follow<PagedSnapshot<Row>>(feed);
      await has(50);
      feed.loadMore(4_949);
      expect(await has(4_999)).toMatchObject({ hasMore: true, isFull: false });
      feed.loadMore();
      expect(await has(5_000)).toMatchObject({ hasMore: false, isFull: true });
      await post(1);
      const { entries } = await until((now) => now.entries[0]?.key === 'p/15010');
      expect(keysOf(entries)).toEqual((await resultOf({ reverse: true })).slice(0, 5_000));
    },
  );

  test('views with a limit return from an outage in one step, and a watch delivers every change', async () => {
    await post(20);
    const feed = viewOf(NEWEST).paged();
    const views = [follow(viewOf(NEWEST)), follow(feed)] as const;
    const watch = kv.watch('p/', NEWEST);
    stops.push(() => watch.close());
    await Promise.all([watch.ready, ...views.map(({ has }) => has(5))]);
    feed.loadMore();
    await views[1].has(10);
    for (const count of [0, 40]) {
      detour.close();
      for (const { until } of views) await until(({ isConnected }) => !isConnected);
      const before = views.map(({ seen }) => seen.splice(0, Infinity, seen.at(-1)!).at(-1)!);
      for (let n = 0; n < count; n++) await post(1);
      detour.isOpen = true;
      const newest = await resultOf(NEWEST);
      for (const [n, { seen, until }] of views.entries()) {
        const { entries } = await until(({ isConnected }) => isConnected);
        expect(keysOf(entries)).toEqual(newest.slice(0, n === 0 ? 5 : 10 + count));
        expect(seen).toHaveLength(2);
        if (count === 0) expect(entries[0]).toBe(before[n]!.entries[0]);
      }
    }
    const puts: string[] = [];
    for await (const { type, key } of watch) if (type === 'put' && puts.push(key) === 40) break;
    expect(puts).toEqual((await resultOf(NEWEST)).slice(0, 40).toReversed());
  });

  test('views keep their entries while their index is rebuilt, and then show its new order', async () => {
    await post(20);
    const feed = viewOf({ index: 'rank', limit: 5 }).paged();
    const views = [follow(viewOf({ index: 'rank' })), follow(feed)] as const;
    await views[1].has(5);
    feed.loadMore();
    await Promise.all([views[0].has(20), views[1].has(10)]);
    await writer.call('IndexRemove', { name: 'rank' });
    await post(1);
    for (const { until } of views) await until(({ isConnected }) => !isConnected);
    const query = jest.spyOn(gateway.client, 'query');
    await eventually('the views have missed the index', () => {
      return query.mock.calls.filter(([{ kind }]) => kind === 'index').length >= 2;
    });
    query.mockRestore();
    await writer.put('p/10015', { rank: 1, other: 0 });
    for (const key of await resultOf({}))
      if (key !== 'p/10015') await writer.patch(key, { other: 1 });
    await writer.addIndex('rank', { ...RANK, fields: ['number:/other'] });
    const result = await resultOf({ index: 'rank' });
    for (const [n, { seen, until }] of views.entries()) {
      const { entries } = await until(({ isConnected }) => isConnected);
      expect(keysOf(entries)).toEqual(n === 0 ? result : result.slice(0, 10));
      expect(seen.slice(1).every((it) => it.status === 'ready' && it.entries.length > 0)).toBe(
        true,
      );
    }
  });
});
