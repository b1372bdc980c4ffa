/** Which reads a standby, a demoted store and an edge answer, in every protocol. */
import { once } from 'node:events';
import type { ServiceError } from '@grpc/grpc-js';
import { KvClient } from '@kvstore/client';
import { PeerlessRegion } from '@kvstore/features/regions/api';
import { LINEARIZABLE } from '@kvstore/cluster-client';
import { encodeUtf8 } from '@kvstore/std';
import { ask } from '../../test-support/graphql-client.ts';
import { errorDetails, GrpcTestClient } from '../../test-support/grpc-client.ts';
import { WatchClient } from '../../test-support/watch-client.ts';
import { MemoryRegion, pair, until } from './pair.test-support.ts';

afterEach(() => MemoryRegion.closeAll());

const WHOLE_STORE = { namespace: 'default', prefix: '' };
/** More keys than a batch reads at once. */
const MANY_KEYS = Array.from({ length: 200 }, (_, n) => `k${n}`);

/** Resolves with OK or an error code. An empty `level` names no consistency. */
type Read = (region: MemoryRegion, level: string) => Promise<string>;

const withLevel = (path: string, level: string): string =>
  level === '' ? path : `${path}${path.includes('?') ? '&' : '?'}consistency=${level}`;
const urlOf = ({ harness }: MemoryRegion): string => `http://${harness.address}`;
const grpcLevel = (level: string) => (level === '' ? {} : { consistency: level.toUpperCase() });
const graphqlLevel = (level: string): string => level && `consistency: ${level.toUpperCase()}`;

function rest(path: string, body?: object): Read {
  return async (region, level) => {
    const init = body && { method: 'POST', body: JSON.stringify(body) };
    const answer = await fetch(`${urlOf(region)}/api/v1/${withLevel(path, level)}`, init);
    if (!answer.ok) return ((await answer.json()) as { code: string }).code;
    if (body !== undefined) return (await answer.text()).includes('NOT_PRIMARY') ? 'PARTLY' : 'OK';
    await answer.body?.cancel();
    return 'OK';
  };
}

function grpc(send: (client: GrpcTestClient, fields: object) => Promise<unknown>): Read {
  return async ({ harness }, level) => {
    const client = new GrpcTestClient(harness.gateway.grpcPort);
    return send(client, { key: 'first', ...grpcLevel(level) })
      .then(
        () => 'OK',
        (error: ServiceError) => errorDetails(error).reason,
      )
      .finally(() => client.close());
  };
}

const READS: Readonly<Record<string, Read>> = {
  key: rest('keys/first'),
  list: rest('keys'),
  history: rest('history/first'),
  namespaces: rest('namespaces'),
  usage: rest('usage'),
  aggregate: rest('aggregate'),
  batch: rest('batch/get', { keys: MANY_KEYS }),
  snapshot: rest('batch/get', { keys: MANY_KEYS, snapshot: true }),
  events: rest('watch/'),
  grpc: grpc((client, fields) => client.call('Get', fields)),
  grpcWatch: grpc(async (client, fields) => {
    const stream = client.stream('Watch', fields);
    await once(stream, 'data');
    stream.on('error', () => undefined).cancel();
  }),
  graphql: async ({ harness }, level) =>
    (await ask(harness, `{ key(key: "first" ${graphqlLevel(level)}) { text } }`)).code,
  async subscription(region, level) {
    const query = `subscription { watch(key: "first" ${graphqlLevel(level)}) { revision } }`;
    const headers = { accept: 'text/event-stream' };
    const url = `${urlOf(region)}/graphql?query=${encodeURIComponent(query)}`;
    for await (const part of (await fetch(url, { headers })).body ?? []) {
      const [found] = /NOT_PRIMARY|"revision"/.exec(Buffer.from(part).toString()) ?? [];
      if (found !== undefined) return found === 'NOT_PRIMARY' ? found : 'OK';
    }
    return 'ENDED';
  },
  async socket({ harness }, level) {
    const client = await WatchClient.open(harness.gateway.httpPort);
    const told = await client.ask({ op: 'subscribe', id: 1, consistency: level || undefined });
    client.socket.close();
    return told.op === 'subscribed' ? 'OK' : String(told['code']);
  },
};

async function expectReads(region: MemoryRegion, codes: Record<string, string>): Promise<void> {
  for (const [level, code] of Object.entries(codes)) {
    for (const [name, read] of Object.entries(READS))
      expect([name, level, await read(region, level)]).toEqual([name, level, code]);
  }
}

const ONLY_EVENTUAL = {
  '': 'NOT_PRIMARY',
  linearizable: 'NOT_PRIMARY',
  lease: 'NOT_PRIMARY',
  eventual: 'OK',
};

test('a standby and a demoted store answer only reads that accept a copy', async () => {
  const [east, west] = await pair();
  await expectReads(east, { '': 'OK', linearizable: 'OK', lease: 'OK', eventual: 'OK' });
  await expectReads(west, ONLY_EVENTUAL);
  await east.mirror('demote');
  await expectReads(east, ONLY_EVENTUAL);
  for (const region of [east, west]) {
    const revision = await region.revision();
    const session = `keys/first?consistency=session&min_revision=${revision}`;
    expect(await rest(session)(region, '')).toBe('NOT_PRIMARY');
    for (const path of [
      `keys/first?revision=${revision}`,
      'changes',
      'admin/status',
      'admin/users',
    ])
      expect([path, await rest(path)(region, '')]).toEqual([path, 'OK']);
  }
});

test('a standby sends a reader with a revision of the primary there', async () => {
  const [east, west] = await pair();
  const copied = await east.revision();
  expect(await rest(`keys/first?revision=${copied}`)(west, '')).toBe('NOT_PRIMARY');
  east.cutOff();
  const { revision } = await east.call('PUT', 'keys/first', '2');
  expect(await rest(`keys/first?min_revision=${copied}`)(west, 'eventual')).toBe('OK');
  expect(await rest(`keys/first?min_revision=${Number(revision)}`)(west, 'eventual')).toBe(
    'NOT_PRIMARY',
  );
});

test('a client with both addresses reads its writes, and its watch follows a switch', async () => {
  const [east, west] = await pair();
  await using kv = new KvClient([urlOf(west), urlOf(east)], { timeout: '60s' });
  const watch = kv.watch('k', { current: true });
  await watch.ready;
  for (const value of ['before', 'after']) {
    await kv.put('k', value);
    const reads = await Promise.all([kv.get('k'), kv.getMany(['k']), kv.listPage('k')]);
    expect([reads[0], reads[1][0], reads[2].items[0]].map((each) => each?.value)).toEqual(
      Array(3).fill(value),
    );
    await until(async () => {
      const { value: event } = await watch.next();
      return event?.type === 'put' && event.entry.value === value;
    });
    await west.mirror('promote');
  }
});

test('a client with the consistency eventual reads and watches a standby, also large values', async () => {
  const [east, west] = await pair();
  const large = 'v'.repeat(400_000);
  await east.call('PUT', 'keys/large', large);
  await west.catchUp(east);
  await using kv = new KvClient(urlOf(west), { consistency: 'eventual', retry: false });
  await using plain = new KvClient(urlOf(west), { retry: false });
  await kv.watch('k').ready;
  expect(await kv.count('')).toBe(2);
  expect((await kv.getMany(['first', 'large']))[1]?.size).toBe(large.length);
  expect((await plain.get('large', { consistency: 'eventual' }))?.text()).toHaveLength(400_000);
  await expect(plain.get('first')).rejects.toThrow('`eventual`');
});

test('an edge answers default reads from a complete copy, and says so', async () => {
  const source = await MemoryRegion.start();
  await source.call('PUT', 'keys/first', '1');
  source.cutOff();
  const edge = await MemoryRegion.start(source, WHOLE_STORE);
  await until(async () => (await edge.mirror())['role'] === 'edge');
  expect(await rest('keys/first')(edge, '')).toBe('NOT_PRIMARY');
  source.proxy.heal();
  await edge.catchUp(source);
  await expectReads(edge, { ...ONLY_EVENTUAL, '': 'OK' });
  expect(await marksOf(edge)).toEqual(Array(4).fill('eventual'));
});

test('the answers in an active-active namespace say that they are regional', async () => {
  const east = await MemoryRegion.start();
  await MemoryRegion.start(east);
  await east.call('PUT', 'keys/first', '1');
  expect(await marksOf(east)).toEqual(Array(4).fill(undefined));
  await east.call('PUT', 'admin/active/default', {});
  await until(async () => (await marksOf(east)).every((mark) => mark === 'regional'));
});

/** `KV-Consistency` of an answer over REST, GraphQL, gRPC and the etcd port. */
async function marksOf(region: MemoryRegion): Promise<readonly unknown[]> {
  const { harness } = region;
  const query = '{ a: key(key: "first") { text } b: key(key: "first") { text } }';
  const client = new GrpcTestClient(harness.gateway.grpcPort);
  const stream = client.stream('Get', { key: 'first' }).resume();
  const [status] = (await once(stream, 'status')) as [Pick<ServiceError, 'metadata'>];
  client.close();
  const etcd = await fetch(`http://127.0.0.1:${harness.gateway.etcdPort}/v3/kv/range`, {
    method: 'POST',
    body: JSON.stringify({ key: btoa('first') }),
  });
  return [
    (await harness.request('/api/v1/keys/first')).headers['kv-consistency'],
    (await ask(harness, query)).answer.headers['kv-consistency'],
    status.metadata.get('kv-consistency')[0],
    etcd.headers.get('kv-consistency') ?? undefined,
  ];
}

test('a gateway without a peer refuses the default reads of a standby', async () => {
  const [east, west] = await pair();
  const read = { namespace: 'default', key: encodeUtf8('first'), atRevision: undefined };
  const [primary, standby] = [new PeerlessRegion(east.client), new PeerlessRegion(west.client)];
  expect(await standby.get({ ...read, ...LINEARIZABLE }, 1_000)).toMatchObject({
    code: 'NOT_PRIMARY',
  });
  expect(await primary.get({ ...read, ...LINEARIZABLE }, 1_000)).toMatchObject({ kind: 'found' });
});

test('a forced promotion first demotes a primary that it reaches, and loses none of its writes', async () => {
  const [east, west] = await pair();
  east.urls[0] = east.url;
  await east.call('PUT', 'keys/last', 'v');
  await west.mirror('promote', { force: true });
  expect([(await east.mirror())['role'], await west.text('last')]).toEqual(['demoted', 'v']);
});
