/**
 * The long suites that CI runs on every commit, chosen by risk: what could lose or expose data, and what every user
 * meets. A `*.sampled.test.ts` that is listed runs all its tests, and one that is not listed runs its sample.
 */
export const CI_SUITES = [
  // Data safety.
  'test/sim/sim',
  'libs/consensus/raft/src/cluster',
  'libs/storage/sqlite/src/snapshot',
  'test/safety/in-process/forced-faults',
  'test/safety/{disk-full,durability,older-copy}',
  'test/safety/full-store/full-store',
  'test/chaos/short',
  'test/chaos/model/model',
  // Heavy requests on a capped node.
  'test/heavy/factors',
  // Members, backups and recovery.
  'test/cluster/members/{membership,second-store}',
  'test/backups/{backup-damage,recover,restore}',
  // Access and encryption.
  'test/access/{access,open-gateway,protection}',
  'test/access/encryption/encryption',
  // The stored data of every release, and an upgrade from the newest one.
  'test/releases/stored-*',
  'test/releases/upgrades/upgrade-from-newest',
  // The package, and every protocol.
  'test/package/package',
  'test/interfaces/interfaces-of-nodes',
];

/** Quick suites that CI leaves out, because a suite above proves the same property. */
export const COVERED_IN_CI = [
  // Covered by interfaces-of-nodes.
  'test/interfaces/interfaces-of-one-node',
  // Covered by chaos/short and the model.
  'test/cluster/nodes-layout',
  // Covered by second-store and membership.
  'test/cluster/founding/founding',
  // Covered by restore and stored-data.
  'test/backups/backups',
];

/** Suites that need a Docker engine. The workflow runs them in a separate job. */
export const CI_COMPOSE_SUITES = ['test/compose/compose'];

/** The selections of CI, by their names in `npm run verify`. */
export const CI_SELECTIONS: ReadonlyMap<string, readonly string[]> = new Map([
  ['ci', CI_SUITES],
  ['ci-compose', CI_COMPOSE_SUITES],
]);
