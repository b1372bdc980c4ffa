/**
 * The interfaces between a process's encryption keys and its encrypted data: the log, the store and
 * the archive. A data key encrypts files, and is stored "wrapped": encrypted with a master key.
 */
import { sizeText } from '@kvstore/std';
import { KeyUnavailableError, missingKey } from './key-unavailable-error.ts';
import { keyIdText, type WrappedKey } from './wrapped-key.ts';

export interface DataKey {
  readonly wrapped: WrappedKey;
  /** 32 bytes. */
  readonly secret: Uint8Array;
}

/** A process has a keyring only if encryption is configured. */
export interface Keyring {
  /** The key for new files. Never waits; changes by itself when it is due for rotation. */
  current(): DataKey;
  /** Unwraps a data key, and caches the result. Rejects with `KeyUnavailableError`. */
  open(key: WrappedKey): Promise<DataKey>;
  /**
   * Whether `key` is wrapped by the current master key, judging by the master key's name. Returns
   * false once unwrapping `key` has failed, because a key service can reuse a name for a different
   * master key.
   */
  isUnderCurrentMaster(key: WrappedKey): boolean;
  /**
   * Wraps the same id and secret with the current master key. Pass `from` if the key belongs to
   * another keyring. Rejects with `KeyUnavailableError`.
   */
  rewrap(key: WrappedKey, from?: Keyring): Promise<WrappedKey>;
}

/** How many stored bytes are plain text, and how many are encrypted under each master key. */
export interface EncryptionUsage {
  readonly plaintextBytes: number;
  readonly bytesByMasterKey: Readonly<Record<string, number>>;
  /**
   * Folders of old data that were set aside, for example by `kvstore recover`. They may hold plain
   * text, and `reseal` leaves them alone.
   */
  readonly plainLeftovers: readonly string[];
}

/** Data at rest that can be encrypted: a log, an archive or a store. */
export interface EncryptableData {
  usage(): EncryptionUsage;
  /** The data keys stored in this data's files, possibly repeated. */
  keys(): readonly WrappedKey[];
  /**
   * Brings the data under the current master key. Runs while serving, and is safe to repeat or
   * interrupt. Afterwards no live byte is plain text, and every data key is wrapped by that key.
   */
  reseal(): Promise<void>;
  /** Makes a running `reseal` reject soon. Absent if that takes little time and space anyway. */
  cancelReseal?(): void;
}

/**
 * Unwraps the data keys of `files`, and returns a map from key id (`keyIdText`) to key. Call it
 * before changing anything on disk. Rejects with a `KeyUnavailableError` that says how many bytes
 * need the missing master key.
 */
export async function unwrapDataKeys(
  keyring: Keyring | undefined,
  files: readonly { readonly key: WrappedKey; readonly bytes: number }[],
): Promise<Map<string, DataKey>> {
  const opened = new Map<string, DataKey>();
  for (const { key } of files) {
    try {
      if (keyring === undefined) throw missingKey(key);
      opened.set(keyIdText(key.id), await keyring.open(key));
    } catch (error) {
      if (!(error instanceof KeyUnavailableError)) throw error;
      const bytes = files
        .filter((file) => file.key.masterKey === key.masterKey)
        .reduce((sum, file) => sum + file.bytes, 0);
      const message = `${error.message}; ${sizeText(bytes)} still need that key`;
      throw new KeyUnavailableError(error.masterKey, message, error.remedy, error);
    }
  }
  return opened;
}
