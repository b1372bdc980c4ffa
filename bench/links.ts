/**
 * Three nodes beside three etcd members on hosts that are far apart (`--round-trip-ms`), or have
 * narrow links (`--mbit`). With `--mbit`, writers of 1 MB values fill those links.
 */
import { type Cluster, PEER_PORTS, startEtcdMembers, startNodes } from './links/clusters.ts';
import { createHosts, type Network } from './links/hosts.ts';
import { type Round, runRound, SMALL_CLIENTS } from './links/round.ts';
import { Values } from './load/values.ts';
import { median, sum } from './measure/statistics.ts';
import { parseOptions, positiveInteger, UsageError } from './options.ts';
import { type Ratio, ratioOf } from './report/pair-summary.ts';
import { cell, printTable, progress, ratioCell } from './report/table.ts';
import { builtCheckout, THIS_CHECKOUT } from './systems/checkout.ts';
import { findEtcd } from './systems/etcd.ts';
import { Teardown } from './teardown.ts';

const LARGE_VALUE_BYTES = 1_000_000;

export interface LinksFigure {
  readonly name: string;
  /** The medians of the rounds: ours, then etcd's. */
  readonly medians: readonly number[];
  /** Ours / etcd's. */
  readonly ratio: Ratio;
}

export interface LinksResult extends Network {
  readonly smallMs: readonly LinksFigure[];
  readonly largeMBPerSecond: LinksFigure | undefined;
  readonly errors: readonly number[];
  readonly elections: readonly number[];
}

export async function benchLinks(args: readonly string[]): Promise<LinksResult> {
  const given = parseOptions(args, {
    'round-trip-ms': { type: 'string' },
    mbit: { type: 'string' },
    seconds: { type: 'string', default: '4' },
    rounds: { type: 'string', default: '5' },
    checkout: { type: 'string', default: THIS_CHECKOUT },
  });
  const optional = (name: 'round-trip-ms' | 'mbit') =>
    given[name] === undefined ? undefined : positiveInteger(name, given[name]);
  const network = { roundTripMs: optional('round-trip-ms') ?? 0, mbit: optional('mbit') };
  const seconds = positiveInteger('seconds', given.seconds);
  const roundCount = positiveInteger('rounds', given.rounds);
  const etcd = findEtcd();
  if (etcd === undefined) throw new UsageError('links compares with etcd: set ETCD_BIN');
  const large = network.mbit === undefined ? undefined : new Values('random', LARGE_VALUE_BYTES);
  await using teardown = new Teardown();
  const directory = teardown.temporaryDirectory();
  const checkout = builtCheckout(given.checkout, teardown.temporaryDirectory());
  const hosts = createHosts(network, PEER_PORTS, teardown);
  const clusters = [
    await startNodes(hosts, directory, checkout),
    await startEtcdMembers(hosts, directory, etcd),
  ];
  const rounds = new Map<Cluster, Round[]>(clusters.map((cluster) => [cluster, []]));
  for (const cluster of clusters) await runRound(cluster, large, seconds);
  for (let number = 1; number <= roundCount; number++) {
    progress(`round ${number} of ${roundCount}`);
    for (const cluster of clusters.reverse())
      rounds.get(cluster)?.push(await runRound(cluster, large, seconds));
  }
  const result = summarize(network, [...rounds.values()]);
  print(result);
  return result;
}

function summarize(network: Network, sides: readonly (readonly Round[])[]): LinksResult {
  const figure = (name: string, of: (round: Round) => number): LinksFigure => {
    const [ours = [], etcd = []] = sides.map((rounds) => rounds.map(of));
    return { name, medians: [median(ours), median(etcd)], ratio: ratioOf(ours, etcd) };
  };
  return {
    ...network,
    smallMs: SMALL_CLIENTS.map(({ name }, at) => figure(name, ({ smallMs }) => smallMs[at] ?? NaN)),
    largeMBPerSecond:
      network.mbit === undefined
        ? undefined
        : figure('PUT of 1 MB at a follower', (round) => round.largeMBPerSecond),
    errors: sides.map((rounds) => sum(rounds.map(({ errors }) => errors))),
    elections: sides.map((rounds) => sum(rounds.map(({ elections }) => elections))),
  };
}

function print({ smallMs, largeMBPerSecond, errors, elections }: LinksResult): void {
  const line = ({ name, medians, ratio }: LinksFigure, unit: string) => [
    `${name}, ${unit}`,
    medians.map((each) => cell(each, 1)).join(' / '),
    ratioCell(ratio),
  ];
  printTable(
    ['work', 'KVStore / etcd', 'ratio (min–max)'],
    [
      ...smallMs.map((figure) => line(figure, 'p50 ms')),
      ...(largeMBPerSecond === undefined ? [] : [line(largeMBPerSecond, 'MB a second')]),
      ['errors', errors.join(' / '), ''],
      ['elections', elections.join(' / '), ''],
    ],
  );
}
