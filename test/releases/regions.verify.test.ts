/** A region of the newest release paired with one of this version, operated with the command line of this version. */
import { eventually } from '@kvstore/testing';
import { runCli } from '../support/command-line.ts';
import { type ProcessRegion, startRegions } from '../support/clusters/regions.ts';
import { webhookReceiver } from '../support/peers/sink-receiver.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { releasedPackage } from './fixtures.ts';

const directory = directoryForEachTest();

function startMixed(env = {}) {
  const node = { build: releasedPackage() };
  return startRegions(directory.path, [{ node, env }, { env }]);
}

async function kvstore({ url }: ProcessRegion, command: string): Promise<string> {
  const options = ['--endpoints', url, '--timeout', '60s'];
  return (await runCli([...command.split(' '), ...options])).stdout;
}

test('the regions switch in both directions with a unique index, and each yields to a forced promotion', async () => {
  const [old, current] = await startMixed();
  for (let batch = 0; batch < 40; batch++) {
    const operations = Array.from({ length: 500 }, (_, n) => ({
      type: 'put',
      key: `u/${batch}/${n}`,
      value: `{"mail":"${batch}/${n}"}`,
    }));
    const written = await old.call('POST', 'transaction?timeout=60s', { operations });
    expect(written).not.toHaveProperty('code');
  }
  const index = { prefix: 'u/', fields: ['/mail'], unique: true };
  expect(await old.call('PUT', 'admin/indexes/mail', index)).not.toHaveProperty('code');
  await kvstore(current, 'mirror follow --wait');
  expect(await kvstore(current, 'mirror promote --dry-run')).toMatch(/would.lose +Leases/);
  await kvstore(current, 'mirror promote');
  expect(await current.call('PUT', 'keys/u/twin', { mail: '9/99' })).toMatchObject({
    code: 'UNIQUE_VIOLATION',
  });
  await kvstore(current, 'put colour blue');
  await kvstore(old, 'mirror follow --wait');
  await kvstore(old, 'mirror promote');

  for (const [primary, standby] of [
    [old, current],
    [current, old],
  ] as const) {
    await kvstore(standby, 'mirror follow --discard --wait');
    await kvstore(standby, 'mirror promote --force');
    await eventually('it yields', async () => (await primary.mirror())['role'] === 'demoted');
    expect(await standby.mirror()).toMatchObject({ role: 'primary' });
    expect(await kvstore(standby, 'get colour')).toContain('blue');
    expect(await kvstore(primary, 'mirror export')).toBe('');
  }
}, 300_000);

test('a webhook gets every write across a switch to the new region under a writer', async () => {
  const receiver = await webhookReceiver(directory.path);
  try {
    const KVSTORE_SINK_DESTINATIONS = JSON.stringify([{ name: 'out', ...receiver.destination }]);
    const [old, current] = await startMixed({ KVSTORE_SINK_DESTINATIONS });
    await kvstore(old, 'sink add all out');
    await kvstore(current, 'mirror follow --wait');
    const written = new Set(['last']);
    let isOver = false;
    const write = async () => {
      const key = `k${written.size}`;
      if ('revision' in (await old.call('PUT', `keys/${key}?timeout=60s`, 'v'))) written.add(key);
      return isOver;
    };
    await Promise.all([
      kvstore(current, 'mirror promote').finally(() => (isOver = true)),
      eventually('the switch ends', write, 60_000),
    ]);
    await kvstore(current, 'put last v');
    const keys = async () =>
      new Set(
        (await receiver.received()).map(
          (json) => (JSON.parse(json) as { data: { key: string } }).data.key,
        ),
      );
    await eventually('the sink continues', async () => (await keys()).has('last'));
    expect(await keys()).toEqual(written);
  } finally {
    await receiver.close();
  }
}, 120_000);

test('the regions exchange an active-active namespace, also after a restart', async () => {
  const regions = await startMixed();
  for (const region of regions) await kvstore(region, 'active add default');
  for (const round of [1, 2]) {
    for (const [n, region] of regions.entries()) await region.call('PUT', `keys/${n}`, { round });
    for (const [n, region] of regions.entries()) {
      await eventually(
        'it is copied',
        async () => (await region.call('GET', `keys/${1 - n}`))['round'] === round,
      );
    }
    await regions[1].kill();
    await regions[1].start();
  }
}, 120_000);
