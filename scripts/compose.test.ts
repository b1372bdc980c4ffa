/**
 * Checks without a Docker engine that the Compose files and deploy/nats fit the code; test/compose
 * runs them. `REWRITE=1` writes the accounts in deploy/nats/nats.conf again.
 */
import { spawnSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { natsAccounts, natsUserName, SenderRole } from '@kvstore/contract';
import { type ConfigOutcome, loadConfig } from '@kvstore/config';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { NatsServer, needsNatsServer } from '@kvstore/testing';
import { generateSecrets } from './compose-secrets.ts';
import { NODE_SUFFIXES } from './compose-settings.ts';
import { NatsClient } from '../apps/supervisor/src/nats/nats-client.test-support.ts';
import { planPorts } from '../apps/supervisor/src/cluster/port-plan.ts';
import { servicesOf } from '../test/compose/services.ts';

interface Service {
  readonly image: string;
  readonly command: readonly string[];
  readonly environment?: Readonly<Record<string, string | number>>;
  readonly volumes: readonly string[];
  readonly profiles?: readonly string[];
  readonly ports?: readonly string[];
  readonly depends_on?: Readonly<Record<string, { readonly condition: string }>>;
}

interface Compose {
  readonly services: Readonly<Record<string, Service>>;
  readonly volumes: Readonly<Record<string, unknown>>;
}

const root = join(import.meta.dirname, '..');
const NATS_CONFIG = join(root, 'deploy/nats/nats.conf');
const ACCOUNTS = /^accounts \{$.*?^\}$/ms;
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

const { parse } = createRequire(join(root, 'libs/runtime/config/package.json'))('yaml') as {
  parse(
    text: string,
    options: { readonly merge: boolean; readonly maxAliasCount: number },
  ): unknown;
};
const { services, volumes } = parse(
  read('docker-compose.yml').replaceAll(/\$\{KVSTORE_(?:NODE_\d|QUIET_START)-(.*?)\}/g, '$1'),
  { merge: true, maxAliasCount: -1 },
) as Compose;
const apps = Object.entries(services).filter(
  ([name]) => !/^(nats-|secrets|init|consumer|backups-folder)/.test(name),
);
const NODES = ['node-1', 'node-2', 'node-3'];

let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'kvstore-compose-'));
  mkdirSync(join(directory, 'secrets'));
  generateSecrets(join(directory, 'secrets'), NATS_CONFIG);
});
afterEach(async () => {
  await NatsServer.endAll();
  rmSync(directory, { recursive: true });
});

const roleOf = (name: string): SenderRole =>
  Object.values(SenderRole).find((role) => name.startsWith(role))!;
const isOfNode = (role: SenderRole): role is 'consensus' | 'storage' =>
  role === SenderRole.consensus || role === SenderRole.storage;
/** The name by which the other processes know a service. */
const nameOf = (name: string): string =>
  isOfNode(roleOf(name)) ? name.replace(roleOf(name), 'node') : name;

/** The configuration as the container sees it, with the secrets from the volume. */
async function configOf({ environment }: Service) {
  const env = Object.fromEntries(
    Object.entries(environment ?? {}).map(([key, value]) => [key, String(value)]),
  );
  const readFile = (path: string): Uint8Array | undefined => {
    const below = /^\/secrets\/(.*)$/.exec(path)?.[1];
    const file = join(directory, 'secrets', below ?? 'absent');
    return existsSync(file) ? readFileSync(file) : undefined;
  };
  const outcome = await loadConfig(FEATURE_OPTIONS, {
    argv: [],
    env,
    readFile,
    exists: () => false,
  });
  return (outcome as Extract<ConfigOutcome, { readonly kind: 'config' }>).config;
}

test('the default is three nodes, three nats-servers and a gateway, and other services are optional', () => {
  const numbered = (app: string): readonly string[] => [1, 2, 3].map((i) => `${app}-${i}`);
  expect(Object.keys(services)).toEqual([
    'secrets',
    ...['nats', 'consensus', 'storage'].flatMap(numbered),
    'init',
    ...numbered('gateway'),
    'backup-1',
    'backups-folder',
    'consumer',
  ]);
  const asked = apps.filter(([, { profiles }]) => profiles !== undefined).map(([name]) => name);
  expect(asked).toEqual(['gateway-2', 'gateway-3', 'backup-1']);
});

test.each(apps)('%s has an environment that its configuration accepts', async (name, service) => {
  const config = await configOf(service);
  const role = roleOf(name);
  const names = {
    [SenderRole.gateway]: config.gatewayName,
    [SenderRole.backup]: config.backupName,
  };
  const own = isOfNode(role) ? config.nodeId : names[role];
  expect(own).toBe(nameOf(name));
  expect(config.natsUser).toBe(natsUserName({ role, name: own }));
  expect(config).toMatchObject({ cluster: 'compose', initialCluster: NODES, host: '0.0.0.0' });
  for (const url of config.natsUrl) expect(Object.keys(services)).toContain(new URL(url).hostname);
});

test.each(apps)('%s has certificates in docker-compose.tls.yml', (name) => {
  const variables = servicesOf(root, 'docker-compose.tls.yml')[name]?.environment ?? {};
  expect(variables).toHaveProperty('KVSTORE_NATS_TLS_CERT_FILE');
  expect('KVSTORE_TLS_CERT_FILE' in variables).toBe(roleOf(name) === SenderRole.gateway);
});

test.each(apps)('%s has its keys in docker-compose.encryption.yml', (name) => {
  const service = servicesOf(root, 'docker-compose.encryption.yml')[name];
  const { environment = {}, secrets = [] } = service as Service & { secrets?: string[] };
  expect(environment).toHaveProperty('KVSTORE_ENCRYPTION_KEY_FILE');
  expect('KVSTORE_BACKUP_KEY_FILE' in environment).toBe(roleOf(name) === SenderRole.backup);
  expect(secrets.map((secret) => `/run/secrets/${secret}`)).toEqual(
    roleOf(name) === SenderRole.gateway ? [] : Object.values(environment),
  );
});

test('both processes of a node, and only they, share its volume', () => {
  for (const [name, { volumes: mounted }] of apps) {
    const own = {
      [SenderRole.gateway]: [],
      [SenderRole.backup]: [`${name}:/data`, './compose-backups:/backups'],
      [SenderRole.consensus]: [`${nameOf(name)}:/data`],
      [SenderRole.storage]: [`${nameOf(name)}:/data`],
    };
    expect(mounted).toEqual(['secrets:/secrets:ro', ...own[roleOf(name)]]);
  }
});

test('consensus processes take direct links under the names of their containers, and no others', async () => {
  const links = await Promise.all(
    apps.map(async ([name, service]) => {
      const { linkPort, linkAddress } = await configOf(service);
      return [name, linkPort, linkAddress];
    }),
  );
  const taken = links.filter(([, port]) => port !== undefined);
  expect(taken).toEqual([1, 2, 3].map((i) => [`consensus-${i}`, 4300, `consensus-${i}`]));
});

test('no consensus founds a store by itself, and the gateway does not wait for the founding', async () => {
  for (const i of [1, 2, 3]) {
    expect(await configOf(services[`consensus-${i}`]!)).toMatchObject({ waitForInit: 'true' });
  }
  expect(services['gateway-1']!.depends_on!['init']).toEqual({ condition: 'service_started' });
});

test('every mount is a declared volume or a file of the repository', () => {
  const sources = Object.values(services).flatMap((service) =>
    service.volumes.map((mount) => mount.split(':')[0] as string),
  );
  for (const source of sources) {
    if (source === './compose-backups') expect(read('.gitignore')).toContain('/compose-backups/');
    else if (source.startsWith('./')) expect(existsSync(join(root, source))).toBe(true);
    else expect(Object.keys(volumes)).toContain(source);
  }
  expect([...new Set(sources.filter((source) => !source.startsWith('./')))].sort()).toEqual(
    Object.keys(volumes).sort(),
  );
});

test('the published ports are those of the gateways, for this machine only', async () => {
  const published = Object.entries(services).flatMap(([name, { ports }]) =>
    (ports ?? []).map((port) => [name, port.replace(/\$\{\w+-(\d+)\}/, '$1')]),
  );
  const { httpPort, grpcPort, metricsPort } = await configOf(services['gateway-1']!);
  expect([httpPort, grpcPort, metricsPort]).toEqual([8080, 9090, 2112]);
  expect(read('Dockerfile')).toContain(`\nEXPOSE ${httpPort} ${grpcPort} ${metricsPort}\n`);
  expect(published).toEqual(
    [1, 2, 3].flatMap((i) =>
      [httpPort, grpcPort, metricsPort].map((port) => [
        `gateway-${i}`,
        `127.0.0.1:${port + i - 1}:${port}`,
      ]),
    ),
  );
});

test('the NATS users are the processes, each with what busPermissions lists', () => {
  const users = apps.flatMap(([name]) => {
    const role = roleOf(name);
    const own = nameOf(name);
    // All gateways share one password, because secrets generated by earlier versions have only that
    // of gateway-1.
    const known = role === SenderRole.gateway ? 'gateway-1' : own;
    const variable = natsUserName({ role, name: known }).replaceAll('-', '_');
    return (isOfNode(role) ? NODE_SUFFIXES : ['']).map((suffix) => ({
      role,
      name: own + suffix,
      cluster: 'compose',
      group: 'g0',
      password: `$password_${variable}`,
    }));
  });
  const accounts = natsAccounts(users);
  if (process.env['REWRITE'] === '1') {
    writeFileSync(
      NATS_CONFIG,
      read('deploy/nats/nats.conf').replace(ACCOUNTS, () => accounts),
    );
  }
  expect(ACCOUNTS.exec(read('deploy/nats/nats.conf'))?.[0]).toBe(accounts);
});

describe('the configuration of the nats-servers', () => {
  test.each([1, 2, 3])('is valid for nats-%i', (i) => {
    const { command, volumes: mounted, image } = services[`nats-${i}`]!;
    expect(command).toEqual(['-c', '/etc/nats/nats.conf', '--name', `nats-${i}`]);
    expect(mounted).toContain(`nats-${i}:/data`);
    expect(image).toMatch(/^nats:2\.\d+-alpine$/);
    const path = join(directory, 'nats.conf');
    copyFileSync(NATS_CONFIG, path);
    const words = ['-t', '-c', path, '--name', `nats-${i}`];
    const checked = spawnSync(needsNatsServer(), words);
    expect([checked.status, checked.stderr.toString()]).toEqual([
      0,
      expect.stringContaining('is valid'),
    ]);
  });

  test('has the same routes with TLS', () => {
    const [routes] = /^cluster \{$.*?^(?=\})/ms.exec(read('deploy/nats/nats.conf'))!;
    expect(read('deploy/nats/nats-tls.conf')).toContain(`${routes}  tls {`);
  });

  test('leaves room for the archived log', async () => {
    const [, bytes] = /max_file_store: (\d+)/.exec(read('deploy/nats/nats.conf')) ?? [];
    for (const i of [1, 2, 3]) {
      const { eventLogSize } = await configOf(services[`consensus-${i}`]!);
      expect(Number(bytes)).toBe(2 * eventLogSize);
    }
  });

  test('lets a process in with the password of its file only', async () => {
    const free = { httpPort: 0, grpcPort: 0, metricsPort: 0, natsPort: 0, host: '127.0.0.1' };
    const { nats } = await planPorts({ ...free, gateways: [1], nodes: 1, nats: 2 });
    const config = read('deploy/nats/nats.conf')
      .replace('0.0.0.0:6222', `127.0.0.1:${nats[0]!.route}`)
      .replace('127.0.0.1:8222', `127.0.0.1:${nats[1]!.route}`)
      .replace('"/data"', JSON.stringify(join(directory, 'data')))
      .concat('server_name: "nats-1"\n');
    const port = nats[0]!.client;
    await NatsServer.start({ directory, config, port });
    const { natsUser, natsPassword } = await configOf(services['storage-2']!);
    const known = await NatsClient.connect(port, natsUser ?? '', natsPassword ?? '');
    expect(known.text).not.toContain('-ERR');
    known.close();
    const { natsPassword: gateways } = await configOf(services['gateway-3']!);
    const spare = await NatsClient.connect(port, 'gateway-gateway-3', gateways ?? '');
    expect(spare.text).not.toContain('-ERR');
    spare.close();
    const unknown = await NatsClient.connect(port, 'storage-node-1', natsPassword ?? '');
    expect(unknown.text).toContain('-ERR');
    unknown.close();
  });
});

test('secrets are made once, and no two are the same', () => {
  const users = apps
    .filter(([, { profiles }]) => profiles === undefined)
    .map(([, { environment }]) => String(environment!['KVSTORE_NATS_USER']));
  const files = [
    'cluster-secret',
    'cluster-secret-also',
    'audit-key',
    'nats.conf',
    ...[...users, 'route'].map((user) => `nats/${user}`),
  ];
  const all = (): readonly string[] =>
    files.map((file) => readFileSync(join(directory, 'secrets', file), 'utf8'));
  const before = all();
  expect(new Set(before).size).toBe(files.length);
  generateSecrets(join(directory, 'secrets'), NATS_CONFIG);
  expect(all()).toEqual(before);
});

test('the image has the Node.js that the workspace needs', () => {
  const major = /"node": ">=(\d+)/.exec(read('package.json'))?.[1];
  const bases = [...read('Dockerfile').matchAll(/^FROM (\S+)/gm)].map(([, base]) => base);
  expect(new Set(bases)).toEqual(new Set([`node:${major}-slim`]));
});

test('the image installs its dependencies before it copies the sources', () => {
  const [before] = /AS build$.*?^RUN npm ci/ms.exec(read('Dockerfile'))!;
  expect(before.match(/^COPY .*/gm)).toEqual(['COPY --from=manifests /manifests ./']);
});
