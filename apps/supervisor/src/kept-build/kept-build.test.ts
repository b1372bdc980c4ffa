import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { mountTmpfs } from '../../../../test/support/host/tmpfs.ts';

const FILES = [
  'dist/node/main.js',
  'modules/kvstore/chunk.js',
  'libs/runtime/process/package.json',
];

/** Stands for `dist` of a checkout, or of the installed package. */
let dist: string;
let root: string;
/** The cluster's folder. */
let folder: string;

beforeEach(() => {
  dist = realpathSync(mkdtempSync(join(tmpdir(), 'kvstore-build-')));
  root = join(dist, 'package');
  folder = mkdtempSync(join(tmpdir(), 'kvstore-cluster-'));
});
afterEach(() => {
  for (const path of [dist, folder]) rmSync(path, { recursive: true, force: true });
});

function write(path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}

function writePackage(text: string): void {
  rmSync(root, { recursive: true, force: true });
  for (const file of FILES) write(file, text);
}

function buildInCheckout(text: string): void {
  writePackage(text);
  write('../inputs.json', '{}');
}

const textsIn = (build: string): readonly string[] =>
  FILES.map((file) => readFileSync(join(build, file), 'utf8'));

/** A script that prints the path of the kept build, and holds the build until stdin closes. */
const holder = `
  import { keepBuild } from ${JSON.stringify(join(import.meta.dirname, 'kept-build.ts'))};
  const [root, folder] = process.argv.slice(1);
  const build = await keepBuild(root, folder, (line) => console.log(line));
  console.log(build.root);
  process.stdin.resume();
`;
const words = ['--conditions=kvstore-source', '--input-type=module-typescript', '-e', holder];

/** Runs a supervisor until it exits, and returns the path of the build that it kept. */
const keptFor = (): string =>
  spawnSync(process.execPath, [...words, `${root}/`, folder], {
    input: '',
    encoding: 'utf8',
  }).stdout.trim();

test('the kept build does not change while the cluster runs, and the next start uses the new build', async () => {
  buildInCheckout('old');
  const running = spawn(process.execPath, [...words, `${root}/`, folder], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const [line] = (await once(running.stdout, 'data')) as [Buffer];
  const kept = line.toString().trim();
  expect(kept).toBe(join(dist, 'running/1/build'));

  buildInCheckout('new');
  expect(textsIn(kept)).toEqual(['old', 'old', 'old']);
  const beside = keptFor();
  expect(beside).toBe(join(dist, 'running/2/build'));
  running.stdin.end();
  await once(running, 'exit');
  expect(keptFor()).toBe(kept);
  for (const each of [beside, kept]) expect(textsIn(each)).toEqual(['new', 'new', 'new']);
});

test("if the build cannot be kept, the checkout's build runs, with a notice", () => {
  buildInCheckout('old');
  write('../running', '');
  expect(keptFor().split('\n')).toEqual([
    expect.stringMatching(/^anything built while the cluster runs changes its processes/),
    `${root}/`,
  ]);
});

test('a complete copy of the installed package is kept with the cluster until the next start', () => {
  writePackage('old');
  const kept = keptFor();
  expect(kept).toBe(join(folder, 'running/build'));
  writePackage('new');
  expect(textsIn(kept)).toEqual(['old', 'old', 'old']);
  keptFor();
  expect(textsIn(kept)).toEqual(['new', 'new', 'new']);
});

test("the installed build runs if the cluster's disk is full or cannot execute programs", () => {
  writePackage('old');
  write('large', 'x'.repeat(2_000_000));
  for (const [options, reason] of [
    ['size=1m', /^anything installed while the cluster runs .*ENOSPC/],
    ['size=1g,noexec', /^anything installed while the cluster runs .*noexec/],
  ] as const) {
    const { unmount } = mountTmpfs(folder, options);
    try {
      const [notice, place] = keptFor().split('\n');
      expect(notice).toMatch(reason);
      expect(place).toBe(`${root}/`);
      expect(existsSync(join(folder, 'running/build'))).toBe(false);
    } finally {
      unmount();
    }
  }
});

test('the addons that npm has installed beside the package are kept with it', () => {
  writePackage('old');
  const optionalDependencies = { '@addons/this-platform': '1', '@addons/another-platform': '1' };
  write('../node_modules/snappy/package.json', JSON.stringify({ optionalDependencies }));
  write('../node_modules/@addons/this-platform/package.json', '{}');
  const kept = join(keptFor(), 'node_modules');
  expect(readdirSync(kept)).toContain('snappy');
  expect(readdirSync(join(kept, '@addons'))).toEqual(['this-platform']);
});

test('only starting a cluster triggers a build', () => {
  // The bundler process inherits this preload script, which runs in its place.
  const preload = `if (process.argv[1].endsWith('bundle.mjs')) {
    require('node:fs').appendFileSync(${JSON.stringify(join(root, 'built'))}, 'once');
    process.exit(3);
  }`;
  write('preload.cjs', preload);
  const run = (...command: readonly string[]) =>
    spawnSync(
      process.execPath,
      ['--conditions=kvstore-source', join(import.meta.dirname, '../npm.ts'), ...command],
      {
        env: { NODE_OPTIONS: `--require ${root}/preload.cjs`, KVSTORE_DATA_DIR: root },
        encoding: 'utf8',
      },
    );
  for (const command of ['status', 'members', 'start storage-1', 'add', '--help', '--nodes 2']) {
    run(...command.split(' '));
  }
  expect(existsSync(join(root, 'built'))).toBe(false);
  expect(run('--nodes', '3').status).toBe(3);
  expect(readFileSync(join(root, 'built'), 'utf8')).toBe('once');
});
