/** Tests Watch at the etcd port. `watch-stream.test.ts` has the model of a stream's order and progress. */
import { KvClient } from '@kvstore/client';
import { failure } from '@kvstore/contract';
import { eventually } from '@kvstore/testing';
import { EtcdHarness } from '../../test-support/etcd-harness.ts';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { JsonStream } from '../../test-support/etcd-stream.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';
import { openWatches } from '../../test-support/watch-client.ts';

let port: EtcdHarness;
afterEach(() => port.close());

const put = async (key: string, value = 'v'): Promise<string> =>
  (await port.etcd3.put(key).value(value)).header.revision;
const create = (key: string, more = {}) => ({ create_request: { key: btoa(key), ...more } });

describe('without users', () => {
  beforeEach(async () => {
    port = await EtcdHarness.start();
  });

  test('events have binary keys, chosen lease ids, and large values with their previous ones', async () => {
    const [key, lease] = [Buffer.of(0xff, 0), '-9000000000000000001'];
    const values = ['a', 'b'].map((letter) => letter.repeat(400_000));
    const watcher = await port.etcd3.watch().key(key).withPreviousKV().create();
    const seen: unknown[] = [];
    watcher.on('data', ({ events }) => {
      for (const { type, kv, prev_kv: before } of events) {
        const which = [kv, before].map((each) => values.indexOf(String(each?.value)));
        seen.push([type, kv.key, kv.lease, ...which]);
      }
    });
    await port.post('lease/grant', { ID: lease, TTL: 60 });
    for (const value of values) await port.etcd3.put(key).value(value).lease(lease);
    await port.post('lease/revoke', { ID: lease });
    await eventually('all events arrive', () => seen.length === 3);
    expect(seen).toEqual([
      ['Put', key, lease, 0, -1],
      ['Put', key, lease, 1, 0],
      ['Delete', key, '0', -1, 1],
    ]);
    await watcher.cancel();
  });

  test('a watch outlives the end of its request, and ends with its connection', async () => {
    const stream = new JsonStream(port, 'watch')
      .send(create('a', { filters: ['NOPUT'] }))
      .halfClose();
    expect(await stream.next()).toMatchObject({ created: true });
    await put('a');
    const { header } = await port.etcd3.delete().key('a');
    expect((await stream.next())['events']).toEqual([
      { type: 'DELETE', kv: { key: btoa('a'), mod_revision: header.revision } },
    ]);
    expect(openWatches(port.harness, 'etcd')).toBe(1);
    stream.close();
    await eventually('it is closed', () => openWatches(port.harness, 'etcd') === 0);
  });

  test('progress follows the events, and names the present revision', async () => {
    await put('a');
    const [start_revision, revision] = [await put('a'), await put('other')];
    const stream = new JsonStream(port, 'watch');
    stream.send(create('a', { start_revision, prev_kv: true })).send({ progress_request: {} });
    expect([await stream.next(), await stream.next(), await stream.next()]).toMatchObject([
      { created: true, header: { revision } },
      { events: [{ prev_kv: { version: '1' } }] },
      { watch_id: '-1', header: { revision } },
    ]);
  });

  test.each([false, true])('past revisions come in one response (prev_kv: %s)', async (prev_kv) => {
    const revisions = [await put('a'), await put('a')];
    const stream = new JsonStream(port, 'watch');
    await stream.send(create('a', { start_revision: revisions[0], prev_kv })).next();
    expect(await stream.next()).toMatchObject({
      header: { revision: revisions[1] },
      events: revisions.map((mod_revision) => ({ kv: { mod_revision } })),
    });
  });

  test('a watch can start at the compacted revision, and not below it', async () => {
    const [below, revision] = [await put('a'), await put('a')];
    await port.post('kv/compaction', { revision });
    const stream = new JsonStream(port, 'watch');
    for (const [start_revision, expected] of [
      [below, { canceled: true, compact_revision: revision }],
      [revision, { events: [{ kv: { mod_revision: revision } }] }],
    ] as const) {
      expect(await stream.send(create('a', { start_revision })).next()).toHaveProperty('created');
      expect(await stream.next()).toMatchObject(expected);
    }
  });

  test('a transient failure ends the stream with the status after which clients resume', async () => {
    await put('a');
    port.harness.client.failing = failure('OVERLOADED', 'busy');
    expect(await port.post('watch', create('a'))).toMatchObject({ code: 14, message: 'busy' });
  });
});

test('roles and limits refuse single watches, and a changed role cancels them', async () => {
  const harness = new GatewayHarness();
  port = await EtcdHarness.start(
    harness,
    userAuthenticator(harness, { password: async () => true }),
  );
  const password = 'correct horse battery';
  const endpoint = harness.address;
  const first = new KvClient(endpoint);
  await first.call('RoleSet', { role: 'admin', permissions: ['kvstore:*', 'cluster:*'] });
  await first.call('UserSet', { username: 'admin', roles: ['admin'], password });
  const admin = new KvClient(endpoint, { user: { username: 'admin', password } });
  await admin.call('RoleSet', { role: 'pay', permissions: ['kvstore:*:pay/*'] });
  await admin.call('UserSet', { username: 'pay', roles: ['pay'], password, watches: 2 });

  const stream = new JsonStream(port, 'watch', {
    authorization: `Basic ${btoa(`pay:${password}`)}`,
  });
  const reasonFor = async (key: string): Promise<unknown> =>
    (await stream.send(create(key)).next())['cancel_reason'];
  expect(await reasonFor('shop/a')).toBe(
    'rpc error: code = PermissionDenied desc = etcdserver: permission denied',
  );
  expect([await reasonFor('pay/a'), await reasonFor('pay/b')]).toEqual([undefined, undefined]);
  expect(await reasonFor('pay/c')).toBe('etcdserver: too many requests');

  await admin.call('RoleSet', { role: 'pay', permissions: ['kvstore:*:pay/a*'] });
  expect(await stream.next()).toMatchObject({ watch_id: '1', canceled: true });
  for (const key of ['pay/b', 'pay/a']) await admin.namespace('etcd').put(key, 'v');
  expect(await stream.next()).toMatchObject({ events: [{ kv: { key: btoa('pay/a') } }] });

  await admin.call('UserDelete', { username: 'pay' });
  expect(await stream.next()).toMatchObject({ error: { code: 14 } });
  expect(openWatches(harness, 'etcd')).toBe(0);
});
