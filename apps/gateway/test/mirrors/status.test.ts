/** The status of the cluster agrees with the command that has just succeeded, and needs no quorum. */
import { failure } from '@kvstore/contract';
import { pair, MemoryRegion, until } from './pair.test-support.ts';

afterEach(() => MemoryRegion.closeAll());

function statusOf(region: MemoryRegion) {
  return region.call('GET', 'admin/status');
}

test('the status shows a new role and a finished copy at once', async () => {
  const east = await MemoryRegion.start();
  const west = await MemoryRegion.start(east);
  await west.mirror('follow');
  expect(await statusOf(west)).toMatchObject({ mirror: { role: 'standby' } });
  await west.catchUp(east);
  expect(await statusOf(west)).toMatchObject({ mirror: { is_incomplete: false } });
  await west.mirror('promote');
  expect(await statusOf(west)).toMatchObject({ mirror: { role: 'primary' } });
  expect(await statusOf(east)).toMatchObject({ mirror: { role: 'demoted' } });
});

test('the cluster status names the same lost writes as the status of the mirror', async () => {
  const [east, west] = await pair();
  east.cutOff();
  west.cutOff();
  await east.call('PUT', 'keys/lost', '1');
  await west.mirror('promote', { force: true });
  await east.mirror('demote');
  for (const region of [east, west]) {
    const { lost_from: lostFrom } = await region.mirror();
    expect(lostFrom).toBeGreaterThan(0);
    expect(await statusOf(region)).toMatchObject({ mirror: { lost_from: lostFrom } });
  }
});

test('the status shows an added and a removed active-active namespace at once', async () => {
  const region = await MemoryRegion.start(await MemoryRegion.start());
  await region.call('PUT', 'admin/active/carts', {});
  expect(await statusOf(region)).toMatchObject({ active: [{ namespace: 'carts' }] });
  await region.call('DELETE', 'admin/active/carts');
  expect(await statusOf(region)).toMatchObject({ active: [] });
});

test.each([
  ['fail', () => Promise.resolve(failure('UNAVAILABLE', 'no quorum'))],
  ['hang', () => new Promise<never>(() => undefined)],
])('the status shows the last known role if reads %s', async (_how, read) => {
  const region = await MemoryRegion.start();
  await region.mirror('demote');
  await until(async () => (await region.readiness()).join(' ').includes('was demoted'));
  let reads = 0;
  region.harness.mirror!.follower.readDocuments = () => {
    reads += 1;
    return read();
  };
  expect(await statusOf(region)).toMatchObject({ mirror: { role: 'demoted' } });
  expect(reads).toBe(1);
});
