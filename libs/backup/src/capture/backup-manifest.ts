/** The manifest of a snapshot as a backup has it: with its data keys wrapped by the backup key. */
import {
  decodeWrappedKey,
  encodeWrappedKey,
  type Keyring,
  KeyUnavailableError,
  missingKey,
} from '@kvstore/encryption';
import { decodeSnapshotManifest, encodeSnapshotManifest, type SnapshotSegment } from '@kvstore/lsm';
import { BackupError } from '../backup-error.ts';
import type { BackupKey } from '../objects/backup-key.ts';
import { BackupKeyring } from '../objects/backup-keyring.ts';

/** `keyring` has the cluster's master key. Throws `DecodeError`, or `BackupError` WRONG_KEY. */
export async function backupManifest(
  manifest: Uint8Array,
  keyring: Keyring | undefined,
  keys: readonly BackupKey[],
): Promise<Uint8Array> {
  const state = decodeSnapshotManifest(manifest);
  if (state.segments.every(({ dataKey }) => dataKey === undefined)) return manifest;
  const backupKeyring = BackupKeyring.of(keys);
  if (backupKeyring === undefined) {
    throw new BackupError(
      'WRONG_KEY',
      'the store is encrypted, and there is no backup_key to encrypt its backups',
      'Make one with `openssl rand -base64 32 > backup.key`, and set KVSTORE_BACKUP_KEY_FILE=backup.key.',
    );
  }
  const segments: SnapshotSegment[] = [];
  for (const segment of state.segments) {
    const dataKey = segment.dataKey && (await rewrapped(segment.dataKey, keyring, backupKeyring));
    segments.push({ ...segment, ...(dataKey && { dataKey }) });
  }
  return encodeSnapshotManifest({ ...state, segments });
}

async function rewrapped(
  dataKey: Uint8Array,
  from: Keyring | undefined,
  to: BackupKeyring,
): Promise<Uint8Array> {
  const key = decodeWrappedKey(dataKey);
  try {
    if (from === undefined) throw missingKey(key);
    return encodeWrappedKey(to.wrap(key, (await from.open(key)).secret));
  } catch (error) {
    if (!(error instanceof KeyUnavailableError)) throw error;
    const what = `the backup service cannot open the keys of the store: ${error.message}`;
    throw new BackupError('WRONG_KEY', what, error.remedy, error);
  }
}
