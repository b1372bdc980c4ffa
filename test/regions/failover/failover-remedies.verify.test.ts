/** Regions with a witness that do not serve until an operator steps in: what they say, and that the remedy works. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, freePort } from '@kvstore/testing';
import { startRegions } from '../../support/clusters/regions.ts';
import { failoverOf, WitnessedRegions } from '../../support/clusters/witnessed-regions.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';

const directory = directoryForEachTest();

test('a witness and active-active namespaces exclude each other', async () => {
  const [east, west] = await startRegions(join(directory.path, 'active'));
  for (const region of [east, west]) {
    expect(await region.call('PUT', 'admin/active/carts', {})).toHaveProperty('namespace', 'carts');
  }
  await east.kill();
  await east.start({ KVSTORE_FAILOVER_WITNESS: `http://127.0.0.1:${await freePort()}` });

  const why = /active-active namespaces.* restart the gateways without the options under failover/;
  await eventually('the log says why', () => why.test(east.process.output));
  expect((await east.call('GET', 'admin/status'))['failover']).toMatch(why);
  expect(await east.call('PUT', 'keys/k', {})).toMatchObject({
    code: 'NOT_PRIMARY',
    detail: expect.stringMatching(why),
  });
  expect(await east.call('PUT', 'admin/active/profiles', {})).toMatchObject({
    code: 'CONDITION_FAILED',
    detail: expect.stringMatching(/has failover\.witness.* Restart the gateways/),
  });
  expect(await east.call('GET', 'admin/active')).toMatchObject({
    namespaces: [{ namespace: 'carts' }],
  });

  await east.kill();
  await east.start();
  expect(await east.call('PUT', 'keys/k', {})).toHaveProperty('revision');
}, 120_000);

test('the old primary serves again after its standby has lost its disks during a takeover', async () => {
  const env = { KVSTORE_FAILOVER_PROMISE: '6s', KVSTORE_FAILOVER_WAIT: '10m' };
  const sites = await WitnessedRegions.start(directory.path, () => ({ env }));
  const [east, west] = sites.regions;
  await east.call('PUT', 'keys/k', { is: 'kept' });
  await east.kill();
  await eventually(
    'it takes over',
    async () => (await failoverOf(west))['phase'] === 'taking-over',
  );
  await west.kill();
  rmSync(west.dataDir, { recursive: true });
  await Promise.all([east.start(), west.start()]);
  await eventually('it demotes itself', async () => (await east.mirror())['role'] === 'demoted');
  for (const region of sites.regions) {
    expect(await region.call('PUT', 'keys/k', {})).toMatchObject({ code: 'NOT_PRIMARY' });
  }

  for (const region of sites.regions) {
    await region.kill();
    await region.start({ KVSTORE_FAILOVER_LOCK: 'second' });
  }
  expect(await east.mirror('promote', { force: true })).toMatchObject({ role: 'primary' });
  expect(await west.mirror('follow')).toMatchObject({ role: 'standby' });
  expect(await sites.untilProtected()).toBe(east);
  expect(await east.call('GET', 'keys/k')).toEqual({ is: 'kept' });
}, 150_000);
