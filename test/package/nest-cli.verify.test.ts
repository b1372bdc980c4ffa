/** `nest build` and `nest start` work in a clone in which nothing was built. */
import { execFile } from 'node:child_process';
import { cpSync, existsSync, globSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { someInCi } from '@kvstore/testing';
import { root } from '../support/member.ts';

const execute = promisify(execFile);
let clone: string;

const nest = async (...words: readonly string[]): Promise<string> =>
  (await execute(join(clone, 'node_modules/.bin/nest'), words, { cwd: clone })).stdout;

beforeAll(async () => {
  // The clone is on the same disk, so that the installed packages can be hard links.
  clone = mkdtempSync(join(root, 'dist/clone-'));
  const list = ['ls-files', '-z', '-co', '--exclude-standard', ':!*.test.ts', ':!test', ':!docs'];
  const { stdout } = await execute('git', list, { cwd: root });
  for (const file of stdout.split('\0').filter(Boolean)) {
    if (existsSync(join(root, file))) cpSync(join(root, file), join(clone, file));
  }
  const installed = globSync(['node_modules', '{apps,clients,libs,libs/*}/*/node_modules'], {
    cwd: root,
  });
  await execute('cp', ['-Rl', '-P', '--parents', ...installed, clone], { cwd: root });
  await nest('build', 'gateway');
}, 600_000);
afterAll(() => rmSync(clone, { recursive: true }));

test('nest build makes the program of a service', () => {
  expect(existsSync(join(clone, 'dist/gateway/main.js'))).toBe(true);
});

const COMMANDS = [
  ...['gateway', 'consensus', 'storage', 'backup', 'node'].map((app) => [app, `node dist/${app}/`]),
  ['standalone', 'npm start'],
];

test.each(someInCi(COMMANDS, 1))('nest start %s runs the service', async (app, command) => {
  expect(await nest('start', app, '--', '--help')).toContain(`Usage: ${command}`);
});
