/**
 * `up.ts DIRECTORY`, in a network, mount and process namespace of its own: starts every service of docker-compose.yml
 * in its order, with the image that `build.ts` has left in DIRECTORY, writes and reads a key through the published
 * port, stops everything, and does it a second time with the same volumes, and a third time with docker-compose.tls.yml.
 * The fourth time has a `.env`, all overlays, the backup service and the consumer. The fifth time one node has lost its
 * volume, and the sixth time all have. Then it starts the image alone.
 * Prints what it saw as JSON.
 */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type ComposeConfig,
  composeConfig,
  copyProject,
  type Mount,
  OVERLAYS,
  type ResolvedService,
} from './compose-config.ts';
import { Container, type Image, type Volume } from './container.ts';
import { run } from './root-directory.ts';

const HEALTHY_MS = 180_000;
const LOOK_MS = 250;
const TOKEN = 'the-token-of-the-env-file';
const ORIGIN = 'http://localhost:3000';

const directory = resolve(String(process.argv[2]));
const checkout = join(directory, 'checkout');
copyProject(checkout);
const plain = composeConfig(checkout);
const withTls = composeConfig(checkout, {
  COMPOSE_FILE: 'docker-compose.yml:docker-compose.tls.yml',
});
const settings = [
  `COMPOSE_FILE=docker-compose.yml:${OVERLAYS.join(':')}`,
  'COMPOSE_PROFILES=backups,consumer',
  'KVSTORE_HTTP_PORT=18080',
  `KVSTORE_CORS_ORIGINS=${ORIGIN}`,
  `KVSTORE_AUTH_TOKEN=${TOKEN}`,
];
writeFileSync(join(checkout, '.env'), settings.join('\n'));
const withAll = composeConfig(checkout);
const withNewNode = composeConfig(checkout, { KVSTORE_NODE_2: 'node-2b' });
for (const { file } of Object.values(withAll.secrets!)) {
  writeFileSync(file, randomBytes(32).toString('base64'));
}

/** What the official image does, as far as the file uses it. */
const NATS: Image = {
  entries: [],
  environment: {},
  user: 0,
  workingDirectory: '/',
  entrypoint: ['nats-server'],
  command: [],
};
const kvstore = JSON.parse(readFileSync(join(directory, 'image.json'), 'utf8')) as Image;

const names = Object.keys(withAll.services);
const addressOf = (name: string): string => `192.0.2.${10 + names.indexOf(name)}`;
const hosts = ['127.0.0.1 localhost', ...names.map((name) => `${addressOf(name)} ${name}`)].join(
  '\n',
);

function volumeOf(mount: Mount): Volume {
  const source = resolve(directory, 'volumes', mount.source);
  if (mount.type === 'volume') mkdirSync(source, { recursive: true });
  return { source, path: mount.target, mode: mount.read_only ? 'ro' : 'rw' };
}

/** `docker compose up`, and `docker compose down`. */
class Project {
  readonly #directory: string;
  readonly #services: ComposeConfig['services'];
  readonly #secrets: ComposeConfig['secrets'];
  readonly #containers = new Map<string, Container>();
  readonly #ready = new Map<string, Promise<void>>();

  constructor(path: string, { services, secrets }: ComposeConfig) {
    this.#secrets = secrets;
    this.#services = services;
    this.#directory = path;
  }

  async up(): Promise<void> {
    await Promise.all(Object.keys(this.#services).map((name) => this.#start(name)));
  }

  /** Starts everything, and waits for one service only. */
  async upUntil(name: string): Promise<void> {
    this.up().catch(() => undefined);
    await this.#start(name);
  }

  container(name: string): Container {
    return this.#containers.get(name)!;
  }

  /** A service is stopped when those that depend on it have ended. Resolves with the exit codes. */
  async down(): Promise<Record<string, number | null>> {
    const started = Object.keys(this.#services);
    const ended = new Map<string, Promise<number | null>>();
    const stop = (name: string): Promise<number | null> => {
      const known = ended.get(name);
      if (known !== undefined) return known;
      const dependents = started.filter(
        (other) => name in (this.#services[other]!.depends_on ?? {}),
      );
      const end = Promise.all(dependents.map(stop)).then(() => {
        this.#containers.get(name)!.stop();
        return this.#containers.get(name)!.exited;
      });
      ended.set(name, end);
      return end;
    };
    const codes = await Promise.all(started.map(async (name) => [name, await stop(name)] as const));
    for (const name of started) run('ip', 'netns', 'delete', name);
    return Object.fromEntries(codes);
  }

  #start(name: string): Promise<void> {
    const known = this.#ready.get(name);
    if (known !== undefined) return known;
    const ready = this.#startAfterOthers(name, this.#services[name]!);
    this.#ready.set(name, ready);
    return ready;
  }

  async #startAfterOthers(name: string, service: ResolvedService): Promise<void> {
    const awaited = Object.entries(service.depends_on ?? {}).filter(
      ([, { condition }]) => condition !== 'service_started',
    );
    await Promise.all(awaited.map(([other]) => this.#start(other)));
    const own = join(this.#directory, name);
    mkdirSync(own, { recursive: true });
    const secrets = (service.secrets ?? []).map(({ source, target }): Volume => ({
      source: this.#secrets![source]!.file,
      path: target,
      mode: 'ro',
    }));
    const container = new Container({
      name,
      image: service.image.startsWith('nats:') ? NATS : kvstore,
      files: join(directory, 'image'),
      address: addressOf(name),
      hosts,
      command: service.command,
      environment: service.environment ?? {},
      volumes: [...(service.volumes ?? []).map(volumeOf), ...secrets],
      directory: own,
    });
    this.#containers.set(name, container);
    if (service.healthcheck !== undefined) {
      return becomeHealthy(name, container, service.healthcheck.test.slice(1));
    }
    if (name === 'consumer') return untilPrinted(container, 'successfully started');
    const code = await container.exited;
    if (code !== 0) throw new Error(`${name} ended with ${code}: ${container.output}`);
  }
}

async function becomeHealthy(
  name: string,
  container: Container,
  check: readonly string[],
): Promise<void> {
  let ended = false;
  void container.exited.then(() => (ended = true));
  const deadline = performance.now() + HEALTHY_MS;
  for (;;) {
    const { code, output } = await container.execute(check);
    if (code === 0) return;
    if (ended || performance.now() > deadline) {
      throw new Error(`${name} is not healthy: ${code} ${output}\n${container.output}`);
    }
    await sleep(LOOK_MS);
  }
}

async function untilPrinted(container: Container, text: string): Promise<void> {
  const deadline = performance.now() + HEALTHY_MS;
  while (!container.output.includes(text)) {
    if (performance.now() > deadline) throw new Error(`"${text}" is not in: ${container.output}`);
    await sleep(LOOK_MS);
  }
}

run('mount', '-t', 'tmpfs', 'tmpfs', '/run');
run('ip', 'link', 'set', 'lo', 'up');
run('ip', 'link', 'add', 'bridge', 'type', 'bridge');
run('ip', 'address', 'add', '192.0.2.1/24', 'dev', 'bridge');
run('ip', 'link', 'set', 'bridge', 'up');

const gateway = 'gateway-1';
const port = plain.services[gateway]!.ports![0]!.target;
const url = `http://${addressOf(gateway)}:${port}/api/v1/keys/greeting`;
const seen: unknown[] = [];
for (const round of ['first', 'second']) {
  const project = new Project(join(directory, round), plain);
  await project.up();
  const before = await fetch(url);
  const put = await fetch(url, { method: 'PUT', body: round });
  const after = await fetch(url);
  seen.push({
    before: before.ok ? await before.text() : before.status,
    put: put.status,
    after: await after.text(),
    exits: await project.down(),
  });
}

/** What a nats-server says first. */
async function greetingOf(name: string): Promise<unknown> {
  const socket = connect(4222, addressOf(name));
  const [line] = (await once(createInterface(socket), 'line')) as [string];
  socket.destroy();
  return JSON.parse(line.slice('INFO '.length));
}

/** As through the published port. */
function curl(...words: readonly string[]): string {
  const trust = ['--cacert', join(directory, 'volumes/secrets/tls/ca.crt')];
  const way = ['--noproxy', '*', '--connect-to', `::${addressOf(gateway)}:`];
  const address = `https://127.0.0.1:${port}/api/v1/keys/greeting`;
  return execFileSync('curl', ['-sSf', ...trust, ...way, ...words, address], { encoding: 'utf8' });
}

const secure = new Project(join(directory, 'third'), withTls);
await secure.up();
const before = curl();
curl('-X', 'PUT', '-H', 'content-type: text/plain', '-d', 'third');
seen.push({ before, after: curl(), nats: await greetingOf('nats-1'), exits: await secure.down() });

const full = new Project(join(directory, 'fourth'), withAll);
await full.up();
const bearer = ['-H', `authorization: Bearer ${TOKEN}`];
const kept = curl(...bearer);
curl(...bearer, '-X', 'PUT', '-H', 'content-type: text/plain', '-d', 'fourth');
await untilPrinted(full.container('consumer'), 'put greeting fourth');
const overTls = ['--endpoints', 'https://127.0.0.1:8080', '--ca-file', '/secrets/tls/ca.crt'];
seen.push({
  before: kept,
  anonymous: curl('--no-fail', '--include'),
  fromPage: curl(...bearer, '--include', '-H', `origin: ${ORIGIN}`),
  command: await full.container(gateway).execute(['kvstore', 'get', 'greeting', ...overTls]),
  exits: await full.down(),
  audit: readFileSync(join(directory, 'volumes/audit/audit.gateway-1.log'), 'utf8'),
});

rmSync(join(directory, 'volumes/node-2'), { recursive: true });
const repaired = new Project(join(directory, 'fifth'), withNewNode);
await repaired.up();
await untilPrinted(repaired.container('init'), 'kvstore member remove node-2\n');
seen.push({
  before: curl(...bearer),
  members: (await repaired.container('init').execute(['kvstore', 'member', 'list'])).output,
  exits: await repaired.down(),
});

for (const node of ['node-1', 'node-2', 'node-3']) {
  rmSync(join(directory, 'volumes', node), { recursive: true });
}
const lost = new Project(join(directory, 'sixth'), withNewNode);
await lost.upUntil('init');
await untilPrinted(lost.container('init'), 'founded before');
const byHand = await lost.container('init').execute(['kvstore', 'init', '--timeout=180s']);
await lost.up();
seen.push({ byHand, exits: await lost.down() });

/** `docker run kvstore`: without a command and a volume it is one durable node. */
const alone = new Container({
  name: 'alone',
  image: kvstore,
  files: join(directory, 'image'),
  address: '192.0.2.2',
  hosts,
  command: undefined,
  environment: { KVSTORE_HOST: '0.0.0.0' },
  volumes: [],
  directory: mkdtempSync(join(directory, 'alone-')),
});
const ready = "fetch('http://127.0.0.1:8080/readyz').then((r) => process.exit(r.ok ? 0 : 1))";
await becomeHealthy('alone', alone, ['node', '-e', ready]);
alone.stop();
seen.push(await alone.exited);
process.stdout.write(JSON.stringify(seen));
process.exit(0);
