/**
 * Rewraps the data keys in a snapshot's manifest. In a backup they are wrapped with the backup key,
 * and in a store with the master key.
 */
import {
  decodeWrappedKey,
  encodeWrappedKey,
  type Keyring,
  KeyServiceError,
  KeyUnavailableError,
  missingKey,
  type WrappedKey,
} from '@kvstore/encryption';
import {
  decodeSnapshotManifest,
  encodeSnapshotManifest,
  type SnapshotSegment,
  type SnapshotState,
} from '@kvstore/lsm';
import { BackupError } from '../backup-error.ts';
import type { BackupKey } from '../objects/backup-key.ts';
import { BackupKeyring } from '../objects/backup-keyring.ts';

/**
 * Converts a store's manifest for a backup. `keyring` holds the cluster's master key. Throws
 * `DecodeError`, or `BackupError` WRONG_KEY or KEY_UNAVAILABLE.
 */
export async function rewrapManifestForBackup(
  manifest: Uint8Array,
  keyring: Keyring | undefined,
  backupKeys: readonly BackupKey[],
): Promise<Uint8Array> {
  const state = decodeSnapshotManifest(manifest);
  if (state.segments.every(({ dataKey }) => dataKey === undefined)) return manifest;
  const backupKeyring = BackupKeyring.fromKeys(backupKeys);
  if (backupKeyring === undefined) {
    throw new BackupError(
      'WRONG_KEY',
      'the store is encrypted, and there is no backup_key to encrypt its backups',
      'Generate a key with `(umask 077; openssl rand -base64 32 > backup.key)`, keep it out of git, and set KVSTORE_BACKUP_KEY_FILE=backup.key.',
    );
  }
  return rewrapDataKeys(state, async (key) => {
    try {
      if (keyring === undefined) throw missingKey(key);
      // Unwrap the data key with `keyring`, and wrap it with `backupKeyring`.
      return await backupKeyring.rewrap(key, keyring);
    } catch (error) {
      if (!(error instanceof KeyUnavailableError)) throw error;
      const what = `the backup service cannot open the keys of the store: ${error.message}`;
      const code = error instanceof KeyServiceError ? 'KEY_UNAVAILABLE' : 'WRONG_KEY';
      throw new BackupError(code, what, error.remedy, error);
    }
  });
}

/**
 * The inverse, for a store with the master key of `keyring`. Throws `DecodeError`, `KeyUnavailableError`, or
 * `BackupError` WRONG_KEY.
 */
export async function rewrapManifestForStore(
  manifest: Uint8Array,
  keyring: Keyring | undefined,
  backupKeys: readonly BackupKey[],
): Promise<Uint8Array> {
  return rewrapDataKeys(decodeSnapshotManifest(manifest), (key) => {
    if (keyring !== undefined) return keyring.rewrap(key, BackupKeyring.fromKeys(backupKeys));
    throw new BackupError(
      'WRONG_KEY',
      'the backup has the files of an encrypted store, and no master key is set for the new one',
      'Set one, such as KVSTORE_ENCRYPTION_KEY_FILE; it need not be the old one. For a store without encryption, start it empty and use `kvstore backup restore`.',
    );
  });
}

/** Calls `rewrap` only once per distinct key, because each call may contact a key service. */
async function rewrapDataKeys(
  state: SnapshotState,
  rewrap: (key: WrappedKey) => Promise<WrappedKey>,
): Promise<Uint8Array> {
  const rewrappedByOldKey = new Map<string, Uint8Array>();
  const rewrapCached = async (old: Uint8Array): Promise<Uint8Array> => {
    const key =
      rewrappedByOldKey.get(old.join()) ?? encodeWrappedKey(await rewrap(decodeWrappedKey(old)));
    rewrappedByOldKey.set(old.join(), key);
    return key;
  };
  const segments: SnapshotSegment[] = [];
  for (const segment of state.segments) {
    const dataKey = segment.dataKey && (await rewrapCached(segment.dataKey));
    segments.push({ ...segment, ...(dataKey && { dataKey }) });
  }
  return encodeSnapshotManifest({ ...state, segments });
}
