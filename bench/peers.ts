/**
 * Compares our three nodes with three etcd members, on one machine in one run: REST, gRPC unary,
 * and one client alone. Both run all the time and one is loaded at a time. A peer that is absent is
 * reported as skipped.
 */
import type { CertificateFiles } from '../libs/platform/tls/src/authority/index.ts';
import { parseOptions, profileDirectory, UsageError } from './options.ts';
import { PAIR_OPTIONS, readPairOptions, variablesOf } from './pair-options.ts';
import { runPairs } from './pairs.ts';
import { originOf, type Run, writePages } from './report/pages.ts';
import { pairsReport } from './report/pairs-report.ts';
import { warn } from './report/table.ts';
import { findEtcd, startEtcd } from './systems/etcd.ts';
import { makeCertificate } from './systems/security.ts';
import { startKvstoreCluster } from './systems/kvstore-cluster.ts';
import type { System } from './systems/system.ts';
import { Teardown } from './teardown.ts';

const OPTIONS = {
  ...PAIR_OPTIONS,
  'no-etcd': { type: 'boolean', default: false },
  'cpu-prof': { type: 'string' },
  write: { type: 'boolean', default: false },
} as const;

export async function benchPeers(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, OPTIONS);
  if (given.write && (given['no-etcd'] || findEtcd() === undefined)) {
    throw new UsageError('--write compares with etcd: set ETCD_BIN, and leave out --no-etcd');
  }
  const origin = given.write ? originOf(args) : undefined;
  const figures: Run[] = [];
  const reports = [];
  for (const layout of given.layout === 'both' ? ['nodes', 'services'] : [given.layout]) {
    reports.push(await measureLayout({ ...given, layout }, (run) => figures.push(run)));
  }
  if (origin !== undefined) writePages(figures, origin);
  return reports.length === 1 ? reports[0] : reports;
}

async function measureLayout(
  given: ReturnType<typeof parseOptions<typeof OPTIONS>>,
  onFigures: (figures: Run) => void,
): Promise<unknown> {
  const options = readPairOptions(given);
  const variables = variablesOf('env', given.env);
  const cpuProfiles = profileDirectory(given['cpu-prof']);
  const teardown = new Teardown();
  try {
    const directory = teardown.temporaryDirectory();
    const certificate = options.tls ? makeCertificate(directory) : undefined;
    const { layout, atFollower } = options;
    const own = { cpuProfiles, certificate, layout, atFollower, variables };
    const [ours, peer] = await Promise.all([
      startKvstoreCluster(directory, teardown, own),
      startPeer(!given['no-etcd'], directory, teardown, certificate),
    ]);
    const systems = typeof peer === 'string' ? [ours] : [ours, peer];
    const runs = await runPairs(systems, options, directory, teardown);
    const skipped = typeof peer === 'string' ? [peer] : [];
    return pairsReport({ benchmark: 'peers', runs, options, directory, skipped, onFigures });
  } finally {
    await teardown.run();
  }
}

/** Returns the running peer, or the reason why it is skipped. */
export async function startPeer(
  withEtcd: boolean,
  directory: string,
  teardown: Teardown,
  certificate: CertificateFiles | undefined,
): Promise<System | string> {
  const binary = withEtcd ? findEtcd() : undefined;
  if (binary !== undefined) return startEtcd(binary, directory, teardown, certificate);
  const skipped = withEtcd
    ? 'etcd SKIPPED: neither ETCD_BIN nor PATH has one that runs (apt-get install etcd-server)'
    : 'etcd SKIPPED: --no-etcd';
  warn(`${skipped}; there are no ratios`);
  return skipped;
}
