/** The Compose files and `.env` as the real Docker Compose reads them, and what the first service does with the result. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  composeConfig,
  copyProject,
  needsCompose,
  OVERLAYS,
} from '../test/compose/compose-config.ts';
import { directoryForEachTest } from '../test/support/test-directory.ts';

const root = join(import.meta.dirname, '..');
const EXAMPLE = readFileSync(join(root, '.env.example'), 'utf8');
const TOKEN = 'a-token-with-$dollar#and=more';
const GATEWAYS = ['gateway-1', 'gateway-2', 'gateway-3'];
const PORTS = [8080, 9090, 2112];

// It substitutes a service's own variables, too, and crashes on one that is not a string.
test('a variable that is also a setting is quoted, for podman-compose 1.6', () => {
  const text = ['docker-compose.yml', ...OVERLAYS]
    .map((file) => readFileSync(join(root, file), 'utf8'))
    .join('');
  const settings = new Set(text.match(/(?<=\$\{)\w+/g));
  const unquoted = text.match(/\w+(?=: (\d+|true|false)$)/gm) ?? [];
  expect(unquoted.filter((name) => settings.has(name))).toEqual([]);
});

describe('the Compose files', () => {
  const directory = directoryForEachTest();
  beforeAll(needsCompose);
  beforeEach(() => {
    copyProject(directory.path);
  });

  const write = (file: string, text: string) => writeFileSync(join(directory.path, file), text);
  const resolve = (shell = {}) =>
    composeConfig(directory.path, { COMPOSE_PROFILES: '*', ...shell }).services;

  function publishedPorts(services = resolve()): readonly string[] {
    const ports = Object.values(services).flatMap((service) => service.ports ?? []);
    return ports.map(({ host_ip, published, target }) => `${host_ip}:${published}:${target}`);
  }

  const portsShiftedBy = (offset: number): readonly string[] =>
    GATEWAYS.flatMap((_, i) => PORTS.map((port) => `127.0.0.1:${port + i + offset}:${port}`));

  function runFirstService(services = resolve()) {
    const { command = [], environment: env } = services['secrets']!;
    const words = command.map((word) => (word === '/secrets' ? directory.path : word));
    const { status, stderr } = spawnSync(process.execPath, words, { cwd: root, env });
    const file = join(directory.path, 'auth-token');
    const token = existsSync(file) ? readFileSync(file, 'utf8') : undefined;
    return { status, stderr: stderr.toString(), token };
  }

  test.each(OVERLAYS)('%s is valid', (overlay) => {
    expect(resolve({ COMPOSE_FILE: `docker-compose.yml:${overlay}` })).toHaveProperty('gateway-1');
  });

  test.each([
    ['{ inits: true }', 'inits'],
    ['{ healthcheck: { test: [CMD, a: b] } }', 'healthcheck'],
  ])('the validation rejects a service with %s', (service, named) => {
    write('docker-compose.override.yml', `services: { gateway-1: ${service} }`);
    expect(resolve).toThrow(named);
  });

  test('without .env, or with a copy of the example, the defaults apply', () => {
    const services = resolve();
    expect(publishedPorts(services)).toEqual(portsShiftedBy(0));
    expect(services['gateway-1']!.environment).toMatchObject({
      KVSTORE_AUTH_TOKEN_FILE: '',
      KVSTORE_CORS_ORIGINS: '',
    });
    write('.env', EXAMPLE);
    expect(resolve()).toEqual(services);
  });

  test('every setting of the example applies, with all overlays, a BOM and CRLF', () => {
    const settings = EXAMPLE.match(/(?<=^#)KVSTORE_.*/gm)!
      .join('\r\n')
      .replaceAll('_PORT=', '_PORT=1')
      .replace("''", `'${TOKEN}'`);
    write('.env', `\ufeff${settings}\r\n`);
    const services = resolve({ COMPOSE_FILE: ['docker-compose.yml', ...OVERLAYS].join(':') });
    expect(publishedPorts(services)).toEqual(portsShiftedBy(10_000));
    for (const name of GATEWAYS) {
      expect(services[name]!.environment).toMatchObject({
        KVSTORE_HTTP_PORT: '8080',
        KVSTORE_AUTH_TOKEN_FILE: '/secrets/auth-token',
        KVSTORE_CORS_ORIGINS: 'http://localhost:3000,http://127.0.0.1:3000',
      });
    }
    expect(runFirstService(services)).toEqual({ status: 0, stderr: '', token: TOKEN });
  });

  test('the token and the origins apply even if gateway.env is not expanded, as with podman-compose', () => {
    write('.env', `KVSTORE_AUTH_TOKEN='${TOKEN}'\nKVSTORE_CORS_ORIGINS=http://a`);
    write('deploy/compose/gateway.env', 'KVSTORE_AUTH_TOKEN_FILE=\nKVSTORE_CORS_ORIGINS=');
    const services = resolve();
    for (const name of [...GATEWAYS, 'init']) {
      const env = { ...services[name]!.environment, PATH: process.env['PATH'] };
      const words = ['deploy/image/entrypoint.sh', '--print', 'JSON.stringify(process.env)'];
      const { stdout } = spawnSync('sh', words, { cwd: root, env, encoding: 'utf8' });
      expect(JSON.parse(stdout)).toMatchObject({
        KVSTORE_AUTH_TOKEN_FILE: '/secrets/auth-token',
        KVSTORE_CORS_ORIGINS: 'http://a',
      });
    }
  });

  test('the allowed hosts reach the gateways through the entry point', () => {
    write('.env', 'KVSTORE_ALLOWED_HOSTS=kv.example.com');
    const services = resolve();
    for (const name of GATEWAYS) {
      const env = { ...services[name]!.environment, PATH: process.env['PATH'] };
      expect(env).not.toHaveProperty('KVSTORE_ALLOWED_HOSTS');
      const words = ['deploy/image/entrypoint.sh', '--print', 'process.env.KVSTORE_ALLOWED_HOSTS'];
      const { stdout } = spawnSync('sh', words, { cwd: root, env, encoding: 'utf8' });
      expect(stdout).toBe('kv.example.com\n');
    }
  });

  test('the level limit reaches each service that can raise the level, and only while it is set', () => {
    const limits = () => {
      const services = resolve();
      return [...GATEWAYS, 'backup-1'].map((name) => {
        const env = { ...services[name]!.environment, PATH: process.env['PATH'] };
        const script = 'process.env.KVSTORE_FEATURE_LEVEL_LIMIT';
        const words = ['deploy/image/entrypoint.sh', '--print', script];
        return spawnSync('sh', words, { cwd: root, env, encoding: 'utf8' }).stdout.trim();
      });
    };
    expect(new Set(limits())).toEqual(new Set(['undefined']));
    write('.env', 'KVSTORE_FEATURE_LEVEL_LIMIT=26');
    expect(new Set(limits())).toEqual(new Set(['26']));
    write('.env', 'KVSTORE_FEATURE_LEVEL_LIMIT=');
    const stderr = expect.stringContaining('KVSTORE_FEATURE_LEVEL_LIMIT is ""');
    expect(runFirstService()).toMatchObject({ status: 1, stderr });
  });

  test('the shell overrides the token, and removing the setting removes its file', () => {
    write('.env', `KVSTORE_AUTH_TOKEN='${TOKEN}'`);
    const other = 'another-token-of-the-shell';
    expect(runFirstService(resolve({ KVSTORE_AUTH_TOKEN: other })).token).toBe(other);
    write('.env', '');
    expect(runFirstService()).toEqual({ status: 0, stderr: '', token: undefined });
  });

  test('empty values stop the first service, which names them and the misspelt names', () => {
    write('.env', `KVSTORE_AUTH_TOKEN=\nKVSTORE_HTTP_PORT=\nKVSTORE_TOKEN='${TOKEN}'\n`);
    const { status, stderr } = runFirstService(resolve({ KVSTORE_GRPC_PORT: '0' }));
    expect(status).toBe(1);
    const named = stderr.match(/(?<=KVSTORE_)\w+/g);
    expect(named).toEqual(['AUTH_TOKEN', 'GRPC_PORT', 'HTTP_PORT', 'TOKEN']);
    expect(stderr).not.toContain(TOKEN);
  });

  test.each(OVERLAYS)('after a start with %s, only COMPOSE_FILE can drop it', (overlay) => {
    const both = `docker-compose.yml:${overlay}`;
    expect(runFirstService(resolve({ COMPOSE_FILE: both })).status).toBe(0);
    const stderr = expect.stringContaining(`Put COMPOSE_FILE=${both} into .env`);
    expect(runFirstService()).toMatchObject({ status: 1, stderr });
    expect(runFirstService(resolve({ COMPOSE_FILE: 'docker-compose.yml' })).status).toBe(0);
    expect(runFirstService().status).toBe(0);
  });

  test('every service limits its log, and all but the nats-servers take the image of .env', () => {
    write('.env', 'KVSTORE_IMAGE=second');
    const services = resolve({ COMPOSE_FILE: ['docker-compose.yml', ...OVERLAYS].join(':') });
    for (const [name, service] of Object.entries(services)) {
      expect({ name, ...service }).toMatchObject({
        name,
        image: name.startsWith('nats-') ? expect.stringMatching(/^nats:/) : 'second',
        logging: { options: { 'max-size': '10m', 'max-file': '3' } },
      });
    }
  });

  test('a node takes only a name that has users in NATS', () => {
    write('.env', 'KVSTORE_NODE_2=node-4');
    const stderr = expect.stringContaining('one of node-2, node-2b, node-2c, node-2d');
    expect(runFirstService()).toMatchObject({ status: 1, stderr });
  });

  test('a .env with other names still starts, with a warning', () => {
    write(
      '.env',
      `KVSTORE_USER=a\nOTEL_SERVICE_NAME=a\nNODE_OPTIONS=--require absent\nKVSTORE_AUTH_TOKEN='${TOKEN}'`,
    );
    const stderr = expect.stringMatching(
      /^kvstore: warning: OTEL_SERVICE_NAME in .env has no effect/,
    );
    expect(runFirstService()).toEqual({ status: 0, stderr, token: TOKEN });
  });

  test.each(['environment: { KVSTORE_AUTH_TOKEN_FILE: /own }', 'env_file: own.env'])(
    'an override file keeps its token with %s',
    (setting) => {
      write('own.env', 'KVSTORE_AUTH_TOKEN_FILE=/own');
      write('docker-compose.override.yml', `services: { gateway-1: { ${setting} } }`);
      expect(resolve()['gateway-1']!.environment).toHaveProperty('KVSTORE_AUTH_TOKEN_FILE', '/own');
    },
  );
});
