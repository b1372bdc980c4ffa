/**
 * Decides which command runs which test file. A suite is named by its path without `.test.ts` and
 * without its kind, as in `libs/consensus/raft/src/model`. The choice depends on these names alone: not on
 * the commit, the clock or the machine.
 */
import { globSync } from 'node:fs';
import { join, matchesGlob } from 'node:path';
import { CI_SELECTIONS, COVERED_IN_CI } from './ci.ts';
import { END_TO_END, ALSO_UNITS } from './end-to-end.ts';
import { CURRENT_SHARE, SHARES } from './shares.ts';

export const ROOT = join(import.meta.dirname, '../..');
const IS_CI = process.env['KV_CI'] === '1';

let found: readonly string[] | undefined;

/** Paths from the root of the repository, sorted. */
export function testFiles(): readonly string[] {
  found ??= globSync('{libs,apps,clients,test,scripts,bench}/**/*.test.ts', {
    cwd: ROOT,
    exclude: ['**/node_modules', '**/dist'],
  }).sort();
  return found;
}

export function matches(file: string, patterns: readonly string[]): boolean {
  const name = file.replace(/(\.verify|\.sampled)?\.test\.ts$/, '');
  return patterns.some((pattern) => matchesGlob(name, pattern));
}

/** The files of `npm test`. */
export function unitSuites(isCi = IS_CI): string[] {
  return quickSuites(isCi).filter((file) => !isEndToEnd(file));
}

/** The files of `npm run test:e2e`. */
export function endToEndSuites(isCi = IS_CI): string[] {
  return quickSuites(isCi).filter(isEndToEnd);
}

/** The files of `npm run verify`. */
export function longSuites(): string[] {
  return testFiles().filter((file) => /\.(verify|sampled)\.test\.ts$/.test(file));
}

/** The groups of `npm run verify`, sorted. */
export function groups(): string[] {
  return [...new Set(longSuites().map(groupOf))].sort();
}

/** The group of a suite is its folder in `test/`, or else its top folder, such as `libs`. */
function groupOf(file: string): string {
  return file.replace(/^test\//, '').replace(/\/.*/, '');
}

/** The names of the shares in `npm run verify`. */
export const SHARE_NAMES = SHARES.map((_, n) => `share-${n + 1}`);

/** `word` is a selection of CI, a share, the name of a group, or a part of a path. */
export function longSuitesNamed(word: string): string[] {
  if (word === 'ci-share') return longSuitesNamed(`share-${CURRENT_SHARE}`);
  const suites = longSuites();
  const selection = CI_SELECTIONS.get(word);
  if (selection !== undefined) return suites.filter((file) => matches(file, selection));
  const share = SHARES[SHARE_NAMES.indexOf(word)];
  const core = [...CI_SELECTIONS.values()].flat();
  if (share !== undefined)
    return suites.filter((file) => matches(file, share) && !matches(file, core));
  const group = suites.filter((file) => groupOf(file) === word);
  return group.length > 0 ? group : suites.filter((file) => file.includes(word));
}

/** A suite that CI runs whole does not also run there as a sample. */
function quickSuites(isCi: boolean): string[] {
  const quick = testFiles().filter((file) => !file.endsWith('.verify.test.ts'));
  if (!isCi) return quick;
  const whole = ['ci', 'ci-share'].flatMap(longSuitesNamed);
  return quick.filter((file) => !whole.includes(file) && !matches(file, COVERED_IN_CI));
}

function isEndToEnd(file: string): boolean {
  return matches(file, END_TO_END) && !matches(file, ALSO_UNITS);
}
