/**
 * A storage adapter for keyv and the libraries built on it: `new Keyv({ store: new
 * KeyvKvStore('http://127.0.0.1:8080') })`.
 *
 * Keyv 5 and 6 expect different behaviour, and no call reveals the version. The adapter tells them
 * apart because only keyv 5 reads `opts`, and does so before it calls any method.
 *
 * There are two kinds of namespace. All keys go into one KVStore namespace. Within it, keyv's own
 * namespace becomes a key prefix, such as `app:`.
 */
import { KvClient } from '../kv-client.ts';
import { checkOptions, checkText, invalid, describeValue } from '../model/checks.ts';
import type { Entry } from '../model/entry.ts';
import { callOptionsOf } from '../model/options.ts';
import { writeAll } from '../model/partial-writes.ts';
import { AdapterCalls } from './common/adapter-calls.ts';
import { ADAPTER_RULES, type AdapterCallOptions, adapterClient } from './common/adapter-client.ts';
import { cacheKeyOf } from './common/cache-key.ts';

export interface KeyvKvStoreOptions extends AdapterCallOptions {
  /**
   * The KVStore namespace, not keyv's. It must hold nothing else, because `clear` can remove all
   * its keys. Default: `keyv`.
   */
  readonly namespace?: string;
}

/** Keyv 5 sets `ttl`, and keyv 6 sets `expires`. */
interface KeyvEntry {
  readonly key: string;
  readonly value: unknown;
  readonly ttl?: number;
  readonly expires?: number;
}

/** `wrap` of cache-manager reads and then writes. Both together must fail within two seconds. */
const TIMEOUT_MS = 800;

/**
 * Serves a single keyv namespace, because keyv sets the namespace once instead of passing it with
 * each call.
 */
export class KeyvKvStore {
  /** With this capability, keyv 6 passes absolute expiry times. */
  readonly capabilities = { expires: true };
  readonly #kv: KvClient;
  readonly #ownsClient: boolean;
  readonly #calls: AdapterCalls;
  /** For `clear` and `iterator`, which may take long on a store that is well. */
  readonly #rangeOptions: AdapterCallOptions;
  readonly #errorListeners: ((error: unknown) => void)[] = [];
  /** Keyv 5 offers an iterator only for dialects that it knows, so the adapter claims to be etcd. */
  readonly #opts = { dialect: 'etcd' };
  #isKeyv5 = false;
  #keyvNamespace: string | undefined;
  /**
   * One adapter serves one namespace, so a second `Keyv` instance on the adapter must not change
   * the namespace. Every new instance calls `on('error')`, and then accesses `namespace`. The next
   * two flags use that order to detect a second instance:
   *   1. An access to `namespace` after `on('error')` sets `#hasFirstKeyv`.
   *   2. Any later `on('error')` must come from another instance, and sets `#hasSecondKeyv`.
   */
  #hasFirstKeyv = false;
  #hasSecondKeyv = false;

  /** `store`: the addresses of one or more gateways, or a client. */
  constructor(store: string | readonly string[] | KvClient, options: KeyvKvStoreOptions = {}) {
    checkOptions(options, ADAPTER_RULES);
    const kv = store instanceof KvClient ? store : new KvClient(store);
    this.#kv = adapterClient(kv, options.namespace, 'keyv');
    this.#ownsClient = kv !== store;
    this.#calls = new AdapterCalls(kv, options, TIMEOUT_MS);
    this.#rangeOptions = callOptionsOf(options);
  }

  get opts(): object {
    this.#isKeyv5 = true;
    return this.#opts;
  }

  /** Returns undefined to keyv 5, whose iterator would otherwise filter out keys by the namespace. */
  get namespace(): string | undefined {
    this.#hasFirstKeyv ||= this.#errorListeners.length > 0;
    return this.#isKeyv5 ? undefined : this.#keyvNamespace;
  }

  set namespace(namespace: string | undefined) {
    const next = namespace === '' ? undefined : namespace;
    if (this.#hasSecondKeyv && next !== this.#keyvNamespace) {
      throw invalid(
        `this KeyvKvStore is in use for the namespace ${describeValue(this.#keyvNamespace ?? '')}: create another one for ${describeValue(next ?? '')}`,
      );
    }
    this.#hasFirstKeyv ||= this.#errorListeners.length > 0;
    this.#keyvNamespace = next;
  }

  on(event: string, listener: (error: unknown) => void): this {
    if (event !== 'error') return this;
    this.#hasSecondKeyv = this.#hasFirstKeyv;
    this.#errorListeners.push(listener);
    return this;
  }

  async get(key: string): Promise<unknown> {
    try {
      return (await this.#calls.run((call) => this.#kv.get(this.#storeKeyOf(key), call)))?.value;
    } catch (thrown) {
      // Keyv 5 treats the error as a missing key and swallows it, so notify the listeners.
      if (this.#isKeyv5) for (const listener of this.#errorListeners) listener(thrown);
      throw thrown;
    }
  }

  async getMany(keys: readonly string[]): Promise<unknown[]> {
    const storeKeys = keys.map((key) => this.#storeKeyOf(key));
    const entries = await this.#calls.run((call) => this.#kv.getMany(storeKeys, call));
    return entries.map((entry) => entry?.value);
  }

  async has(key: string): Promise<boolean> {
    const [exists] = await this.hasMany([key]);
    return exists === true;
  }

  async hasMany(keys: readonly string[]): Promise<boolean[]> {
    const storeKeys = keys.map((key) => this.#storeKeyOf(key));
    const entries = await this.#calls.run((call) =>
      this.#kv.getMany(storeKeys, { ...call, omitLarge: true }),
    );
    return entries.map((entry) => entry !== undefined);
  }

  /** `expiry` is in milliseconds: from now for keyv 5, and since 1970 for keyv 6. */
  async set(key: string, value: unknown, expiry?: number): Promise<boolean> {
    const ttl = this.#secondsUntil(expiry) ?? null;
    if (ttl !== null && ttl <= 0) await this.delete(key);
    else
      await this.#calls.run((call) => this.#kv.put(this.#storeKeyOf(key), value, { ...call, ttl }));
    return true;
  }

  setMany(entries: readonly KeyvEntry[]): Promise<boolean[]> {
    const set = ({ key, value, ttl, expires }: KeyvEntry) => this.set(key, value, ttl ?? expires);
    return writeAll(entries, set);
  }

  delete(key: string): Promise<boolean> {
    return this.#calls.run((call) => this.#kv.delete(this.#storeKeyOf(key), call));
  }

  async deleteMany(keys: readonly string[]): Promise<boolean | boolean[]> {
    const items = keys.map((key) => ({ key }));
    const existed = await writeAll(items, ({ key }) => this.delete(key));
    return this.#isKeyv5 ? existed.every(Boolean) : existed;
  }

  /** Deletes the keys of keyv's namespace, or all keys if keyv has none. NUL is the lowest possible key. */
  async clear(): Promise<void> {
    await this.#kv.deleteRange(
      this.#prefix === '' ? { start: '\0' } : this.#prefix,
      this.#rangeOptions,
    );
  }

  iterator(): AsyncGenerator<[key: string, value: unknown], void> {
    // The listing is created at once, so that it takes the credentials of this caller.
    return this.#pairsOf(this.#kv.list(this.#prefix, this.#rangeOptions), this.#prefix);
  }

  async *#pairsOf(
    entries: AsyncIterable<Entry>,
    prefix: string,
  ): AsyncGenerator<[key: string, value: unknown], void> {
    // Keyv 5 strips everything up to the first colon from each key, taking it for the namespace.
    // Prepend a dummy prefix for it to strip.
    const dummyPrefix = this.#isKeyv5 ? '\0:' : '';
    for await (const { key, value } of entries) {
      yield [dummyPrefix + key.slice(prefix.length), value];
    }
  }

  /** Waits for the calls in progress. A client that was passed in is left for its owner to close. */
  async disconnect(): Promise<void> {
    if (this.#ownsClient) await this.#kv.close();
  }

  get #prefix(): string {
    return prefixOf(this.#keyvNamespace);
  }

  /** Maps a keyv key to the store's key. Keyv 5 has already prepended its namespace. */
  #storeKeyOf(key: string): string {
    checkText(key, 'the key');
    if (!this.#isKeyv5) return cacheKeyOf(this.#prefix, key);
    const keyv5Prefix = `${this.#keyvNamespace}:`;
    if (key.startsWith(keyv5Prefix)) return cacheKeyOf(this.#prefix, key.slice(keyv5Prefix.length));
    if (this.#keyvNamespace === undefined) return cacheKeyOf('', key);
    // Such a key would be shared with other namespaces, and `clear` would not find it.
    throw invalid(
      `useKeyPrefix: false would store keys outside of the namespace ${describeValue(this.#keyvNamespace)}: remove that option, or add namespace: undefined to keep the stored keys`,
    );
  }

  /**
   * Converts keyv's expiry to a TTL in seconds. Undefined means no expiry, and 0 or less means that
   * the value has already expired.
   */
  #secondsUntil(expiry: number | undefined): number | undefined {
    if (expiry === undefined || expiry === null || expiry === Infinity) return undefined;
    if (typeof expiry !== 'number' || Number.isNaN(expiry)) {
      throw invalid(
        `a time to live must be a number of milliseconds, not ${describeValue(expiry)}`,
      );
    }
    if (this.#isKeyv5) return expiry === 0 ? undefined : Math.ceil(expiry) / 1_000;
    const seconds = Math.ceil(expiry - Date.now()) / 1_000;
    // Round up to whole seconds, because only writes with such a TTL can be batched. The extra time
    // is harmless: keyv itself checks the exact expiry stored in the value.
    return seconds < 1 ? seconds : Math.ceil(seconds);
  }
}

/**
 * Escapes colons, so that no namespace's prefix begins with another's: `app%3Aeu:` does not begin
 * with `app:`.
 */
function prefixOf(namespace: string | undefined): string {
  return namespace === undefined ? '' : `${namespace.replaceAll(/[%:]/g, encodeURIComponent)}:`;
}
