import { setTimeout as sleep } from 'node:timers/promises';
import { type Fetch, KvClient } from '../src/index.ts';
import { ScriptedStore } from './scripted-store.ts';

test('a lease with a margin reports that it may be lost that long before it expires', async () => {
  const store = await ScriptedStore.start(({ path }) =>
    path.endsWith('keep-alive') ? 'hang' : { lease: 1 },
  );
  const kv = new KvClient(store.address);
  // Connects, because a slow grant would wait for a renewal.
  await kv.call('LeaseGrant', { ttl_seconds: 2 });
  const order: string[] = [];
  const begin = performance.now();
  const [late, early] = await Promise.all([kv.lease('2s'), kv.lease('2s', { margin: '1s' })]);
  await Promise.all(
    Object.entries({ late, early }).map(
      ([name, { signal }]) =>
        new Promise<void>((resolve) => {
          signal.addEventListener('abort', () => resolve(void order.push(name)));
        }),
    ),
  );
  expect(order).toEqual(['early', 'late']);
  expect(performance.now() - begin).toBeGreaterThan(1_500);
  await expect(kv.lease('2s', { margin: '1001ms' })).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
  });
  store.close();
});

test.each([
  ['is renewed', 200, 1],
  ['has expired, and is granted again', 404, 2],
])('a lease whose answer is late %s before it is returned', async (_, status, id) => {
  let [grants, renewals] = [0, 0];
  const slowAtFirst: Fetch = async (url) => {
    if (url.includes('keep-alive')) {
      renewals++;
      const headers = { 'content-type': 'application/problem+json' };
      if (status === 200) return Response.json({ lease: grants });
      return Response.json({ code: 'LEASE_NOT_FOUND' }, { status, headers });
    }
    if (++grants === 1) await sleep(1_100);
    return Response.json({ lease: grants });
  };
  await using kv = new KvClient('127.0.0.1:1', { fetch: slowAtFirst });
  const lease = await kv.lease('2s');
  expect([lease.id, lease.signal.aborted, renewals]).toEqual([id, false, 1]);
});
