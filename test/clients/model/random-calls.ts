/**
 * Random calls of the client, each with the result that a plain `Map` gives. The `Map` is changed when the call is made: calls on
 * one key take effect in that order, whenever they are awaited.
 */
import { crc32 } from 'node:zlib';
import {
  type Entry,
  type KvClient,
  type CallOptions,
  type DeleteOptions,
  type PutOptions,
  type StandardSchema,
} from '@kvstore/client';
import type { Random } from '@kvstore/std';

export interface Call {
  readonly name: string;
  readonly result: Promise<unknown>;
  /** The result, or `{ code }` of the error. */
  readonly expected: unknown;
}

interface Stored {
  readonly value: unknown;
  readonly version: number;
  readonly tags: Readonly<Record<string, string>>;
  readonly expiry: 'none' | 'ttl' | 'lease';
}

const KEYS = ['a', 'a/1', 'a/2', '0', '0/é', 'z\uff5e', 'z😀'];
/** The client sends this name, and the store refuses it. It needs no escaping in a URL. */
export const REFUSED_TAG = '*refused*';
const INVALID = { code: 'INVALID_ARGUMENT' };
const FAILED = { code: 'CONDITION_FAILED' };
const LOSSY = [new Map([[1, 2]]), NaN, { set: new Set([1]) }, [Infinity]];
const ASYNC_SCHEMA: StandardSchema = {
  '~standard': { version: 1, vendor: 'model', validate: (value) => Promise.resolve({ value }) },
};

export class RandomCalls {
  readonly #map = new Map<string, Stored>();
  readonly #kv: KvClient;
  readonly #random: Random;
  readonly #lease: number;
  #count = 0;

  constructor(kv: KvClient, random: Random, lease: number) {
    this.#kv = kv;
    this.#random = random;
    this.#lease = lease;
  }

  next(): Call {
    const kinds = [this.#put, this.#put, this.#put, this.#get, this.#get, this.#delete];
    kinds.push(this.#increment, this.#expire, this.#update, this.#putLater, this.#atomic);
    kinds.push(this.#bad, this.#pick([this.#deleteRange, this.#history, this.#getMany]));
    const key = this.#pick(KEYS);
    const call = this.#random.below(150) === 0 ? this.#burst(key) : this.#pick(kinds)(key);
    return { ...call, name: `${call.name}, key ${key}` };
  }

  /** Lists all keys. No call may be in flight. */
  listing(): Call {
    const list = async () => {
      const entries: Record<string, Stored | undefined> = {};
      for await (const entry of this.#kv.list()) entries[entry.key] = seen(entry);
      return entries;
    };
    const expected = Object.fromEntries([...this.#map.keys()].map((key) => [key, this.#seen(key)]));
    return { name: 'list', result: list(), expected };
  }

  readonly #put = (key: string): Call => {
    const before = this.#map.get(key);
    const value = this.#value();
    const options = { ...this.#options(), ...this.#content(), ...this.#conditions(before) };
    const result = this.#kv.put(key, value, options).then(({ version }) => version);
    const expected = holds(options, before) ? this.#store(key, value, options) : FAILED;
    return { name: `put ${shown(value)} ${JSON.stringify(options)}`, result, expected };
  };

  /** Writes whose value is not yet available when the call is made. */
  readonly #putLater = (key: string): Call => {
    const value = this.#bytes(this.#pick([10, 400_000]));
    async function* parts(): AsyncGenerator<Uint8Array> {
      yield value.subarray(0, 5);
      yield value.subarray(5);
    }
    const isStream = this.#pick([true, false]);
    const written = isStream
      ? this.#kv.putStream(key, parts())
      : this.#kv.collection('', ASYNC_SCHEMA).put(key, value);
    const result = written.then(({ version }) => version);
    const name = isStream ? 'putStream' : 'collection.put';
    return { name, result, expected: this.#store(key, value) };
  };

  readonly #get = (key: string): Call => {
    const result = this.#kv.get(key, this.#options()).then(seen);
    return { name: 'get', result, expected: this.#seen(key) };
  };

  readonly #getMany = (): Call => {
    const result = this.#kv.getMany(KEYS).then((entries) => entries.map(seen));
    return { name: 'getMany', result, expected: KEYS.map((key) => this.#seen(key)) };
  };

  readonly #history = (key: string): Call => {
    const newest = this.#kv.history(key, { omitLarge: true }).next();
    const result = newest.then(({ value }) => (value && !value.removed ? value.version : 0));
    return { name: 'history', result, expected: this.#map.get(key)?.version ?? 0 };
  };

  readonly #delete = (key: string): Call => {
    const before = this.#map.get(key);
    const options = { ...this.#options(), ...this.#conditions(before) };
    const result = this.#kv.delete(key, options);
    const expected = holds(options, before) ? this.#map.delete(key) : FAILED;
    return { name: `delete ${JSON.stringify(options)}`, result, expected };
  };

  readonly #deleteRange = (key: string): Call => {
    const range = this.#pick([{ prefix: key }, { start: key }, { start: '0', end: `${key}\0` }]);
    const { prefix = '', start = '', end = '\u{10ffff}' } = range;
    const isBefore = (a: string, b: string) => Buffer.compare(Buffer.from(a), Buffer.from(b)) < 0;
    const keys = [...this.#map.keys()].filter(
      (each) => each.startsWith(prefix) && !isBefore(each, start) && isBefore(each, end),
    );
    for (const each of keys) this.#map.delete(each);
    const result = this.#kv.deleteRange(range);
    return { name: `deleteRange ${JSON.stringify(range)}`, result, expected: keys.length };
  };

  readonly #increment = (key: string): Call => {
    const by = this.#random.below(9) - 2;
    const options = this.#unsharedOptions();
    const counts = this.#pick([[1], [1], [1, 2, 3]]);
    const result = Promise.all(counts.map(() => this.#kv.increment(key, by, options)));
    const { value = '0', tags = {} } = this.#map.get(key) ?? {};
    const isInteger =
      typeof value === 'number' || (typeof value === 'string' && /^-?\d+$/.test(value));
    if (!isInteger) return { name: 'increment', result, expected: FAILED };
    const sum = Number(value) + by * counts.length;
    this.#store(key, sum, { tags, ttl: 'keep' });
    return {
      name: 'increment',
      result,
      expected: counts.map((count) => Number(value) + by * count),
    };
  };

  readonly #expire = (key: string): Call => {
    const ttl = this.#pick(['1h', null] as const);
    const before = this.#map.get(key);
    if (before) this.#store(key, before.value, { tags: before.tags, ...(ttl && { ttl }) });
    const result = this.#kv.expire(key, ttl, this.#unsharedOptions());
    return { name: `expire ${ttl}`, result, expected: before !== undefined };
  };

  readonly #update = (key: string): Call => {
    const before = this.#map.get(key);
    const change = (value: unknown) => ({ was: shown(value) });
    const later = (value: unknown) => Promise.resolve(change(value));
    const written = this.#kv.update(key, this.#pick([change, later]), this.#options());
    const kept = { ttl: 'keep', tags: before?.tags ?? {} } as const;
    const expected = this.#store(key, change(before?.value), kept);
    return { name: 'update', result: written.then((each) => each?.version), expected };
  };

  readonly #atomic = (key: string): Call => {
    const other = this.#pick(KEYS.filter((each) => each !== key));
    const guard = this.#pick(KEYS);
    const value = `atomic ${this.#count++}`;
    const change = this.#kv.atomic().set(key, value).delete(other);
    const isGuarded = this.#pick([true, false]);
    if (isGuarded) change.check({ key: guard, revision: 0 });
    const expected = !isGuarded || !this.#map.has(guard);
    if (expected) {
      this.#store(key, value);
      this.#map.delete(other);
    }
    const result = change.commit(this.#options()).then(({ ok }) => ok);
    return { name: `atomic, deletes ${other}`, result, expected };
  };

  /** More writes than one request holds, with one key among them again and again. */
  #burst(key: string): Call {
    const keys = Array.from({ length: 600 }, (_, i) => (i % 100 === 99 ? key : `many/${i}`));
    const written = Promise.all(keys.map((each, i) => this.#kv.put(each, i)));
    const result = written.then((all) => all.map(({ version }) => version));
    return { name: '600 puts', result, expected: keys.map((each, i) => this.#store(each, i)) };
  }

  /** Each invalid call is rejected individually, and changes nothing. */
  readonly #bad = (key: string): Call => {
    const kv = this.#kv;
    const lossy = this.#pick(LOSSY);
    const calls: Readonly<Record<string, () => Promise<unknown>>> = {
      'get of undefined': () => kv.get(undefined as never),
      'delete of null': () => kv.delete(null as never),
      'increment by a BigInt': () => kv.increment(key, 1n as never),
      'put with a revision of NaN': () => kv.put(key, '', { ifRevision: NaN }),
      'put with a tag that the store refuses': () =>
        kv.put(key, '', { tags: { [REFUSED_TAG]: '' } }),
      'put that is aborted': () => kv.put(key, '', { signal: AbortSignal.abort(INVALID) }),
      'put of half a surrogate pair': () => kv.put(key, '\ud800'),
      'put of what JSON would lose': () => kv.put(key, lossy),
      'update to what JSON would lose': () => kv.update(key, () => lossy),
    };
    const [name, call] = this.#pick(Object.entries(calls));
    return { name, result: call(), expected: INVALID };
  };

  /** Updates the model, and returns the key's new version. */
  #store(key: string, value: unknown, { ttl, lease, tags = {} }: PutOptions = {}): number {
    const before = this.#map.get(key);
    const version = (before?.version ?? 0) + 1;
    const own = lease ? 'lease' : ttl ? 'ttl' : 'none';
    const expiry = ttl === 'keep' ? (before?.expiry ?? 'none') : own;
    this.#map.set(key, { value, version, tags, expiry });
    return version;
  }

  #seen(key: string): Stored | undefined {
    const stored = this.#map.get(key);
    return stored && { ...stored, value: shown(stored.value) };
  }

  /** A random value, covering each size class that the client sends differently. */
  #value(): unknown {
    const n = this.#count++;
    if (this.#random.below(5) > 0) return this.#pick([n, String(n), `text ${n}`, { n }, null]);
    const size = this.#pick([100, 9_000, 60_000, 70_000, 400_000]);
    return this.#pick([true, false]) ? this.#bytes(size) : `${n}`.padEnd(size, 'é');
  }

  #bytes(size: number): Uint8Array {
    return Buffer.alloc(size, `bytes ${this.#count++}`);
  }

  #options(): CallOptions {
    const { signal } = new AbortController();
    return this.#pick<PutOptions>([{}, {}, {}, { timeout: '5m' }, { retry: true }, { signal }]);
  }

  /** Whether a write is merged with an earlier one depends on timing. Another timeout prevents it, so versions are predictable. */
  #unsharedOptions(): PutOptions {
    return { ...this.#options(), timeout: `${60_000 + this.#count++}ms` };
  }

  #content(): PutOptions {
    const ttls = (['1h', '3600500ms', 'keep', 0] as const).map((ttl) => ({ ttl }));
    const tags = this.#pick([{}, { tags: { n: `${this.#count++}` } }]);
    return { ...tags, ...this.#pick<PutOptions>([{}, {}, {}, { lease: this.#lease }, ...ttls]) };
  }

  #conditions(before: Stored | undefined): DeleteOptions {
    if (this.#random.below(3) > 0) return {};
    return this.#pick<DeleteOptions>([
      { ifExists: true },
      { ifRevision: 0 },
      { ifVersion: (before?.version ?? 0) + this.#random.below(2) },
      { idempotencyKey: `${this.#lease}-${this.#count++}` },
    ]);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)] as Item;
  }
}

function holds({ ifExists, ifRevision, ifVersion }: PutOptions, before?: Stored): boolean {
  if (ifVersion !== undefined) return ifVersion === (before?.version ?? 0);
  if (ifRevision === 0) return before === undefined;
  return ifExists !== true || before !== undefined;
}

function seen(entry: Entry | undefined): Stored | undefined {
  if (entry === undefined) return undefined;
  const { value, version, tags, lease, expiresAt } = entry;
  const expiry = lease ? 'lease' : expiresAt ? 'ttl' : 'none';
  return { value: shown(value), version, tags, expiry };
}

/** A short text that differs for different values. */
function shown(value: unknown): string {
  if (ArrayBuffer.isView(value)) return `${value.byteLength} bytes ${crc32(value as Uint8Array)}`;
  const text = JSON.stringify(value) ?? 'undefined';
  return text.length < 40 ? text : `${text.length} characters ${crc32(text)}`;
}
