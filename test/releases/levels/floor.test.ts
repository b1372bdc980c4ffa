/** Code outside apply knows no feature level up to the floor. When the floor rises, this test lists what is dead. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LEVEL_FLOOR } from '@kvstore/state-machine';
import { root } from '../../support/member.ts';

type Sources = ReadonlyMap<string, string>;

const APPLY = /^libs\/(model\/state-machine|features\/src\/[^/]+\/apply)\//;
/** It marks the data directory with its format, for whichever release opens it. */
const READERS_OF_OLD_DATA = ['apps/storage/src/open-replica.ts FIRST_RELEASE_LEVEL'];

function oldLevelsOutsideApply(sources: Sources): string[] {
  const declared = [...sources.values()].flatMap((text) => [
    ...text.matchAll(/const (\w+_LEVEL) = (\d+);/g),
  ]);
  const old = declared.filter(([, , level]) => Number(level) > 0 && Number(level) <= LEVEL_FLOOR);
  const names = old.map(([, name]) => name).join('|');
  const use = new RegExp(`\\b(${names})\\b|\\bfeature_?[lL]evel [<>=!]+ \\d+`, 'g');
  return [...sources]
    .filter(([path]) => !APPLY.test(path))
    .flatMap(([path, text]) => [...new Set(text.match(use))].map((found) => `${path} ${found}`));
}

test('no source outside apply names a level up to the floor', () => {
  const paths = globSync('{apps,libs}/**/src/**/*.{ts,tsx}', {
    cwd: root,
    exclude: ['**/node_modules', '**/dist', '**/*.test*', 'libs/testing', 'libs/storage/lsm'],
  });
  const sources = new Map(paths.map((path) => [path, readFileSync(join(root, path), 'utf8')]));
  expect(oldLevelsOutsideApply(sources)).toEqual(READERS_OF_OLD_DATA);
});

test('the check finds a constant and a number', () => {
  const sources = new Map([
    [
      'libs/model/state-machine/src/a.ts',
      `const OLD_LEVEL = ${LEVEL_FLOOR}; const NEW_LEVEL = ${LEVEL_FLOOR + 1};`,
    ],
    ['libs/gateway/b.ts', 'level < OLD_LEVEL || level < NEW_LEVEL || client.featureLevel >= 7'],
  ]);
  expect(oldLevelsOutsideApply(sources)).toEqual([
    'libs/gateway/b.ts OLD_LEVEL',
    'libs/gateway/b.ts featureLevel >= 7',
  ]);
});
