/**
 * The newest release is upgraded to this build, one process at a time, in either order and with kills, while clients write. An old
 * gateway's session outlives it, and the feature level waits until that session expires.
 */
import { FEATURE_LEVEL } from '@kvstore/state-machine';
import { eventually } from '@kvstore/testing';
import type { Cluster } from '../../support/cluster.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { Writers } from '../../support/workloads/writers.ts';
import { NEWEST_LEVEL } from '../fixtures.ts';
import { expectEqualStates, replace, startReleased, upgradeStatus } from './mixed-cluster.ts';

const SESSION_MS = 60_000;
const CLIENTS = 6;

const MEMBERS = [1, 2, 3].flatMap((number) => [`consensus-${number}`, `storage-${number}`]);
const GATEWAYS = ['gateway-1', 'gateway-2'];

const directory = directoryForEachTest();
let cluster: Cluster;

beforeEach(async () => {
  cluster = await startReleased(directory.path);
});

async function untilRaised(): Promise<void> {
  const isRaised = async (): Promise<boolean> =>
    (await upgradeStatus(cluster)).feature_level === FEATURE_LEVEL;
  await eventually('the level rises', isRaised, SESSION_MS + 30_000);
  expect((await upgradeStatus(cluster)).upgrade_pending).toEqual([]);
  for (const gateway of cluster.http) {
    expect((await fetch(`${gateway}/api/v1/keys`)).status).toBe(200);
  }
}

test.each([
  ['gateways first', [...GATEWAYS, ...MEMBERS]],
  ['gateways last', [...MEMBERS, ...GATEWAYS]],
])('%s: nothing is lost or applied twice, and the level rises in the end', async (_, order) => {
  const writers = new Writers(cluster.http, { count: CLIENTS });
  for (const [place, name] of order.entries()) {
    await replace(cluster, 'current', name);
    await cluster.untilReady();
    if (place === order.length - 1 || !order.slice(0, place + 1).includes('gateway-1')) continue;
    const { feature_level: level, upgrade_pending: pending } = await upgradeStatus(cluster);
    expect({ level, isComplete: pending.length === 0 }).toEqual({
      level: NEWEST_LEVEL,
      isComplete: false,
    });
  }
  await untilRaised();
  await writers.stop();
  cluster.expectAllRun();
  cluster.expectNothingForbidden();
  expect(await expectEqualStates(cluster)).toMatchObject({
    featureLevel: FEATURE_LEVEL,
    keys: CLIENTS,
  });
});

test('half of the cluster is upgraded, rolled back and upgraded again, with kills; after that a rollback is impossible', async () => {
  const writers = new Writers(cluster.http, { count: CLIENTS });
  const half = ['storage-1', 'consensus-1', 'consensus-2', 'gateway-2'];
  for (const build of ['current', 'released', 'current'] as const) {
    for (const name of half) {
      await cluster.kill(name);
      await replace(cluster, build, name);
      await cluster.untilReady();
    }
    await cluster.untilEqual();
  }
  const rest = [...MEMBERS, ...GATEWAYS].filter((name) => !half.includes(name));
  await replace(cluster, 'current', ...rest);
  await cluster.untilReady();
  await untilRaised();

  await replace(cluster, 'released', 'storage-3');
  await eventually('it refuses to start', () => cluster.member('storage-3').state === 'exited');
  expect(cluster.log('storage-3')).toContain('(DATA_DIR_OF_NEWER_VERSION)');
  await replace(cluster, 'current', 'storage-3');
  await writers.stop();
  expect(await expectEqualStates(cluster)).toMatchObject({
    featureLevel: FEATURE_LEVEL,
    keys: CLIENTS,
  });
});
