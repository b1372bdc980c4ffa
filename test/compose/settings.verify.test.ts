/** `.env`, the profiles and the overlays on a real engine. Each test continues with the cluster of the one before. */
import { ENGINE_TEST_MS, until, useEngine } from './engine.ts';
import { KEYS, Project } from './project.ts';

const PAGE = 'docs/operate/compose.md';
const TOKEN = 'the-token-of-the-env-file';
const BEARER = ['-H', `authorization: Bearer ${TOKEN}`];
const ORIGIN = 'http://localhost:3000';
const SECURE_GREETING = 'https://127.0.0.1:8080/api/v1/keys/greeting';

const engine = useEngine();
let project: Project;

/** Resolves with the reason that the first service gives. */
async function refusedStart(): Promise<string> {
  expect((await project.tryCompose('up', '--detach', '--wait')).code).toBe(1);
  return project.compose('logs', 'secrets');
}

beforeAll(async () => {
  project = await Project.isolated(engine);
}, ENGINE_TEST_MS);
afterAll(() => project?.remove(), ENGINE_TEST_MS);

test(
  "the manual's setup starts a cluster with backups, and every container limits its log",
  async () => {
    expect(await project.follow(PAGE, 'Start')).toContain('node-3');
    await project.put('greeting', 'hello');
    const containers = await project.containers();
    expect(containers['backup-1']?.Health).toBe('healthy');
    const ids = Object.values(containers).map(({ ID }) => ID);
    const format = '--format={{index .HostConfig.LogConfig.Config "max-size"}}';
    expect(await engine.docker('inspect', format, ...ids)).toBe('10m\n'.repeat(ids.length));
  },
  ENGINE_TEST_MS,
);

test(
  'a new token closes a gateway that did not get it, and protects all with their profile',
  async () => {
    await project.compose('up', '--detach', '--wait', 'gateway-2');
    project.set(`KVSTORE_AUTH_TOKEN=${TOKEN}`, `KVSTORE_CORS_ORIGINS=${ORIGIN}`);
    await project.up();
    const forgotten = await project.request('http://127.0.0.1:8081/api/v1/keys/greeting');
    expect(forgotten.body).toContain('this store needs credentials');

    await project.follow('docs/reference/compose-rules.md', 'More gateways');
    for (const port of [8080, 8081, 8082]) {
      const url = `http://127.0.0.1:${port}/api/v1/keys/greeting`;
      expect((await project.request(url)).status).toBe(401);
      const { body } = await project.request(
        url,
        ...BEARER,
        '--include',
        '-H',
        `origin: ${ORIGIN}`,
      );
      expect(body).toMatch(new RegExp(`access-control-allow-origin: ${ORIGIN}.*hello$`, 'is'));
    }
    await project.compose('rm', '--stop', '--force', 'gateway-2', 'gateway-3');
    project.set('COMPOSE_PROFILES=backups');
  },
  ENGINE_TEST_MS,
);

test(
  'TLS stays on in a new terminal, and a start that lacks its setting is refused',
  async () => {
    await project.follow(PAGE, 'TLS');
    await project.up();
    expect(await project.compose('logs', 'init')).toContain(
      `https://127.0.0.1:${project.port(8080)}/graphql`,
    );
    expect((await project.request(SECURE_GREETING, '--cacert', 'ca.crt', ...BEARER)).body).toBe(
      'hello',
    );
    const greeting = 'exec 3<>/dev/tcp/nats-1/4222 && head -1 <&3';
    expect(await project.compose('exec', 'init', 'bash', '-c', greeting)).toContain(
      '"tls_verify":true',
    );

    await project.shell('sed -i /COMPOSE_FILE/d .env');
    expect(await refusedStart()).toContain(
      'Put COMPOSE_FILE=docker-compose.yml:docker-compose.tls.yml into .env',
    );
    expect((await project.request(KEYS, ...BEARER)).status).toBe(0);
  },
  ENGINE_TEST_MS,
);

test(
  'all overlays and the consumer work together, and a rolling upgrade leaves nothing for `up`',
  async () => {
    await project.shell(
      'for key in encryption backup; do openssl rand -base64 32 > $key.key; done; chmod 644 *.key',
    );
    const overlays = ['tls', 'encryption', 'audit'].map((name) => `docker-compose.${name}.yml`);
    project.set(
      `COMPOSE_FILE=docker-compose.yml:${overlays.join(':')}`,
      'COMPOSE_PROFILES=backups,consumer',
    );
    await project.up();
    const secure = ['--cacert', 'ca.crt', ...BEARER];
    expect((await project.request(SECURE_GREETING, ...secure)).body).toBe('hello');
    const logs = () => project.compose('logs', 'consumer');
    await until('the consumer starts', async () => (await logs()).includes('successfully started'));
    await project.request(
      SECURE_GREETING,
      ...secure,
      '-X',
      'PUT',
      '-H',
      'content-type: text/plain',
      '-d',
      'again',
    );
    await until('the consumer prints the write', async () =>
      (await logs()).includes('put greeting again'),
    );
    await project.compose('exec', 'init', 'kvstore', 'backup', 'now');
    const audit = () =>
      project.compose('exec', 'gateway-1', 'cat', '/var/log/kvstore/audit.gateway-1.log');
    await until('the backup is audited', async () =>
      (await audit()).includes('"operation":"Backup'),
    );

    const before = await project.containerIds();
    await project.shell('echo >> docs/index.md && deploy/compose/rolling-upgrade.sh');
    const after = await project.containerIds();
    expect(after.filter((id) => before.includes(id))).toEqual([]);
    await project.up();
    expect(await project.containerIds()).toEqual(after);
  },
  ENGINE_TEST_MS,
);
