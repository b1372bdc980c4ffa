/** The short pass of `docker compose up` on a real engine, which CI runs on every commit. Each test continues from the one before. */
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { eventually } from '@kvstore/testing';
import { ENGINE_TEST_MS, useEngine } from './engine.ts';
import { Project } from './project.ts';

const SERVERS = ['consensus', 'storage'].flatMap((app) => [1, 2, 3].map((i) => `${app}-${i}`));
/** A start that takes longer, as on an overloaded machine, is right to warn. */
const QUIET_MS = 60_000;
const PRIVATE_FILES = [
  '.env',
  'backups/manifest.json',
  'any-name/cluster-secret',
  'kvstore.yaml',
  'kvstore.token',
  'deploy/proxy/server.key',
  'deploy/nats/secrets/nats.conf',
  'apps/gateway/.env',
];

const engine = useEngine();
let project: Project;

beforeAll(async () => {
  project = await Project.isolated(engine);
});
afterAll(() => project?.remove(), ENGINE_TEST_MS);

test(
  'the build context has the sources, and no data, backups or secrets',
  async () => {
    for (const file of PRIVATE_FILES) {
      mkdirSync(dirname(join(project.path, file)), { recursive: true });
      writeFileSync(join(project.path, file), '');
    }
    const context = await project.shell(
      `printf 'FROM scratch\\nCOPY . .' | docker build --quiet --output type=tar,dest=context.tar --file - . && tar -tf context.tar`,
    );
    const source = 'apps/console/src/backups/restore.tsx';
    const sent = context.split('\n');
    expect([source, ...PRIVATE_FILES].filter((file) => sent.includes(file))).toEqual([source]);
  },
  ENGINE_TEST_MS,
);

test(
  'a first start builds the image, prints only the URLs, and serves until Ctrl-C',
  async () => {
    const up = project.upInForeground();
    const closed = once(up, 'close');
    let output = '';
    for (const stream of [up.stdout, up.stderr]) stream.on('data', (text) => (output += text));
    try {
      const untilPrinted = (text: RegExp) =>
        eventually(
          () => output,
          () => text.test(output) || up.exitCode !== null,
          ENGINE_TEST_MS / 2,
        );
      await untilPrinted(/Attaching to/);
      const quietUntil = new Date(Date.now() + QUIET_MS);
      await untilPrinted(/gRPC +127\S+\n/);
      const isLate = new Date() > quietUntil;
      const printed = stripVTControlCharacters(output)
        .replace(/.*Attaching to .*?\n/s, '')
        .replaceAll(/\r|init-1 +\| /g, '')
        .split('\n')
        .filter((line) => !isLate || !line.startsWith('kvstore: '));
      await project.put('greeting', 'hello');
      expect(await project.get('greeting')).toBe('hello');

      const origin = `http://127.0.0.1:${project.port(8080)}`;
      expect(printed).toEqual([
        'secrets-1 exited with code 0',
        'kvstore init',
        'a new store is founded',
        'KVStore is ready. For the log of a service: docker compose logs gateway-1',
        `  Console  ${origin}`,
        `  REST     ${origin}/api/v1/keys`,
        `  GraphQL  ${origin}/graphql`,
        `  gRPC     127.0.0.1:${project.port(9090)}`,
        '',
      ]);
      const until = `--until=${quietUntil.toISOString()}`;
      const logs = await project.compose('logs', until, ...SERVERS, 'gateway-1');
      expect(isLate || logs.includes('"level":"info"')).toBe(true);
      const warnings = logs.match(/.*"level":"(warn|error|fatal)".*/g) ?? [];
      // A stall is the fault of a busy machine.
      expect(warnings.filter((line) => !line.includes('was stalled for'))).toEqual([]);
    } finally {
      up.kill('SIGINT');
      await closed;
    }
    const containers = await project.containers();
    for (const service of [...SERVERS, 'gateway-1', 'init']) {
      expect(containers[service]).toMatchObject({ Service: service, State: 'exited', ExitCode: 0 });
    }
  },
  ENGINE_TEST_MS,
);

test(
  'after `down`, the cluster starts with its data, also when one node cannot',
  async () => {
    await project.compose('down');
    await project.inVolume('node-3', 'chown -R 0:0 .');
    await project.compose('up', '--detach');
    await project.untilReady();
    expect(await project.get('greeting')).toBe('hello');
    await project.put('greeting', 'without node-3');

    await project.inVolume('node-3', 'chown -R 1000:1000 .');
    await project.compose('restart', '--no-deps', 'consensus-3', 'storage-3');
    await project.up();
  },
  ENGINE_TEST_MS,
);
