/**
 * Runs the workloads of `peers` against our etcd port, our own API and etcd. Uses three clusters of
 * three members, and loads one at a time.
 */
import { parseOptions, profileDirectory, UsageError } from './options.ts';
import { PAIR_OPTIONS, readPairOptions, variablesOf } from './pair-options.ts';
import { runPairs } from './pairs.ts';
import { startPeer } from './peers.ts';
import { pairsReport } from './report/pairs-report.ts';
import { etcdDialect } from './systems/etcd-dialect.ts';
import { startKvstoreCluster } from './systems/kvstore-cluster.ts';
import type { System } from './systems/system.ts';
import { Teardown } from './teardown.ts';

export async function benchEtcdPort(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, {
    ...PAIR_OPTIONS,
    'no-etcd': { type: 'boolean', default: false },
    'cpu-prof': { type: 'string' },
  });
  const chosen = readPairOptions(given);
  if (chosen.tls) throw new UsageError('etcd-port does not measure TLS: leave out --tls');
  const works = chosen.works.filter(
    ({ protocol }) => given.only !== undefined || protocol === 'grpc',
  );
  const options = { ...chosen, works };
  const { layout, atFollower } = options;
  const variables = variablesOf('env', given.env);
  const teardown = new Teardown();
  try {
    const directory = teardown.temporaryDirectory();
    const [withPort, own, peer] = await Promise.all([
      startKvstoreCluster(teardown.temporaryDirectory(), teardown, {
        layout,
        atFollower,
        variables: { ...variables, KVSTORE_ETCD_PORT: '0' },
        cpuProfiles: profileDirectory(given['cpu-prof']),
      }),
      startKvstoreCluster(directory, teardown, { layout, atFollower, variables }),
      startPeer(!given['no-etcd'], directory, teardown, undefined),
    ]);
    const skipped = typeof peer === 'string' ? [peer] : [];
    const systems = [atEtcdPort(withPort), own, ...(typeof peer === 'string' ? [] : [peer])];
    const runs = await runPairs(systems, options, directory, teardown);
    const report = { benchmark: 'etcd-port', options, directory, skipped };
    return runs
      .slice(1)
      .map((other) => pairsReport({ ...report, runs: [...runs.slice(0, 1), other] }));
  } finally {
    await teardown.run();
  }
}

function atEtcdPort(cluster: System): System {
  return {
    ...cluster,
    name: 'etcd-port',
    title: `The etcd port of ${cluster.title}`,
    dialect: { ...etcdDialect, answers: cluster.dialect.answers },
    async endpoints() {
      const { etcd = '' } = await cluster.endpoints();
      return { http: etcd, grpc: new URL(etcd).host };
    },
  };
}
