import { randomBytes } from 'node:crypto';
import { copyFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadConfig } from '@kvstore/config';
import { FEATURE_OPTIONS } from '@kvstore/features/options';
import { assert } from '@kvstore/std';
import { directoryForAllTests } from '../../../../../test/support/test-directory.ts';
import { openKeyring } from './open-keyring.ts';

const folder = directoryForAllTests();
const [key, empty] = [join(folder.path, 'key'), join(folder.path, 'empty')];
writeFileSync(key, randomBytes(32).toString('hex'));
writeFileSync(empty, '\n');

async function keyringOf(options: Readonly<Record<string, string>>) {
  const env = Object.fromEntries(
    Object.entries(options).map(([name, value]) => [`KVSTORE_ENCRYPTION_${name}`, value]),
  );
  const outcome = await loadConfig(FEATURE_OPTIONS, {
    argv: [],
    env,
    readFile: () => undefined,
    exists: () => false,
  });
  assert(outcome.kind === 'config', 'there are no flags');
  return openKeyring(outcome.config, { event: () => undefined });
}

test('there is a keyring only with a master key', async () => {
  expect(await keyringOf({})).toBeUndefined();
  const keyring = await keyringOf({ KEY_FILE: key });
  keyring?.close();
  expect(keyring?.current().wrapped.masterKey).toMatch(/^file:[\da-f]{16}$/);
});

test('a reseal is refused while the key file holds another key or none', async () => {
  const path = join(folder.path, 'replaced');
  const data = { keys: () => [], reseal: () => Promise.resolve() };
  copyFileSync(key, path);
  const keyring = await keyringOf({ KEY_FILE: path });
  keyring?.close();
  writeFileSync(path, randomBytes(32).toString('hex'));
  await expect(keyring?.reseal(data)).rejects.toThrow('now holds the master key');
  writeFileSync(path, '');
  await expect(keyring?.reseal(data)).rejects.toThrow('is empty, so a restart');
  rmSync(path);
  await expect(keyring?.reseal(data)).rejects.toThrow('(ENOENT), so a restart');
  copyFileSync(key, path);
  await keyring?.reseal(data);
  expect(keyring?.failure).toBeUndefined();
});

test('a previous key opens no further data key once its file is gone', async () => {
  const path = join(folder.path, 'previous');
  writeFileSync(path, randomBytes(32).toString('hex'));
  const old = await keyringOf({ KEY_FILE: path });
  const keyring = await keyringOf({ KEY_FILE: key, PREVIOUS: path });
  assert(old !== undefined && keyring !== undefined, 'both have a key');
  for (const each of [old, keyring]) each.close();
  rmSync(path);
  await expect(keyring.open(old.current().wrapped)).rejects.toThrow('so a restart');
});

/** Each case is refused before it is used. */
const VAULT = { VAULT_KEY: 'kvstore', VAULT_ADDRESS: 'http://127.0.0.1:0' };

test.each([
  [{ PREVIOUS: key }, 'no master key'],
  [{ VAULT_ADDRESS: VAULT.VAULT_ADDRESS }, 'no master key'],
  [{ KEY_FILE: key, KMS_KEY: 'alias/a' }, 'more than one'],
  [{ KEY_FILE: empty }, 'which is empty'],
  [{ KEY_FILE: key, PREVIOUS: join(folder.path, 'none') }, 'cannot be read (ENOENT)'],
  [{ KEY_FILE: key, ROTATION: '0' }, 'at least 1s'],
  [{ VAULT_KEY: 'kvstore' }, 'Vault address'],
  [{ ...VAULT, VAULT_KEY: 'a b' }, 'not a valid Vault key name'],
  [VAULT, 'one way to log in'],
  [{ ...VAULT, VAULT_TOKEN_FILE: key, VAULT_ROLE_ID: 'role' }, 'one way to log in'],
  [{ ...VAULT, VAULT_TOKEN_FILE: empty }, 'which is empty'],
  [{ ...VAULT, VAULT_TOKEN_FILE: key, VAULT_ADDRESS: 'vault' }, 'not a URL'],
  [{ ...VAULT, VAULT_TOKEN_FILE: key, VAULT_APPROLE_MOUNT: 'apps' }, 'without role_id'],
  [
    { ...VAULT, VAULT_SECRET_ID_FILE: key, VAULT_ROLE_ID: 'r', VAULT_APPROLE_MOUNT: 'a b' },
    'not a path',
  ],
  [{ KMS_KEY: 'alias/a', KMS_REGION: 'EU', KMS_ENDPOINT: 'none' }, 'needs a region'],
])('incomplete or wrong options are refused: %#', async (options, why) => {
  await expect(keyringOf(options)).rejects.toMatchObject({
    code: 'CONFIGURATION',
    message: expect.stringContaining(why),
  });
});
