/** Tests the launcher of the installed package, with a fake node program on PATH. */
import { spawnSync } from 'node:child_process';
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const root = join(import.meta.dirname, '..');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const source = read('scripts/kvstore.bin');

let directory: string;

const script = (path: string, text: string): void =>
  writeFileSync(join(directory, path), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
/** A fake node that prints its version, or its arguments. */
const nodeOf = (version: string): string =>
  `[ "$1" = --version ] && echo ${version} || echo "${version} $*"`;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'kvstore launcher '));
  for (const path of ['bin', 'links', 'package/scripts', 'package/dist/package/dist/cli']) {
    mkdirSync(join(directory, path), { recursive: true });
  }
  copyFileSync(join(root, 'scripts/kvstore.bin'), join(directory, 'package/scripts/kvstore.bin'));
  symlinkSync('../package/scripts/kvstore.bin', join(directory, 'links/kvstore'));
  writeFileSync(join(directory, 'package/dist/package/dist/cli/main.js'), '');
  script('bin/node', nodeOf('v26.15.0'));
});
afterEach(() => rmSync(directory, { recursive: true }));

const env = () => ({ PATH: `${directory}/links:${directory}/bin:/usr/bin:/bin` });

function kvstore(...words: readonly string[]) {
  const program = join(directory, 'links/kvstore');
  const { status, stdout, stderr } = spawnSync(program, words, { env: env(), encoding: 'utf8' });
  return { status, out: stdout.trim(), notices: stderr.trim().split('\n').filter(Boolean) };
}

test.each(['v26.15.0', 'v27.0.0'])('Node.js %s from PATH is used', (version) => {
  script('bin/node', nodeOf(version));
  const { status, out, notices } = kvstore('start', '--data-dir', 'a b');
  expect([status, notices]).toEqual([0, []]);
  expect(out).toMatch(new RegExp(`^${version} .*/dist/cli/main.js start --data-dir a b$`));
});

test.each([
  ['v20.20.2', nodeOf('v20.20.2')],
  ['v26.9.0', nodeOf('v26.9.0')],
  ['none', 'exit 127'],
])('if the Node.js is %s, one line says what to install', (found, node) => {
  script('bin/node', node);
  expect(kvstore('start')).toEqual({
    status: 1,
    out: '',
    notices: [expect.stringContaining(`needs Node.js 26.15 or later, found ${found}. Install`)],
  });
});

test('in a Windows shell, the launcher suggests WSL 2', () => {
  script('bin/uname', 'echo MINGW64_NT-10.0');
  const program = join(directory, 'links/kvstore');
  const { status, stderr } = spawnSync(program, { env: { ...env(), OS: 'Windows_NT' } });
  expect([status, String(stderr)]).toEqual([1, expect.stringContaining('WSL 2')]);
});

test('a package that was not built says so', () => {
  rmSync(join(directory, 'package/dist'), { recursive: true });
  expect(kvstore('start')).toMatchObject({
    status: 1,
    notices: [expect.stringContaining('not built')],
  });
});

test("a program in the foreground of npm's shell is asked to exit with that shell", () => {
  script('bin/node', `[ "$1" = --version ] && echo v26.15.0 || echo "shell $KV_SHELL"`);
  const run = (npm_lifecycle_script: string) => {
    const { pid, stdout } = spawnSync('sh', ['-c', npm_lifecycle_script], {
      env: { ...env(), npm_lifecycle_script },
      encoding: 'utf8',
    });
    return [pid, stdout.trim()];
  };
  // Two commands, so that no shell replaces itself with the program.
  const [pid, foreground] = run('kvstore start; true');
  expect(foreground).toBe(`shell ${pid}`);
  expect(run('kvstore start & wait')[1]).toBe('shell');
  expect(kvstore('start').out).toBe('shell');
});

test('the launcher changes no inherited variable', () => {
  const inherited = { version: 'a', node: 'b', program: 'c', package: 'd' };
  const print = 'echo $version $node $program $package';
  script('bin/node', `[ "$1" = --version ] && echo v26.15.0 || ${print}`);
  const { stdout } = spawnSync('sh', ['-c', 'kvstore lock'], { env: { ...env(), ...inherited } });
  expect(String(stdout)).toBe('a b c d\n');
});

test('the launcher requires the same Node.js as the package', () => {
  const [, major, minor] = /"node": ">=(\d+)\.(\d+)"/.exec(read('package.json')) ?? [];
  expect(source).toContain(`kv_needed_major=${major} kv_needed_minor=${minor}\n`);
});

test('the launcher has the extension by which Yarn knows that it is not JavaScript', () => {
  expect(JSON.parse(read('package.json'))).toHaveProperty(
    'bin.kvstore',
    expect.stringMatching(/\.bin$/),
  );
});
