/**
 * Divides the long suites that `ci.ts` does not list into ten shares. `npm run verify -- share-3` runs one.
 * Move suites between shares to keep their times similar.
 */
export const SHARES: readonly (readonly string[])[] = [
  ['{apps,bench,libs}/**'],
  ['test/{access,threads}/**'],
  ['test/{backups,releases}/**'],
  ['test/{chaos,faults}/**'],
  ['test/{clients,interfaces,package}/**'],
  ['test/{cluster,signals}/**'],
  ['test/{compose,deploy,etcd}/**'],
  ['test/{data,heavy,resources}/**'],
  ['test/regions/**'],
  ['test/safety/**'],
];
