/** Processes of the newest release and of this build are one cluster: upgraded one by one, and rolled back. */
import { FEATURE_LEVEL } from '@kvstore/state-machine';
import { eventually } from '@kvstore/testing';
import { Writers } from '../../support/workloads/writers.ts';
import { NEWEST_LEVEL } from '../fixtures.ts';
import { MixedCluster } from './mixed-cluster.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';

const directory = directoryForEachTest();

test('a partly upgraded cluster is rolled back without losing a write', async () => {
  const mixed = await MixedCluster.start(directory.path);
  const { cluster } = mixed;
  const writers = new Writers(cluster.http);
  const some = ['storage-1', 'consensus-1', 'gateway-1'];
  await mixed.replace('current', ...some);
  await cluster.untilReady();
  await eventually('it says what is left', async () => {
    const { feature_level: level, upgrade_pending: pending } = await mixed.upgrade();
    expect(level).toBe(NEWEST_LEVEL);
    return pending.includes('gateway gateway-2') && pending.includes('storage node-3');
  });
  await mixed.replace('released', ...some);
  await cluster.untilReady();
  await writers.stop();
  cluster.expectNothingForbidden();
  expect(await mixed.expectEqualStates()).toMatchObject({ featureLevel: NEWEST_LEVEL, keys: 4 });
});

test('the feature level rises with the last process that is upgraded', async () => {
  const mixed = await MixedCluster.start(directory.path, { nodes: 1, gateways: 1 });
  const { cluster } = mixed;
  await mixed.replace('current', 'gateway-1');
  await cluster.untilReady();
  const writers = new Writers(cluster.http);
  await mixed.replace('current', 'consensus-1');
  await eventually('one is left', async () => {
    const { feature_level: level, upgrade_pending: pending } = await mixed.upgrade();
    expect(level).toBe(NEWEST_LEVEL);
    return pending.join() === 'storage node-1';
  });
  await mixed.replace('current', 'storage-1');
  await eventually(
    'the level rises',
    async () => (await mixed.upgrade()).feature_level === FEATURE_LEVEL,
  );
  expect((await mixed.upgrade()).upgrade_pending).toEqual([]);
  await writers.stop();
  expect(cluster.log('storage-1')).toContain(`feature level ${FEATURE_LEVEL}`);
  expect(await mixed.expectEqualStates()).toMatchObject({ featureLevel: FEATURE_LEVEL, keys: 4 });
});
