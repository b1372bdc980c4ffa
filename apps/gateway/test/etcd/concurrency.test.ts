/** Tests etcd's Lock and Election services. */
import { eventually } from '@kvstore/testing';
import { EtcdHarness } from '../../test-support/etcd-harness.ts';
import { JsonStream } from '../../test-support/etcd-stream.ts';

const name = btoa('job');
const LEASES = [10, 11, 12, 13];

let port: EtcdHarness;
beforeEach(async () => {
  port = await EtcdHarness.start();
  for (const ID of LEASES) await port.post('lease/grant', { ID, TTL: 600 });
});
afterEach(() => port.close());

const untilKeys = (count: number): Promise<void> =>
  eventually(
    `${count} keys`,
    async () => (await port.etcd3.getAll().prefix('job/').count()) === count,
  );
const waitForLock = (lease: number): JsonStream =>
  new JsonStream(port, 'lock/lock').send({ name, lease }).halfClose();

test('a lock has one holder at a time', async () => {
  const count = async (lease: number): Promise<void> => {
    for (let round = 0; round < 5; round++) {
      const { key } = await port.post('lock/lock', { name, lease });
      await port.etcd3.put('n').value(Number(await port.etcd3.get('n')) + 1);
      await port.post('lock/unlock', { key });
    }
  };
  await Promise.all(LEASES.map(count));
  expect(await port.etcd3.get('n')).toBe('20');
});

test('a waiter that leaves or loses its lease gives up its place, and passes no lock on', async () => {
  expect(await waitForLock(13).next()).toMatchObject({ key: btoa('job/d') });
  const leaving = waitForLock(12);
  await untilKeys(2);
  const expiring = waitForLock(11);
  await untilKeys(3);
  const last = waitForLock(10);
  await untilKeys(4);
  await port.post('lease/revoke', { ID: 11 });
  expect(await expiring.next()).toMatchObject({ message: 'mutex: session is expired' });
  leaving.close();
  await untilKeys(2);
  const { header } = await port.post('lease/revoke', { ID: 13 });
  expect(await last.next()).toEqual({ header, key: btoa('job/a') });
});

test('a repeated request keeps its place when the first one is cancelled', async () => {
  const { key } = await waitForLock(10).next();
  const first = waitForLock(11);
  await untilKeys(2);
  const second = waitForLock(11);
  const version = async () => (await port.etcd3.get('job/b').exec()).kvs[0]?.version;
  await eventually('both wait', async () => (await version()) === '2');
  const { client } = port.harness;
  const { lastWrite } = client;
  first.close();
  await eventually('the first one has cleaned up', () => client.lastWrite !== lastWrite);
  await port.post('lock/unlock', { key });
  expect(await second.next()).toMatchObject({ key: btoa('job/b') });
});

test('a lock without a lease gets a one-minute lease, and an unknown lease is refused', async () => {
  const { key } = await port.post('lock/lock', { name });
  const { kvs } = await port.post('kv/range', { key });
  expect(await port.post('lease/timetolive', { ID: kvs[0].lease })).toMatchObject({
    grantedTTL: '60',
  });
  expect(await waitForLock(99).next()).toMatchObject({
    message: 'etcdserver: requested lease not found',
  });
});

test('an observer sees every leader and proclamation, and a former leader cannot proclaim', async () => {
  const call = (method: string, request: object) => port.post(`election/${method}`, request);
  expect(await call('leader', { name })).toMatchObject({ message: 'election: no leader' });
  const observer = new JsonStream(port, 'election/observe').send({ name }).halfClose();
  const { leader } = await call('campaign', { name, lease: 11, value: btoa('1') });
  expect(await observer.next()).toMatchObject({ kv: { value: btoa('1') } });
  const second = call('campaign', { name, lease: 10, value: btoa('4') });
  await untilKeys(2);
  for (const value of ['2', '3']) await call('proclaim', { leader, value: btoa(value) });
  expect(await call('leader', { name })).toMatchObject({ kv: { value: btoa('3'), lease: '11' } });
  await call('resign', { leader });
  expect(await second).toMatchObject({ leader: { name, key: btoa('job/a'), lease: '10' } });
  for (const value of ['2', '3', '4']) {
    expect(await observer.next()).toMatchObject({ kv: { value: btoa(value) } });
  }
  for (const former of [leader, { ...leader, rev: 0 }]) {
    expect(await call('proclaim', { leader: former })).toMatchObject({
      message: 'election: not leader',
    });
  }
  expect(await call('resign', {})).toMatchObject({ message: '"leader" field must be provided' });
});
