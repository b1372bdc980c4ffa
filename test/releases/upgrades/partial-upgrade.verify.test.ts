/** Processes of the newest release and of this build are one cluster, which says what is left while they are upgraded one by one. */
import { FEATURE_LEVEL } from '@kvstore/state-machine';
import { eventually } from '@kvstore/testing';
import { Writers } from '../../support/workloads/writers.ts';
import { NEWEST_LEVEL } from '../fixtures.ts';
import { expectEqualStates, replace, startReleased, upgradeStatus } from './mixed-cluster.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';

const directory = directoryForEachTest();

test('the feature level rises with the last process that is upgraded', async () => {
  const cluster = await startReleased(directory.path, { nodes: 1, gateways: 1 });
  await replace(cluster, 'current', 'gateway-1');
  await cluster.untilReady();
  const writers = new Writers(cluster.http);
  await replace(cluster, 'current', 'consensus-1');
  await eventually('one is left', async () => {
    const { feature_level: level, upgrade_pending: pending } = await upgradeStatus(cluster);
    expect(level).toBe(NEWEST_LEVEL);
    return pending.join() === 'storage node-1';
  });
  await replace(cluster, 'current', 'storage-1');
  await eventually(
    'the level rises',
    async () => (await upgradeStatus(cluster)).feature_level === FEATURE_LEVEL,
  );
  expect((await upgradeStatus(cluster)).upgrade_pending).toEqual([]);
  await writers.stop();
  expect(cluster.log('storage-1')).toContain(`feature level ${FEATURE_LEVEL}`);
  expect(await expectEqualStates(cluster)).toMatchObject({ featureLevel: FEATURE_LEVEL, keys: 4 });
});
