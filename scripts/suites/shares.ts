/** The share that CI runs. Advance it when you begin a piece of work: after 10 comes 1. */
export const CURRENT_SHARE = 1;

/**
 * Divides the long suites that `ci.ts` does not list into ten shares. `npm run verify -- share-3` runs one.
 * Move suites between shares to keep their times similar. Those of Compose are spread, because they run one at a time.
 */
export const SHARES: readonly (readonly string[])[] = [
  ['libs/{backup,consensus,features,gateway,messaging,model}/**'],
  ['libs/{storage,testing}/**', 'test/signals/**'],
  ['test/{backups,releases}/**'],
  ['test/{chaos,clients,threads}/**'],
  ['test/{data,interfaces}/**'],
  ['test/cluster/**', 'test/compose/{image,manual,repairs}'],
  ['test/{deploy,etcd}/**', 'test/compose/upgrades'],
  ['test/{heavy,resources}/**', 'test/compose/settings'],
  ['test/{regions,safety}/**'],
  ['{apps,bench}/**', 'test/{access,faults,package}/**'],
];
