/**
 * Typed values below a prefix, checked by a schema that the program brings: of Zod, Valibot, ArkType or any other library of
 * https://standardschema.dev. Keys are without the prefix here.
 */
import { checkFunction, checkObject, checkText, isThenable, rule } from './checks.ts';
import type { Entry } from './entry.ts';
import { KvError } from './errors.ts';
import type { FindOptions, Match } from './find.ts';
import type { CallOptions } from './http/transport.ts';
import type { DeleteOptions, ListOptions, PutOptions, ReadOptions } from './options.ts';
import { putEvent, type WatchEvent } from './watch/events.ts';
import { Watch, type WatchOptions } from './watch/watch.ts';
import type { Written } from './written.ts';

/** What the standard has of a schema. */
export interface StandardSchema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => Validated<Output> | Promise<Validated<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

type Validated<Output> =
  { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly Issue[] };

interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

type Types<Schema extends StandardSchema> = NonNullable<Schema['~standard']['types']>;
export type InputOf<Schema extends StandardSchema> = Types<Schema>['input'];
export type OutputOf<Schema extends StandardSchema> = Types<Schema>['output'];

/** What a collection needs of a client. */
interface Keys {
  get(key: string, options?: ReadOptions): Promise<Entry | undefined>;
  put(key: string, value: unknown, options?: PutOptions): Promise<Written>;
  delete(key: string, options?: DeleteOptions): Promise<boolean>;
  update(
    key: string,
    change: (value: unknown) => unknown,
    options?: CallOptions,
  ): Promise<Written | undefined>;
  list(prefix: string, options?: ListOptions): AsyncIterable<Entry>;
  find(index: string, match: Match, options?: FindOptions): AsyncIterable<Entry>;
  watch(prefix: string, options?: WatchOptions): Watch;
}

const checkSchema = rule(
  'a Standard Schema, as Zod and Valibot make them',
  (value) =>
    typeof (value as Partial<StandardSchema> | undefined)?.['~standard']?.validate === 'function',
);

/** Takes its place in the order of calls now, and writes when the value is there. */
type PutLater = (key: string, value: Promise<unknown>, options?: PutOptions) => Promise<Written>;

export class Collection<Schema extends StandardSchema> {
  readonly #kv: Keys;
  readonly #prefix: string;
  readonly #schema: Schema;
  readonly #putLater: PutLater;

  constructor(kv: Keys, prefix: string, schema: Schema, putLater?: PutLater) {
    checkText(prefix, 'the prefix');
    checkSchema(schema, 'the schema');
    this.#kv = kv;
    this.#prefix = prefix;
    this.#schema = schema;
    this.#putLater = putLater ?? (async (key, value, options) => kv.put(key, await value, options));
  }

  async get(key: string, options?: ReadOptions): Promise<Entry<OutputOf<Schema>> | undefined> {
    const entry = await this.#kv.get(this.#keyOf(key), options);
    return entry && this.#checked(entry);
  }

  async put(key: string, value: InputOf<Schema>, options?: PutOptions): Promise<Written> {
    const whole = this.#keyOf(key);
    const result = this.#schema['~standard'].validate(value);
    const valid = (validated: Validated<unknown>): unknown => {
      this.#outputOf(key, validated);
      return value;
    };
    if (!isThenable(result)) return this.#kv.put(whole, valid(result), options);
    return this.#putLater(whole, result.then(valid), options);
  }

  async delete(key: string, options?: DeleteOptions): Promise<boolean> {
    return this.#kv.delete(this.#keyOf(key), options);
  }

  /** Changes a value that others change, too: see `KvClient.update`. */
  async update(
    key: string,
    change: (value: OutputOf<Schema> | undefined) => InputOf<Schema> | undefined,
    options?: CallOptions,
  ): Promise<Written | undefined> {
    checkFunction(change, 'change');
    return this.#kv.update(
      this.#keyOf(key),
      async (value) => {
        const next = change(value === undefined ? undefined : await this.#check(key, value));
        if (next !== undefined) await this.#check(key, next);
        return next;
      },
      options,
    );
  }

  async *list(options?: ListOptions): AsyncGenerator<Entry<OutputOf<Schema>>, void, undefined> {
    for await (const entry of this.#kv.list(this.#prefix, options)) yield this.#checked(entry);
  }

  /** The entries of this collection that an index finds: see `KvClient.find`. */
  async *find(
    index: string,
    match: Match,
    options: ListOptions = {},
  ): AsyncGenerator<Entry<OutputOf<Schema>>, void, undefined> {
    checkObject(options, 'options');
    const entries = this.#kv.find(index, match, { ...options, prefix: this.#prefix });
    for await (const entry of entries) yield this.#checked(entry);
  }

  /** The first entry of `find`. Undefined when there is none. */
  async findOne(
    index: string,
    match: Match,
    options: Omit<ListOptions, 'limit'> = {},
  ): Promise<Entry<OutputOf<Schema>> | undefined> {
    checkObject(options, 'options');
    for await (const entry of this.find(index, match, { ...options, limit: 1 })) return entry;
    return undefined;
  }

  /** As `KvClient.watch`. A value that does not fit the schema throws when it is read, and the watch continues. */
  watch(options?: WatchOptions): Watch<OutputOf<Schema>> {
    return Watch.converted(this.#kv.watch(this.#prefix, options), (event) => this.#eventOf(event));
  }

  async #eventOf(event: WatchEvent): Promise<WatchEvent<OutputOf<Schema>>> {
    const key = event.key.slice(this.#prefix.length);
    const checked = (entry: Entry) =>
      this.#checked(entry).catch((thrown: unknown) => entry.unreadable(key, thrown));
    const before = event.previous && { previous: await checked(event.previous) };
    if (event.type !== 'put') return { ...event, key, ...before };
    return putEvent(await checked(event.entry), event.revision, before);
  }

  #keyOf(key: string): string {
    checkText(key, 'the key');
    return this.#prefix + key;
  }

  async #checked(entry: Entry): Promise<Entry<OutputOf<Schema>>> {
    const key = entry.key.slice(this.#prefix.length);
    let value: unknown;
    try {
      ({ value } = entry);
    } catch (thrown) {
      // Invalid JSON, or a large value that was left out: a listing continues.
      return entry.unreadable(key, thrown);
    }
    return entry.as(key, await this.#check(key, value));
  }

  async #check(key: string, value: unknown): Promise<OutputOf<Schema>> {
    return this.#outputOf(key, await this.#schema['~standard'].validate(value));
  }

  #outputOf(key: string, result: Validated<unknown>): OutputOf<Schema> {
    if (result.issues === undefined) return result.value;
    const issues = result.issues.map(({ message, path = [] }) => {
      const place = path.map((part) => String(typeof part === 'object' ? part.key : part));
      return place.length === 0 ? message : `${place.join('.')}: ${message}`;
    });
    const detail = `${JSON.stringify(this.#prefix + key)} does not fit its schema: ${issues.join('; ')}`;
    throw new KvError('INVALID_ARGUMENT', detail, { problem: { issues: result.issues } });
  }
}
