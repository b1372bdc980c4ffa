import { spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadConfig } from '@kvstore/config';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { needsNatsServer } from '@kvstore/testing';
import { directoryForEachTest } from '../../../../test/support/test-directory.ts';
import { configure } from './configure.ts';

const to = directoryForEachTest();

const THREE = ['node-1=10.0.0.1', 'node-2=10.0.0.2', 'node-3=10.0.0.3'];
const run = (...words: readonly string[]): string => configure(['--to', to.path, ...words]);
const read = (path: string): string => readFileSync(join(to.path, path), 'utf8');

/** Loads the configuration as a process started in that machine's folder would. */
async function configOf(address: string, app: string) {
  const outcome = await loadConfig(FEATURE_OPTIONS, {
    argv: ['--config', `${app}.yaml`],
    env: {},
    readFile: (path) => readFileSync(join(to.path, address, path)),
    exists: () => false,
  });
  if (outcome.kind !== 'config') throw new Error(outcome.kind);
  return outcome.config;
}

/** The exit code and message of nats-server's configuration check. */
function natsVerdict(path: string): readonly [number | null, string] {
  const words = ['-t', '-c', path];
  const { status, stderr } = spawnSync(needsNatsServer(), words);
  return [status, stderr.toString()];
}

test('each machine gets configuration files that its processes accept', async () => {
  expect(run(...THREE, 'gateway-4=10.0.0.4', '--cluster', 'shop').split('\n')).toEqual([
    `${to.path}/10.0.0.1  node-1, gateway-1`,
    `${to.path}/10.0.0.2  node-2, gateway-2`,
    `${to.path}/10.0.0.3  node-3, gateway-3`,
    `${to.path}/10.0.0.4  gateway-4`,
    '',
  ]);
  const natsUrl = [2, 1, 3].map((i) => `nats://10.0.0.${i}:4222`);
  const nodes = ['node-1', 'node-2', 'node-3'];
  for (const app of ['consensus', 'storage', 'gateway']) {
    expect(await configOf('10.0.0.2', app)).toMatchObject({
      cluster: 'shop',
      [app === 'gateway' ? 'gatewayName' : 'nodeId']: app === 'gateway' ? 'gateway-2' : 'node-2',
      initialCluster: nodes,
      clusterSecret: read('secrets/cluster-secret'),
      clusterSecretAlso: '',
      natsUrl,
      natsPassword: read(`secrets/nats/${app}-${app === 'gateway' ? 'gateway' : 'node'}-2`),
    });
  }
  expect(await configOf('10.0.0.4', 'gateway')).toMatchObject({ gatewayName: 'gateway-4' });
  expect(readdirSync(join(to.path, '10.0.0.4'))).not.toContain('nats.conf');
});

test('with --layout nodes, each node is one process with direct links to the others', async () => {
  expect(run(...THREE, 'gateway-4=10.0.0.4', '--layout', 'nodes', '--token', '--tls')).toMatch(
    /node-3, gateway-3\n.*gateway-4\nOne process for each node .*--layout services changes that\n$/,
  );
  const files = readdirSync(join(to.path, '10.0.0.2'));
  expect(files.filter((name) => name.endsWith('.yaml'))).toEqual(['node.yaml']);
  expect(await configOf('10.0.0.2', 'node')).toMatchObject({
    nodeId: 'node-2',
    gatewayName: 'gateway-2',
    initialCluster: ['node-1', 'node-2', 'node-3'],
    natsUser: 'node-node-2',
    natsPassword: read('secrets/nats/node-node-2'),
    linkPort: 4300,
    linkHost: '10.0.0.2',
    host: '127.0.0.1',
    authTokenFile: 'auth-token',
    tlsCertFile: 'tls.crt',
    natsTlsCertFile: 'tls.crt',
  });
  expect(await configOf('10.0.0.4', 'gateway')).toMatchObject({ gatewayName: 'gateway-4' });
  const users = read('10.0.0.1/nats.conf').match(/(?<=user: ")[^"]+/g);
  expect(users).toEqual([
    'node-node-1',
    'node-node-2',
    'node-node-3',
    'gateway-gateway-4',
    'route',
  ]);
});

test('the layout persists between runs, and changing it keeps names and secrets and prints the next steps', async () => {
  run(...THREE);
  const secrets = () => [read('secrets/cluster-secret'), read('secrets/nats/storage-node-1')];
  const before = [secrets(), read('10.0.0.1/consensus.yaml'), read('10.0.0.1/nats.conf')];
  const changed = run('--layout', 'nodes');
  expect(changed).toContain('systemctl disable --now kvstore@consensus kvstore@storage');
  expect(changed).toContain('systemctl enable --now kvstore@node\n');
  expect(run()).toContain('--layout services changes that');
  run('node-4=10.0.0.4');
  expect(await configOf('10.0.0.4', 'node')).toMatchObject({
    initialCluster: ['node-1', 'node-2', 'node-3'],
  });
  run('--without', 'node-4');
  expect(run('--layout', 'services')).toContain('systemctl disable --now kvstore@node\n');
  expect(readdirSync(join(to.path, '10.0.0.1'))).not.toContain('node.yaml');
  expect([secrets(), read('10.0.0.1/consensus.yaml'), read('10.0.0.1/nats.conf')]).toEqual(before);
});

test('backups are made on the machine that is named, and its nats-servers let the service in', async () => {
  run(...THREE);
  expect(readdirSync(join(to.path, '10.0.0.2'))).not.toContain('backup-service.yaml');
  expect(run('--backup', 'node-2')).toContain('10.0.0.2  node-2, gateway-2, backup-1\n');
  expect(await configOf('10.0.0.2', 'backup-service')).toMatchObject({
    backupName: 'backup-1',
    initialCluster: ['node-1', 'node-2', 'node-3'],
    natsUser: 'backup-backup-1',
    natsPassword: read('secrets/nats/backup-backup-1'),
    metricsPort: 2115,
  });
  expect(read('10.0.0.3/nats.conf')).toContain('backup-backup-1');
  expect(() => run('--without', 'node-2')).toThrow('there is no node-2 to make backups');
  expect(run('--without', 'node-2', '--backup', 'node-3')).toContain('gateway-3, backup-1');
});

test('all gateways ask for one token, which can be changed in its file', async () => {
  run(...THREE, '--token');
  run('gateway-4=10.0.0.4');
  const token = read('secrets/auth-token');
  expect(token).toMatch(/^[0-9a-f]{64}$/);
  for (const address of ['10.0.0.1', '10.0.0.4']) {
    expect((await configOf(address, 'gateway')).authTokenFile).toBe('auth-token');
    expect(read(`${address}/auth-token`)).toBe(token);
  }
  expect((await configOf('10.0.0.1', 'storage')).authTokenFile).toBeUndefined();
  writeFileSync(join(to.path, 'secrets/auth-token'), `${token}\n${'b'.repeat(64)}\n`);
  run();
  expect(read('10.0.0.4/auth-token').split('\n')).toEqual([token, 'b'.repeat(64)]);
});

test('with --tls each machine has a certificate for its address, reissued by each run', async () => {
  run(...THREE, '--tls');
  const files = { ca: 'ca.crt', cert: 'tls.crt', key: 'tls.key' };
  const certificateOf = (address: string): X509Certificate =>
    new X509Certificate(read(`${address}/${files.cert}`));
  const authority = new X509Certificate(read('secrets/tls/ca.crt'));
  const before = certificateOf('10.0.0.2');
  expect([before.subject, before.checkIP('10.0.0.2')]).toEqual(['CN=node-2', '10.0.0.2']);
  for (const app of ['consensus', 'storage', 'gateway']) {
    expect(await configOf('10.0.0.2', app)).toMatchObject({
      natsTlsCaFile: files.ca,
      natsTlsCertFile: files.cert,
      natsTlsKeyFile: files.key,
      tlsCertFile: app === 'gateway' ? files.cert : undefined,
    });
  }
  run('gateway-4=10.0.0.4');
  expect(read('10.0.0.4/ca.crt')).toBe(authority.toString());
  expect(certificateOf('10.0.0.4').verify(authority.publicKey)).toBe(true);
  expect(certificateOf('10.0.0.2').serialNumber).not.toBe(before.serialNumber);

  const path = join(to.path, '10.0.0.2/nats.conf');
  // Replace the paths of the target machine with local ones.
  writeFileSync(
    path,
    read('10.0.0.2/nats.conf').replaceAll('/etc/kvstore', join(to.path, '10.0.0.2')),
  );
  expect(natsVerdict(path)).toEqual([0, expect.stringContaining('is valid')]);
});

test('nats-server accepts its configuration, which has room for the archived log', async () => {
  run(...THREE);
  for (const address of ['10.0.0.1', '10.0.0.3']) {
    const verdict = natsVerdict(join(to.path, address, 'nats.conf'));
    expect(verdict).toEqual([0, expect.stringContaining('is valid')]);
  }
  const [, bytes] = /max_file_store: (\d+)/.exec(read('10.0.0.1/nats.conf')) ?? [];
  expect(Number(bytes)).toBe(2 * (await configOf('10.0.0.1', 'consensus')).eventLogSize);
});

test('the generated files are readable only by their owner', () => {
  run(...THREE);
  const all = readdirSync(to.path, { recursive: true }).map((path) =>
    statSync(join(to.path, String(path))),
  );
  expect(all.filter(({ mode }) => (mode & 0o077) !== 0)).toEqual([]);
});

test('a second run keeps the secrets, and picks up those that were changed', async () => {
  run(...THREE);
  const before = read('10.0.0.1/nats.conf');
  run();
  expect(read('10.0.0.1/nats.conf')).toBe(before);
  writeFileSync(join(to.path, 'secrets/cluster-secret-also'), 'the next secret of the cluster\n');
  rmSync(join(to.path, 'secrets/nats/storage-node-1'));
  run();
  expect(read('10.0.0.1/nats.conf')).not.toBe(before);
  const { clusterSecretAlso, natsPassword } = await configOf('10.0.0.1', 'storage');
  expect(clusterSecretAlso).toBe('the next secret of the cluster');
  expect(read('10.0.0.3/nats.conf')).toContain(natsPassword);
});

test('an added node lists the other nodes in initial_cluster, and founders keep their original list', async () => {
  run(...THREE);
  run('node-4=10.0.0.4', '--without', 'node-3');
  const asked = async (i: number) => (await configOf(`10.0.0.${i}`, 'consensus')).initialCluster;
  expect(await asked(4)).toEqual(['node-1', 'node-2']);
  expect(await asked(1)).toEqual(['node-1', 'node-2', 'node-3']);
  expect((await configOf('10.0.0.1', 'gateway')).initialCluster).toEqual([
    'node-1',
    'node-2',
    'node-4',
  ]);
  expect(read('10.0.0.1/nats.conf')).not.toContain('consensus-node-3');
});

test.each([
  [[], 'list the initial nodes'],
  [['node-1=10.0.0.1', 'node-2=10.0.0.2'], 'begins with 1, 3, 5 or 7 nodes, not 2'],
  [['db-1=10.0.0.1'], '"db-1=10.0.0.1" must have the form node-1=10.0.0.1'],
  [['node-1=db.example'], 'with an IP address'],
  [[...THREE, 'gateway-9=10.0.0.1'], 'node-1 and gateway-9 are both on 10.0.0.1'],
  [[...THREE, 'gateway-1=10.0.0.9'], "gateway-1 is already the name of a node's gateway"],
  [[...THREE, '--cluster', 'My Shop'], 'cannot be called "My Shop"'],
  [[...THREE, '--nats-port', '0'], '"0" is not a port'],
  [[...THREE, '--layout', 'node'], 'there is no layout "node"; the layouts are services and nodes'],
  [[...THREE, '--ssl'], 'there is no option --ssl'],
  [[...THREE, '--cluster', ''], '--cluster is empty'],
  [[...THREE, '--layout', 'nodes', '--layout', 'services'], '--layout is given twice'],
  [[...THREE, '--nats-port', '0x10'], '"0x10" is not a port'],
  [[...THREE, '--nats-port', '6222'], 'are both 6222'],
  [[...THREE, 'node-1=10.0.0.9'], 'node-1 is named twice'],
  [['node-1=10.0.0.1=4300'], 'must have the form node-1=10.0.0.1'],
])('%j is refused, and writes nothing', (words, message) => {
  expect(() => run(...words)).toThrow(message);
  expect(readdirSync(to.path)).toEqual([]);
});

test('the name of a removed node cannot be reused, and the cluster cannot be renamed', () => {
  run(...THREE);
  run('--without', 'node-3');
  expect(() => run('node-3=10.0.0.3')).toThrow('node-3 has left the cluster permanently');
  expect(() => run('--without', 'node-5')).toThrow(
    'there is no node-5; the cluster has node-1, node-2',
  );
  expect(() => run('--cluster', 'other')).toThrow('has the files of the cluster kvstore');
});
