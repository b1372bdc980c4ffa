/** Tests which of two primaries yields, and what the demoted one reports about its data. */
import { longTest } from '@kvstore/testing';
import { pair, MemoryRegion, until } from './pair.test-support.ts';

afterEach(() => MemoryRegion.closeAll());

const FORCE = { force: true };

async function whileCut(
  regions: readonly MemoryRegion[],
  work: () => Promise<unknown>,
): Promise<void> {
  for (const region of regions) region.cutOff();
  await work();
  for (const region of regions) region.proxy.heal();
}

test('a region that returns after a switch yields to the one that was promoted in its absence', async () => {
  const [east, west] = await pair();
  west.cutOff();
  expect(await west.mirror('promote')).toMatchObject({ role: 'primary' });
  const { revision } = await west.call('PUT', 'keys/of-west', 'v');
  await whileCut([east, west], () => east.mirror('promote', FORCE));
  await west.shows('role', /demoted/);
  expect([await east.mirror(), await west.mirror()]).toMatchObject([
    { role: 'primary' },
    { lost_from: revision },
  ]);
});

longTest()(
  'a primary whose demotion was undone yields to a standby that has followed it since',
  async () => {
    const [east, west] = await pair();
    await east.mirror('demote');
    await east.mirror('promote', FORCE);
    await west.catchUp(east);
    await west.mirror('promote', FORCE);
    await east.shows('role', /demoted/);
    expect(await west.mirror()).toMatchObject({ role: 'primary' });
  },
);

longTest()(
  'two promotions that did not know of each other both stand, and both raise the alarm',
  async () => {
    const [east, west] = await pair();
    await whileCut([east, west], async () => {
      await east.mirror('demote');
      for (const region of [east, west]) await region.mirror('promote', FORCE);
    });
    for (const region of [east, west]) await region.shows('detail', /primary too/);
  },
);

test('a page that arrives after a promotion does not count as known to it', async () => {
  const [east, west] = await pair();
  const releasePage = await west.holdNextPage();
  west.cutOff();
  await west.mirror('promote', FORCE);
  await east.mirror('demote');
  await east.mirror('promote', FORCE);
  releasePage();
  await west.shows('detail', /primary too/);
  west.proxy.heal();
  await east.shows('detail', /primary too/);
});

test('a restored primary and its promoted standby both raise the alarm', async () => {
  const [east, west] = await pair();
  await east.restore();
  await west.mirror('promote', FORCE);
  for (const region of [east, west]) {
    await region.shows('detail', /primary too/);
    expect(await region.readiness()).toEqual([200, expect.stringContaining('primary too')]);
  }
});

longTest()(
  'an older disk is noticed after it has passed the cursor, and its new writes count as uncopied',
  async () => {
    const [east, west] = await pair();
    const putDiskBack = east.client.copyDisk();
    await east.call('PUT', 'keys/forgotten', 'v');
    await west.catchUp(east);
    await whileCut([east], async () => {
      await west.shows('state', /failing/);
      await west.restartFollower();
      putDiskBack();
      east.client.nowMs += 1_000;
      for (const key of ['a', 'b']) await east.call('PUT', `keys/${key}`, 'v');
    });
    await west.shows('detail', /older copy of its disk/);
    await whileCut([west], async () => {
      await west.mirror('promote', FORCE);
      await west.restore();
    });
    await east.shows('role', /demoted/);
    const after = Number((await east.mirror())['lost_from']) - 1;
    expect(await east.call('GET', `changes?after=${after}`)).toMatchObject({
      changes: [{ key: 'a' }, { key: 'b' }],
    });
  },
);

test('a demoted store names the roles and definitions that were not copied', async () => {
  const [east, west] = await pair();
  await east.call('PUT', 'admin/quotas/shop', { keys: 1 });
  await west.catchUp(east);
  await whileCut([east, west], async () => {
    await east.call('PUT', 'keys/uncopied', 'v');
    await east.call('PUT', 'admin/roles/reader', { permissions: ['kvstore:read'] });
    await east.call('PUT', 'admin/sinks/search', { destination: 'pull' });
    await east.mirror('demote');
    expect(await west.mirror('promote', { force: true, dry_run: true })).toMatchObject({
      role: 'standby',
      plan: {
        would_lose: [
          expect.stringContaining('from revision 2 on'),
          expect.stringContaining('Leases'),
        ],
      },
    });
    await west.mirror('promote', FORCE);
    await west.call('PUT', 'admin/quotas/shop', { keys: 2 });
  });
  expect(await east.mirror('follow', { dry_run: true })).toMatchObject({
    role: 'demoted',
    plan: {
      would_lose: [
        expect.stringMatching(/^Writes from revision/),
        'The role "reader" exists only here.',
        'The sink search exists only here.',
        'The quota of the namespace shop differs in the other region.',
      ],
    },
  });
});

test('an older disk is noticed if both histories end with the build of an index', async () => {
  const [east, west] = await pair();
  const putDiskBack = east.client.copyDisk();
  const writeAndIndex = async (key: string): Promise<number> => {
    const { revision } = await east.call('PUT', `keys/${key}`, { mail: key });
    await east.call('PUT', 'admin/indexes/mail', { fields: ['/mail'] });
    east.client.step();
    expect(await east.revision()).toBeGreaterThan(Number(revision));
    return east.revision();
  };
  const last = await writeAndIndex('forgotten');
  await west.catchUp(east);
  await whileCut([east], async () => {
    await west.shows('state', /failing/);
    putDiskBack();
    east.client.nowMs += 1_000;
    expect(await writeAndIndex('later')).toBe(last);
  });
  await west.shows('detail', /older copy of its disk/);
});

test('a revision that was copied just before a forced promotion is checked against an older disk', async () => {
  const [east, west] = await pair();
  const writeAndCopy = async (key: string): Promise<void> => {
    const { revision } = await east.call('PUT', `keys/${key}`, 'v');
    await until(async () => (await west.ask({ kind: 'mirror' })).cursor === revision);
  };
  await writeAndCopy('shared');
  const putDiskBack = east.client.copyDisk();
  await writeAndCopy('forgotten');
  let reused = 0;
  await whileCut([west], async () => {
    await west.mirror('promote', FORCE);
    putDiskBack();
    east.client.nowMs += 1_000;
    reused = Number((await east.call('PUT', 'keys/uncopied', 'v'))['revision']);
  });
  await east.shows('role', /demoted/);
  expect((await east.mirror())['lost_from']).toBeLessThanOrEqual(reused);
});
