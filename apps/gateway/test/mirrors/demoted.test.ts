/** Neither the edges nor the etcd port of a demoted region present its data as current. */
import { failure } from '@kvstore/contract';
import { pair, MemoryRegion, until } from './pair.test-support.ts';

afterEach(() => MemoryRegion.closeAll());

test('an edge of a demoted region becomes stale, and switches over once it knows the new primary', async () => {
  const [east, west] = await pair();
  const edge = await MemoryRegion.start(east, { namespace: 'default', prefix: '' });
  await edge.catchUp(east);
  await west.mirror('promote');
  const switchedAt = Date.now();
  await west.call('PUT', 'keys/first', '2');
  await edge.shows('detail', /was demoted/);
  expect((await edge.ask({ kind: 'mirror' })).syncedAt).toBeLessThanOrEqual(switchedAt);
  edge.urls.push(west.url);
  await until(async () => (await edge.text('first')) === '2');
});

test('the etcd port of a demoted region is unhealthy, refuses linearizable reads and ends watches', async () => {
  const region = await MemoryRegion.start();
  await region.call('PUT', 'keys/a', 'v');
  const origin = `http://127.0.0.1:${region.harness.gateway.etcdPort}`;
  const post = (path: string, body: object) =>
    fetch(`${origin}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) });
  const key = btoa('a');
  const statuses = async () => [
    (await post('kv/range', { key })).status,
    (await post('kv/txn', { success: [{ request_range: { key } }] })).status,
    (await post('lease/timetolive', { ID: 1 })).status,
    (await post('kv/range', { key, serializable: true })).status,
  ];
  const watch = await post('watch', { create_request: { key } });

  await region.mirror('demote');
  expect(await statuses()).toEqual([503, 503, 503, 200]);
  expect(await watch.text()).toContain('was demoted');
  expect((await fetch(`${origin}/health`)).status).toBe(503);

  await region.mirror('promote', { force: true });
  expect(await statuses()).toEqual([200, 200, 200, 200]);
  await until(async () => (await fetch(`${origin}/health`)).ok);
});

test('/readyz stays 200, and its check names an incomplete copy and a demotion', async () => {
  const east = await MemoryRegion.start();
  const west = await MemoryRegion.start(east);
  const says = (region: MemoryRegion, pattern: RegExp) =>
    until(async () => pattern.test((await region.readiness()).join(' ')));
  const { write } = west;
  west.write = () => Promise.resolve(failure('UNAVAILABLE', 'stalled'));
  await west.mirror('follow');
  await east.mirror('demote');
  await says(west, /^200 .*no complete copy/);
  await says(east, /^200 .*was demoted/);
  west.write = write;
  await says(west, /^200 ok/);
});
