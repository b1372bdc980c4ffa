/**
 * Builds a keyring from the `encryption.*` options. Incomplete options are refused: they must never
 * silently disable encryption.
 *
 * The keyring has one current master key, which wraps (encrypts) new data keys. Previous master
 * keys only unwrap older data keys. Each master key is in a file, in Vault or in AWS KMS.
 */
import { closeSync, existsSync, globSync, openSync, readSync, statSync } from 'node:fs';
import { resolve, sep } from 'node:path';
import { type Config, pathValue } from '@kvstore/config';
import {
  FileMasterKey,
  kmsMasterKey,
  type MasterKey,
  regionOfArn,
  RotatingKeyring,
  vaultMasterKey,
} from '@kvstore/encryption';
import { StartError, systemClock, systemTimers } from '@kvstore/lifecycle';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { type ReadFile, refusedAddress, reloadingTlsFiles } from '@kvstore/outbound';
import { DecodeError, decodeText } from '@kvstore/std';
import { stopOn } from '../stop-on.ts';
import { keyFileCheck } from './key-file-check.ts';
import { timelyReader, whyUnreadable } from './timely-reader.ts';

const TIMEOUT_MS = 10_000;
const FILE_BYTES_MAX = 1024 * 1024;
const VAULT_PATH = /^(?=.{1,120}$)(\w[\w.-]*\/)*\w[\w.-]*$/;
/**
 * The file in the data directory that records whether Vault's secret id has expired or was refused,
 * to avoid needless logins.
 */
const SECRET_ID_STATE_FILE = 'vault-login.json';
const MISSING_KEY_REMEDY =
  'Copy the key of the cluster there. For a new store, make one with `(umask 077; openssl rand -base64 32 > FILE)`.';
const MISSING_PREVIOUS_KEY_REMEDY =
  'Put that key back. If `kvstore encryption reseal` has finished, remove it from encryption.previous instead.';

export async function openConfiguredKeyring(
  config: Config,
  log: EventLog,
): Promise<RotatingKeyring> {
  const master = await currentMaster(config, log);
  const previous = await Promise.all(
    (config.encryptionPrevious ?? []).map((key) => previousMaster(config, key, log)),
  );
  const { encryptionKeyFile: path, dataDir } = config;
  if (path !== undefined && resolve(path).startsWith(resolve(dataDir) + sep)) {
    const remedy = 'move it to another disk, or use Vault or KMS';
    log.event('warn', 'the encryption key is stored with the data that it protects', {
      path,
      remedy,
    });
  }
  return RotatingKeyring.open({
    master,
    previous,
    clock: systemClock,
    timers: systemTimers,
    onFatal: stopOn(log),
    rotationMs: config.encryptionRotation,
    onFailure: (error) => {
      if (error === undefined) return log.event('info', 'the master key is available again');
      log.event('warn', 'the master key is unavailable', {
        cause: error.message,
        consequence:
          'requests are served with the current data key; this process cannot restart or rotate that key',
        remedy: error.remedy,
      });
    },
  });
}

function currentMaster(config: Config, log: EventLog): MasterKey | Promise<MasterKey> {
  const {
    encryptionKeyFile: file,
    encryptionVaultKey: vaultKeyName,
    encryptionKmsKey: kmsKeyId,
  } = config;
  const names = 'encryption.key_file, encryption.vault.key and encryption.kms.key';
  if ([file, vaultKeyName, kmsKeyId].filter((each) => each !== undefined).length > 1) {
    throw configError(
      `more than one of ${names} is set`,
      'Keep one, and list an old key in encryption.previous.',
    );
  }
  if (file !== undefined) return currentMasterFromFile(file, resolve(config.dataDir));
  if (vaultKeyName !== undefined) return openVaultKey(config, vaultKeyName, log);
  if (kmsKeyId !== undefined) return openKmsKey(config, kmsKeyId);
  throw configError('encryption options are set, but no master key', `Set one of ${names}.`);
}

async function previousMaster(config: Config, key: string, log: EventLog): Promise<MasterKey> {
  if (key.startsWith('vault:')) return openVaultKey(config, key.slice('vault:'.length), log);
  if (key.startsWith('kms:')) return openKmsKey(config, key.slice('kms:'.length));
  const path = pathValue(key, 'encryption.previous', { env: process.env, exists: existsSync });
  if (typeof path !== 'string') throw configError(path.message, path.remedy);
  return openFileKey('encryption.previous', path, MISSING_PREVIOUS_KEY_REMEDY, 'unwrap');
}

function currentMasterFromFile(path: string, dataDir: string): MasterKey {
  const hasData = globSync(['*/identity.json', '*/*/identity.json'], { cwd: dataDir }).length > 0;
  const remedy = hasData
    ? `Put the key of this store there: a new one cannot open what is encrypted in ${dataDir}. If the key is lost, copy it from another member, or restore a backup.`
    : MISSING_KEY_REMEDY;
  return openFileKey('encryption.key_file', path, remedy, 'wrap');
}

/**
 * Loads a master key from a file. To detect that the file was lost or replaced, the file is read
 * again before the operation that `recheckBefore` names. For the current master key, that is
 * `wrap`. A previous master key never wraps, so it is rechecked before `unwrap`. A pipe is not
 * rechecked, because it can be read only once.
 */
function openFileKey(
  option: string,
  path: string,
  remedy: string,
  recheckBefore: 'wrap' | 'unwrap',
): MasterKey {
  const master = decodeOptionFile(option, path, (content) => new FileMasterKey(content), remedy);
  if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) return master;
  const check = keyFileCheck(path, master.prefix);
  return {
    prefix: master.prefix,
    checkMs: master.checkMs,
    async wrap(secret) {
      if (recheckBefore === 'wrap') await check();
      return master.wrap(secret);
    },
    async unwrap(key) {
      if (recheckBefore === 'unwrap') await check();
      return master.unwrap(key);
    },
  };
}

function openVaultKey(config: Config, key: string, log: EventLog): Promise<MasterKey> {
  const { encryptionVaultAddress: address, encryptionVaultRoleId: roleId } = config;
  const { encryptionVaultTokenFile: tokenFile, encryptionVaultSecretIdFile: secretIdFile } = config;
  const { encryptionVaultCaFile: caFile, encryptionVaultNamespace: namespace } = config;
  if (!VAULT_PATH.test(key)) {
    throw configError(
      `${JSON.stringify(key)} is not a valid Vault key name`,
      'Write NAME or MOUNT/NAME.',
    );
  }
  if (address === undefined) {
    throw configError('the Vault address is not set', 'Set encryption.vault.address.');
  }
  // There are two ways to log in: with a token file, or as an AppRole, with a role id and a secret
  // id file. The file of the other way must not be set.
  const { option, path, conflictingFile } =
    roleId === undefined
      ? { option: 'token_file', path: tokenFile, conflictingFile: secretIdFile }
      : { option: 'secret_id_file', path: secretIdFile, conflictingFile: tokenFile };
  if (path === undefined || conflictingFile !== undefined) {
    throw configError(
      'Vault needs exactly one way to log in',
      'Set either encryption.vault.token_file, or role_id and secret_id_file.',
    );
  }
  const readSecret = secretReader(`encryption.vault.${option}`, path);
  const readTls = (read: ReadFile) => ({ ca: caFile && readVaultCa(caFile, read) });
  const tls = reloadingTlsFiles(readTls, 'encryption.vault', log);
  const service = parseServiceAddress('encryption.vault.address', address);
  const onExpiring = (cause: string): void =>
    log.event('warn', 'the token for Vault will expire', {
      cause,
      remedy: `replace ${path} in time, or use an AppRole, or a periodic token that may update auth/token/renew-self`,
    });
  return vaultMasterKey(
    {
      ...service,
      tls,
      namespace,
      roleId,
      approleMount: approleMountOf(config),
      notePath: resolve(config.dataDir, SECRET_ID_STATE_FILE),
      readSecret,
      clock: systemClock,
      onExpiring,
    },
    key,
  );
}

/**
 * Returns a function that rereads the secret from `path`. Also reads the file now, so that an
 * unusable file fails at startup.
 */
function secretReader(option: string, path: string): () => Promise<string> {
  decodeOptionFile(option, path, decodeSecret);
  const read = timelyReader(path);
  return async () => {
    try {
      return decodeSecret(await read());
    } catch (error) {
      throw unreadableFileError(option, path, error);
    }
  };
}

function readVaultCa(path: string, read: ReadFile): string {
  try {
    return decodeText(read(path));
  } catch (error) {
    throw unreadableFileError('encryption.vault.ca_file', path, error);
  }
}

function approleMountOf(config: Config): string | undefined {
  const { encryptionVaultApproleMount: given, encryptionVaultRoleId: roleId } = config;
  const option = 'encryption.vault.approle_mount';
  if (given === undefined) return undefined;
  if (roleId === undefined)
    throw configError(`${option} has no effect without role_id`, 'Remove it, or use an AppRole.');
  const mount = given.replace(/^auth\/|\/$/g, '');
  if (VAULT_PATH.test(mount)) return mount;
  throw configError(`${option} is not a path in Vault`, 'Write it as `vault auth list` shows it.');
}

function openKmsKey(config: Config, key: string): Promise<MasterKey> {
  const { AWS_REGION, AWS_DEFAULT_REGION, AWS_ENDPOINT_URL_KMS, AWS_ENDPOINT_URL } = process.env;
  const region =
    config.encryptionKmsRegion ?? regionOfArn(key) ?? (AWS_REGION || AWS_DEFAULT_REGION);
  if (region === undefined || !/^[a-z\d-]+$/.test(region)) {
    throw configError('KMS needs a region such as eu-west-1', 'Set encryption.kms.region.');
  }
  const endpoint = config.encryptionKmsEndpoint ?? (AWS_ENDPOINT_URL_KMS || AWS_ENDPOINT_URL);
  const customEndpoint = endpoint ? parseServiceAddress('the KMS endpoint', endpoint) : undefined;
  return kmsMasterKey({ region, serviceIn: (each) => customEndpoint ?? amazonKms(each) }, key);
}

function amazonKms(region: string) {
  const address = `https://kms.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;
  return { address, timeoutMs: TIMEOUT_MS };
}

function parseServiceAddress(what: string, address: string) {
  const why = refusedAddress(address, ['https', 'http']);
  if (why !== undefined) throw configError(`${what} ${why}`, 'Write it as https://HOST:PORT.');
  const { origin, pathname } = new URL(address);
  return { address: origin + pathname.replace(/\/+$/, ''), timeoutMs: TIMEOUT_MS };
}

function decodeSecret(content: Uint8Array): string {
  const secret = decodeText(content).trim();
  if (/^[!-~]+$/.test(secret)) return secret;
  throw new DecodeError(secret === '' ? 'is empty' : 'must be one word of printable ASCII');
}

function decodeOptionFile<T>(
  option: string,
  path: string,
  decode: (content: Uint8Array) => T,
  remedy?: string,
): T {
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    const content = Buffer.alloc(FILE_BYTES_MAX);
    return decode(content.subarray(0, readSync(file, content)));
  } catch (error) {
    throw unreadableFileError(option, path, error, remedy);
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

function unreadableFileError(
  option: string,
  path: string,
  error: unknown,
  remedy = 'Check that file.',
): StartError {
  return configError(`${option} names ${path}, which ${whyUnreadable(error)}`, remedy);
}

function configError(message: string, remedy: string): StartError {
  return new StartError('CONFIGURATION', message, remedy);
}
