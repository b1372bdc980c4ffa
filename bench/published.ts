/**
 * The run behind the first tables of docs/internals/benchmarks.md and the README, which it replaces. It
 * takes about half an hour, and needs root for the networks. `--short` has only the README's rows and one network.
 */
import { benchLinks, type LinksResult } from './links.ts';
import { parseOptions, UsageError } from './options.ts';
import { benchPeers } from './peers.ts';
import { describeCommit, type Run, writePages } from './report/pages.ts';
import { findEtcd } from './systems/etcd.ts';

const PUTS = 'rest-put,grpc-put,graphql-put';
const GETS = 'rest-get,graphql-get,rest-get-1,graphql-get-1';
/** The first of these, and of `NETWORKS`, is the run with `--short`. */
const CLUSTERS = [
  ['services', 'json:2000', `${GETS},rest-put,graphql-put,rest-put-1,graphql-put-1,mixed`],
  ['services', 'json:16000', 'rest-put'],
  ['nodes', 'json:128', 'rest-put,rest-get,rest-put-1'],
  ['nodes', 'json:2000', `${PUTS},rest-get,mixed`],
  ['nodes', 'random:2000', PUTS],
  ['nodes', 'json:16000', `${PUTS},mixed`],
  ['nodes', 'random:16000', PUTS],
] as const;
const ROUNDS = '--rounds 5 --seconds 2 --warm-up 5 --no-counts';
const NETWORKS = [
  '--round-trip-ms 40 --seconds 2',
  '--round-trip-ms 160 --seconds 3',
  '--mbit 100 --seconds 6',
];

export async function benchPublished(args: readonly string[]): Promise<unknown> {
  const { short } = parseOptions(args, { short: { type: 'boolean', default: false } });
  const count = short ? 1 : undefined;
  if (findEtcd() === undefined) throw new UsageError('published compares with etcd: set ETCD_BIN');
  const commit = describeCommit();
  const networks: LinksResult[] = [];
  for (const network of NETWORKS.slice(0, count))
    networks.push(await benchLinks(network.split(' ')));
  const runs: Run[] = [];
  for (const [layout, values, only] of CLUSTERS.slice(0, count)) {
    const line = `--layout ${layout} --values ${values} --only ${only} ${ROUNDS}`;
    await benchPeers(line.split(' '), (run) => runs.push(run));
  }
  const figures = { commit, runs, networks };
  writePages(figures);
  return figures;
}
