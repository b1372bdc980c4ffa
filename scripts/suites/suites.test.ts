import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { CI_SELECTIONS, COVERED_IN_CI } from './ci.ts';
import { ALSO_UNITS, END_TO_END } from './end-to-end.ts';
import { CURRENT_SHARE, SHARES } from './shares.ts';
import {
  endToEndSuites,
  groups,
  longSuites,
  longSuitesNamed,
  matches,
  ROOT,
  SHARE_NAMES,
  testFiles,
  unitSuites,
} from './suites.ts';

const files = testFiles();
const long = longSuites();
const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');

function verify(...args: readonly string[]) {
  return spawnSync(process.execPath, [join(import.meta.dirname, 'verify.ts'), ...args], {
    encoding: 'utf8',
  });
}

/** `a/{b,c}` becomes `a/b` and `a/c`. */
function alternatives(pattern: string): string[] {
  const [braces, inner = ''] = /\{([^}]*)\}/.exec(pattern) ?? [];
  if (braces === undefined) return [pattern];
  return inner.split(',').flatMap((each) => alternatives(pattern.replace(braces, each)));
}

test('every test file is run by npm test, by test:e2e or by verify alone', () => {
  const onlyLong = long.filter((file) => file.includes('.verify.'));
  expect([...unitSuites(false), ...endToEndSuites(false), ...onlyLong].sort()).toEqual(files);
});

test('CI runs every quick suite once: as a sample, or whole', () => {
  const inCi = [
    ...unitSuites(true),
    ...endToEndSuites(true),
    ...['ci', 'ci-share'].flatMap(longSuitesNamed),
  ];
  const isQuick = (file: string) => !file.includes('.verify.') && !matches(file, COVERED_IN_CI);
  expect(inCi.filter(isQuick).sort()).toEqual(files.filter(isQuick));
});

test('a quick suite that CI leaves out is also a long one, so that its group runs it', () => {
  const leftOut = files.filter((file) => matches(file, COVERED_IN_CI));
  expect(leftOut).toHaveLength(COVERED_IN_CI.length);
  expect(leftOut.filter((file) => !long.includes(file))).toEqual([]);
});

test('CI runs a suite in one layout, and covers both', () => {
  expect(long.filter((file) => read(file).includes('each(EACH_LAYOUT)'))).toEqual([]);
  const chosen = longSuitesNamed('ci').flatMap(
    (file) => /inCi: '(\w+)'/.exec(read(file))?.[1] ?? [],
  );
  expect(new Set(chosen)).toEqual(new Set(['nodes', 'services']));
});

test('the workflow has a job for every part of .ci/run', () => {
  const parts = /set -- (.+)/.exec(read('.ci/run'))?.[1]?.split(' ');
  const { jobs } = parse(read('.github/workflows/ci.yml'));
  const compose = /verify -- ([\w-]+)/.exec(JSON.stringify(jobs.compose))?.[1];
  expect([...jobs.parts.strategy.matrix.part, compose]).toEqual(parts);
});

test('a group is a folder, even if its name is a part of other paths', () => {
  const within = (folder: string) => long.filter((file) => file.startsWith(folder));
  expect(longSuitesNamed('cluster')).toEqual(within('test/cluster/'));
  expect(longSuitesNamed('libs')).toEqual(within('libs/'));
});

test('a suite that is renamed does not drop out of a list unnoticed', () => {
  const unused = (patterns: readonly string[], among: readonly string[]) =>
    patterns.flatMap(alternatives).filter((each) => !among.some((file) => matches(file, [each])));
  expect(unused([...CI_SELECTIONS.values(), ...SHARES].flat(), long)).toEqual([]);
  expect(unused([...END_TO_END, ...ALSO_UNITS], files)).toEqual([]);
});

test('every long suite is in a selection of CI, or in exactly one share', () => {
  const named = [...CI_SELECTIONS.keys(), ...SHARE_NAMES].flatMap(longSuitesNamed);
  expect(named.sort()).toEqual(long);
});

test('the current share is one of the ten', () => {
  expect(SHARES).toHaveLength(10);
  expect(SHARE_NAMES).toContain(`share-${CURRENT_SHARE}`);
});

test('the nightly workflow runs all groups', () => {
  const nightly: unknown = parse(read('.github/workflows/nightly.yml'));
  expect(nightly).toHaveProperty('jobs.verify.strategy.matrix.group', groups());
});

test('a file with long cases has a name by which the long run finds it', () => {
  const sampling =
    /import \{[^}]*\b(longTest|amount|some|someInCi)\b[^}]*\} from '@kvstore\/testing'/;
  expect(files.filter((file) => !long.includes(file) && sampling.test(read(file)))).toEqual([]);
});

test('verify takes groups and paths, and refuses a name that selects nothing', () => {
  const { stdout } = verify('--list', 'etcd', 'sim/sim', 'etcd-pipeline');
  expect(stdout.trim().split('\n')).toEqual([
    ...longSuitesNamed('etcd'),
    'test/sim/sim.sampled.test.ts',
  ]);
  expect(verify('--list', 'etcd', 'saftey')).toMatchObject({
    status: 2,
    stderr: expect.stringMatching(/"saftey" names no group.*safety/s),
  });
  expect(verify('--list', '-i', 'etcd').status).toBe(2);
});
