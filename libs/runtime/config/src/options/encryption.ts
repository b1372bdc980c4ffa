/** The options of encryption at rest. */
import {
  masterKeys,
  optionalRow,
  type OptionRow,
  type OptionType,
  path,
  durationFromOneSecond,
  text,
  inSection,
} from '@kvstore/options';

export const encryptionOptions = {
  encryptionKeyFile: encryptionRow(
    'encryption',
    'key_file',
    path,
    'Turns on encryption at rest with the master key in this file: 32 random bytes, raw, in hex or in base64. Use the same key on every member. Without the key the data cannot be read, so keep a copy elsewhere.',
  ),
  encryptionPrevious: encryptionRow(
    'encryption',
    'previous',
    masterKeys,
    'Earlier master keys, which only decrypt: files, `vault:KEY` or `kms:KEY`, comma-separated. Needed until `kvstore encryption status` shows no data encrypted with them.',
  ),
  encryptionRotation: {
    ...encryptionRow(
      'encryption',
      'rotation',
      durationFromOneSecond,
      'Age at which a process rotates its data encryption key.',
    ),
    default: '1d',
  },
  encryptionVaultKey: encryptionRow(
    'encryption.vault',
    'key',
    text('key'),
    'Turns on encryption at rest with this key of Vault’s Transit engine: `NAME`, or `MOUNT/NAME` if the engine is not at `transit`.',
  ),
  encryptionVaultAddress: encryptionRow(
    'encryption.vault',
    'address',
    text('url'),
    'Address of Vault or OpenBao, such as https://vault.example.org:8200. Plain `http` is allowed only for a server on this machine.',
  ),
  encryptionVaultTokenFile: encryptionRow(
    'encryption.vault',
    'token_file',
    path,
    'File with the token for Vault. It is read at each use, and the token is renewed.',
  ),
  encryptionVaultRoleId: encryptionRow(
    'encryption.vault',
    'role_id',
    text('id'),
    'Role id of the AppRole that logs in to Vault, in place of a token.',
  ),
  encryptionVaultSecretIdFile: encryptionRow(
    'encryption.vault',
    'secret_id_file',
    path,
    'File with the secret id of the Vault AppRole. It is read at each login.',
  ),
  encryptionVaultApproleMount: encryptionRow(
    'encryption.vault',
    'approle_mount',
    text('path'),
    'Mount path of the AppRole auth method in Vault; unset: `approle`.',
  ),
  encryptionVaultNamespace: encryptionRow(
    'encryption.vault',
    'namespace',
    text('name'),
    'Namespace in Vault; unset: the root.',
  ),
  encryptionVaultCaFile: encryptionRow(
    'encryption.vault',
    'ca_file',
    path,
    'CA certificate of Vault; unset: the CAs that Node.js trusts.',
  ),
  encryptionKmsKey: encryptionRow(
    'encryption.kms',
    'key',
    text('key'),
    'Turns on encryption at rest with this symmetric key of AWS KMS: its id, its ARN or `alias/NAME`.',
  ),
  encryptionKmsRegion: encryptionRow(
    'encryption.kms',
    'region',
    text('region'),
    'AWS region of the KMS key, unless the key is given as an ARN; unset: AWS_REGION.',
  ),
  encryptionKmsEndpoint: encryptionRow(
    'encryption.kms',
    'endpoint',
    text('url'),
    'Address of KMS; unset: AWS_ENDPOINT_URL_KMS or AWS_ENDPOINT_URL, else Amazon’s.',
  ),
} as const;

function encryptionRow<T>(
  section: string,
  name: string,
  type: OptionType<T>,
  doc: string,
): OptionRow<T> {
  const key = `${section.replace('.', '_')}_${name}`;
  return { ...optionalRow(key, type, doc), ...inSection(section, name) };
}
