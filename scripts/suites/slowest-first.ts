/** Jest starts the largest files first. These are small and slow, and would run alone at the end. */
import { matches } from './suites.ts';

const SLOWEST = [
  'test/{sim,smoke,life,chaos,compose}/*',
  'test/e2e/{cluster,durability,interfaces-*,membership,package,second-store,sinks,spark,transfers,watches}',
  'test/releases/{stored,upgrade}-*',
  'apps/gateway/test/conformance/*',
  'libs/disk/src/conformance',
  'scripts/{layers,reference}',
];

export function slowestFirst<T>(tests: readonly T[], fileOf: (test: T) => string): T[] {
  const { slow = [], other = [] } = Object.groupBy(tests, (test) =>
    matches(fileOf(test), SLOWEST) ? 'slow' : 'other',
  );
  return [...slow, ...other];
}
