/**
 * Orders test files slowest first. By default Jest starts the largest files first, so a small but
 * slow one would run alone at the end.
 */
import { matches } from './suites.ts';

/** The slowest come first. Suites of one line keep Jest's order. */
const SLOWEST = [
  'test/releases/stored-data',
  'test/chaos/model/model',
  'test/sim/*',
  'test/{safety/full-store/{own-work,index-build,copies},signals/table-*,cluster/founding/founding,chaos/model/mutants/gate}',
  'test/{deploy/helm,deploy/*operator*,resources/**,regions/failover/*}',
  'test/{package/package,backups/restore,data/changes/watches}',
  'test/{backups/backup-damage,access/encryption/encryption,interfaces/interfaces-*,cluster/members/second-store}',
  'test/{smoke,backups/life,chaos,compose}/*',
  'test/heavy/*',
  'test/releases/{stored,upgrades/upgrade}-*',
  'test/{cluster/cluster,safety/durability,cluster/members/membership,data/changes/sinks,data/spark,signals/lost-key-file}',
  'apps/gateway/test/conformance/*',
  'libs/consensus/disk/src/conformance',
  'scripts/{layers,reference}',
];

export function slowestFirst<T>(tests: readonly T[], fileOf: (test: T) => string): T[] {
  return tests
    .map((test) => ({ test, rank: rankOf(fileOf(test)) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ test }) => test);
}

function rankOf(file: string): number {
  const rank = SLOWEST.findIndex((pattern) => matches(file, [pattern]));
  return rank === -1 ? SLOWEST.length : rank;
}
