/** What the etcd port does for every method. */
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

test('what is not built answers UNIMPLEMENTED', async () => {
  await expect(port.etcd3.maintenance.defragment()).rejects.toThrow('UNIMPLEMENTED');
  expect(await port.post('auth/user/add')).toMatchObject({ status: 501, code: 12 });
});

test('/version names the etcd that it behaves as, and /health follows the cluster', async () => {
  const get = async (path: string) => {
    const response = await fetch(port.url + path);
    return [response.status, await response.json()];
  };
  expect(await get('/version')).toEqual([200, { etcdserver: '3.5.30', etcdcluster: '3.5.0' }]);
  expect(await get('/health')).toEqual([200, { health: 'true', reason: '' }]);
  port.harness.client.notReady = 'no leader';
  expect(await get('/health')).toEqual([503, { health: 'false', reason: 'no leader' }]);
  port.harness.client.notReady = undefined;
});

test('a client that requires a leader is refused while there is none', async () => {
  port.leadership.leader = undefined;
  const answer = await port.post('maintenance/alarm', {}, { 'grpc-metadata-hasleader': 'true' });
  port.leadership.leader = 'node-1';
  expect(answer).toMatchObject({ status: 503, code: 14, error: 'etcdserver: no leader' });
});

test('a gateway that starts takes gRPC connections only when it is ready', async () => {
  const starting = await EtcdHarness.start();
  const client = new EtcdClient(starting.url);
  try {
    starting.harness.client.notReady = 'the session is not registered yet';
    expect(await client.call('Alarm')).toMatchObject({ code: 14 });
    starting.harness.client.notReady = undefined;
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
