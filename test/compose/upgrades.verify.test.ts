/** Clusters that the Compose files of the newest release have started, upgraded to this checkout while a client writes. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { NEWEST_RELEASE } from '../releases/fixtures.ts';
import { root } from '../support/member.ts';
import { ENGINE_TEST_MS, until, usePrivateEngine } from './engine.ts';
import { Project } from './project.ts';
import { ComposeWriter } from './writer.ts';

const engine = usePrivateEngine();
let project: Project | undefined;
let writer: ComposeWriter | undefined;

afterEach(async () => {
  await writer?.stop();
  await project?.remove();
  [project, writer] = [undefined, undefined];
}, ENGINE_TEST_MS);

async function startRelease() {
  project = Project.withDefaultNames(engine, NEWEST_RELEASE);
  await project.compose('up', '--build', '--detach');
  await project.untilReady();
  writer = new ComposeWriter(engine, project);
  await writer.untilWritten();
  return { cluster: project, client: writer };
}

async function expectUpgraded(cluster: Project, client: ComposeWriter): Promise<void> {
  await client.untilWritten();
  expect(await client.lostKeys()).toEqual([]);
  const image = await engine.docker('image', 'inspect', '--format={{.Id}}', 'kvstore');
  const containers = Object.values(await cluster.containers());
  const ours = containers.filter(({ Service }) => !Service.startsWith('nats-')).map(({ ID }) => ID);
  expect(await engine.docker('inspect', '--format={{.Image}}', ...ours)).toBe(
    image.repeat(ours.length),
  );
  await until('no process holds the feature level back', async () => {
    const { body } = await cluster.request('http://127.0.0.1:8080/api/v1/admin/status');
    return body.includes('"upgrade_pending":[]');
  });
}

/** As at a reboot. The daemon starts the containers again in arbitrary order. */
async function restartDaemon(): Promise<void> {
  for (const verb of ['stop', 'up']) {
    await promisify(execFile)(join(root, '.ci/engine'), [verb, engine.folder!]);
  }
}

/** Returns the events of the project's servers stopping and becoming healthy during `action`. */
async function eventsDuring(action: () => Promise<unknown>): Promise<readonly string[]> {
  const format = '--format={{.Action}} {{index .Actor.Attributes "com.docker.compose.service"}}';
  const filters = [
    'label=com.docker.compose.project=kvstore',
    'label=com.docker.compose.oneoff=False',
    'event=die',
    'event=health_status',
  ];
  const events = engine.spawn([
    'docker',
    'events',
    format,
    ...filters.map((each) => `--filter=${each}`),
  ]);
  const steps: string[] = [];
  createInterface(events.stdout).on('line', (step) => steps.push(step));
  try {
    await action();
  } finally {
    events.kill();
  }
  // Keep only the health event of the container that just stopped. On a busy machine, other
  // containers flap meanwhile.
  let awaited: string | undefined;
  return steps.filter((step) => {
    if (step.endsWith(' secrets')) return false;
    const stopped = /^die (.*)/.exec(step)?.[1];
    if (stopped === undefined && step !== `health_status: healthy ${awaited}`) return false;
    awaited = stopped;
    return true;
  });
}

test(
  '`git pull && docker compose up` upgrades the cluster, which comes back by itself after a restart of the daemon, and loses no write',
  async () => {
    const { cluster, client } = await startRelease();
    cluster.pull();
    await cluster.up();
    await expectUpgraded(cluster, client);

    await restartDaemon();
    await client.untilWritten();
    expect(await client.lostKeys()).toEqual([]);
    await until('all services are healthy', async () => {
      const containers = Object.values(await cluster.containers());
      return containers.every(
        ({ Service, Health }) => Service === 'secrets' || Health === 'healthy',
      );
    });
  },
  ENGINE_TEST_MS,
);

test(
  'a rolling upgrade stops one container at a time, and only one that can be spared',
  async () => {
    const { cluster, client } = await startRelease();
    cluster.set('KVSTORE_GATEWAY_2_GRPC_PORT=19091');
    await cluster.compose('up', '--detach', '--wait', 'gateway-2');
    cluster.pull();
    const steps = await eventsDuring(() => cluster.shell('deploy/compose/rolling-upgrade.sh'));
    const stopped = steps.flatMap((step) => /^die (.*)/.exec(step)?.[1] ?? []);
    expect(stopped).toHaveLength(12);
    expect(steps).toEqual(
      stopped.flatMap((name) => [`die ${name}`, `health_status: healthy ${name}`]),
    );
    await expectUpgraded(cluster, client);

    const upgraded = await cluster.containerIds();
    await cluster.up();
    expect(await cluster.containerIds()).toEqual(upgraded);

    await cluster.compose('stop', 'consensus-3');
    const first = () => cluster.compose('ps', '--quiet', 'consensus-1');
    const before = await first();
    expect(
      await cluster.shell('CAN_STOP_WAIT=5s deploy/compose/rolling-upgrade.sh || echo "exit $?"'),
    ).toMatch(/no: do not stop node-1.*exit 3/s);
    expect(await first()).toBe(before);
  },
  ENGINE_TEST_MS,
);
