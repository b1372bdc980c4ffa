import { rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Authority } from '@kvstore/tls/authority';
import { temporaryDirectory } from '../../../../test/support/temporary-directory.ts';
import { type Environment, parseCommand } from './arguments.ts';
import { withConfigFile } from './config-file.ts';

async function outcomeOf(file: string, line = '', env: Environment = {}) {
  const command = parseCommand(line.split(' ').filter(Boolean), env);
  if (command.kind !== 'run') throw new Error(command.kind);
  const readFile = (path: string) => (path === 'kvstore.yaml' ? Buffer.from(file) : undefined);
  const sources = { argv: ['--not-read'], env: {}, readFile, exists: () => false };
  // The default data directory is that of the checkout, which may hold any store.
  return withConfigFile(command.options, env, sources, () => undefined);
}

test('the command looks for its processes at the addresses in the config file', async () => {
  expect((await outcomeOf('')).options.host).toBe('127.0.0.1');
  expect((await outcomeOf("host: '[::1]'")).options.host).toBe('::1');
  const variable = { KVSTORE_HOST: '127.0.0.2' };
  expect((await outcomeOf('host: ::1', '', variable)).options.host).toBe('127.0.0.2');
});

test('the etcd port is off, unless a flag, a variable or the file sets it', async () => {
  const [file, variable] = ['etcd_port: 1', { KVSTORE_ETCD_PORT: '2' }];
  expect((await outcomeOf('')).options.etcdPort).toBeUndefined();
  expect((await outcomeOf(file)).options.etcdPort).toBe(1);
  expect((await outcomeOf(file, '', variable)).options.etcdPort).toBe(2);
  expect((await outcomeOf(file, '--etcd-port 0', variable)).options.etcdPort).toBe(0);
});

test('the command knows the token that its gateways ask for', async () => {
  expect((await outcomeOf('')).options.authTokenFile).toBeUndefined();
  const file = 'auth_token_file: kvstore.token';
  expect((await outcomeOf(file)).options.authTokenFile).toBe(resolve('kvstore.token'));
  const variable = { KVSTORE_AUTH_TOKEN_FILE: '/run/token' };
  expect((await outcomeOf(file, '', variable)).options.authTokenFile).toBe('/run/token');
});

test.each([
  ['--layout services', { nats: 1, backups: true }],
  ['--layout nodes --nats 1', { nats: 1, backups: true }],
  ['--layout nodes', { nats: 0, backups: false }],
])(
  '%s: the backup service is a separate process only with nats-servers',
  async (line, expected) => {
    const { options } = await outcomeOf('', line, { KVSTORE_BACKUP_FOLDER: '/backups' });
    expect(options).toMatchObject(expected);
  },
);

test('the options say whether the file or a variable names a destination for backups', async () => {
  const hasDestination = async (file: string, variables = {}) =>
    (await outcomeOf(file, '--layout nodes', variables)).options.hasBackupDestination;
  expect(await hasDestination('')).toBe(false);
  expect(await hasDestination('', { KVSTORE_BACKUP_FOLDER: '/backups' })).toBe(true);
  expect(await hasDestination('backup: { storage: { folder: /backups } }')).toBe(true);
});

test('a master key that no process could use is refused at once', async () => {
  const flag = '--encryption-key-file /dev/null';
  await expect(outcomeOf('', flag)).rejects.toThrow('/dev/null, which is empty');
  await expect(outcomeOf('', flag, { KVSTORE_BACKUP_FOLDER: '/backups' })).rejects.toThrow(
    'without backup_key',
  );
  await expect(outcomeOf('encryption: { vault: { key: a } }')).rejects.toThrow('Vault address');
});

test("a data_dir in the file is not silently used as the cluster's data directory", async () => {
  const { options, notice } = await outcomeOf('data_dir: ~/data', '', { HOME: '/home/ada' });
  expect(options.dataDir).toBe(resolve('data'));
  expect(notice).toContain('npm run cluster -- --data-dir /home/ada/data');
  expect((await outcomeOf('data_dir: /srv', '--data-dir /elsewhere')).notice).toBeUndefined();
  expect((await outcomeOf('data_dir: data')).notice).toBeUndefined();
});

test('a config that no process could read fails the command with a one-line error', async () => {
  await expect(outcomeOf('hots: a')).rejects.toMatchObject({
    name: 'CommandError',
    message: expect.stringContaining('the nearest is host') as string,
  });
});

describe('a cluster that speaks TLS', () => {
  const folder = temporaryDirectory();
  afterAll(() => folder.remove());
  const secure = `--data-dir ${folder.path}`;
  const require = 'tls: {client_auth: require_and_verify_client_cert}';

  test('keeps using TLS when restarted without --tls', async () => {
    expect((await outcomeOf('', secure)).options.hasClusterTls).toBe(false);
    expect((await outcomeOf('', `${secure} --tls`)).options.hasClusterTls).toBe(true);
    const { caFile } = Authority.open(join(folder.path, 'tls'), 'own');
    expect((await outcomeOf('', secure)).options.hasClusterTls).toBe(true);
    rmSync(caFile);
    expect((await outcomeOf('', secure)).options.hasClusterTls).toBe(true);
  });

  test("has a certificate for the command's own requests, unless the user supplies the CA", async () => {
    const { tls } = (await outcomeOf(require, `${secure} --tls`)).options;
    expect(tls).toEqual({ needsClientCertificate: true });
    const other = require.replace('{', '{ca_file: other.crt, ');
    await expect(outcomeOf(other, `${secure} --tls`)).rejects.toThrow('KVSTORE_CERT_FILE');
  });

  test('has no gateways without TLS', async () => {
    const refused = outcomeOf('tls: {enabled: false}', `${secure} --tls`);
    await expect(refused).rejects.toThrow('tls.enabled is false');
  });
});
