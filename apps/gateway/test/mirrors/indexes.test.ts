/** A standby builds the indexes that are ready at its source. */
import { LEVEL_FLOOR } from '@kvstore/state-machine';
import { pair, MemoryRegion, until } from './pair.test-support.ts';

afterEach(() => MemoryRegion.closeAll());

test('indexes reach a standby, follow its keys, and are enforced after its promotion', async () => {
  const [primary, standby] = await pair();
  const add = (name: string, field: string) =>
    primary.call('PUT', `admin/indexes/${name}`, { prefix: 'u/', fields: [field], unique: true });
  const put = (key: string, mail: string, team: string) => ({
    type: 'put',
    key,
    value: JSON.stringify({ mail, team }),
  });
  const write = (...operations: object[]) =>
    primary.call('POST', 'transaction?timeout=60s', { operations });
  const schema = JSON.stringify({ required: ['mail'] });
  // The first use of a schema starts a thread, which takes seconds on a busy machine.
  const set = await primary.call('PUT', 'admin/schema?timeout=60s', { prefix: 'u/', schema });
  expect(set).not.toHaveProperty('code');
  await write(put('u/1', 'a', 'red'), put('u/2', 'b', 'red'));
  expect([await add('mail', '/mail'), await add('team', '/team')]).toMatchObject([
    { state: 'ready' },
    { state: 'failed' },
  ]);
  await until(async () => (await standby.call('GET', 'admin/indexes/mail'))['state'] === 'ready');
  expect(await standby.call('GET', 'admin/indexes')).toMatchObject({
    indexes: [{ name: 'mail', state: 'ready', keys: 2 }],
  });

  await write(put('u/1', 'b', 'red'), put('u/2', 'a', 'blue'));
  await add('team', '/team');
  expect(await standby.mirror('promote')).toMatchObject({ role: 'primary' });
  for (const query of ['mail?eq=a', 'team?eq=blue']) {
    const page = await standby.call('GET', `indexes/${query}`);
    expect(page).toMatchObject({ entries: [{ key: 'u/2' }] });
  }
  const codeOf = async (value: object) =>
    (await standby.call('PUT', 'keys/u/3?timeout=60s', value))['code'];
  expect([await codeOf({ mail: 'a' }), await codeOf({ team: 'green' })]).toEqual([
    'UNIQUE_VIOLATION',
    'SCHEMA_VIOLATION',
  ]);
});

test('a full copy keeps the order of creation, also on the way back to the former primary', async () => {
  const primary = await MemoryRegion.start();
  const standby = await MemoryRegion.start(primary);
  await primary.call('PUT', 'admin/indexes/created', { fields: ['create_revision'] });
  for (const key of 'zlaz')
    await primary.call('PUT', `keys/${key}`, key === 'l' ? 'large'.repeat(80_000) : key);
  await standby.mirror('follow');
  await standby.catchUp(primary);
  await primary.call('PUT', 'keys/b', 'b');
  await standby.catchUp(primary);
  expect(await inOrder(standby)).toBe('zlab');

  await standby.mirror('promote', { force: true });
  await standby.call('DELETE', 'keys/z');
  for (const key of 'yz') await standby.call('PUT', `keys/${key}`, key);
  await primary.mirror('demote');
  expect(await primary.mirror('follow', { discard: true })).toMatchObject({ role: 'standby' });
  await primary.catchUp(standby);
  expect(await inOrder(primary)).toBe('labyz');
});

/** The keys in the order of the index `created`. */
async function inOrder(region: MemoryRegion): Promise<string> {
  await until(async () => (await region.call('GET', 'admin/indexes/created'))['state'] === 'ready');
  const { entries } = await region.call(
    'GET',
    'indexes/created?keys_only=true&consistency=eventual',
  );
  return (entries as { key: string }[]).map(({ key }) => key).join('');
}

/** Writes more keys than the first step of a build indexes. Only `finishBuild` runs further steps. */
async function beginBuild(region: MemoryRegion): Promise<void> {
  const operations = Array.from({ length: 300 }, (_, n) => ({
    type: 'put',
    key: `u/${n}`,
    value: JSON.stringify({ mail: `${n}` }),
  }));
  await region.call('POST', 'transaction', { operations });
  await region.call('PUT', 'admin/indexes/mail', { prefix: 'u/', fields: ['/mail'], unique: true });
  expect(await stateAt(region)).toBe('building');
}

async function stateAt(region: MemoryRegion): Promise<unknown> {
  return (await region.call('GET', 'admin/indexes/mail'))['state'];
}

function finishBuild(region: MemoryRegion): Promise<void> {
  return until(async () => {
    region.client.step();
    return (await stateAt(region)) === 'ready';
  });
}

test('after a forced promotion, a unique index that was ready at the source admits no duplicate', async () => {
  const [primary, standby] = await pair();
  await beginBuild(primary);
  await finishBuild(primary);
  await until(async () => (await stateAt(standby)) === 'building');
  await standby.mirror('promote', { force: true });
  standby.client.copyDisk()();

  const put = async (key: string, mail: number) => {
    const headers = { 'idempotency-key': key };
    const answer = await standby.harness.put(`/api/v1/keys/${key}`, `{"mail":"${mail}"}`, headers);
    return answer.json()['code'] ?? 'written';
  };
  expect([await put('u/twin', 99), await put('u/new', 999), await put('other', 99)]).toEqual([
    'UNAVAILABLE',
    'UNAVAILABLE',
    'written',
  ]);
  await finishBuild(standby);
  expect([await put('u/twin', 99), await put('u/new', 999)]).toEqual([
    'UNIQUE_VIOLATION',
    'written',
  ]);
});

test('a planned switch waits for the builds of both regions, while the primary takes writes', async () => {
  const [primary, standby] = await pair();
  await beginBuild(primary);
  for (const [builder, place] of [
    [primary, 'at the primary'],
    [standby, 'here'],
  ] as const) {
    expect(await standby.trySwitch()).toMatchObject({
      code: 'CONDITION_FAILED',
      reason: 'index-building',
    });
    expect(await standby.mirror('promote', { dry_run: true })).toMatchObject({
      role: 'standby',
      plan: {
        waits_for: expect.arrayContaining([`The index default/mail is being built ${place}.`]),
      },
    });
    expect(await primary.mirror()).toMatchObject({ role: 'primary' });
    await finishBuild(builder);
  }
  expect(await standby.mirror('promote')).toMatchObject({ role: 'primary' });
  expect(await standby.call('PUT', 'keys/u/twin', { mail: '99' })).toMatchObject({
    code: 'UNIQUE_VIOLATION',
  });
});

test('a standby that has the keys and no definitions yet is incomplete', async () => {
  const primary = await MemoryRegion.start();
  const standby = await MemoryRegion.start(primary);
  const { write } = standby;
  standby.write = (request) => {
    if (request.kind === 'mirror-apply' && request.items.length > 0) primary.cutOff();
    return write(request);
  };
  await standby.mirror('follow');
  await until(async () => (await standby.ask({ kind: 'mirror' })).copy === undefined);
  expect(await standby.mirror('promote', { force: true })).toMatchObject({
    detail: expect.stringContaining('--incomplete'),
  });
  expect(standby.harness.mirror?.follower.unusableReason).toMatch(/no complete copy/);
});

test('a standby below the floor is refused, and follows once it is upgraded', async () => {
  const east = await MemoryRegion.start();
  const west = await MemoryRegion.start(east);
  west.client.featureLevel = LEVEL_FLOOR - 1;
  await west.mirror('follow');
  await west.shows('detail', /serves mirrors from level \d+ on: upgrade the mirror/);

  west.client.featureLevel = east.client.featureLevel;
  await east.call('PUT', 'keys/later', 'v');
  await west.catchUp(east);
  expect(await east.mirror()).not.toHaveProperty('detail');
});
