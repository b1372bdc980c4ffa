/** Tests the events that a sink's receiver gets around a planned switch. */
import { FEATURE_LEVEL } from '@kvstore/state-machine';
import { pair, MemoryRegion, until } from './pair.test-support.ts';
import { Receiver } from './receiver.test-support.ts';

afterEach(() => MemoryRegion.closeAll());

async function withSink() {
  const [east, west] = await pair();
  east.client.nowMs = west.client.nowMs;
  await east.call('PUT', 'admin/sinks/out', { destination: 'pull' });
  await east.call('PUT', 'keys/brief?ttl=1m', 'v');
  await west.catchUp(east);
  await until(async () => 'name' in (await west.call('GET', 'admin/sinks/out')));
  return { east, west, receiver: new Receiver() };
}

test('a switch is refused while a sink has a backlog, and then the sink continues in the new region', async () => {
  const { east, west, receiver } = await withSink();
  expect(await west.trySwitch()).toMatchObject({
    code: 'CONDITION_FAILED',
    detail: expect.stringMatching(/sink out has a backlog.*--skip-sinks/),
  });
  expect(await east.mirror()).toMatchObject({ role: 'primary' });
  await receiver.drain(east);
  await west.mirror('promote');
  await west.call('PUT', 'keys/next', 'v');
  await receiver.drain(west);
  expect(receiver.events).toEqual(['put brief', 'put next']);
});

test('a receiver follows a switch back to the region that a failover had replaced', async () => {
  const { east, west, receiver } = await withSink();
  await receiver.drain(east);
  await west.mirror('promote', { force: true });
  await west.call('POST', 'admin/sinks/out/resume', { resync: true });
  await receiver.drain(west);
  await east.mirror('demote');
  await east.mirror('follow');
  await east.catchUp(west);
  await east.mirror('promote');
  await east.call('PUT', 'keys/back', 'v');
  await receiver.drain(east);
  expect(receiver.keys.get('back')).toBe('v');
});

test('a demoted region delivers its backlog and no expiry, which the new primary reports', async () => {
  const { east, west, receiver } = await withSink();
  await east.mirror('demote');
  for (const { client } of [east, west]) client.nowMs += 61_000;
  await receiver.drain(east);
  expect(receiver.events).toEqual(['put brief']);
  await west.mirror('promote');
  await receiver.drain(west);
  expect(receiver.events).toEqual(['put brief', 'expire brief']);
});

test('a dry run names a sink whose destination the standby lacks', async () => {
  const [east, west] = await pair();
  east.destinations.push('hook');
  await east.call('PUT', 'admin/sinks/out', { destination: 'hook' });
  const plan = async () => JSON.stringify(await west.mirror('promote', { dry_run: true }));
  expect(await plan()).toContain('is not configured with its destination hook');
  west.destinations.push('hook');
  expect(await plan()).not.toContain('destination');
});

test.each([{ skip_sinks: true }, { force: true }])(
  'a promotion with %j warns of a missing destination',
  async (request) => {
    const [east, west] = await pair();
    east.destinations.push('hook');
    await east.call('PUT', 'admin/sinks/out', { destination: 'hook' });
    await until(async () => 'name' in (await west.call('GET', 'admin/sinks/out')));
    expect(await west.mirror('promote', request)).toMatchObject({
      role: 'primary',
      detail: expect.stringContaining('is not configured with its destination hook'),
    });
  },
);

test('the new primary reports the expiry of a key that was gone before it began to copy', async () => {
  const east = await MemoryRegion.start();
  const west = await MemoryRegion.start(east);
  const receiver = new Receiver();
  await east.call('PUT', 'admin/sinks/out', { destination: 'pull' });
  await east.call('PUT', 'keys/brief?ttl=1m', 'v');
  await receiver.drain(east);
  await east.mirror('demote');
  for (const { client } of [east, west]) client.nowMs += 61_000;
  await west.mirror('follow');
  await west.catchUp(east);
  await west.mirror('promote');
  await receiver.drain(west);
  expect(receiver.events).toEqual(['put brief', 'expire brief']);
});

test('a standby that proves a rollback pauses the sinks once, and lowers lost_from', async () => {
  const { east, west, receiver } = await withSink();
  const sink = () => east.call('GET', 'admin/sinks/out');
  const putDiskBack = east.client.copyDisk();
  await east.call('PUT', 'keys/a', 'forgotten');
  await receiver.drain(east);
  await west.catchUp(east);
  east.cutOff();
  await west.shows('state', /failing/);
  putDiskBack();
  await receiver.drain(east);
  expect(receiver.hasDiverged).toBe(false);
  east.client.nowMs += 1_000;
  const { revision: reused } = await east.call('PUT', 'keys/a', 'new');
  await receiver.drain(east);
  expect(receiver.hasDiverged).toBe(true);

  east.proxy.heal();
  await west.shows('detail', /older copy of its disk/);
  const detail = expect.stringContaining('this store has lost') as unknown;
  expect(await sink()).toMatchObject({ state: 'paused', detail });
  expect(await east.mirror()).toMatchObject({ detail });
  expect(await east.call('POST', 'admin/sinks/out/resume', {})).toMatchObject({
    code: 'CONDITION_FAILED',
    detail,
  });

  await east.call('POST', 'admin/sinks/out/resume', { resync: true });
  const { cluster, source } = await west.mirror();
  const ahead = `mirror/page?source=${String(source)}&level=${FEATURE_LEVEL}&position=99.0.0.`;
  const ofStandby = `${ahead}&mirror=${String(cluster)}`;
  const ofEdge = `${ahead}&mirror=0123456789abc&only_namespace=default`;
  for (const path of [ofStandby, ofEdge]) {
    expect((await east.call('GET', path))['detail']).toContain('has lost writes');
  }
  expect(await receiver.drain(east)).toBe(true);
  expect(receiver.keys.get('a')).toBe('new');

  const promoted = await west.mirror('promote', { force: true });
  expect(promoted['lost_from']).toBeLessThanOrEqual(Number(reused));
});

test('a reader that has not noticed a replay does not acknowledge it', async () => {
  const region = await MemoryRegion.start();
  await region.call('PUT', 'admin/sinks/out', { destination: 'pull' });
  await region.call('PUT', 'keys/a', 'v');
  const read = (after: unknown) => region.call('GET', `changes?sink=out&after=${String(after)}`);
  const first = await region.call('GET', 'changes?sink=out');
  expect(await read(first['next'])).toMatchObject({ changes: [] });
  await region.call('POST', 'admin/sinks/out/resume', { after: '0' });
  const replay = await read(first['next']);
  expect(replay).toMatchObject({ changes: [{ key: 'a' }] });
  expect(await read(replay['next'])).toMatchObject({ changes: [] });
});
