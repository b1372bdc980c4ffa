/** Failover between two clusters of three nodes. */
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { type Cluster, LAYOUTS } from '../../support/cluster.ts';
import { WitnessedRegions } from '../../support/clusters/witnessed-regions.ts';
import { directoryForAllTests } from '../../support/test-directory.ts';

const LEASE_MS = 12_000;
const WAIT_MS = 15_000;
/** The time that the manual allows for a takeover, in addition to the lease and the wait. */
const TAKEOVER_MS = 20_000;

const directory = directoryForAllTests();

test('the standby of a killed primary serves after its wait, and says which writes may be lost', async () => {
  const sites = await WitnessedRegions.start(directory.path, () => ({
    cluster: [...LAYOUTS.nodes, '--no-restart'],
    env: { KVSTORE_FAILOVER_PROMISE: `${LEASE_MS}ms`, KVSTORE_FAILOVER_WAIT: `${WAIT_MS}ms` },
  }));
  const [east, west] = sites.regions;
  const [first, second] = [east.process as Cluster, west.process as Cluster];
  await using kv = new KvClient([...second.http, ...first.http]);
  const copied = await kv.put('copied', 'a');
  await west.catchUp();
  sites.cutRegions();
  const lost = await kv.put('lost', 'b');

  const killedMs = performance.now();
  await first.kill(...first.names('node'));
  const written = await kv.put('new', 'c', { timeout: '90s' });
  const tookMs = performance.now() - killedMs;
  // Up to a third of the lease may have passed before the kill.
  expect(tookMs).toBeGreaterThan((LEASE_MS * 2) / 3 + WAIT_MS);
  expect(tookMs).toBeLessThan(LEASE_MS + WAIT_MS + TAKEOVER_MS);

  expect(await west.mirror()).toMatchObject({ role: 'primary', lost_from: lost.revision });
  expect((await kv.get('copied'))?.value).toBe('a');
  expect(await kv.get('lost')).toBeUndefined();
  expect(written.revision).toBeGreaterThan(lost.revision);
  await expect(kv.put('copied', 'x', { ifRevision: copied.revision })).rejects.toMatchObject({
    code: 'CONDITION_FAILED',
  });
  for (const url of second.http) {
    const put = () => fetch(`${url}/api/v1/keys/each`, { method: 'PUT', body: 'v' });
    await eventually(`${url} serves`, async () => (await put()).ok);
  }
}, 240_000);
