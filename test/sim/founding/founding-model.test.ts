import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { FOUNDING_MUTANTS } from '../mutants/founding-mutants.ts';
import { runFoundingSeed } from './founding-model.ts';

const SEEDS = 500;

test('disks that are lost at any time give no name two disks, and no store two histories', () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    expect({ seed, violation: runFoundingSeed(seed) }).toEqual({ seed, violation: undefined });
  }
});

test.each(FOUNDING_MUTANTS)('the seeded bug $id is caught: $title', async ({ id, caughtBy }) => {
  const words = ['--conditions=kvstore-source', join(import.meta.dirname, 'main.ts'), id];
  const { stdout } = await promisify(execFile)(process.execPath, words);
  expect(stdout).toMatch(new RegExp(`^seed \\d+: ${caughtBy}:`));
});
