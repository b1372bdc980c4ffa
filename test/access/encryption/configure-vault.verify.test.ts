/** A node of `kvstore configure --secure` from the installed package, with its master key in a real Vault. */
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { freePort, needs } from '@kvstore/testing';
import { startProgram, stopPrograms } from '../../etcd/programs/programs.ts';
import { installedPackage } from '../../support/installed-package.ts';
import { hasVault, Vault } from '../../support/peers/vault.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';

const directory = temporaryDirectory();
let vault: Vault | undefined;

afterAll(async () => {
  await stopPrograms();
  await vault?.stop();
  directory.remove();
});

function editOptions(from: string, to: string): void {
  const path = join(directory.path, 'machines/127.0.0.1/kvstore.yaml');
  writeFileSync(path, readFileSync(path, 'utf8').replace(from, to));
}

test('Vault replaces the key file by variables or by an edit, and its seal is reported as an outage', async () => {
  needs(hasVault, 'vault');
  vault = await Vault.start(directory.path);
  const { variables } = vault;
  const PATH = `${dirname((await installedPackage()).kvstore)}:${process.env['PATH']}`;
  const shell = (script: string, env = {}) =>
    startProgram(directory.path, ['sh', '-ec', script], { env: { PATH, ...env } });
  const kvstore = (words: string) =>
    shell(`. machines/admin.env; kvstore ${words} --timeout 1m`).result();
  const start = (env = {}) => shell('cd machines/127.0.0.1; exec kvstore start', env);

  await shell(
    'mkdir backups; kvstore configure --secure --backup-folder "$PWD/backups" 127.0.0.1',
  ).result();
  const port = await freePort();
  editOptions(':8080', `:${port}\nhttp_port: ${port}\ngrpc_port: 0\nmetrics_port: 0\nlink_port: 0`);
  await shell('kvstore configure').result();
  let node = start(variables);
  await kvstore('init --token-file machines/secrets/auth-token');
  await kvstore('put greeting hello');
  expect(await kvstore('encryption status')).toContain('vault:');
  await node.stop();

  const section = {
    key: variables['KVSTORE_ENCRYPTION_VAULT_KEY'],
    address: variables['KVSTORE_ENCRYPTION_VAULT_ADDRESS'],
    token_file: variables['KVSTORE_ENCRYPTION_VAULT_TOKEN_FILE'],
  };
  editOptions('key_file: encryption-key', `vault: ${JSON.stringify(section)}`);
  await shell('kvstore configure').result();
  node = start({ KVSTORE_ENCRYPTION_ROTATION: '5s' });
  expect(await kvstore('get greeting')).toContain('hello');
  await node.until('the backup service runs', async () => Boolean(await kvstore('backup list')));

  await vault.post('sys/seal');
  await kvstore('put greeting again');
  await expect(kvstore('backup now')).rejects.toThrow('Vault is sealed');
  await node.untilPrinted('KEY_UNAVAILABLE');
  expect(node.output).not.toContain('WRONG_KEY');
  await node.untilPrinted('the master key is unavailable');
  const status = await kvstore('encryption status');
  expect(status).toContain('Vault is sealed');
  expect(status).not.toContain('encryption reseal');
  await vault.unseal();
  await kvstore('backup now');
}, 300_000);
