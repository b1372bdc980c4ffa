/**
 * Typed values below a prefix, checked by a schema from Zod, Valibot, ArkType or any other library
 * that implements https://standardschema.dev. Keys are relative to the prefix.
 *
 * A read rejects if a stored value does not fit the schema. In two cases the caller gets an entry
 * instead, which throws only when its `value` is accessed: in a watch, and if the value cannot be
 * decoded at all.
 */
import type { MergePatch, PatchOptions } from '../keys/patch.ts';
import { firstValue } from '../keys/update.ts';
import { identityOf } from '../live/view/view-cache.ts';
import type { View } from '../live/view/view.ts';
import { type ViewOptions, type ViewScope, watchView } from '../live/view/watch-view.ts';
import { putEvent, type WatchEvent } from '../live/watch/events.ts';
import type { WatchOptions } from '../live/watch/watch-options.ts';
import { Watch } from '../live/watch/watch.ts';
import type { OneKey, WatchedKeys } from '../live/watch/watched-keys.ts';
import { checkFunction, checkObject, checkOptions, checkText } from '../model/checks.ts';
import type { Entry } from '../model/entry.ts';
import type { Checked } from '../model/guards.ts';
import {
  type CallOptions,
  type MessageOptions,
  type DeleteOptions,
  type ListOptions,
  PUT_RULES,
  type PutOptions,
  type ReadOptions,
} from '../model/options.ts';
import type { Page, PageOptions } from '../model/page.ts';
import type { Written } from '../model/written.ts';
import type { CountMatchesOptions, FindOptions } from '../queries/find.ts';
import { checkExact, type ExactMatch, type Match } from '../queries/match.ts';
import { type CollectionWrites, writesThrough, type WritingClient } from './collection-writes.ts';
import type { StandardSchema } from './schema-validation.ts';
import { type InputOf, type OutputOf, ValueSchema } from './value-schema.ts';

/** The part of the client that a collection needs. */
interface CollectionClient extends WritingClient {
  delete(key: string, options?: DeleteOptions): Promise<boolean>;
  list(prefix: string, options?: ListOptions): AsyncIterable<Entry>;
  find(index: string, match: Match, options?: FindOptions): AsyncIterable<Entry>;
  listPage(prefix: string, options?: PageOptions): Promise<Page<Entry>>;
  findPage(index: string, match: Match, options?: FindOptions): Promise<Page<Entry>>;
  countMatches(index: string, match: Match, options?: CountMatchesOptions): Promise<number>;
  watch(keys: WatchedKeys, options?: WatchOptions): Watch;
  collection?(prefix: string, schema: StandardSchema): Collection<StandardSchema>;
}

export class Collection<Schema extends StandardSchema> {
  readonly #kv: CollectionClient;
  readonly #prefix: string;
  readonly #schema: ValueSchema;
  readonly #writes: CollectionWrites;
  readonly #viewScope: ViewScope;
  /** Identifies the schema object in the cache of views. */
  readonly #schemaId: number | undefined;

  constructor(
    kv: CollectionClient,
    prefix: string,
    schema: Schema,
    writes?: CollectionWrites,
    viewScope: ViewScope = { connection: kv },
  ) {
    checkText(prefix, 'the prefix');
    this.#kv = kv;
    this.#prefix = prefix;
    this.#schema = new ValueSchema(schema);
    this.#schemaId = identityOf(schema);
    this.#viewScope = viewScope;
    this.#writes = writes ?? Collection.#writesOf(kv, prefix, schema);
  }

  /** For a program that calls the constructor itself. */
  static #writesOf(kv: CollectionClient, prefix: string, schema: StandardSchema): CollectionWrites {
    const twin = kv.collection?.(prefix, schema);
    return twin instanceof Collection ? twin.#writes : writesThrough(kv);
  }

  async get(key: string, options?: ReadOptions): Promise<Entry<OutputOf<Schema>> | undefined> {
    const entry = await this.#kv.get(this.#fullKeyOf(key), options);
    return entry && this.#toTypedEntry(entry);
  }

  put<Given extends Checked<PutOptions, Given> = PutOptions>(
    key: string,
    value: InputOf<Schema>,
    options?: Given,
  ): Promise<Written>;
  async put(key: string, value: InputOf<Schema>, options: PutOptions = {}): Promise<Written> {
    const fullKey = this.#fullKeyOf(key);
    checkOptions(options, PUT_RULES);
    const pendingCheck = this.#schema.checkWrite(fullKey, value, options.contentType);
    // `checkWrite` returns a promise only if the schema validates asynchronously.
    if (pendingCheck === undefined) return this.#writes.put(fullKey, value, options);
    const checkedValue = pendingCheck.then(() => value);
    return this.#writes.putLater(fullKey, checkedValue, options);
  }

  /** Like `KvClient.patch`, but reads the key first, and refuses a result that does not fit the schema. */
  patch<Given extends Checked<Omit<PatchOptions, 'idempotencyKey'>, Given> = CallOptions>(
    key: string,
    patch: MergePatch<InputOf<Schema>>,
    options?: Given,
  ): Promise<Written>;
  async patch(
    key: string,
    patch: MergePatch<InputOf<Schema>>,
    options: Omit<PatchOptions, 'idempotencyKey'> = {},
  ): Promise<Written> {
    checkObject(options, 'options');
    const fullKey = this.#fullKeyOf(key);
    const check = (result: unknown) => this.#schema.checkWrite(fullKey, result);
    return this.#writes.patch(fullKey, patch, options, check);
  }

  async delete<Given extends Checked<DeleteOptions, Given> = DeleteOptions>(
    key: string,
    options?: Given,
  ): Promise<boolean> {
    return this.#kv.delete(this.#fullKeyOf(key), options);
  }

  /**
   * An atomic read-modify-write: see `KvClient.update`. Properties of the value that the schema
   * does not know are kept.
   */
  async update(
    key: string,
    change: (value: OutputOf<Schema> | undefined) => InputOf<Schema> | undefined,
    options: MessageOptions = {},
  ): Promise<Written | undefined> {
    checkFunction(change, 'change');
    const fullKey = this.#fullKeyOf(key);
    const checkedChange = async (_value: unknown, entry: Entry | undefined) => {
      const next = await (entry ? this.#schema.applyChange(entry, change) : firstValue(change));
      if (next !== undefined) await this.#schema.checkWrite(fullKey, next);
      return next;
    };
    checkOptions(options, PUT_RULES);
    return this.#writes.update(fullKey, checkedChange, options);
  }

  list(options?: ListOptions): AsyncGenerator<Entry<OutputOf<Schema>>, void, undefined> {
    return this.#toTypedEntries(this.#kv.list(this.#prefix, options));
  }

  /** The entries of this collection that an index finds: see `KvClient.find`. */
  find(
    index: string,
    match: Match,
    options: ListOptions = {},
  ): AsyncGenerator<Entry<OutputOf<Schema>>, void, undefined> {
    const entries = this.#kv.find(index, match, { ...options, prefix: this.#prefix });
    return this.#toTypedEntries(entries, options);
  }

  /** One page of `list`. */
  async listPage(options?: PageOptions): Promise<Page<Entry<OutputOf<Schema>>>> {
    return this.#toTypedPage(await this.#kv.listPage(this.#prefix, options));
  }

  /** One page of `find`. */
  async findPage(
    index: string,
    match: Match,
    options: PageOptions = {},
  ): Promise<Page<Entry<OutputOf<Schema>>>> {
    checkObject(options, 'options');
    const page = await this.#kv.findPage(index, match, { ...options, prefix: this.#prefix });
    return this.#toTypedPage(page);
  }

  /** The first entry with these values. Undefined when there is none. */
  async findOne(
    index: string,
    match: ExactMatch,
    options: Omit<ListOptions, 'limit'> = {},
  ): Promise<Entry<OutputOf<Schema>> | undefined> {
    checkObject(options, 'options');
    checkExact(match);
    for await (const entry of this.find(index, match, { ...options, limit: 1 })) return entry;
    return undefined;
  }

  /** The number of entries that `find` would give. Their values are not checked. */
  async countMatches(index: string, match: Match, options: ReadOptions = {}): Promise<number> {
    checkObject(options, 'options');
    return this.#kv.countMatches(index, match, { ...options, prefix: this.#prefix });
  }

  /**
   * Like `KvClient.watch`. A value that does not fit the schema throws when it is read, and the
   * watch continues.
   */
  watch(options: WatchOptions & Partial<OneKey> = {}): Watch<OutputOf<Schema>> {
    const [keys, others] = this.#splitOffKey(options);
    return Watch.converted(this.#kv.watch(keys, others), (event) => this.#toTypedEvent(event));
  }

  /** Like `KvClient.view`. Collections with the same prefix and the same schema object share their views. */
  view(options: ViewOptions & Partial<OneKey> = {}): View<Entry<OutputOf<Schema>>> {
    const [keys, others] = this.#splitOffKey(options);
    const { sharedWatch = this.#kv.watch.bind(this.#kv) } = this.#viewScope;
    return watchView(this.#viewScope, [this.#prefix, this.#schemaId, keys], others, (callOptions) =>
      Watch.converted(sharedWatch(keys, callOptions), (event) => this.#toTypedEvent(event)),
    );
  }

  /** Returns what to watch, which is the whole collection without `key`, and the other options. */
  #splitOffKey<Options extends Partial<OneKey>>(
    options: Options,
  ): [WatchedKeys, Omit<Options, 'key'>] {
    checkObject(options, 'options');
    const { key, ...others } = options;
    return ['key' in options ? { key: this.#fullKeyOf(key as string) } : this.#prefix, others];
  }

  async #toTypedEvent(event: WatchEvent): Promise<WatchEvent<OutputOf<Schema>>> {
    const key = event.key.slice(this.#prefix.length);
    const toTypedOrUnreadable = (entry: Entry) =>
      this.#toTypedEntry(entry).catch((thrown: unknown) => entry.unreadable(key, thrown));
    const previousField = event.previous && { previous: await toTypedOrUnreadable(event.previous) };
    if (event.type !== 'put') return { ...event, key, ...previousField };
    return putEvent(
      await toTypedOrUnreadable(event.entry),
      event.revision,
      previousField,
      event.order,
    );
  }

  #fullKeyOf(key: string): string {
    checkText(key, 'the key');
    return this.#prefix + key;
  }

  /** Checks `options` here, because a listing throws only when it is iterated. */
  async *#toTypedEntries(
    entries: AsyncIterable<Entry>,
    options: ListOptions = {},
  ): AsyncGenerator<Entry<OutputOf<Schema>>, void, undefined> {
    checkObject(options, 'options');
    for await (const entry of entries) yield this.#toTypedEntry(entry);
  }

  async #toTypedPage(page: Page<Entry>): Promise<Page<Entry<OutputOf<Schema>>>> {
    return {
      ...page,
      items: await Promise.all(page.items.map((entry) => this.#toTypedEntry(entry))),
    };
  }

  /**
   * Returns the entry with its key relative to the prefix, and its value parsed by the schema.
   * Rejects if the value does not fit the schema.
   */
  async #toTypedEntry(entry: Entry): Promise<Entry<OutputOf<Schema>>> {
    const key = entry.key.slice(this.#prefix.length);
    try {
      // Reading `value` decodes it, which may throw.
      void entry.value;
    } catch (thrown) {
      // The value is invalid JSON, or was omitted because of its size. Return an entry that throws
      // only when its value is read, so that a listing can continue.
      return entry.unreadable(key, thrown);
    }
    return entry.as(key, await this.#schema.read(entry));
  }
}
