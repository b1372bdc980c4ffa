/**
 * encryption: the keys and the cipher of encryption at rest. A master key only wraps data keys.
 * Each file stores its data key in wrapped form, and is encrypted with a key derived from that data
 * key and a salt.
 */
export { FileCipher, NONCE_BYTES, TAG_BYTES } from './file-cipher.ts';
export { KeyServiceError, KeyUnavailableError, missingKey } from './key-unavailable-error.ts';
export { unwrapDataKeys } from './keyring.ts';
export type { DataKey, Keyring, EncryptableData, EncryptionUsage } from './keyring.ts';
export { decodeWrappedKey, encodeWrappedKey, KEY_ID_BYTES, keyIdText } from './wrapped-key.ts';
export type { WrappedKey } from './wrapped-key.ts';
export { FileMasterKey } from './master/file-master-key.ts';
export { kmsMasterKey, vaultMasterKey } from './master/key-services.ts';
export { regionOfArn } from './master/kms-arn.ts';
export type { MasterKey } from './master/master-key.ts';
export { RotatingKeyring } from './rotating-keyring.ts';
