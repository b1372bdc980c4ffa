/** Tests the npm scripts on other platforms: `process` is patched to report the platform. */
import { spawnSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { directoryForEachTest } from '../test/support/test-directory.ts';

const directory = directoryForEachTest();
const at = (path: string): string => join(directory.path, path);

beforeEach(() => {
  for (const name of ['prepare.mjs', 'guard.cjs', 'check-node.cjs', '../package.json'])
    cpSync(join(import.meta.dirname, name), at(`scripts/${name}`));
});

function run(script: string, machine: string, env: NodeJS.ProcessEnv = {}) {
  const [platform, node] = machine.split(' ').map((value) => ({ value }));
  writeFileSync(
    at('machine.cjs'),
    `Object.defineProperties(process, ${JSON.stringify({ platform })});
     Object.defineProperties(process.versions, ${JSON.stringify({ node })});`,
  );
  const { status, stderr } = spawnSync(
    process.execPath,
    ['-r', at('machine.cjs'), at(`scripts/${script}`)],
    { env },
  );
  return `${status} ${String(stderr)}`;
}

test.each([
  ['prepare.mjs', '20.1.0'],
  ['guard.cjs', '26.9.0'],
])('%s refuses Node.js %s in one line', (script, version) => {
  expect(run(script, `linux ${version}`, { npm_command: 'ci' })).toBe(
    `1 kvstore: needs Node.js 26.15 or later, found v${version}. Install it from https://nodejs.org.\n`,
  );
});

test('npm ci ends with what to run next', () => {
  expect(run('prepare.mjs', 'darwin 27.0.0', { npm_command: 'ci' })).toMatch(
    /^0 .*Next: npm start/,
  );
});

test('on Windows the client is built, and the store names WSL 2', () => {
  writeFileSync(at('scripts/build-library.mjs'), "console.log('built')");
  expect(run('prepare.mjs', 'win32 26.15.0', { npm_package_resolved: 'git' })).toMatch(
    /^0 .*WSL 2.*\nbuilt/,
  );
  expect(run('guard.cjs', 'win32 26.15.0')).toMatch(/^1 .*WSL 2/);
});

test('the lock file has the binaries for macOS and for Linux on arm64', () => {
  const lock = readFileSync(join(import.meta.dirname, '../package-lock.json'), 'utf8');
  const wanted = lock.match(/(?<=")[^"]*(darwin-(x64|arm64)|linux-arm64(-gnu|-glibc)?)(?=": ")/g);
  expect(wanted?.filter((name) => !lock.includes(`node_modules/${name}"`))).toEqual([]);
});
