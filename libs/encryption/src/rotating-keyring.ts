/**
 * The keyring of a process.
 *
 * Invariants
 *   1. A data key becomes current only after its master key has unwrapped it again.
 *   2. Every start makes a new data key, and it is replaced when its `createdAt` is `rotationMs` ago.
 *      So restarts never extend the use of a key, and there is no file of keys.
 *   3. While the master key is unavailable, the current data key stays. Only `open` of a key that
 *      this process has not seen yet, `rewrap` and `rotate` wait for it.
 */
import { randomBytes } from 'node:crypto';
import { type Clock, equalBytes, type Timer, type Timers } from '@kvstore/std';
import { KEY_BYTES } from './file-cipher.ts';
import { KeyUnavailableError } from './key-unavailable-error.ts';
import type { DataKey, Keyring } from './keyring.ts';
import type { MasterKey } from './master/master-key.ts';
import { KEY_ID_BYTES, keyIdText, type WrappedKey } from './wrapped-key.ts';

export interface KeyringOptions {
  readonly master: MasterKey;
  /** They only unwrap. */
  readonly previous: readonly MasterKey[];
  readonly rotationMs: number;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The master key has become unavailable, or with undefined, available again. */
  readonly onFailure: (error: KeyUnavailableError | undefined) => void;
  readonly onFatal: (error: unknown) => void;
}

const RETRY_MS = 5_000;
const CACHED_KEYS_MAX = 4_096;

export class RotatingKeyring implements Keyring {
  readonly #options: KeyringOptions;
  readonly #secrets = new Map<string, Promise<Uint8Array>>();
  #current: DataKey;
  #failure: KeyUnavailableError | undefined;
  #timer: Timer | undefined;

  private constructor(options: KeyringOptions, first: DataKey) {
    this.#options = options;
    this.#current = first;
    this.#remember(first);
    this.#schedule();
  }

  /** Rejects with `KeyUnavailableError`. */
  static async open(options: KeyringOptions): Promise<RotatingKeyring> {
    return new RotatingKeyring(options, await verified(options.master, await newKey(options)));
  }

  /** Why the last check of the master key failed. */
  get failure(): KeyUnavailableError | undefined {
    return this.#failure;
  }

  /** It opens the keys whose `masterKey` begins with one of these. */
  get prefixes(): readonly string[] {
    return this.#masters.map(({ prefix }) => prefix);
  }

  current(): DataKey {
    return this.#current;
  }

  async open(key: WrappedKey): Promise<DataKey> {
    const name = cacheName(key);
    try {
      const secret = this.#secrets.get(name) ?? this.#cache(name, this.#masterOf(key).unwrap(key));
      return { wrapped: key, secret: await secret };
    } catch (error) {
      this.#secrets.delete(name);
      throw error;
    }
  }

  isCurrentMaster(key: WrappedKey): boolean {
    return key.masterKey === this.#current.wrapped.masterKey;
  }

  async rewrap(key: WrappedKey, from: Keyring = this): Promise<WrappedKey> {
    const { master } = this.#options;
    const { secret } = await from.open(key);
    const wrapped = { ...key, ...(await master.wrap(secret)) };
    this.#remember(await verified(master, { wrapped, secret }));
    // The key service has a new version of the master key.
    if (!this.isCurrentMaster(wrapped)) await this.rotate();
    return wrapped;
  }

  /** Begins a new data key, under the newest version of the master key. Rejects with `KeyUnavailableError`. */
  async rotate(): Promise<void> {
    await this.#adopt(await newKey(this.#options));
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
      `the data is encrypted with the master key ${masterKey}, and this process has ${this.#current.wrapped.masterKey}`,
      'Set the key of this cluster; after a change of keys, add the old one to encryption.previous until `kvstore encryption reseal` has finished. The data is unchanged.',
    );
  }

  async #adopt(key: DataKey): Promise<void> {
    this.#current = await verified(this.#options.master, key);
    this.#remember(key);
  }

  #remember({ wrapped, secret }: DataKey): void {
    void this.#cache(cacheName(wrapped), Promise.resolve(secret));
  }

  #cache(name: string, secret: Promise<Uint8Array>): Promise<Uint8Array> {
    const [oldest] = this.#secrets.keys();
    if (this.#secrets.size >= CACHED_KEYS_MAX) this.#secrets.delete(oldest as string);
    this.#secrets.set(name, secret);
    return secret;
  }

  #schedule(): void {
    const { master, rotationMs, timers, onFatal } = this.#options;
    const delayMs = Math.min(rotationMs, this.#failure ? RETRY_MS : master.checkMs);
    this.#timer = timers.after(delayMs, () => void this.#check().catch(onFatal));
  }

  /** Also when no rotation is due: an operator must learn of an outage before the next restart fails. */
  async #check(): Promise<void> {
    const { master, rotationMs, onFailure } = this.#options;
    let failure: KeyUnavailableError | undefined;
    try {
      const next = await newKey(this.#options);
      // Why absolute: a clock that was set back must not postpone the rotation.
      const ageMs = Math.abs(next.wrapped.createdAt - this.#current.wrapped.createdAt);
      if (ageMs >= rotationMs || !this.isCurrentMaster(next.wrapped)) await this.#adopt(next);
      else await verified(master, this.#current);
    } catch (error) {
      if (!(error instanceof KeyUnavailableError)) throw error;
      failure = error;
    }
    if (this.#timer === undefined) return;
    const hasChanged = (failure === undefined) !== (this.#failure === undefined);
    this.#failure = failure;
    if (hasChanged) onFailure(failure);
    this.#schedule();
  }
}

function cacheName({ id, masterKey }: WrappedKey): string {
  return `${keyIdText(id)} ${masterKey}`;
}

async function newKey({ master, clock }: KeyringOptions): Promise<DataKey> {
  const secret = Uint8Array.from(randomBytes(KEY_BYTES));
  const id = Uint8Array.from(randomBytes(KEY_ID_BYTES));
  const createdAt = Math.floor(clock.wallMs());
  return { wrapped: { id, createdAt, ...(await master.wrap(secret)) }, secret };
}

async function verified(master: MasterKey, key: DataKey): Promise<DataKey> {
  if (equalBytes(await master.unwrap(key.wrapped), key.secret)) return key;
  const { masterKey } = key.wrapped;
  throw new KeyUnavailableError(
    masterKey,
    `the master key ${masterKey} decrypts a data key to other bytes than it has encrypted`,
    'Check the key service.',
  );
}
