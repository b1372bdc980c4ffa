/**
 * Which command runs which test file. A suite is named by its path without `.test.ts` and without its kind, as in
 * `libs/raft/src/model`. The choice depends on these names alone: not on the commit, the clock or the machine.
 */
import { globSync } from 'node:fs';
import { join, matchesGlob } from 'node:path';
import { CI_SUITES } from './ci.ts';
import { END_TO_END, ALSO_UNITS } from './end-to-end.ts';
import { GROUPS } from './groups.ts';

export const ROOT = join(import.meta.dirname, '../..');

/** Paths from the root of the repository, sorted. */
export function testFiles(): string[] {
  return globSync('{libs,apps,clients,test,scripts,bench}/**/*.test.ts', {
    cwd: ROOT,
    exclude: ['**/node_modules', '**/dist'],
  }).sort();
}

export function matches(file: string, patterns: readonly string[]): boolean {
  const name = file.replace(/(\.verify|\.sampled)?\.test\.ts$/, '');
  return patterns.some((pattern) => matchesGlob(name, pattern));
}

/** The files of `npm test`. */
export function unitSuites(): string[] {
  return quickSuites().filter((file) => !isEndToEnd(file));
}

/** The files of `npm run test:e2e`. */
export function endToEndSuites(): string[] {
  return quickSuites().filter(isEndToEnd);
}

/** The files of `npm run verify`. */
export function longSuites(): string[] {
  return testFiles().filter((file) => /\.(verify|sampled)\.test\.ts$/.test(file));
}

/** `word` is `ci`, the name of a group, or a part of a path. */
export function longSuitesNamed(word: string): string[] {
  const patterns = word === 'ci' ? CI_SUITES : GROUPS.get(word);
  return longSuites().filter((file) => (patterns ? matches(file, patterns) : file.includes(word)));
}

function quickSuites(): string[] {
  return testFiles().filter((file) => !file.endsWith('.verify.test.ts'));
}

function isEndToEnd(file: string): boolean {
  return matches(file, END_TO_END) && !matches(file, ALSO_UNITS);
}
