import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { findNatsServer } from './nats-binary.ts';

let directory: string;
let cache: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'nats binary [1]-'));
  cache = join(directory, 'cache');
});
afterEach(() => rmSync(directory, { recursive: true }));

/** Writes a shell script, and returns its folder. */
function script(name: string, body = '', mode = 0o755): string {
  const path = join(directory, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `#!/bin/sh\nPATH=/usr/bin:/bin\n${body}\n`, { mode });
  return dirname(path);
}

function find(environment: NodeJS.ProcessEnv, systemDirectories: readonly string[] = []) {
  return findNatsServer({ environment, cache, systemDirectories, notice: () => undefined });
}

function foundIn(folder: string) {
  return { kind: 'found', path: join(folder, 'nats-server') };
}

test('the search order is KVSTORE_NATS_BIN, PATH, the directories of the system, the cache', () => {
  const named = script('named/nats-server');
  const onPath = script('path/nats-server');
  const system = script('system/nats-server');
  script('cache/nats-server', 'echo v2.9.10');
  const PATH = `/nonexistent:${onPath}`;
  const KVSTORE_NATS_BIN = join(named, 'nats-server');
  expect(find({ KVSTORE_NATS_BIN, PATH }, [system])).toEqual(foundIn(named));
  expect(find({ KVSTORE_NATS_BIN: '~/named/nats-server', HOME: directory })).toEqual(
    foundIn(named),
  );
  expect(find({ KVSTORE_NATS_BIN: '', PATH }, [system])).toEqual(foundIn(onPath));
  expect(find({}, [system])).toEqual(foundIn(system));
  expect(find({})).toEqual(foundIn(cache));
});

test('a file that is not executable is skipped', () => {
  const plain = script('plain/nats-server', '', 0o644);
  mkdirSync(join(directory, 'nats-server'));
  expect(find({ PATH: `${plain}:${directory}` })).toEqual({
    kind: 'missing',
    cause: 'PATH has no apt-get to fetch it with',
  });
});

test('a KVSTORE_NATS_BIN that cannot be executed is an error, even if another server exists', () => {
  const PATH = script('path/nats-server');
  for (const bin of ['/nonexistent/nats-server', directory]) {
    expect(() => find({ KVSTORE_NATS_BIN: bin, PATH })).toThrow(`KVSTORE_NATS_BIN names ${bin}`);
  }
});

describe('a missing server', () => {
  /** Stand-ins for apt-get, which logs its arguments, and for dpkg. `.ci/run` uses the real ones. */
  function machine({ apt = 'touch nats.deb', server = 'echo v2.10.1' } = {}): NodeJS.ProcessEnv {
    script('package/usr/sbin/nats-server', server);
    script('bin/dpkg', 'cp -R "$HOME/package" "$3"');
    return { HOME: directory, PATH: script('bin/apt-get', `echo "$*" >> "$HOME/calls"\n${apt}`) };
  }
  const aptCalls = () => readFileSync(join(directory, 'calls'), 'utf8').trim().split('\n');

  test('is downloaded into the cache once, and is not installed', () => {
    const environment = machine();
    expect([find(environment), find(environment)]).toEqual([foundIn(cache), foundIn(cache)]);
    expect(aptCalls()).toEqual([expect.stringMatching(/ download nats-server$/)]);
    expect(readdirSync(cache)).toEqual(['nats-server']);
  });

  test('replaces a copy in the cache that does not run', () => {
    script('cache/nats-server', 'exit 139');
    expect(find(machine())).toEqual(foundIn(cache));
    expect(readFileSync(join(cache, 'nats-server'), 'utf8')).toContain('v2.10.1');
  });

  test('is downloaded with package lists of its own where those of the system are outdated', () => {
    const apt = `case "$*" in *update) touch lists/new; exit 100;; *) [ -f lists/new ] && touch nats.deb;; esac`;
    expect(find(machine({ apt }))).toEqual(foundIn(cache));
    const ownLists = expect.stringContaining(`Dir::State::Lists=${cache}`);
    expect(aptCalls().slice(1)).toEqual([ownLists, ownLists]);
  });

  test.each([
    ['apt-get failed: E: no network', { apt: 'echo "E: no network" >&2; exit 100' }],
    ['the download contains no *.deb', { apt: 'true' }],
    ['nats-server failed: 126', { server: 'exit 126' }],
    ['your distribution has only version 2.9.9', { server: 'echo v2.9.9' }],
  ])('stays missing, and leaves the cache empty: %s', (cause, fault) => {
    expect(find(machine(fault))).toEqual({ kind: 'missing', cause });
    expect(readdirSync(cache)).toEqual([]);
  });

  test('stays missing where the cache cannot be created', () => {
    writeFileSync(cache, '');
    expect(find(machine())).toEqual({ kind: 'missing', cause: expect.stringContaining(cache) });
  });
});
