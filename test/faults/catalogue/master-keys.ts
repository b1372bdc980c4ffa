/** The backup key, or a master key in a file, in Vault or in KMS, fails under a running node. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { needs } from '@kvstore/testing';
import { hasMoto, Kms } from '../../support/peers/kms.ts';
import { hasVault, Vault } from '../../support/peers/vault.ts';
import type { Fault } from '../fault.ts';
import { ONE_NODE } from '../flags.ts';
import {
  clockFault,
  fileFaults,
  portOf,
  type Proxied,
  proxied,
  replaceFile,
  serverFaults,
} from '../inject/dependencies.ts';
import { libfaketime } from '../inject/faketime.ts';
import type { Need } from '../site.ts';
import { backupFolder } from './backups.ts';

const newKey = (): string => randomBytes(32).toString('base64');

const keyFile: Need<string> = ({ folder, setVariables }) => {
  const path = join(folder, 'master.key');
  writeFileSync(path, newKey());
  setVariables({ KVSTORE_ENCRYPTION_KEY_FILE: path });
  return path;
};

const backupKey: Need<string> = ({ folder, setVariables }) => {
  const path = join(folder, 'backup.key');
  writeFileSync(path, newKey());
  setVariables({ KVSTORE_BACKUP_KEY_FILE: path });
  return path;
};

const vault: Need<Proxied> = async (preparation) => {
  needs(hasVault, 'vault');
  const address = 'KVSTORE_ENCRYPTION_VAULT_ADDRESS';
  const place = await proxied(preparation, async (folder) => {
    const server = await Vault.start(folder);
    const { variables } = server;
    return { variables, port: portOf(variables[address]), stop: () => server.stop() };
  });
  preparation.setVariables({ ...place.server.variables, [address]: place.url });
  return place;
};

const kms: Need<Proxied> = async (preparation) => {
  needs(hasMoto, 'moto_server');
  const place = await proxied(preparation, async () => {
    const server = await Kms.start();
    await server.createKey();
    return server;
  });
  preparation.setVariables({
    ...place.server.variables,
    KVSTORE_ENCRYPTION_KMS_ENDPOINT: place.url,
    // Otherwise KMS is checked only every five minutes.
    KVSTORE_ENCRYPTION_ROTATION: '10s',
  });
  return place;
};

const WITH_FILE = [keyFile, libfaketime];

export const masterKeys: readonly Fault[] = [
  ...fileFaults('key-file', WITH_FILE, ({ site }) => site.provided(keyFile)),
  {
    name: 'key-file-replaced',
    needs: WITH_FILE,
    inject: async ({ site }) => replaceFile(site.provided(keyFile), newKey()),
  },
  clockFault('key-file', WITH_FILE, 400),
  ...serverFaults('vault', [vault, libfaketime]),
  clockFault('vault', [vault, libfaketime], 400),
  ...serverFaults('kms', [kms]),
  ...fileFaults('backup-key', [backupKey, backupFolder], ({ site }) => site.provided(backupKey)),
  {
    name: 'backup-key-replaced',
    needs: [backupKey, backupFolder],
    inject: async ({ site }) => replaceFile(site.provided(backupKey), newKey()),
    alerts: { fires: ['SecretFileLost'], flags: ONE_NODE, minutes: 2 },
  },
];
