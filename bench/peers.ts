/**
 * Compares our three nodes with three etcd members, on one machine in one run: REST, gRPC unary,
 * and one client alone. Both run all the time and one is loaded at a time. A peer that is absent is
 * reported as skipped. With `--at-rest MB`, it reads that much data from single nodes instead.
 */
import type { CertificateFiles } from '../libs/platform/tls/src/authority/index.ts';
import { measureAtRest } from './at-rest.ts';
import type { Values } from './load/values.ts';
import { parseOptions, positiveInteger, profileDirectory } from './options.ts';
import { PAIR_OPTIONS, readPairOptions, variablesOf } from './pair-options.ts';
import { runPairs } from './pairs.ts';
import type { Run } from './report/pages.ts';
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
} as const;
const AT_REST_OPTIONS = {
  'at-rest': { type: 'string', default: '' },
  seconds: PAIR_OPTIONS.seconds,
  rounds: PAIR_OPTIONS.rounds,
  'warm-up': PAIR_OPTIONS['warm-up'],
  'cpu-prof': OPTIONS['cpu-prof'],
} as const;

export async function benchPeers(
  args: readonly string[],
  onFigures?: (figures: Run) => void,
): Promise<unknown> {
  if (args.some((word) => word.startsWith('--at-rest'))) return benchAtRest(args);
  const given = parseOptions(args, OPTIONS);
  const reports = [];
  for (const layout of given.layout === 'both' ? ['nodes', 'services'] : [given.layout]) {
    reports.push(await measureLayout({ ...given, layout }, onFigures));
  }
  return reports.length === 1 ? reports[0] : reports;
}

export function benchAtRest(args: readonly string[]): ReturnType<typeof measureAtRest> {
  const given = parseOptions(args, AT_REST_OPTIONS);
  return measureAtRest({
    megabytes: positiveInteger('at-rest', given['at-rest'], 5),
    seconds: positiveInteger('seconds', given.seconds),
    rounds: positiveInteger('rounds', given.rounds),
    warmUpSeconds: positiveInteger('warm-up', given['warm-up']),
    cpuProfiles: profileDirectory(given['cpu-prof']),
  });
}

async function measureLayout(
  given: ReturnType<typeof parseOptions<typeof OPTIONS>>,
  onFigures: ((figures: Run) => void) | undefined,
): Promise<unknown> {
  const options = readPairOptions(given);
  const variables = variablesOf('env', given.env);
  const cpuProfiles = profileDirectory(given['cpu-prof']);
  await using teardown = new Teardown();
  const directory = teardown.temporaryDirectory();
  const certificate = options.tls ? makeCertificate(directory) : undefined;
  const { layout, atFollower, values } = options;
  const own = { cpuProfiles, certificate, layout, atFollower, variables, values };
  const [ours, peer] = await Promise.all([
    startKvstoreCluster(directory, teardown, own),
    startPeer(!given['no-etcd'], directory, teardown, certificate, values),
  ]);
  const systems = typeof peer === 'string' ? [ours] : [ours, peer];
  const runs = await runPairs(systems, options, directory, teardown);
  const skipped = typeof peer === 'string' ? [peer] : [];
  return pairsReport({ benchmark: 'peers', runs, options, directory, skipped, onFigures });
}

/** Returns the running peer, or the reason why it is skipped. */
export async function startPeer(
  withEtcd: boolean,
  directory: string,
  teardown: Teardown,
  certificate: CertificateFiles | undefined,
  values?: Values,
): Promise<System | string> {
  const binary = withEtcd ? findEtcd() : undefined;
  if (binary !== undefined) return startEtcd(binary, directory, teardown, certificate, values);
  const skipped = withEtcd
    ? 'etcd SKIPPED: neither ETCD_BIN nor PATH has one that runs (apt-get install etcd-server)'
    : 'etcd SKIPPED: --no-etcd';
  warn(`${skipped}; there are no ratios`);
  return skipped;
}
