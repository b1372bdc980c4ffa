/** A key with its value and metadata, at one revision. */
import type { Entry as EntryMessage } from '../gen/operations.ts';
import { BYTES_TYPE, kindOfValue, type ValueKind } from '../gen/value-kind.ts';
import { KvError } from './errors.ts';
import { streamOf } from './parts.ts';
import { decodeText, fromJsonBytes, toJsonBytes, tryDecodeUtf8 } from './value.ts';

/**
 * An entry in the store's JSON form. This form omits a large value, and gives only its size, in
 * `omitted_bytes`. The client reads such a value separately (see `EntryExtras`).
 */
export type JsonEntry = EntryMessage & { readonly key: string };

/** The state of an entry beyond its JSON form. A large value is one that the JSON form omits. */
interface EntryExtras<Value> {
  /** The value itself, if it is already decoded. */
  readonly decoded?: Value;
  /** The bytes of a large value. */
  readonly bytes?: Uint8Array;
  /** Reads a large value from the store, chunk by chunk. */
  readonly readChunks?: () => AsyncGenerator<Uint8Array, void>;
  /** The error that `bytes()` throws if a large value could not be read. */
  readonly readError?: KvError;
  /**
   * The error that the property `value` throws in an entry made by `unreadable`. This error does
   * not affect `bytes()` or `text()`.
   */
  readonly valueError?: unknown;
  /** The full key in the store, if `key` omits a collection's prefix. */
  readonly fullKey?: string;
}

/** The fields of an entry are own properties, so that `toEqual`, a spread and `structuredClone` see them. */
export class Entry<Value = unknown> {
  readonly key: string;
  /**
   * The stored value: parsed JSON, a text, or bytes, as `kind` says. An integer that a
   * number would round is a `bigint`. Throws a `KvError` if its JSON is invalid, or if `hasValue`
   * is false.
   */
  declare readonly value: Value;
  readonly namespace: string;
  readonly contentType: string;
  /** The compression of the value, if any: `gzip`, `br` or `zstd`. */
  readonly contentEncoding: string | undefined;
  readonly tags: Readonly<Record<string, string>>;
  /** The number of writes to this key since it was created. */
  readonly version: number;
  /** The revision of the last write. Revisions never repeat, so use this in conditions. */
  readonly revision: number;
  readonly createRevision: number;
  readonly expiresAt: Date | undefined;
  /** The lease that the key expires with. */
  readonly lease: number | undefined;
  /**
   * In an entry from a key's history: the cause, if the key was removed at this revision. Such an
   * entry has no value.
   */
  readonly removed: 'delete' | 'expire' | undefined;
  /**
   * In an entry from a key's history: the caller that wrote it, or the store's own work in
   * parentheses, such as `(expiry)`. Undefined without a login, or if the reader may not see it.
   */
  declare readonly author?: string;
  /** In an entry from a key's history: the message of the write, if it had one. */
  declare readonly message?: string;
  readonly #json: JsonEntry;
  readonly #extras: EntryExtras<Value>;
  /** The cached decoded value. It is wrapped, because the value itself may be undefined. */
  #cachedValue: { readonly value: Value } | undefined;

  /**
   * The property descriptor of `value`. The value is decoded at its first use, so that one invalid
   * value does not fail a whole listing.
   */
  static readonly #VALUE_DESCRIPTOR = {
    enumerable: true,
    get(this: Entry): unknown {
      this.#cachedValue ??= { value: this.#decode() };
      return this.#cachedValue.value;
    },
  };

  constructor(json: JsonEntry, extras: EntryExtras<Value> = {}) {
    this.key = json.key;
    this.namespace = json.namespace ?? 'default';
    this.contentType = json.content_type ?? BYTES_TYPE;
    this.contentEncoding = json.content_encoding || undefined;
    this.tags = json.tags ?? {};
    this.version = json.version ?? 0;
    this.revision = json.mod_revision ?? 0;
    this.createRevision = json.create_revision ?? 0;
    this.expiresAt = dateOf(json.expires_at);
    this.lease = json.lease;
    this.removed = json.removed as 'delete' | 'expire' | undefined;
    if (json.author !== undefined) this.author = json.author;
    if (json.message !== undefined) this.message = json.message;
    this.#json = json;
    this.#extras = extras;
    if ('decoded' in extras) this.#cachedValue = { value: extras.decoded };
    // Reading an omitted value throws, so hide the property from spreads and clones.
    const value = this.hasValue
      ? Entry.#VALUE_DESCRIPTOR
      : { ...Entry.#VALUE_DESCRIPTOR, enumerable: false };
    Object.defineProperty(this, 'value', value);
  }

  /** The key in the store. In a collection, `key` lacks the prefix. */
  get fullKey(): string {
    return this.#extras.fullKey ?? this.key;
  }

  /** What `value` is. For a value that was omitted, only its type and compression count. */
  get kind(): ValueKind {
    const { contentType, contentEncoding } = this;
    const { bytes } = this.#extras;
    const isUtf8 = bytes ? tryDecodeUtf8(bytes) !== undefined : this.#json.encoding !== 'base64';
    return kindOfValue({ contentType, contentEncoding, isUtf8 });
  }

  text(): string {
    const { value = '', encoding, omitted_bytes: omittedBytes } = this.#json;
    const isText = omittedBytes === undefined && encoding !== 'base64';
    return isText ? value : new TextDecoder('utf-8', { ignoreBOM: true }).decode(this.bytes());
  }

  bytes(): Uint8Array {
    const { omitted_bytes: omittedBytes } = this.#json;
    if (omittedBytes === undefined) return fromJsonBytes(this.#json);
    const { bytes, readError } = this.#extras;
    if (bytes !== undefined) return bytes;
    const message = `the value of ${JSON.stringify(this.key)} has ${omittedBytes} bytes, and was left out: stream() reads it`;
    throw readError ?? new KvError('VALUE_TOO_LARGE', message);
  }

  /** Streams the value. Use this to read a large value that was omitted. */
  stream(): ReadableStream<Uint8Array> {
    const { readChunks } = this.#extras;
    return streamOf(
      this.hasValue || readChunks === undefined ? singleChunk(() => this.bytes()) : readChunks(),
    );
  }

  /** The size of the value, in bytes. */
  get size(): number {
    return this.#json.omitted_bytes ?? this.bytes().length;
  }

  /** False if a large value was omitted because of `omitLarge`, or could not be read. */
  get hasValue(): boolean {
    return this.#json.omitted_bytes === undefined || this.#extras.bytes !== undefined;
  }

  /** Returns a copy of this entry with another key, and with a value that is already validated. */
  as<Checked>(key: string, checkedValue: Checked): Entry<Checked> {
    return new Entry<Checked>(
      { ...this.#json, key },
      { ...this.#extras, decoded: checkedValue, fullKey: this.fullKey },
    );
  }

  /**
   * Returns a copy of this entry that has `key` as its key. Reading the copy's `value` throws the
   * given error.
   */
  unreadable<Checked>(key: string, valueError: unknown): Entry<Checked> {
    const { decoded: _, ...extras } = this.#extras;
    return new Entry<Checked>(
      { ...this.#json, key },
      { ...extras, valueError, fullKey: this.fullKey },
    );
  }

  #decode(): unknown {
    if (this.#extras.valueError !== undefined) throw this.#extras.valueError;
    const { contentType, kind } = this;
    if (kind === 'bytes') return this.bytes();
    const text = this.text();
    try {
      return decodeText(text, kind);
    } catch (cause) {
      const fault = KvError.is(cause)
        ? `cannot be read, because ${cause.message}`
        : `has the type ${contentType}, but is not valid JSON: text() returns it unparsed`;
      const message = `the value of ${JSON.stringify(this.key)} ${fault}`;
      throw new KvError('INVALID_ARGUMENT', message, { cause, problem: { key: this.key } });
    }
  }

  get createdAt(): Date | undefined {
    return dateOf(this.#json.created_at);
  }

  get updatedAt(): Date | undefined {
    return dateOf(this.#json.updated_at);
  }

  /**
   * Makes `console.log` in Node.js show the value instead of `[Getter]`, and only the properties
   * that are set.
   */
  [Symbol.for('nodejs.util.inspect.custom')](): object {
    const shown: Record<string, unknown> = { key: this.key };
    for (const name of ['value', ...Object.keys(this)]) {
      try {
        const property: unknown = Reflect.get(this, name);
        if (property !== undefined) shown[name] = property;
      } catch (thrown) {
        shown[name] = `<${(thrown as Error).message}>`;
      }
    }
    return Object.defineProperty(shown, Symbol.toStringTag, { value: 'Entry' });
  }

  toJSON(): JsonEntry {
    const { bytes } = this.#extras;
    if (bytes === undefined) return this.#json;
    const { omitted_bytes: _, ...json } = this.#json;
    return { ...json, ...toJsonBytes(bytes) };
  }
}

async function* singleChunk(bytes: () => Uint8Array): AsyncGenerator<Uint8Array, void> {
  yield bytes();
}

export function dateOf(text: string | undefined): Date | undefined {
  return text === undefined ? undefined : new Date(text);
}
