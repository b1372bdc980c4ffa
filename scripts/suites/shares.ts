/** The share that CI runs. Advance it when you begin a piece of work: after 10 comes 1. */
export const CURRENT_SHARE = 1;

/**
 * Divides the long suites that `ci.ts` does not list into ten shares. `npm run verify -- share-3` runs one.
 * Move suites between shares to keep their times similar.
 */
export const SHARES: readonly (readonly string[])[] = [
  ['libs/**'],
  ['{apps,bench}/**', 'test/{access,faults,package}/**'],
  ['test/{backups,releases}/**'],
  ['test/{chaos,clients,threads}/**'],
  ['test/{data,interfaces}/**'],
  ['test/{cluster,compose}/**'],
  ['test/{deploy,etcd}/**'],
  ['test/{heavy,resources}/**'],
  ['test/{regions,safety}/**'],
  ['test/signals/**'],
];
