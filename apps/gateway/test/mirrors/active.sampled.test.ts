/** Active-active between two gateways. `libs/features/src/regions/apply/active` has the model of the protocol. */
import { failure } from '@kvstore/contract';
import { crash, SeededRandom } from '@kvstore/std';
import { pair, MemoryRegion, until } from './pair.test-support.ts';

afterEach(() => MemoryRegion.closeAll());

const ADD = ['PUT', 'admin/active/default', {}] as const;
const REMOVE = ['DELETE', 'admin/active/default'] as const;
const DISCARD = ['DELETE', 'admin/active/default?discard=true'] as const;
const TIMEOUT_MS = 90_000;

function refused(text: string, code = 'CONDITION_FAILED') {
  return { code, detail: expect.stringContaining(text) };
}

async function shown(region: MemoryRegion): Promise<Record<string, unknown>> {
  const { namespaces } = await region.call('GET', 'admin/active');
  return (namespaces as Record<string, unknown>[])[0] ?? {};
}

function reports(region: MemoryRegion, text: string): Promise<void> {
  return until(async () => String((await shown(region))['detail']).includes(text));
}

function settled(...regions: readonly MemoryRegion[]): Promise<void> {
  return until(async () =>
    (await Promise.all(regions.map(shown))).every(
      ({ state, backlog }) => state === 'active' && backlog === 0,
    ),
  );
}

async function regions(): Promise<readonly [MemoryRegion, MemoryRegion]> {
  const east = await MemoryRegion.start();
  return [east, await MemoryRegion.start(east)];
}

async function joined(): Promise<readonly [MemoryRegion, MemoryRegion]> {
  const [east, west] = await regions();
  await east.call('PUT', 'keys/first', '1');
  for (const region of [east, west]) {
    expect(await region.call(...ADD)).toMatchObject({ namespace: 'default' });
  }
  await settled(east, west);
  expect(await west.text('first')).toBe('1');
  return [east, west];
}

test(
  'both regions converge despite dropped connections, lost steps and restarts',
  async () => {
    const random = new SeededRandom(Number(process.env['SEED'] ?? 1));
    const both = await joined();
    const keys = ['a', 'b', 'c', 'd', 'e'];
    let isFaulty = true;
    for (const region of both) {
      const { write } = region;
      region.write = async (request) => {
        const fault = isFaulty ? random.below(20) : -1;
        if (fault === 0) setTimeout(() => void write(request).catch(crash), random.below(900));
        const done = fault === 0 ? undefined : await write(request);
        return done === undefined || fault === 1 ? failure('COMMIT_UNKNOWN', 'late') : done;
      };
    }
    for (let round = 0; round < 80; round++) {
      const region = both[random.below(2)] as MemoryRegion;
      const key = `keys/${keys[random.below(keys.length)]}`;
      const operations = [
        { type: 'put', key: 'a', value: `${round}` },
        { type: 'delete', key: 'b' },
      ];
      const steps: readonly (() => unknown)[] = [
        () => region.call('PUT', key, `${round}`),
        () => region.call('PUT', key, `${round}`),
        () => region.call('PUT', key, `${round}.`.repeat(200_000)),
        () => region.call('DELETE', key),
        () => region.call('DELETE', 'keys?prefix=c'),
        () => region.call('POST', 'transaction', { operations }),
        () => [region.proxy.cut(), region.proxy.refuse()],
        () => region.proxy.heal(),
        () => region.proxy.heal(),
        () => region.restartFollower(),
      ];
      await steps[random.below(steps.length)]?.();
      region.client.nowMs += random.below(3);
      await new Promise((resolve) => setTimeout(resolve, random.below(80)));
    }
    isFaulty = false;
    for (const region of both) region.proxy.heal();
    await settled(...both);
    const [east, west] = await Promise.all(
      both.map((region) => Promise.all(keys.map((key) => region.text(key)))),
    );
    expect(east).toEqual(west);
  },
  TIMEOUT_MS,
);

test(
  'a peer that is down for longer than history is kept misses nothing, and the conflict is shown',
  async () => {
    const [east, west] = await joined();
    for (const { proxy } of [east, west]) {
      proxy.refuse();
      proxy.cut();
    }
    await Promise.all([reports(east, 'cannot be reached'), reports(west, 'cannot be reached')]);
    await west.call('PUT', 'keys/first', 'older');
    await west.call('PUT', 'keys/own?namespace=other', 'stays');
    east.client.nowMs += 60_000;
    await east.call('DELETE', 'keys/first');
    await east.call('PUT', 'keys/second', '2');
    east.client.nowMs += 30 * 86_400_000;
    const revision = await east.revision();
    await east.call('POST', 'admin/compact', { revision });
    expect((await east.ask({ kind: 'retention' })).oldest).toBe(revision);
    west.proxy.heal();
    await until(async () => (await shown(east))['conflicts'] === 1);
    east.proxy.heal();
    await settled(east, west);
    const texts = [east.text('first'), west.text('first'), west.text('second')];
    expect(await Promise.all([...texts, east.text('own?namespace=other')])).toEqual([
      404,
      404,
      '2',
      404,
    ]);

    const unsupported = refused('is active-active', 'INVALID_ARGUMENT');
    const operations = [{ type: 'add', key: 'n', by: 1 }];
    expect([
      await east.call('POST', 'leases', { ttl_seconds: 5 }),
      await east.call('POST', 'transaction', { operations }),
      await east.call('PUT', 'admin/indexes/mail', { fields: ['/mail'], unique: true }),
    ]).toMatchObject([unsupported, unsupported, unsupported]);
  },
  TIMEOUT_MS,
);

test(
  'active-active is refused with the region itself, with its standby, at a standby, and if both regions have keys',
  async () => {
    expect(await (await MemoryRegion.start()).call(...ADD)).toMatchObject(refused('its own peer'));
    const [primary, standby] = await pair();
    expect(await primary.call(...ADD)).toMatchObject(refused('needs two primaries'));
    expect(await standby.call('PUT', 'admin/active/new', {})).toMatchObject({
      code: 'NOT_PRIMARY',
    });

    const [east, west] = await regions();
    await east.call(...ADD);
    await east.call('DELETE', 'keys/k');
    await west.call('PUT', 'keys/k', 'west');
    expect(await west.call(...ADD)).toMatchObject(refused('keys in both regions'));
    await reports(east, 'not active-active here');
    await east.call(...DISCARD);
    await east.call('PUT', 'keys/k', 'east');
    expect(await east.call(...ADD)).toMatchObject(refused('keys in both regions'));
    expect([await east.text('k'), await west.text('k')]).toEqual(['east', 'west']);
  },
  TIMEOUT_MS,
);

test(
  'after a restore, or with a new peer, both keep their keys and say so; then they join again',
  async () => {
    const [east, west] = await joined();
    const origin = { namespace: 'default', principal: 'backup', idempotencyKey: undefined };
    await east.write({ kind: 'mirror-control', ...origin, action: { kind: 'restore' } });
    await east.call('DELETE', 'keys/first');
    expect(await shown(east)).toMatchObject({ state: 'stopped' });
    expect(await east.call(...ADD)).toMatchObject(refused('was restored'));
    await reports(west, 'was restored');
    await east.call(...REMOVE);
    expect(await east.call(...ADD)).toMatchObject(refused('from an earlier pairing'));

    const fresh = await MemoryRegion.start(west);
    await reports(west, 'set up again');
    expect(await fresh.call(...ADD)).toMatchObject(refused('from an earlier pairing'));
    await west.call(...REMOVE);
    for (const region of [fresh, west]) await region.call(...ADD);
    await settled(fresh, west);
    expect([await fresh.text('first'), await west.text('first')]).toEqual(['1', '1']);
  },
  TIMEOUT_MS,
);

test(
  'a namespace is removed only once the other region has its writes',
  async () => {
    const [east, west] = await joined();
    east.cutOff();
    await east.call('PUT', 'keys/unsent', 'v');
    expect(await east.call('DELETE', 'admin/active/default?timeout=1s')).toMatchObject({
      reason: 'unsent-writes',
      detail: expect.stringContaining('--discard'),
    });
    east.proxy.heal();
    for (const region of [east, west])
      expect(await region.call('DELETE', 'admin/active/default?timeout=60s')).toEqual({
        existed: true,
      });
    expect(await west.text('unsent')).toBe('v');
  },
  TIMEOUT_MS,
);

test(
  'a standby of one region gets the writes of both',
  async () => {
    const [east, west] = await joined();
    const standby = await MemoryRegion.start(east);
    east.urls[0] = west.url;
    await standby.mirror('follow');
    await west.call('PUT', 'keys/large', 'w'.repeat(600_000));
    await settled(east, west);
    await standby.catchUp(east);
    expect([await standby.text('large'), await shown(standby)]).toEqual(['w'.repeat(600_000), {}]);
  },
  TIMEOUT_MS,
);

test('a region that starts from an older disk stops, even if it is written before the first contact', async () => {
  const [east, west] = await joined();
  const putDiskBack = east.client.copyDisk();
  east.client.nowMs += 1_000;
  await east.call('PUT', 'keys/forgotten', 'v');
  await settled(east, west);
  for (const region of [east, west]) region.cutOff();
  for (const region of [east, west]) await reports(region, 'cannot be reached');
  putDiskBack();
  east.client.nowMs += 1_000;
  await east.call('PUT', 'keys/later', 'v');

  east.proxy.heal();
  await reports(west, 'older copy of its disk');
  west.proxy.heal();
  await reports(east, 'older copy of its disk');
  expect([await shown(east), await shown(west)]).toMatchObject([
    { state: 'stopped' },
    { state: 'failing' },
  ]);
  expect([await west.text('forgotten'), await west.text('later')]).toEqual(['v', 404]);
});

test('clock skew between the regions is reported in either direction', async () => {
  const [east] = await joined();
  expect(await shown(east)).not.toHaveProperty('detail');
  const { peer } = east.harness.mirror!.link;
  const call = peer.call.bind(peer);
  for (const [skewMs, text] of [
    [60_000, 's ahead'],
    [-60_000, 's behind'],
  ] as const) {
    peer.call = async (...request) => {
      const answer = await call<{ time_ms?: number }>(...request);
      if ('time_ms' in answer) answer.time_ms += skewMs;
      return answer as never;
    };
    await reports(east, text);
  }
});
