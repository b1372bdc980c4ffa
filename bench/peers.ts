/**
 * Our three nodes beside three etcd members, on one machine in one run: REST, gRPC unary, and one
 * client alone. Both run all the time and one is loaded at a time. A peer that is absent is skipped by
 * name.
 */
import type { Layout } from '../apps/supervisor/src/cli/arguments.ts';
import type { CertificateFiles } from '../libs/tls/src/authority/index.ts';
import { requireTools } from './load/tool.ts';
import { toolsOf, WORK_GROUPS, works } from './load/works.ts';
import {
  layoutOption,
  parseOptions,
  positiveInteger,
  profileDirectory,
  UsageError,
} from './options.ts';
import { type PairsOptions, runPairs } from './pairs.ts';
import { originOf } from './report/pages.ts';
import { peersReport } from './report/peers-report.ts';
import { warn } from './report/table.ts';
import { findEtcd, startEtcd } from './systems/etcd.ts';
import { makeCertificate } from './systems/security.ts';
import { startKvstoreCluster } from './systems/kvstore-cluster.ts';
import type { System } from './systems/system.ts';
import { Teardown } from './teardown.ts';

interface Options extends PairsOptions {
  readonly etcd: boolean;
  readonly cpuProfiles: string | undefined;
  /** Both have TLS, and ask for a user. */
  readonly tls: boolean;
  readonly layout: Layout;
  /** Our clients ask a gateway beside a follower. */
  readonly atFollower: boolean;
  /** Further options of our processes. */
  readonly variables: Readonly<Record<string, string>>;
  /** The figures replace those in docs/benchmarks.md and the README. */
  readonly write: boolean;
}

export async function benchPeers(args: readonly string[]): Promise<unknown> {
  const options = readOptions(args);
  requireTools(toolsOf(options.works));
  const origin = options.write ? originOf(args) : undefined;
  const teardown = new Teardown();
  try {
    const directory = teardown.temporaryDirectory();
    const certificate = options.tls ? makeCertificate(directory) : undefined;
    const { cpuProfiles, layout, atFollower, variables } = options;
    const own = { cpuProfiles, certificate, layout, atFollower, variables };
    const ours = await startKvstoreCluster(directory, teardown, own);
    const peer = await startPeer(options, directory, teardown, certificate);
    const systems = typeof peer === 'string' ? [ours] : [ours, peer];
    const runs = await runPairs(systems, options, directory, teardown);
    const skipped = typeof peer === 'string' ? [peer] : [];
    return peersReport({ runs, options, directory, skipped, origin });
  } finally {
    await teardown.run();
  }
}

function readOptions(args: readonly string[]): Options {
  const given = parseOptions(args, {
    seconds: { type: 'string', default: '8' },
    rounds: { type: 'string', default: '3' },
    // Why so long: a process that is woken 350 times a second has its hot functions compiled late.
    'warm-up': { type: 'string', default: '15' },
    only: { type: 'string', multiple: true, default: [] },
    'no-etcd': { type: 'boolean', default: false },
    'cpu-prof': { type: 'string' },
    tls: { type: 'boolean', default: false },
    layout: { type: 'string', default: 'services' },
    follower: { type: 'boolean', default: false },
    env: { type: 'string', multiple: true, default: [] },
    write: { type: 'boolean', default: false },
  });
  if (given.write && (given['no-etcd'] || findEtcd() === undefined)) {
    throw new UsageError('--write compares with etcd: set ETCD_BIN, and leave out --no-etcd');
  }
  const only = given.only.flatMap((names) => names.split(','));
  const known = new Set([...WORK_GROUPS, ...works.map(({ name }) => name)]);
  const unknown = only.find((name) => !known.has(name));
  if (unknown !== undefined) {
    throw new UsageError(`--only takes ${[...known].join(', ')}, not "${unknown}"`);
  }
  return {
    seconds: positiveInteger('seconds', given.seconds),
    rounds: positiveInteger('rounds', given.rounds),
    warmUpSeconds: positiveInteger('warm-up', given['warm-up']),
    works: works.filter(
      ({ name, group }) => only.length === 0 || only.includes(name) || only.includes(group),
    ),
    etcd: !given['no-etcd'],
    cpuProfiles: profileDirectory(given['cpu-prof']),
    tls: given.tls,
    layout: layoutOption(given.layout),
    atFollower: given.follower,
    variables: Object.fromEntries(given.env.map(variableOf)),
    write: given.write,
  };
}

function variableOf(text: string): readonly [string, string] {
  const [, name, value = ''] = /^(\w+)=(.*)$/s.exec(text) ?? [];
  if (name === undefined) throw new UsageError(`--env takes NAME=VALUE, not "${text}"`);
  return [name, value];
}

/** The system, or why there is none. */
async function startPeer(
  options: Options,
  directory: string,
  teardown: Teardown,
  certificate: CertificateFiles | undefined,
): Promise<System | string> {
  const binary = options.etcd ? findEtcd() : undefined;
  if (binary !== undefined) return startEtcd(binary, directory, teardown, certificate);
  const skipped = options.etcd
    ? 'etcd SKIPPED: neither ETCD_BIN nor PATH has one that runs (apt-get install etcd-server)'
    : 'etcd SKIPPED: --no-etcd';
  warn(`${skipped}; there are no ratios`);
  return skipped;
}
