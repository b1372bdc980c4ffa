/** A request that waits for an event is answered when its gateway stops. */
import 'reflect-metadata';
import { eventually } from '@kvstore/testing';
import { EtcdHarness } from '../../test-support/etcd-harness.ts';

/** Longer than a test may take, so only a gateway that ends its waits closes in time. */
const GRACE_MS = 600_000;

let etcd: EtcdHarness;
beforeEach(async () => {
  etcd = await EtcdHarness.start();
});

async function send(method: string, path: string, body?: object, headers = {}) {
  const url = `http://${etcd.harness.address}/api/v1/${path}`;
  const init = body && {
    body: JSON.stringify(body),
    headers: { 'content-type': 'application/json' },
  };
  const response = await fetch(url, { method, headers, ...init });
  const text = await response.text();
  return {
    status: response.status,
    etag: response.headers.get('etag'),
    ...(JSON.parse(text || '{}') as { lease?: number }),
  };
}

/** Closes the gateway once `request` has called `method` of the cluster. */
async function stopDuring(
  method: 'watch' | 'query',
  request: () => Promise<object>,
): Promise<object> {
  const { client, gateway } = etcd.harness;
  const calls = jest.spyOn(client, method);
  const answer = request();
  await eventually('the request waits', () => calls.mock.calls.length > 0);
  await gateway.close(GRACE_MS);
  return answer;
}

test('a long poll ends as if its time were up', async () => {
  const { etag } = await send('PUT', 'keys/flag', {});
  const poll = () => send('GET', 'keys/flag?wait=60s', undefined, { 'if-none-match': etag });
  expect(await stopDuring('watch', poll)).toMatchObject({ status: 304, etag });
});

test('a request for a lock is refused as retryable', async () => {
  const acquire = async (wait: boolean) => {
    const { lease } = await send('POST', 'leases', { ttl_seconds: 600 });
    return send('POST', 'locks/a?timeout=60s', { lease, wait });
  };
  expect(await acquire(false)).toMatchObject({ status: 200 });
  expect(await stopDuring('watch', () => acquire(true))).toMatchObject({
    status: 503,
    code: 'UNAVAILABLE',
  });
});

test.each(['lock/lock', 'election/campaign'])("etcd's %s is refused", async (route) => {
  const join = () => etcd.post(route, { name: btoa('name') });
  expect(await join()).toMatchObject({ status: 200 });
  expect(await stopDuring('watch', join)).toMatchObject({ status: 503 });
});

test('a new index is reported as building', async () => {
  const operations = Array.from({ length: 300 }, (_, n) => ({
    type: 'put',
    key: `${n}`,
    value: '{}',
  }));
  await send('POST', 'transaction', { operations });
  const add = () => send('PUT', 'admin/indexes/slow?timeout=60s', { fields: ['/a'] });
  expect(await stopDuring('query', add)).toMatchObject({ state: 'building' });
});

test('a change of the members that does not finish has an unknown outcome', async () => {
  const { client, gateway } = etcd.harness;
  const requests = jest
    .spyOn(client.admin, 'members')
    .mockReturnValue(new Promise(() => undefined));
  const answer = send('POST', 'admin/members?timeout=60s', { node: 'node-4' });
  await eventually('the request waits', () => requests.mock.calls.length > 0);
  await gateway.close(GRACE_MS);
  expect(await answer).toMatchObject({ code: 'COMMIT_UNKNOWN' });
});
