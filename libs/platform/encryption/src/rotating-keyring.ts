/**
 * The keyring of a process. Data keys encrypt files, and are stored wrapped (encrypted) by a master
 * key. The keyring rotates the data key, checks the master key periodically, and reseals data
 * (re-encrypts it under the current master key).
 *
 * A master key is "unavailable" during an outage of its key service. It is "lost" if the service
 * works, but refuses to unwrap existing data keys, as when the key was recreated under the same
 * name. In contrast, a new version of a master key has a new name. When the keyring sees one, it
 * rotates the data key at once.
 *
 * Invariants
 *   1. A data key becomes current only after a test unwrap by its master key has succeeded.
 *   2. Every start generates a new data key, which is replaced when it is `rotationMs` old. So
 *      restarts never extend the use of a key, and no key file is needed.
 *   3. While the master key is unavailable, the current data key stays in use. Rotation waits, and
 *      only `rewrap`, `reseal`, and `open` of an uncached key fail.
 *   4. A reseal succeeds only after the master key has unwrapped every data key of the resealed
 *      files.
 *   5. The data keys of files passed to `monitor` stay in memory, so a reseal can rescue the files
 *      if their master key is lost.
 *   6. Only a reseal moves monitored data away from a lost master key, and the periodic rotation
 *      stops until then. A rotation would put new files under the recreated key, and leave old
 *      files under the lost key of the same name. Restoring the lost key would then lock out the
 *      new files.
 */
import { randomBytes } from 'node:crypto';
import { type Clock, crash, equalBytes, type Timer, type Timers } from '@kvstore/std';
import { KEY_BYTES } from './file-cipher.ts';
import { KeyUnavailableError } from './key-unavailable-error.ts';
import type { DataKey, Keyring, EncryptableData } from './keyring.ts';
import type { MasterKey } from './master/master-key.ts';
import { keysByWrapping, StoredKeys } from './stored-keys.ts';
import { KEY_ID_BYTES, type WrappedKey, wrappingText } from './wrapped-key.ts';

export interface KeyringOptions {
  readonly master: MasterKey;
  /** Previous master keys, used only to unwrap. */
  readonly previous: readonly MasterKey[];
  readonly rotationMs: number;
  readonly clock: Clock;
  readonly timers: Timers;
  /**
   * Called with an error when the master key becomes unavailable or lost, and with undefined when
   * it recovers.
   */
  readonly onFailure: (error: KeyUnavailableError | undefined) => void;
  readonly onFatal: (error: unknown) => void;
}

const RETRY_MS = 5_000;
const UNUSED_KEYS_MAX = 4_096;
/**
 * A periodic check unwraps at most this many stored keys, because KMS bills each request. The next
 * check continues with the others.
 */
const CHECKED_KEYS_MAX = 32;
/**
 * A reseal is repeated up to this many times, because a compaction or a snapshot that was under way
 * can add files with an old key meanwhile.
 */
const RESEAL_ROUNDS_MAX = 3;

export class RotatingKeyring implements Keyring {
  readonly #options: KeyringOptions;
  /** The cache of unwrapped data keys, by `wrappingText`: the master key's name and the wrapped bytes. */
  readonly #secrets = new Map<string, Promise<Uint8Array>>();
  /** The data keys of the monitored files, each with the result of its last check. */
  readonly #storedKeys = new StoredKeys(() => this.#currentDataKey.wrapped);
  #currentDataKey: DataKey;
  #failure: KeyUnavailableError | undefined;
  #timer: Timer | undefined;

  private constructor(options: KeyringOptions, first: DataKey) {
    this.#options = options;
    this.#currentDataKey = first;
    this.#cacheDataKey(first);
    this.#scheduleCheck(options.master.checkMs);
  }

  /** Creates a keyring with a new data key. Rejects with `KeyUnavailableError`. */
  static async open(options: KeyringOptions): Promise<RotatingKeyring> {
    return new RotatingKeyring(
      options,
      await verifyUnwrap(options.master, await newDataKey(options)),
    );
  }

  /** Why the master key, or a stored data key, failed its last check. */
  get failure(): KeyUnavailableError | undefined {
    return this.#failure;
  }

  /**
   * The name prefixes of this process's master keys. The keyring can open a data key whose
   * `masterKey` name begins with one of them.
   */
  get masterKeyPrefixes(): readonly string[] {
    return this.#masters.map(({ prefix }) => prefix);
  }

  current(): DataKey {
    return this.#currentDataKey;
  }

  /** Unwraps a data key, or takes it from the cache. */
  async open(key: WrappedKey): Promise<DataKey> {
    const cacheKey = wrappingText(key);
    try {
      const secret =
        this.#secrets.get(cacheKey) ?? this.#cacheSecret(cacheKey, this.#masterOf(key).unwrap(key));
      return { wrapped: key, secret: await secret };
    } catch (error) {
      this.#secrets.delete(cacheKey);
      throw error;
    }
  }

  /**
   * Whether `key` has the same master key as the current data key. An equal name is not enough,
   * because the master key may have been recreated under that name.
   */
  isUnderCurrentMaster(key: WrappedKey): boolean {
    return (
      key.masterKey === this.#currentDataKey.wrapped.masterKey && !this.#storedKeys.hasFailed(key)
    );
  }

  /**
   * Wraps the same data key with the current master key. Pass `from` if the key belongs to another
   * keyring.
   */
  async rewrap(key: WrappedKey, from: Keyring = this): Promise<WrappedKey> {
    const { master } = this.#options;
    const { secret } = await from.open(key);
    const wrapped = { ...key, ...(await master.wrap(secret)) };
    this.#cacheDataKey(await verifyUnwrap(master, { wrapped, secret }));
    // If the master key's name has changed, the key service has a new version of it. Generate a
    // data key under that version.
    if (!this.isUnderCurrentMaster(wrapped)) await this.#rotate();
    return wrapped;
  }

  /** The periodic check covers the keys of `data` from now on. */
  monitor(data: Pick<EncryptableData, 'keys'>): void {
    this.#storedKeys.addSource(data);
  }

  /**
   * Reseals `data`, and proves that a restart can open it. Rejects with `KeyUnavailableError`, or
   * with the error of `data.reseal`.
   */
  async reseal(data: Pick<EncryptableData, 'keys' | 'reseal'>): Promise<void> {
    this.monitor(data);
    try {
      for (let round = 0; round < RESEAL_ROUNDS_MAX; round++) {
        await this.#rotate();
        // This first check only records which data keys are refused. `isUnderCurrentMaster` is then
        // false for those keys, so that `data.reseal` replaces them too.
        await this.#checkAllUnderCurrentMaster(data.keys());
        await data.reseal();
        const isResealed = await this.#checkAllUnderCurrentMaster(data.keys());
        if (isResealed) {
          this.#updateFailure(this.#storedKeys.failure());
          return;
        }
      }
      throw new Error('some files still have a data key that the current master key does not open');
    } catch (error) {
      this.#updateFailure(
        error instanceof KeyUnavailableError ? error : this.#storedKeys.failure(),
      );
      throw error;
    }
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  get #masters(): readonly MasterKey[] {
    return [this.#options.master, ...this.#options.previous];
  }

  #masterOf({ masterKey }: WrappedKey): MasterKey {
    const master = this.#masters.find(({ prefix }) => masterKey.startsWith(prefix));
    if (master !== undefined) return master;
    throw new KeyUnavailableError(
      masterKey,
      `the data is encrypted with the master key ${masterKey}, but this process has ${this.#currentDataKey.wrapped.masterKey}`,
      'Set the key of this cluster; after a change of keys, add the old one to encryption.previous until `kvstore encryption reseal` has finished. The data is unchanged.',
    );
  }

  /** Generates a new data key, under the newest version of the master key. */
  async #rotate(): Promise<void> {
    await this.#makeCurrent(await newDataKey(this.#options));
  }

  async #makeCurrent(key: DataKey): Promise<void> {
    this.#currentDataKey = await verifyUnwrap(this.#options.master, key);
    this.#cacheDataKey(key);
  }

  #cacheDataKey({ wrapped, secret }: DataKey): void {
    this.#cacheSecret(wrappingText(wrapped), Promise.resolve(secret)).catch(crash);
  }

  #cacheSecret(cacheKey: string, secret: Promise<Uint8Array>): Promise<Uint8Array> {
    this.#secrets.set(cacheKey, secret);
    return secret;
  }

  /**
   * Drops the oldest unused secrets, so that at most `UNUSED_KEYS_MAX` of them remain. A secret is
   * unused if it is not the current one and no monitored file needs it.
   */
  #trimCache(): void {
    const stored = this.#storedKeys.all();
    const current = wrappingText(this.#currentDataKey.wrapped);
    const unused = [...this.#secrets.keys()].filter(
      (cacheKey) => cacheKey !== current && !stored.has(cacheKey),
    );
    for (const cacheKey of unused.slice(0, -UNUSED_KEYS_MAX)) this.#secrets.delete(cacheKey);
  }

  #scheduleCheck(delayMs: number): void {
    const { rotationMs, timers, onFatal } = this.#options;
    this.#timer = timers.after(
      Math.min(rotationMs, delayMs),
      () => void this.#tick().catch(onFatal),
    );
  }

  async #tick(): Promise<void> {
    this.#trimCache();
    const outage = await failureOf(this.#checkAndRotate());
    const wasClosedMeanwhile = this.#timer === undefined;
    if (wasClosedMeanwhile) return;
    this.#updateFailure(outage ?? this.#storedKeys.failure());
    this.#scheduleCheck(outage === undefined ? this.#options.master.checkMs : RETRY_MS);
  }

  /**
   * The periodic check: tests whether the current data key and some stored ones can still be
   * unwrapped, and rotates the data key if needed. `freshKey` is generated even when no rotation is
   * due, because wrapping it tests the master key. An operator must learn of an outage before it
   * makes a restart fail.
   */
  async #checkAndRotate(): Promise<void> {
    const freshKey = await newDataKey(this.#options);
    const { wrapped: current } = this.#currentDataKey;
    const others = this.#storedKeys.inCheckOrder().filter((key) => key !== current);
    this.#storedKeys.recordCheck(current, await this.#unwrapRefusalOf(current));
    const isCurrentLost = this.#storedKeys.hasFailed(current);
    for (const key of others.slice(0, CHECKED_KEYS_MAX)) {
      this.#storedKeys.recordCheck(key, await this.#unwrapRefusalOf(key));
      // One refused key is enough to report a failure. `inCheckOrder` puts failed keys first, so
      // the next check tries that key again.
      if (this.#storedKeys.hasFailed(key)) break;
    }
    // Invariant 6. A lost key counts as a failure only if `monitor` was called. Otherwise no stored
    // data is known to depend on that key, and the rotation goes ahead.
    const needsReseal = isCurrentLost && this.#storedKeys.failure() !== undefined;
    if (needsReseal) return;
    // Use the absolute difference: a clock that was set back must not postpone the rotation.
    const isDue =
      Math.abs(freshKey.wrapped.createdAt - current.createdAt) >= this.#options.rotationMs;
    // A new version of the master key has a new `masterKey` name.
    const hasNewMasterVersion = !this.isUnderCurrentMaster(freshKey.wrapped);
    if (isCurrentLost || isDue || hasNewMasterVersion) await this.#makeCurrent(freshKey);
  }

  /**
   * Returns whether the current master key unwraps all of `keys`, and records each result in
   * `#storedKeys`. Previous master keys are not asked: they may be gone.
   */
  async #checkAllUnderCurrentMaster(keys: readonly WrappedKey[]): Promise<boolean> {
    for (const key of keysByWrapping(keys).values()) {
      if (key.masterKey !== this.#currentDataKey.wrapped.masterKey) continue;
      this.#storedKeys.recordCheck(key, await this.#unwrapRefusalOf(key));
    }
    return keys.every((key) => this.isUnderCurrentMaster(key));
  }

  /**
   * Returns the key service's error if it refuses to unwrap this key. Rejects if the service
   * unwraps no key at all, which is an outage.
   */
  async #unwrapRefusalOf(key: WrappedKey): Promise<KeyUnavailableError | undefined> {
    // Skip a data key whose master key this process does not have. Another member may have written
    // that data key to the shared archive. The status reports the missing master key by name.
    if (!this.masterKeyPrefixes.some((prefix) => key.masterKey.startsWith(prefix)))
      return undefined;
    const master = this.#masterOf(key);
    const firstFailure = await failureOf(master.unwrap(key));
    if (firstFailure === undefined) return undefined;
    // To tell a refusal from an outage, test the service with a fresh key. The test throws in an
    // outage. If it passes, try `key` once more, because the first attempt may have hit an outage
    // that has just ended.
    await verifyUnwrap(this.#options.master, await newDataKey(this.#options));
    const refusal = await failureOf(master.unwrap(key));
    return refusal && keyOnlyInMemoryError(refusal);
  }

  /**
   * Records the failure, or clears it if `failure` is undefined, and calls `onFailure` on a change.
   * Two failures with the same remedy count as the same.
   */
  #updateFailure(failure: KeyUnavailableError | undefined): void {
    const hasChanged = failure?.remedy !== this.#failure?.remedy;
    this.#failure = failure;
    if (hasChanged) this.#options.onFailure(failure);
  }
}

async function failureOf(work: Promise<unknown>): Promise<KeyUnavailableError | undefined> {
  try {
    await work;
    return undefined;
  } catch (error) {
    if (error instanceof KeyUnavailableError) return error;
    throw error;
  }
}

function keyOnlyInMemoryError(refusal: KeyUnavailableError): KeyUnavailableError {
  return new KeyUnavailableError(
    refusal.masterKey,
    `a key of the stored data is left only in memory, so reseal before any restart: ${refusal.message}`,
    'Do not restart any member. Run `kvstore encryption reseal`, or restore the former master key in the key service.',
    refusal,
  );
}

async function newDataKey({ master, clock }: KeyringOptions): Promise<DataKey> {
  const secret = Uint8Array.from(randomBytes(KEY_BYTES));
  const id = Uint8Array.from(randomBytes(KEY_ID_BYTES));
  const createdAt = Math.floor(clock.wallMs());
  return { wrapped: { id, createdAt, ...(await master.wrap(secret)) }, secret };
}

async function verifyUnwrap(master: MasterKey, key: DataKey): Promise<DataKey> {
  if (equalBytes(await master.unwrap(key.wrapped), key.secret)) return key;
  const { masterKey } = key.wrapped;
  throw new KeyUnavailableError(
    masterKey,
    `the master key ${masterKey} does not decrypt a data key back to its original bytes`,
    'Check the key service.',
  );
}
