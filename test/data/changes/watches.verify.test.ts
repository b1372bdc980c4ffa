/** A thousand watchers of their own keys and ten of all, while the processes that serve them are killed in turn. */
import { KvClient } from '@kvstore/client';
import { IS_CI } from '@kvstore/testing';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { Writers } from '../../support/workloads/writers.ts';
import { Cluster, eachLayout } from '../../support/cluster.ts';
import { closeLeftoverWatchers, Watchers } from '../../support/workloads/watchers.ts';

const KILLS = IS_CI ? 3 : 12;
const WRITES_BETWEEN = 500;

afterEach(closeLeftoverWatchers);
const directory = directoryForEachTest();

test.each(eachLayout({ inCi: 'services' }))(
  `%s: every watcher receives exactly the history, through ${KILLS} kills`,
  async (layout) => {
    const args = ['--no-restart'];
    const cluster = await Cluster.start({ dataDir: directory.path, layout, args });
    const prefixes = Array.from({ length: 1_000 }, (_, i) => `p${i}/`);
    const watchers = new Watchers(cluster);
    await watchers.add('grpc', [...prefixes, ...Array.from({ length: 10 }, () => '')]);
    for (const protocol of ['sse', 'websocket', 'graphql'] as const) {
      await watchers.add(protocol, [...prefixes.slice(0, 49), '']);
    }
    const writers = new Writers(cluster.http, { count: 16, prefixes, deletes: true, pauseMs: 0 });
    for (let kill = 0; kill < KILLS; kill++) {
      const victims = [
        `gateway-${1 + (kill % 2)}`,
        `storage-${1 + (kill % 3)}`,
        await cluster.leader(),
      ];
      const victim = cluster.processWith(victims[kill % victims.length] as string);
      await writers.more(WRITES_BETWEEN);
      await cluster.kill(victim);
      await writers.more(WRITES_BETWEEN);
      await cluster.startAgain(victim);
      await cluster.untilReady();
    }
    await writers.stop();
    await watchers.stop((await new KvClient(cluster.http).put('last', 'x')).revision);
    expect(watchers.reconnects).toBeGreaterThan(KILLS);
  },
);
