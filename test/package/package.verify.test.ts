/**
 * `npm install` of the packed repository, and of the repository itself, into an empty folder gives a whole node, and a cluster.
 * CI takes only the packed one.
 */
import { execFile } from 'node:child_process';
import {
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { IS_CI } from '@kvstore/testing';
import { Authority } from '@kvstore/tls/authority';
import { testExamples } from './examples.ts';
import { namedPages } from './manual.ts';
import { testNestService } from './nest-service.ts';
import { testRuntimes } from './runtimes.ts';
import { installTools } from './tools.ts';
import { brokenLinks } from '../../scripts/docs/links.ts';
import type { ClusterFile } from '../support/cluster.ts';
import { killLeftovers, Member, root } from '../support/member.ts';
import { ResumingClient } from '../support/resuming-client.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const INSTALL_MS = 1_200_000;

const execute = promisify(execFile);
/** The environment without the variables that npm sets for this test process. */
const env = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !/^(npm_|NODE_OPTIONS$)/.test(name)),
);
const PATH = [dirname(process.execPath), env['PATH']].join(delimiter);
const run = async (cwd: string, ...[command, ...words]: readonly [string, ...string[]]) =>
  (await execute(command, words, { cwd, env: { ...env, PATH }, maxBuffer: 64e6 })).stdout;

/** The installable forms of the package, each built below a given folder. */
const packages = {
  async tarball(folder: string): Promise<string> {
    const packed = await run(root, 'npm', 'pack', '--silent', '--pack-destination', folder);
    return join(folder, packed.trim());
  },
  /** A repository of the working tree's files, committed or not. */
  async repository(folder: string): Promise<string> {
    const files = await run(root, 'git', 'ls-files', '-z', '-co', '--exclude-standard');
    for (const file of new Set(files.split('\0').filter(Boolean))) {
      if (existsSync(join(root, file))) cpSync(join(root, file), join(folder, file));
    }
    const author = ['-c', 'user.name=test', '-c', 'user.email=test@localhost'];
    await run(folder, 'git', 'init', '--quiet');
    await run(folder, 'git', 'add', '--all');
    await run(folder, 'git', ...author, 'commit', '--quiet', '--message', 'test');
    return `git+file://${folder}`;
  },
};

/**
 * The parent folder of the test projects. It holds the tools that a developer installs along with
 * the package.
 */
const workspace = temporaryDirectory();
beforeAll(() => installTools(workspace.path, run), INSTALL_MS);
afterAll(() => workspace.remove());

const KINDS = Object.entries(packages).filter(([kind]) => !IS_CI || kind === 'tarball');

describe.each(KINDS)('from the %s', (kind, make) => {
  const directory = join(workspace.path, kind);
  const project = join(directory, 'project');
  let address: string;

  beforeAll(async () => {
    const source = join(directory, 'source');
    for (const path of [project, source]) mkdirSync(path, { recursive: true });
    writeFileSync(join(project, 'package.json'), '{}');
    address = await make(source);
    await run(project, 'npm', 'install', '--silent', address);
  }, INSTALL_MS);
  afterAll(killLeftovers);

  test('the installation is one package and two addons, without sources and tests, in at most 50 MB', () => {
    const installed = readdirSync(join(project, 'node_modules'));
    expect(installed.filter((name) => !/^[.@]/.test(name))).toEqual([
      'kvstore',
      'lz4-napi',
      'snappy',
    ]);
    const own = readdirSync(join(project, 'node_modules/kvstore'), { recursive: true });
    expect(own).toContain('deploy/systemd/kvstore.service');
    expect(
      own
        .filter((path) => !/^(clients\/typescript\/)?examples\//.test(String(path)))
        .filter((path) => /(?<![.]d)[.]ts$|testdata|node_modules/.test(String(path))),
    ).toEqual([]);
    const files = readdirSync(join(project, 'node_modules'), { recursive: true, encoding: 'utf8' });
    const sizes = files.map((path) => lstatSync(join(project, 'node_modules', path)).size);
    expect(sizes.reduce((sum, size) => sum + size)).toBeLessThanOrEqual(50e6);
  });

  test('the package has the manual with working links, and prints every page that a message names', async () => {
    const installed = join(project, 'node_modules/kvstore');
    const files = readdirSync(installed, { recursive: true, encoding: 'utf8' });
    expect(brokenLinks(installed, files)).toEqual([]);
    for (const page of namedPages()) {
      const printed = await run(project, 'node_modules/.bin/kvstore', 'docs', page);
      expect(printed).toBe(readFileSync(join(root, page), 'utf8'));
    }
  });

  describe('the examples of the docs', () => testExamples(project, run, kind === 'tarball'));
  if (kind === 'tarball') {
    testNestService(project, run, () => address);
    testRuntimes(project, run);
  }

  describe('the servers', () => {
    beforeAll(() => {
      for (const left of ['data', 'cluster'])
        rmSync(join(project, left), { recursive: true, force: true });
    });

    test('the package has every service of a cluster', async () => {
      for (const service of ['consensus', 'storage', 'gateway']) {
        const help = await run(project, 'node_modules/.bin/kvstore', service, '--help');
        expect(help).toContain(`Usage: kvstore ${service} [options]`);
      }
      expect(
        await run(project, 'node_modules/.bin/kvstore', 'configure', 'node-1=10.0.0.1'),
      ).toContain('machines/10.0.0.1');
    });

    test('the package finds its compression addons', async () => {
      const code = join(project, 'node_modules/kvstore/dist/package/libs/storage/sqlite/src');
      const load = `['snappy', 'lz4-napi'].map((name) => typeof require(name).compressSync).join()`;
      expect(await run(code, 'node', '-p', load)).toBe('function,function\n');
    });

    test('kvstore start serves, flushes a segment, and stops', async () => {
      const node = await Member.start({
        dataDir: project,
        program: [join(project, 'node_modules/.bin/kvstore'), 'start'],
        env: { PATH, KVSTORE_MEMTABLE_SIZE: '1MB' },
      });
      const value = 'x'.repeat(300_000);
      for (let i = 0; i < 8; i++) {
        const put = await fetch(node.url(`key-${i}`), { method: 'PUT', body: value });
        expect(put.status).toBe(201);
      }
      // Written by a thread that has a file of its own in the package.
      const segments = join(project, 'data/standalone/storage/g0/segments');
      while (!existsSync(segments) || readdirSync(segments).length === 0) await sleep(20);
      expect(await (await fetch(node.url('key-0'))).text()).toBe(value);
      const counted = await fetch(
        `${node.rest}/graphql?query=%7B%20keys%20%7B%20totalCount%20%7D%20%7D`,
      );
      expect(await counted.json()).toEqual({ data: { keys: { totalCount: 8 } } });
      for (const path of [
        'openapi.json',
        'docs/swagger-ui.css',
        'docs/swagger-ui-bundle.js',
        'docs/graphiql.js',
      ]) {
        expect([path, (await fetch(`${node.rest}/${path}`)).status]).toEqual([path, 200]);
      }
      const command = ['get', 'key-0', '--endpoints', node.rest];
      expect(await run(project, join(project, 'node_modules/.bin/kvstore'), ...command)).toBe(
        value,
      );
      expect(await node.stop()).toBe(0);
    });

    test('a client without a certificate is refused, also when it offers its last TLS session', async () => {
      const authority = Authority.open(join(directory, 'tls'), 'test');
      const { certFile, keyFile } = authority.ensureCertificate('server', {
        name: 'server',
        hosts: ['127.0.0.1'],
      });
      const node = await Member.start({
        dataDir: project,
        program: [join(project, 'node_modules/.bin/kvstore'), 'start'],
        env: {
          PATH,
          // The store remembers that it needs credentials, and the other tests have none.
          KVSTORE_DATA_DIR: join(directory, 'protected'),
          KVSTORE_TLS_CERT_FILE: certFile,
          KVSTORE_TLS_KEY_FILE: keyFile,
          KVSTORE_TLS_CA_FILE: authority.caFile,
          KVSTORE_TLS_CLIENT_AUTH: 'require_and_verify_client_cert',
        },
      });
      const server = { port: Number(new URL(node.rest).port), ca: authority.cert };
      const stranger = new ResumingClient(server);
      const known = new ResumingClient({
        ...server,
        ...authority.issue({ name: 'ann', hosts: [] }),
      });
      const list = 'GET /api/v1/keys HTTP/1.1\r\nhost: test\r\nconnection: close\r\n\r\n';
      for (let i = 0; i < 3; i++) {
        expect(await stranger.exchange(list)).toMatch(/^HTTP.1.1 401 /);
        expect(await known.exchange(list)).toMatch(/^HTTP.1.1 200 /);
      }
      expect(stranger.offered).toBe(2);
      expect(await node.stop()).toBe(0);
    });

    test('kvstore cluster runs three nodes, of the version that it began with, and keeps their data', async () => {
      const place = join(project, 'cluster');
      mkdirSync(place);
      const installed = join(project, 'node_modules/kvstore');
      const program = join(project, 'node_modules/.bin/kvstore');
      const kvstore = (...words: readonly string[]) => run(place, program, ...words);
      const KVSTORE_NATS_BIN = String(process.env['KVSTORE_NATS_BIN']);
      const start = () =>
        Member.start({
          dataDir: place,
          program: [program, 'cluster', '--nats-port', '0'],
          env: { PATH, KVSTORE_NATS_BIN },
        });
      const file = (): ClusterFile =>
        JSON.parse(readFileSync(join(place, 'data/cluster.json'), 'utf8')) as ClusterFile;
      const second = () => file().processes.find(({ name }) => name === 'node-2')!;

      const cluster = await start();
      expect(cluster.output).toContain('kvstore cluster status (also');
      const [first, , third] = file().gateways.map(({ http }) => http) as [string, string, string];
      await kvstore('put', 'greeting', 'hello', '--endpoints', first);
      expect(await kvstore('get', 'greeting', '--endpoints', third)).toBe('hello');

      // Replace the package, as npm does when it installs another version.
      renameSync(installed, `${installed}-old`);
      const { pid } = second();
      process.kill(pid, 'SIGKILL');
      while (second().pid === pid || second().state !== 'running') await sleep(20);
      renameSync(`${installed}-old`, installed);
      expect(await kvstore('cluster', 'wait', 'node-2')).toBe('ready: node-2\n');

      expect(await kvstore('cluster', 'stop', 'node-2')).toBe('node-2 has ended\n');
      expect(await kvstore('cluster', 'status')).toMatch(/^node-2 .*exited/m);
      await kvstore('cluster', 'start', 'node-2');
      expect(await kvstore('cluster', 'wait')).toBe('ready: the cluster\n');
      expect(await cluster.stop()).toBe(0);
      expect(file().processes.filter(({ state }) => state === 'running')).toEqual([]);

      const again = await start();
      expect(await kvstore('get', 'greeting', '--endpoints', again.rest)).toBe('hello');
      expect(await again.stop()).toBe(0);
    });

    test('the signal that ends npx, or npm start of the project, stops the node gracefully', async () => {
      writeFileSync(join(project, 'package.json'), '{ "scripts": { "start": "kvstore start" } }');
      for (const program of [
        ['npx', '--no-install', 'kvstore', 'start'] as const,
        ['npm', 'start'] as const,
      ]) {
        const node = await Member.start({ dataDir: project, program, env: { PATH } });
        await node.stop();
        while (!node.output.includes('"stopped"')) await sleep(20);
      }
    });
  });
});
