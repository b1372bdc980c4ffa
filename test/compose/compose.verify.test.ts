/** The short pass of `docker compose up` on a real engine, which CI runs on every commit. Each test continues from the one before. */
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { eventually } from '@kvstore/testing';
import { ENGINE_TEST_MS, until, useEngine } from './engine.ts';
import { Project } from './project.ts';

const SERVERS = ['consensus', 'storage'].flatMap((app) => [1, 2, 3].map((i) => `${app}-${i}`));
/** A start that takes longer, as on an overloaded machine, is allowed to print warnings. */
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

/** Omits what a busy machine causes: the servers' logs if one of them or JetStream has stalled, and the warnings of a late start. */
function linesOfStart(output: string, isLate: boolean): readonly string[] {
  const lines = stripVTControlCharacters(output)
    .replace(/.*Attaching to .*?\n/s, '')
    .replaceAll(/\r|init-1 +\| /g, '')
    .split('\n');
  // A stall of one server makes the others elect a leader, and warn, before it can report the stall.
  const hasStalled =
    /(process was|disk is) stalled|archive of the log: (unavailable|stream-lost)/.test(output);
  return lines.filter((line) => {
    const server = /^\S+(?= +\| )/.exec(line)?.[0];
    if (server === undefined) return !(isLate && line.startsWith('kvstore: '));
    return !isLate && !hasStalled;
  });
}

/** A storage writes its memtable when it stops. On a busy machine that can outlast the grace period, and it exits with 1. */
async function expectOrderlyStop(service: string, exitCode: number | undefined): Promise<void> {
  if (exitCode === 0) return;
  const lastLines = await project.compose('logs', '--tail=5', service);
  expect(`${service} exited with ${exitCode}:\n${lastLines}`).toMatch(
    /^storage-\d exited with 1:.*"shutdown took too long"\}\s*$/s,
  );
}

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
      const attachedMs = performance.now();
      await untilPrinted(/gRPC +127\S+\n/);
      const printed = linesOfStart(output, performance.now() - attachedMs > QUIET_MS);
      await project.put('greeting', 'hello');
      expect(await project.get('greeting')).toBe('hello');
      const read = `fetch('http://gateway-1:8080/api/v1/keys/greeting').then((got) => got.text()).then(console.log)`;
      const fromContainer = await project.compose('exec', '-T', 'storage-1', 'node', '-e', read);
      expect(fromContainer.trim()).toBe('hello');

      const origin = `http://127.0.0.1:${project.port(8080)}`;
      expect(printed).toEqual([
        'secrets-1 exited with code 0',
        'kvstore init',
        'a new store is founded',
        'KVStore is ready.',
        `  Console  ${origin}`,
        `  REST     ${origin}/api/v1/keys`,
        `  GraphQL  ${origin}/graphql`,
        `  gRPC     127.0.0.1:${project.port(9090)}`,
        '',
      ]);
    } finally {
      up.kill('SIGINT');
      await closed;
    }
    const containers = await project.containers();
    for (const service of [...SERVERS, 'gateway-1', 'init']) {
      expect(containers[service]).toMatchObject({ Service: service, State: 'exited' });
      await expectOrderlyStop(service, containers[service]?.ExitCode);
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
    await until('plain `logs` shows why node-3 cannot start', async () =>
      /consensus-3-1 .*DATA_DIR_NOT_WRITABLE/.test(await project.compose('logs')),
    );

    await project.inVolume('node-3', 'chown -R 1000:1000 .');
    await project.compose('restart', '--no-deps', 'consensus-3', 'storage-3');
    await project.up();
  },
  ENGINE_TEST_MS,
);
