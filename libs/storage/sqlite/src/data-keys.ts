/**
 * The data keys that encrypt one store's files. `dataKey` is a key as stored, wrapped by the master
 * key, and `secret` is the unwrapped key. A segment's "bounds" are the first and last database key
 * in it. They are user data, so this class also encrypts them for the manifest.
 *
 * Every live file's data key is unwrapped before the file is used. So reads, flushes and merges
 * never wait for the keyring, and never fail because of a missing key.
 */
import {
  decodeWrappedKey,
  encodeWrappedKey,
  FileCipher,
  keyIdText,
  type Keyring,
  KeyUnavailableError,
  NONCE_BYTES,
  unwrapDataKeys,
} from '@kvstore/encryption';
import type { SegmentMetadata } from '@kvstore/lsm';
import { assert, ByteReader, ByteWriter, encodeUtf8 } from '@kvstore/std';

export interface NewFileKey {
  /** The wrapped key, to be stored in `SegmentMetadata`. */
  readonly dataKey: Uint8Array;
  readonly secret: Uint8Array;
}

type KeyedFile = Pick<SegmentMetadata, 'dataKey' | 'bytes'>;
type Bounds = Pick<SegmentMetadata, 'firstKey' | 'lastKey'>;

/**
 * A fixed nonce is safe for the bounds: the cipher's key is derived with the file's SHA-256 as the
 * salt, so that key only ever encrypts the bounds of this one file.
 */
const BOUNDS_NONCE = new Uint8Array(NONCE_BYTES);

export class DataKeys {
  readonly #keyring: Keyring | undefined;
  /** The unwrapped data keys by id. An id does not change when its key is rewrapped. */
  readonly #secrets = new Map<string, Uint8Array>();
  /**
   * A cache of encrypted bounds. Each manifest commit computes a checksum over all segments, and
   * would otherwise encrypt all their bounds again.
   */
  readonly #bounds = new WeakMap<SegmentMetadata, Uint8Array>();

  /** Without a keyring, new files are plain text. */
  constructor(keyring?: Keyring) {
    this.#keyring = keyring;
  }

  get encrypts(): boolean {
    return this.#keyring !== undefined;
  }

  keyForNewFile(): NewFileKey | undefined {
    if (this.#keyring === undefined) return undefined;
    const { wrapped, secret } = this.#keyring.current();
    this.#secrets.set(keyIdText(wrapped.id), secret);
    return { dataKey: encodeWrappedKey(wrapped), secret };
  }

  /**
   * Unwraps the data keys of `files`, for later calls of `secretOf`. Rejects with
   * `KeyUnavailableError`, or with `DecodeError` if a file's `dataKey` is not a wrapped key.
   */
  async unwrapKeysOf(files: readonly KeyedFile[]): Promise<void> {
    const encrypted = files.flatMap(({ dataKey, bytes }) =>
      dataKey === undefined ? [] : [{ key: decodeWrappedKey(dataKey), bytes }],
    );
    for (const [id, { secret }] of await unwrapDataKeys(this.#keyring, encrypted)) {
      this.#secrets.set(id, secret);
    }
  }

  /** Undefined for a file in plain text. */
  secretOf(dataKey: Uint8Array | undefined): Uint8Array | undefined {
    if (dataKey === undefined) return undefined;
    const secret = this.#secrets.get(keyIdText(decodeWrappedKey(dataKey).id));
    assert(
      secret !== undefined,
      'the data key of a file must be unwrapped before the file is opened',
    );
    return secret;
  }

  /** Encrypts the bounds of a segment for the manifest. The result is deterministic. */
  encryptBounds(segment: SegmentMetadata, dataKey: Uint8Array): Uint8Array {
    let encrypted = this.#bounds.get(segment);
    if (encrypted === undefined) {
      const plain = new ByteWriter().bytes16(segment.firstKey).bytes16(segment.lastKey).view();
      encrypted = this.#boundsCipher(dataKey, segment.sha256).seal(BOUNDS_NONCE, plain);
      this.#bounds.set(segment, encrypted);
    }
    return encrypted;
  }

  /** `encrypted` has passed the manifest's checksum. So a failure is not damage, but a wrong key. */
  decryptBounds(encrypted: Uint8Array, dataKey: Uint8Array, sha256: string): Bounds {
    const plain = this.#boundsCipher(dataKey, sha256).open(BOUNDS_NONCE, encrypted);
    if (plain === undefined) {
      const { masterKey } = decodeWrappedKey(dataKey);
      throw new KeyUnavailableError(
        masterKey,
        `the master key ${masterKey} gives a data key that does not decrypt the storage`,
        'Set the key that the data was encrypted with. The data is unchanged.',
      );
    }
    const reader = new ByteReader(plain);
    return { firstKey: reader.bytes16(), lastKey: reader.bytes16() };
  }

  #boundsCipher(dataKey: Uint8Array, sha256: string): FileCipher {
    const secret = this.secretOf(dataKey) as Uint8Array;
    return new FileCipher(secret, encodeUtf8(sha256), 'segment bounds');
  }
}
