/** Tests the behaviour that all methods of the etcd port share. */
import { KvClient } from '@kvstore/client';
import { failure } from '@kvstore/contract';
import { eventually } from '@kvstore/testing';
import { EtcdClient } from '../../test-support/etcd-client.ts';
import { EtcdHarness } from '../../test-support/etcd-harness.ts';

let port: EtcdHarness;
beforeAll(async () => {
  port = await EtcdHarness.start();
});
afterAll(() => port.close());

test('one port answers gRPC and JSON with the same header', async () => {
  const { header } = await port.etcd3.maintenance.alarm({});
  expect(header.raft_term).toBe('2');
  expect((await port.post('maintenance/alarm'))['header']).toMatchObject({
    cluster_id: header.cluster_id,
    member_id: header.member_id,
  });
});

const textOf = async (path: string) => (await fetch(port.url + path)).text();

test('Defragment succeeds, and an unimplemented method names the command to use', async () => {
  expect(await port.etcd3.maintenance.defragment()).toHaveProperty('header');
  await expect(port.etcd3.getRoles()).rejects.toThrow(/UNIMPLEMENTED.*`kvstore role list`/);
  const { status, message } = await port.post('maintenance/snapshot');
  expect([status, message]).toEqual([501, expect.stringContaining('`kvstore backup now`')]);
});

test.each([
  ['/health?exclude=NOSPACE&serializable=true', [200, 200, 200]],
  ['/health?serializable=false', [200, 503, 503]],
  ['/livez/serializable_read', [200, 200, 200]],
  ['/readyz', [200, 503, 503]],
  ['/readyz/linearizable_read', [200, 503, 503]],
  ['/readyz/serializable_read', [200, 200, 503]],
  ['/readyz?exclude=linearizable_read', [200, 200, 503]],
  ['/readyz/other', [404, 404, 404]],
  ['/metrics', [200, 200, 200]],
])(
  '%s answers %j when healthy, without a leader, and without a storage',
  async (path, expected) => {
    const { client } = port.harness;
    const status = async () => (await fetch(port.url + path)).status;
    const statuses = [await status()];
    client.notReadyReason = 'no leader';
    statuses.push(await status());
    client.failing = failure('UNAVAILABLE', 'no storage');
    statuses.push(await status());
    client.notReadyReason = undefined;
    client.failing = undefined;
    expect(statuses).toEqual(expected);
  },
);

test('/metrics follows the leader', async () => {
  expect(await textOf('/metrics')).toMatch(/^etcd_server_has_leader 1$.*seen_total 1$/ms);
  Object.assign(port.leadership, { leader: undefined, term: 5 });
  expect(await textOf('/metrics')).toMatch(/^etcd_server_has_leader 0$.*seen_total 1$/ms);
  port.leadership.leader = 'node-1';
  expect(await textOf('/metrics')).toMatch(/^etcd_server_has_leader 1$.*seen_total 2$/ms);
});

test('a full quota raises NOSPACE until there is room, and shows in /metrics', async () => {
  const admin = new KvClient(port.harness.address);
  const put = (key: string) => port.post('kv/put', { key: btoa(key), value: btoa('v'.repeat(59)) });
  const alarms = async (action = 'GET'): Promise<unknown> =>
    (await port.post('maintenance/alarm', { action }))['alarms'];
  const full = [{ alarm: 'NOSPACE' }];
  await admin.call('QuotaSet', { namespace: 'etcd', bytes: 100 });
  await put('a');
  expect(await alarms()).toBeUndefined();
  expect(await textOf('/metrics')).toMatch(/backend_bytes 100$.*total_size_in_bytes 60$/ms);
  await put('b');
  expect([await alarms(), await alarms('DEACTIVATE'), await alarms()]).toMatchObject([
    full,
    full,
    undefined,
  ]);
  await put('b');
  expect(String((await port.post('maintenance/status'))['errors'])).toContain('alarm:NOSPACE');
  await port.etcd3.delete().key('a');
  expect(await alarms()).toBeUndefined();
  await admin.call('QuotaSet', { namespace: 'etcd', keys: 0 });
  expect([await alarms('DEACTIVATE'), await alarms()]).toMatchObject([undefined, full]);
  await admin.call('QuotaDelete', { namespace: 'etcd' });
});

test('a full folder refuses a put, and raises no alarm for the namespace', async () => {
  const admin = new KvClient(port.harness.address);
  const quota = { namespace: 'etcd', prefix: 'users/' };
  await admin.call('QuotaSet', { namespace: 'etcd', keys: 1_000 });
  await admin.call('FolderQuotaSet', { ...quota, keys: 1 });
  await port.etcd3.put('users/ann/a').value('v');
  await expect(port.etcd3.put('users/ann/b').value('v')).rejects.toThrow('space exceeded');
  expect((await port.post('maintenance/alarm', { action: 'GET' }))['alarms']).toBeUndefined();
  await admin.call('FolderQuotaDelete', quota);
  await admin.call('QuotaDelete', { namespace: 'etcd' });
});

test('/version names the emulated etcd version, and /health follows the cluster', async () => {
  const get = async (path: string) => {
    const response = await fetch(port.url + path);
    return [response.status, await response.json()];
  };
  expect(await get('/version')).toEqual([200, { etcdserver: '3.5.30', etcdcluster: '3.5.0' }]);
  expect(await get('/health')).toEqual([200, { health: 'true', reason: '' }]);
  port.harness.client.notReadyReason = 'no leader';
  expect(await get('/health')).toEqual([503, { health: 'false', reason: 'no leader' }]);
  port.harness.client.notReadyReason = undefined;
});

test('a client that requires a leader is refused while there is none', async () => {
  port.leadership.leader = undefined;
  const answer = await port.post('maintenance/alarm', {}, { 'grpc-metadata-hasleader': 'true' });
  port.leadership.leader = 'node-1';
  expect(answer).toMatchObject({ status: 503, code: 14, error: 'etcdserver: no leader' });
});

test('a starting gateway accepts gRPC connections only once it is ready', async () => {
  const starting = await EtcdHarness.start();
  const client = new EtcdClient(starting.url);
  try {
    starting.harness.client.notReadyReason = 'the session is not registered yet';
    expect(await client.call('Alarm')).toMatchObject({ code: 14 });
    starting.harness.client.notReadyReason = undefined;
    await eventually('it answers', async () => 'header' in (await client.call('Alarm')));
  } finally {
    client.close();
    await starting.close();
  }
});

test('a web page cannot use the port', async () => {
  const answer = await port.post('maintenance/alarm', {}, { origin: 'http://page.test' });
  expect(answer).toMatchObject({ status: 403, code: 7 });
});
