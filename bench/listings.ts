/**
 * Listings in every protocol, and reads of data at rest, beside etcd. With `--publish`, it replaces
 * their figures in docs/internals/benchmarks.md and the README.
 */
import { parseOptions, UsageError } from './options.ts';
import { benchAtRest, benchPeers } from './peers.ts';
import { writeListingPages } from './report/listing-pages.ts';
import { describeCommit, type Run } from './report/pages.ts';
import { findEtcd } from './systems/etcd.ts';

const CLUSTERS = [
  ['nodes', 'rest-range,graphql-range,grpc-range'],
  ['services', 'rest-range'],
] as const;
const ROUNDS = '--rounds 5 --seconds 2 --warm-up 5';

export async function benchListings(args: readonly string[]): Promise<unknown> {
  const given = parseOptions(args, { publish: { type: 'boolean', default: false } });
  if (findEtcd() === undefined) throw new UsageError('listings compares with etcd: set ETCD_BIN');
  const commit = describeCommit();
  const runs: Run[] = [];
  for (const [layout, only] of CLUSTERS) {
    const line = `--layout ${layout} --values json:2000 --only ${only} --no-counts ${ROUNDS}`;
    await benchPeers(line.split(' '), (run) => runs.push(run));
  }
  const atRest = await benchAtRest(`--at-rest 1000 ${ROUNDS}`.split(' '));
  const figures = { commit, runs, atRest };
  if (given.publish) writeListingPages(figures);
  return figures;
}
