/** Tests the data that standbys and edges receive, role changes, and refused setups. */
import { Definitions } from '@kvstore/cluster-client';
import { LEVEL_FLOOR } from '@kvstore/state-machine';
import { revision } from '@kvstore/std';
import { longTest } from '@kvstore/testing';
import { pair, MemoryRegion, until } from './pair.test-support.ts';

afterEach(() => MemoryRegion.closeAll());

const WRITE = { namespace: 'default', principal: '', idempotencyKey: undefined } as const;
const LARGE = 'large'.repeat(1_000_000);
const refused = (says: RegExp) => ({
  code: 'CONDITION_FAILED',
  detail: expect.stringMatching(says),
});
const fails = (mirror: MemoryRegion, says: RegExp) =>
  until(async () => says.test(String((await mirror.mirror())['detail'])));

test('a standby gets keys, settings and definitions, and takes over without loss', async () => {
  const primary = await MemoryRegion.start();
  const { lease } = await primary.call('POST', 'leases', { ttl_seconds: 600 });
  const { revision: fence } = await primary.call('POST', 'locks/lock', { lease });
  const { expires_at } = await primary.call('PUT', 'keys/brief?ttl=1h', 'v');
  await primary.call('PUT', 'keys/large?namespace=shop', LARGE);
  const once = { method: 'PUT', body: 'v', headers: { 'idempotency-key': 'x' } };
  const { headers } = await primary.harness.request('/api/v1/keys/once', once);
  await primary.call('PUT', 'admin/quotas/shop', { keys: 1 });
  await primary.call('PUT', 'admin/sinks/search', { destination: 'pull' });
  await primary.call('PUT', 'admin/roles/reader', { permissions: ['kvstore:read'] });
  await primary.call('PUT', 'admin/retention', { age_seconds: 7_200, revisions: 0 });
  const definitions = new Definitions(primary.client, '');
  for (const kind of ['of-the-future', 'region-own']) {
    await definitions.set({ kind, namespace: '', name: 'a' }, Uint8Array.of(1), 0, 1_000);
  }
  const standby = await MemoryRegion.start(primary);
  standby.client.nowMs += 5_000;
  await standby.mirror('follow');
  await standby.catchUp(primary);
  expect(await standby.call('PUT', 'keys/a', 'v')).toMatchObject({
    status: 503,
    code: 'NOT_PRIMARY',
  });
  expect(await standby.call('PUT', 'admin/quotas/a', { keys: 1 })).toMatchObject({
    code: 'NOT_PRIMARY',
  });
  expect(await standby.call('DELETE', 'admin/roles/reader')).toMatchObject({ code: 'NOT_PRIMARY' });
  await primary.call('PUT', 'keys/last', 'word');
  await primary.call('PUT', 'admin/quotas/last', { keys: 2 });
  const promoted = await standby.mirror('promote', { skip_sinks: true });
  expect(promoted).toMatchObject({ role: 'primary', cursor: await primary.revision() });
  expect(promoted).not.toHaveProperty('lost_from');
  expect(await primary.call('PUT', 'keys/a', 'v')).toMatchObject({ code: 'NOT_PRIMARY' });

  expect([await standby.text('last'), await standby.text('lock')]).toEqual(['word', 404]);
  expect((await standby.text('large?namespace=shop')) === LARGE).toBe(true);
  expect(await standby.call('GET', 'keys?prefix=brief')).toMatchObject({
    entries: [{ expires_at }],
  });
  expect(await standby.call('GET', 'admin/sinks')).toMatchObject({
    sinks: [{ name: 'search', state: 'paused' }],
  });
  expect(await standby.call('GET', 'admin/roles')).toMatchObject({ roles: [{ name: 'reader' }] });
  expect(await standby.call('GET', 'admin/retention')).toMatchObject({ age_seconds: 7_200 });
  const copied = await standby.ask({ kind: 'definitions', prefix: [], resumeAt: undefined });
  expect(copied.definitions.map(({ id }) => id.kind)).toEqual([
    'feed-sink',
    'of-the-future',
    'quota',
    'quota',
    'region-peer',
  ]);

  const old = { ...once, headers: { 'if-match': headers['etag'] as string } };
  expect((await standby.harness.request('/api/v1/keys/once', old)).status).toBe(412);
  expect((await standby.harness.request('/api/v1/keys/once', once)).json()).toMatchObject({
    version: 2,
  });
  const granted = await standby.call('POST', 'leases', { ttl_seconds: 600 });
  const lock = await standby.call('POST', 'locks/lock', { lease: granted['lease'] });
  expect(lock['revision']).toBeGreaterThan(Number(fence) + 2 ** 43);
  expect(await standby.call('POST', `leases/${String(lease)}/keep-alive`)).toMatchObject({
    code: 'LEASE_NOT_FOUND',
  });

  await standby.call('DELETE', 'keys/last');
  await standby.call('DELETE', 'admin/quotas/last');
  expect(await primary.mirror('follow')).toMatchObject({ role: 'standby' });
  await primary.catchUp(standby);
  expect(await primary.mirror('promote')).toMatchObject({ role: 'primary' });
  expect([await primary.text('last'), await primary.text('once')]).toEqual([404, 'v']);
  expect(await primary.call('GET', 'admin/quotas')).toMatchObject({
    quotas: [{ namespace: 'shop', keys: 1 }],
  });
  expect(await primary.revision()).toBeGreaterThan((await standby.revision()) + 2 ** 43);
});

longTest()(
  'after a forced promotion both sides name the first lost revision, and keep what they have',
  async () => {
    const [primary, standby] = await pair();
    primary.proxy.refuse();
    primary.proxy.cut();
    standby.proxy.refuse();
    const { revision: lost } = await primary.call('PUT', 'keys/lost', 'v');
    expect(await standby.mirror('promote')).toMatchObject(refused(/--force/));
    expect(await standby.mirror('promote', { force: true })).toMatchObject({
      role: 'primary',
      lost_from: lost,
    });
    standby.proxy.heal();
    await until(async () => (await primary.mirror())['role'] === 'demoted');
    expect(await primary.mirror()).toMatchObject({ lost_from: lost });
    expect(await primary.mirror('follow')).toMatchObject(refused(/mirror export/));
    expect(await primary.text('lost')).toBe('v');
    await primary.mirror('follow', { discard: true });
    await primary.catchUp(standby);
    expect([await primary.text('lost'), await primary.text('first')]).toEqual([404, '1']);
  },
);

test('a mirror of itself, a cycle and a target with keys are refused', async () => {
  const one = await MemoryRegion.start();
  expect(await one.mirror('follow')).toMatchObject(refused(/cannot follow itself/));
  const other = await MemoryRegion.start(one);
  await other.call('PUT', 'keys/own', 'v');
  expect(await other.mirror('follow', { discard: true })).toMatchObject(
    refused(/not empty.*demote/),
  );
  expect(await one.mirror('follow')).toMatchObject({ role: 'standby' });
  await other.mirror('demote');
  expect(await other.mirror('follow', { discard: true })).toMatchObject(refused(/itself a mirror/));
  expect(await other.mirror('promote')).toMatchObject(refused(/was demoted/));
  expect(await other.text('own')).toBe('v');
});

test('a store with definitions of its own follows only if they may be discarded', async () => {
  const standby = await MemoryRegion.start(await MemoryRegion.start());
  await standby.call('PUT', 'admin/indexes/own', { fields: ['/a'] });
  expect(await standby.mirror('follow')).toMatchObject(refused(/index own.*--discard/));
  expect(await standby.mirror('follow', { discard: true })).toMatchObject({ role: 'standby' });
});

test('a former standby that is demoted names a first revision that it has', async () => {
  const [, standby] = await pair();
  await standby.mirror('promote');
  await standby.call('PUT', 'keys/own', 'v');
  const after = Number((await standby.mirror('demote'))['lost_from']) - 1;
  expect(await standby.call('GET', `changes?after=${after}`)).toMatchObject({
    changes: [{ key: 'first' }, { key: 'own' }],
  });
});

test('two primaries of which neither has to yield are reported', async () => {
  const regions = await pair();
  await regions[1].mirror('promote');
  for (const region of regions) region.cutOff();
  for (const region of regions.toReversed()) {
    await region.mirror('demote');
    await region.mirror('promote', { force: true });
  }
  for (const region of regions) region.proxy.heal();
  for (const region of regions) {
    await until(async () => String((await region.mirror())['detail']).includes('primary too'));
    expect(await region.mirror()).toMatchObject({ role: 'primary' });
  }
});

const STARTS_OVER: readonly (readonly [
  string,
  RegExp,
  (source: MemoryRegion) => Promise<unknown>,
])[] = [
  ['was restored', /was restored/, (source) => source.restore()],
  ['was set up again', /set up again/, async (source) => (source.client.clusterTag += 100)],
];
for (const [what, says, startOver] of STARTS_OVER) {
  longTest()(`a source that ${what} is reported, and its mirrors keep their keys`, async () => {
    const [primary, standby] = await pair();
    const edge = await MemoryRegion.start(primary, { namespace: 'default', prefix: '' });
    await edge.catchUp(primary);
    await startOver(primary);
    await primary.call('DELETE', 'keys/first');
    for (const mirror of [standby, edge]) {
      await fails(mirror, says);
      expect(await mirror.mirror('follow')).toMatchObject(refused(/--discard/));
      expect(await mirror.text('first')).toBe('1');
      await mirror.mirror('follow', { discard: true });
      await mirror.catchUp(primary);
      expect(await mirror.text('first')).toBe(404);
    }
  });
}

longTest()('a source that has gone back to an earlier revision is reported', async () => {
  const [primary, standby] = await pair();
  primary.client.clear();
  await fails(standby, /has lost writes/);
  expect(await standby.text('first')).toBe('1');
});

test('a standby below the floor is told to upgrade', async () => {
  const primary = await MemoryRegion.start();
  await primary.call('PUT', 'keys/a', 'v');
  const asker = 'mirror/page?mirror=0123456789abc';
  const { source } = await primary.call('GET', asker);
  const page = `${asker}&source=${String(source)}&acknowledged=0&position=`;
  expect(await primary.call('GET', `${page}0.0.0.&level=${LEVEL_FLOOR - 1}`)).toMatchObject(
    refused(/upgrade the mirror/),
  );
  expect(await primary.call('GET', `${page}nonsense&level=${LEVEL_FLOOR}`)).toMatchObject({
    code: 'CURSOR_INVALID',
  });
  expect(await primary.call('GET', 'mirror/page?mirror=a/b')).toMatchObject({
    code: 'INVALID_ARGUMENT',
  });
});

longTest()(
  'an edge has its prefix, holds no history, and copies again after a compaction',
  async () => {
    const source = await MemoryRegion.start();
    for (const key of ['app/kept', 'app/gone', 'app/leased', 'other'])
      await source.call('PUT', `keys/${key}`, '1');
    await source.call('PUT', 'keys/app/large', LARGE);
    await source.call('PUT', 'keys/app/elsewhere?namespace=shop', '1');
    const edge = await MemoryRegion.start(source, { namespace: 'default', prefix: 'app/' });
    await until(async () => edge.harness.mirror!.follower.notReady === undefined);
    const { lease } = await source.call('POST', 'leases', { ttl_seconds: 6_000 });
    await source.call('PUT', `keys/app/leased?lease=${String(lease)}`, '2');
    await edge.catchUp(source);
    expect(await edge.text('app/leased')).toBe(404);
    source.proxy.refuse();
    source.proxy.cut();
    await source.call('DELETE', 'keys/app/gone');
    await source.call('PUT', 'keys/app/kept', '2');
    await source.client.compact();
    await fails(edge, /cannot be reached/);
    expect((await edge.harness.request('/api/v1/keys/app/gone')).headers['kv-mirror-age']).toMatch(
      /^\d+$/,
    );
    source.proxy.heal();
    await edge.catchUp(source);
    expect(await edge.call('GET', 'keys')).toMatchObject({
      entries: [{ key: 'app/kept', value: '2' }, { key: 'app/large' }],
    });
    expect((await edge.text('app/large')) === LARGE).toBe(true);
    expect(await edge.call('GET', 'namespaces')).toMatchObject({
      namespaces: [{ name: 'default' }],
    });
    expect(await edge.mirror('promote', { force: true })).toMatchObject(refused(/only a part/));
    expect(
      await edge.client.write({ kind: 'advance-revision', ...WRITE, to: revision(2 ** 50) }, 1_000),
    ).toMatchObject({ outcome: { code: 15 } });
  },
);
