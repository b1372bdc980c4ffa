/**
 * No request that names a store is served by a different store, in any protocol, and the client
 * sticks to one store.
 */
import { Metadata, type ServiceError } from '@grpc/grpc-js';
import { type Fetch, KvClient, KvError } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { once } from 'node:events';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { errorDetails, GrpcTestClient } from '../../test-support/grpc-client.ts';
import { openWatches, WatchClient } from '../../test-support/watch-client.ts';
import { pair, MemoryRegion } from '../mirrors/pair.test-support.ts';

const [A, B] = ['000000000000a', '000000000000b'];

const started: GatewayHarness[] = [];
const { warn } = console;
let warnings: string[];

beforeEach(() => {
  warnings = [];
  Object.assign(console, { warn: (message: string) => warnings.push(message) });
});
afterEach(async () => {
  Object.assign(console, { warn });
  await Promise.all([MemoryRegion.closeAll(), ...started.splice(0).map((each) => each.close())]);
});

async function gatewayOf(store: string): Promise<GatewayHarness> {
  const harness = await new GatewayHarness().start();
  started.push(harness);
  return serve(harness, store);
}

function serve(harness: GatewayHarness, store: string | undefined): GatewayHarness {
  Object.assign(harness.client, { clusterTag: store && Number.parseInt(store, 16) });
  return harness;
}

function urlOf({ gateway }: GatewayHarness): string {
  return `http://127.0.0.1:${gateway.httpPort}`;
}

async function hasKey(harness: GatewayHarness, key: string): Promise<boolean> {
  return (await harness.request(`/api/v1/keys/${key}`)).status === 200;
}

/** Ignores the time limit of the client's survey, after which a gateway would count as down. */
const fetchWholeSurvey: Fetch = (url, request) =>
  fetch(url, url.endsWith('/livez') ? { ...request, signal: null } : request);

/** Fails as a closed port does for the gateways in `down`. */
function fetchWithout(down: ReadonlySet<GatewayHarness>): Fetch {
  return (url, request) =>
    [...down].some((each) => url.startsWith(`${urlOf(each)}/`))
      ? Promise.reject(Object.assign(new Error('refused'), { code: 'ECONNREFUSED' }))
      : fetchWholeSurvey(url, request);
}

describe('a gateway', () => {
  test.each([
    ['PUT', '/api/v1/keys/k', 'v', 'hot'],
    ['PUT', '/api/v1/keys/k', 'v', 'node'],
    ['POST', '/api/v1/batch/put', '{"items":[{"key":"k","value":"v"}]}', 'hot'],
    ['POST', '/graphql', '{"query":"{ status { cluster } }"}', 'hot'],
    ['GET', '/api/v1/watch/k', '', 'hot'],
  ] as const)('refuses %s %s for another store', async (method, path, body, edge) => {
    const harness = await gatewayOf(A);
    const init = { method, headers: { 'kv-store-id': B }, ...(body !== '' && { body }) };
    const answer = await harness.request(path, init, edge);
    expect([answer.status, answer.json()]).toMatchObject([
      409,
      { code: 'WRONG_STORE', store_ids: A },
    ]);
    expect(await hasKey(harness, 'k')).toBe(false);
  });

  test('refuses gRPC calls, streams and WebSockets for another store', async () => {
    const harness = await gatewayOf(A);
    const grpc = new GrpcTestClient(harness.gateway.grpcPort);
    const metadata = Metadata.fromHttp2Headers({ 'kv-store-id': B });
    const errors = [
      await grpc.call('Put', { key: 'k' }, { metadata }).catch((error: unknown) => error),
      ...((await once(grpc.stream('Watch', {}, metadata), 'error')) as unknown[]),
    ] as ServiceError[];
    grpc.close();
    for (const error of errors) {
      expect(errorDetails(error)).toMatchObject({ reason: 'WRONG_STORE' });
      expect(error.metadata.get('kv-store-id')).toEqual([A]);
    }
    expect(await hasKey(harness, 'k')).toBe(false);
    const socket = await WatchClient.open(harness.gateway.httpPort, [
      'kvstore',
      `kvstore.store.${B}`,
    ]);
    expect(await socket.end()).toEqual({ code: 4421, reason: 'WRONG_STORE' });
  });

  test.each([
    [A, `${B}, ${A}`, 404],
    [A, 'none', 409],
    [A, `0${A}`, 400],
    [A, '', 400],
    [undefined, A, 503],
    [undefined, 'none', 404],
  ])('of the store %s answers KV-Store-Id "%s" with %d', async (store, expected, status) => {
    const harness = serve(await gatewayOf(A), store);
    const headers = { 'kv-store-id': expected };
    expect((await harness.request('/api/v1/keys/k', { headers })).status).toBe(status);
    expect((await harness.request('/livez')).headers['kv-store-id']).toBe(store);
  });
});

describe('a client with several endpoints', () => {
  test('sends nothing to unrelated stores, whichever is first', async () => {
    const gateways = await Promise.all([B, A, A].map(gatewayOf));
    for (const order of [gateways, gateways.toReversed()]) {
      await using kv = new KvClient(order.map(urlOf), { fetch: fetchWholeSurvey });
      const refusal = {
        code: 'WRONG_STORE',
        retryable: false,
        message: expect.stringContaining(B),
      };
      await expect(kv.put('k', 'v')).rejects.toMatchObject(refusal);
      await expect(kv.get('k')).rejects.toMatchObject(refusal);
      await expect(kv.watch('k').ready).rejects.toMatchObject(refusal);
    }
    for (const each of gateways) expect(await hasKey(each, 'k')).toBe(false);
  });

  test('notices unrelated stores that start after its first call', async () => {
    const gateways = await Promise.all([B, A].map(gatewayOf));
    const down = new Set(gateways);
    await using kv = new KvClient(gateways.map(urlOf), { fetch: fetchWithout(down), retry: false });
    await expect(kv.get('k')).rejects.toMatchObject({ code: 'UNAVAILABLE' });
    down.clear();
    await expect(kv.get('k')).rejects.toMatchObject({ code: 'WRONG_STORE' });
  });

  test('works behind a proxy that does not pass /livez on', async () => {
    const gateways = await Promise.all([A, A].map(gatewayOf));
    const behindProxy: Fetch = (url, request) => fetch(url.replace('/livez', '/none'), request);
    await using kv = new KvClient(gateways.map(urlOf), { fetch: behindProxy, retry: false });
    expect(await kv.put('k', 'v')).toMatchObject({ version: 1 });
  });

  test('avoids an endpoint that comes back as another store, until all serve that store', async () => {
    const [wiped, intact] = [await gatewayOf(A), await gatewayOf(A)];
    const down = new Set<GatewayHarness>();
    await using kv = new KvClient([wiped, intact].map(urlOf), { fetch: fetchWithout(down) });
    await kv.get('k');
    serve(wiped, B);
    down.add(intact);
    await eventually('a write is refused', () =>
      kv.put('k', 'v', { retry: false }).then(
        () => false,
        (error) => KvError.is(error, 'WRONG_STORE'),
      ),
    );
    down.clear();
    await kv.put('k', 'v');
    expect([await hasKey(wiped, 'k'), await hasKey(intact, 'k')]).toEqual([false, true]);
    expect(warnings).toEqual([expect.stringContaining(`${urlOf(wiped)} serves the store ${B}`)]);
    serve(intact, B);
    await kv.put('k', 'v', { timeout: '60s' });
    expect(warnings.at(-1)).toContain(`all endpoints now serve the store ${B}`);
  });

  test('watches only its own store', async () => {
    const [wiped, intact] = [await gatewayOf(A), await gatewayOf(A)];
    await using kv = new KvClient([intact, wiped].map(urlOf), { fetch: fetchWholeSurvey });
    await kv.put('k', 'v');
    // The watch begins at the endpoint that has not been used yet.
    serve(wiped, B);
    await kv.watch('k').ready;
    expect([openWatches(wiped, 'websocket'), openWatches(intact, 'websocket')]).toEqual([0, 1]);
    expect(warnings).toHaveLength(1);
  });

  test('follows a switch of regions, also to one that it has never reached', async () => {
    const [east, west] = await pair();
    await eventually('the standby names its source', async () => {
      const { headers } = await west.harness.request('/livez');
      return headers['kv-store-id']?.includes(',') === true;
    });
    const urls = [east, west].map(({ harness }) => urlOf(harness));
    const down = new Set([west.harness]);
    await using early = new KvClient(urls, { fetch: fetchWithout(down) });
    await early.put('before', 'v');
    down.clear();
    await west.catchUp(east);
    expect(await west.mirror('promote')).toMatchObject({ role: 'primary' });
    await using late = new KvClient(urls);
    await Promise.all([early.put('early', 'v'), late.put('late', 'v')]);
    expect([await west.text('early'), await west.text('late'), warnings]).toEqual(['v', 'v', []]);
  });
});

test('a client with one endpoint uses whichever store is there', async () => {
  const harness = await gatewayOf(A);
  await using kv = new KvClient(urlOf(harness));
  await kv.put('k', 'v');
  serve(harness, B);
  expect(await kv.put('k', 'v')).toMatchObject({ version: 2 });
});
