/** The etcd port of a standby with a complete copy. */
import { pair, MemoryRegion, until } from './pair.test-support.ts';

afterEach(() => MemoryRegion.closeAll());

test('until its promotion a standby is unhealthy, and serves only serializable reads and watches', async () => {
  const [east, west] = await pair();
  await until(async () => west.harness.mirror?.follower.unusableReason === undefined);
  const originOf = (region: MemoryRegion) => `http://127.0.0.1:${region.harness.gateway.etcdPort}`;
  const post = (path: string, body: object, region = west) =>
    fetch(`${originOf(region)}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) });
  const health = async () => (await fetch(`${originOf(west)}/health`)).status;
  const [key, value] = [btoa('a'), btoa('copied')];
  const linearizable = async () => [
    (await post('kv/range', { key })).status,
    (await post('kv/txn', { success: [{ request_range: { key } }] })).status,
    (await post('lease/timetolive', { ID: 1 })).status,
    (await post('lease/leases', {})).status,
  ];

  expect(await linearizable()).toEqual([503, 503, 503, 503]);
  expect(await (await post('election/leader', { name: key })).text()).toContain('is a standby');
  expect(await health()).toBe(503);

  const watch = await post('watch', { create_request: { key } });
  let watched = '';
  for await (const text of watch.body!.pipeThrough(new TextDecoderStream())) {
    if (watched === '') await post('kv/put', { key, value }, east);
    watched += text;
    if (watched.includes(value)) break;
  }
  expect(watched).toContain(value);
  expect(await (await post('kv/range', { key, serializable: true })).text()).toContain(value);

  await west.mirror('promote');
  expect(await linearizable()).toEqual([200, 200, 200, 200]);
  await until(async () => (await health()) === 200);
});

test('a standby keeps following a primary whose revision an import has raised', async () => {
  const [east, west] = await pair();
  const url = `http://127.0.0.1:${east.harness.gateway.etcdPort}/v3/migration/revision`;
  const body = JSON.stringify({ revision: 500, drop_history: true });
  expect((await fetch(url, { method: 'POST', body })).status).toBe(200);
  await east.call('PUT', 'keys/imported', '2');
  await west.catchUp(east);
  expect(await west.mirror('promote')).toMatchObject({ role: 'primary' });
  expect([await west.text('first'), await west.text('imported')]).toEqual(['1', '2']);
  expect(await west.revision()).toBeGreaterThan(await east.revision());
});
