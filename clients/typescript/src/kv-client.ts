/**
 * The main client class: `const kv = new KvClient('http://127.0.0.1:8080')`.
 *
 * Each method documents a feature, and delegates to its folder. DESIGN.md follows a call from here to the socket.
 */
/// <reference lib="esnext.disposable" preserve="true" />
import { withOnlyNamespace } from './calls/only-namespace.ts';
import { CallContext } from './calls/call-context.ts';
import { writesIn } from './collections/collection-writes.ts';
import { Collection } from './collections/collection.ts';
import type { StandardSchema } from './collections/schema-validation.ts';
import type { Config } from './config/config.ts';
import type { ConfigOptions } from './config/options.ts';
import { Connection, CONNECTION_RULES, type ConnectionOptions } from './connection.ts';
import { Election } from './coordination/election.ts';
import type { Host } from './coordination/host.ts';
import { load } from './coordination/load.ts';
import { Borrower } from './coordination/locks/borrower.ts';
import { lockClientOf } from './coordination/locks/client-locks.ts';
import type { GrantOptions, Lease } from './coordination/locks/lease.ts';
import type { Lock, LockClient, LockOptions } from './coordination/locks/lock.ts';
import type { OnceOptions, OnceRun } from './coordination/once.ts';
import { Queue, type QueueOptions } from './coordination/queue/queue.ts';
import type { Transaction } from './coordination/transaction.ts';
import { Credentials } from './http/credentials.ts';
import type { OperationName, ReplyOf, RequestOf } from './http/operation-call.ts';
import { checkedToken, type Token } from './http/token.ts';
import { Atomic, checkNoArgument } from './keys/atomic.ts';
import { Counter } from './keys/counter.ts';
import { patchKey, type PatchOptions } from './keys/patch.ts';
import { get, getMany, getStream, history, type HistoryOptions } from './keys/reads.ts';
import { update, type Updated, type UpdateOptions } from './keys/update.ts';
import { deleteKey, deleteRange, expire, increment, put, putStream } from './keys/writes.ts';
import { openView, openWatch, viewScopeOf } from './live/live-data.ts';
import type { View } from './live/view/view.ts';
import type { ViewOptions } from './live/view/watch-view.ts';
import type { WatchOptions } from './live/watch/watch-options.ts';
import type { Watch } from './live/watch/watch.ts';
import type { WatchedKeys } from './live/watch/watched-keys.ts';
import { checkName, checkOptions, invalid, type Rules } from './model/checks.ts';
import type { Duration } from './model/duration.ts';
import type { Entry } from './model/entry.ts';
import type { Checked } from './model/guards.ts';
import {
  type CallOptions,
  type MessageOptions,
  callOptionsOf,
  type DeleteOptions,
  type IncrementOptions,
  type ListOptions,
  type PutOptions,
  type ReadOptions,
} from './model/options.ts';
import type { Page, PageOptions } from './model/page.ts';
import type { ByteSource } from './model/parts.ts';
import type { KeyRange, Range } from './model/range.ts';
import type { Written } from './model/written.ts';
import { addIndex, type IndexOptions, type ReadyIndex } from './queries/add-index.ts';
import {
  type Aggregate,
  aggregateOf,
  type AggregateOptions,
  type Usage,
  usageOf,
  type UsageOptions,
} from './queries/analytics.ts';
import {
  entriesIn,
  entriesOf,
  firstMatch,
  keysIn,
  keysOf,
  matches,
  pageOfEntries,
  pageOfKeys,
} from './queries/entries.ts';
import { countMatches, type CountMatchesOptions, type FindOptions } from './queries/find.ts';
import type { ExactMatch, FieldValue, Match } from './queries/match.ts';
import { countKeys } from './queries/listing.ts';
import { SampleClock } from './queries/sample-clock.ts';
import { type Revision, revisions } from './queries/revisions.ts';
import { Series, seriesNames } from './queries/series.ts';
import { type Traversal, traverse, type TraverseOptions } from './queries/traverse.ts';

export interface KvClientOptions extends ConnectionOptions {
  /** The namespace of the client's keys. Default: `default`. */
  readonly namespace?: string;
}

export const CLIENT_RULES: Rules = { ...CONNECTION_RULES, namespace: checkName };

/** Gives an adapter the internal interface of a client. It is not a public member. */
export let contextOf: (client: KvClient) => CallContext;

export class KvClient implements AsyncDisposable {
  #sampleClock = new SampleClock();
  readonly #connection: Connection;
  #context: CallContext;
  #borrower: Borrower | undefined;
  /** Undefined if the program has not named a namespace, so that its keys are in `default`. */
  #chosenNamespace: string | undefined;

  static {
    contextOf = (client) => client.#context;
  }

  /**
   * `endpoints`: the addresses of one or more gateways. The method `namespace` passes its
   * `Connection` instead, and the connection options then have no effect.
   */
  constructor(endpoints: string | readonly string[] | Connection, options: KvClientOptions = {}) {
    checkOptions(options, CLIENT_RULES);
    this.#connection =
      endpoints instanceof Connection ? endpoints : new Connection([endpoints].flat(), options);
    const { credentials } = this.#connection;
    this.#context = new CallContext(this.#connection, options.namespace ?? 'default', credentials);
    this.#chosenNamespace = options.namespace;
  }

  /** The namespace of this client's keys. */
  get namespaceName(): string {
    return this.#context.namespace;
  }

  /** Returns a client for another namespace, which shares this connection. */
  namespace(name: string): KvClient {
    checkName(name, 'namespace');
    const client = new KvClient(this.#connection, { namespace: name });
    client.#context = client.#context.withCredentials(this.#context.credentials);
    client.#borrower = this.#borrower;
    return client;
  }

  /**
   * Returns a client with another token, which shares this connection. A server can make one for
   * each request. Closing it is optional, and ends only its own watches, leases and locks.
   */
  withToken(token: Token): KvClient {
    if (typeof token !== 'function' && !checkedToken(token))
      throw invalid('withToken needs a token, or a function that returns one');
    const client = this.namespace(this.#context.namespace);
    client.#context = this.#context.withCredentials(Credentials.of(token));
    client.#chosenNamespace = this.#chosenNamespace;
    client.#sampleClock = this.#sampleClock;
    client.#borrower = new Borrower();
    return client;
  }

  /** Undefined when there is no such key. */
  get<Value = unknown>(key: string, options: ReadOptions = {}): Promise<Entry<Value> | undefined> {
    return get(this.#context, key, options);
  }

  /**
   * Streams the value, reading each part only when the previous one is consumed. Returns undefined
   * if there is no such key.
   */
  getStream(
    key: string,
    options: ReadOptions = {},
  ): Promise<ReadableStream<Uint8Array> | undefined> {
    return getStream(this.#context, key, options);
  }

  /** Returns the entries in the order of `keys`, with undefined for each missing key. */
  getMany<Value = unknown>(
    keys: readonly string[],
    options?: ReadOptions,
  ): Promise<(Entry<Value> | undefined)[]> {
    return getMany(this.#context, keys, options);
  }

  /** `value` may be a string, bytes, or anything that JSON can hold. */
  put<Given extends Checked<PutOptions, Given> = PutOptions>(
    key: string,
    value: unknown,
    options?: Given,
  ): Promise<Written>;
  put(key: string, value: unknown, options: PutOptions = {}): Promise<Written> {
    return put(this.#context, key, value, options);
  }

  /**
   * Writes the content of a stream or a file. The source is read to its end first, so that the
   * write can be retried. The content fits in memory, because a value has at most 16 MiB.
   */
  putStream<Given extends Checked<PutOptions, Given> = PutOptions>(
    key: string,
    source: ByteSource,
    options?: Given,
  ): Promise<Written>;
  putStream(key: string, source: ByteSource, options: PutOptions = {}): Promise<Written> {
    return putStream(this.#context, key, source, options);
  }

  /** Changes members of a JSON value atomically: objects are merged, and `null` removes a member. The key must exist. */
  patch<Given extends Checked<PatchOptions, Given> = PatchOptions>(
    key: string,
    patch: unknown,
    options?: Given,
  ): Promise<Written>;
  patch(key: string, patch: unknown, options: PatchOptions = {}): Promise<Written> {
    return patchKey(this.#context, key, patch, options);
  }

  /** Returns whether the key existed. */
  delete<Given extends Checked<DeleteOptions, Given> = DeleteOptions>(
    key: string,
    options?: Given,
  ): Promise<boolean>;
  delete(key: string, options: DeleteOptions = {}): Promise<boolean> {
    return deleteKey(this.#context, key, options);
  }

  /** Adds to an integer, and returns the sum. A missing key counts as 0. */
  increment(key: string, by = 1, options: IncrementOptions = {}): Promise<number> {
    return increment(this.#context, key, by, options);
  }

  /** Returns the count and total size of the keys with a prefix, and the largest folders, at one revision. */
  usage(prefix = '', options: UsageOptions = {}): Promise<Usage> {
    return usageOf(this, prefix, options);
  }

  /** Count, sum, minimum and maximum of the JSON values with a prefix, at one revision. */
  aggregate(prefix: string, options: AggregateOptions = {}): Promise<Aggregate> {
    return aggregateOf(this, prefix, options);
  }

  /** A time series: `await kv.series('load').append([{ value: 0.5 }])`. */
  series(name: string): Series {
    return new Series(this, name, this.#sampleClock, () => this.#context.ofCaller());
  }

  /** The names of the series that begin with `prefix`. */
  seriesNames(prefix = '', options: CallOptions = {}): AsyncGenerator<string, void> {
    return seriesNames(this.#context.ofCaller(), prefix, options);
  }

  /** The key as a number: `await kv.counter('visits').get()`. */
  counter(key: string): Counter {
    return new Counter(this, key);
  }

  /**
   * Sets the key's time to live, counted from now. `null` removes the expiry. Returns false if the
   * key does not exist.
   */
  expire(key: string, ttl: Duration | null, options: MessageOptions = {}): Promise<boolean> {
    return expire(this.#context, key, ttl, options);
  }

  /**
   * An atomic read-modify-write. `change` receives the current value, and is called again if
   * another write came first. It may return undefined to leave the key unchanged. The time to live
   * or lease, the tags and the content type are kept unless the options override them.
   */
  update<Value = unknown>(
    key: string,
    change: (value: Value | undefined, entry: Entry<Value> | undefined) => Updated<NoInfer<Value>>,
    options: UpdateOptions = {},
  ): Promise<Written | undefined> {
    return update(this.#context, this.#connection.locks, key, change, options);
  }

  /** Yields entries in key order, at one revision: `for await (const entry of kv.list('users/'))`. */
  list<Value = unknown>(
    range: KeyRange = '',
    options: ListOptions = {},
  ): AsyncGenerator<Entry<Value>, void, undefined> {
    return entriesOf(this.#context.ofCaller(), entriesIn(range), options);
  }

  /** Like `list`, but reads and yields only the keys. */
  keys(range: KeyRange = '', options: ListOptions = {}): AsyncGenerator<string, void> {
    return keysOf(this.#context.ofCaller(), keysIn(range), options);
  }

  /**
   * Yields entries in index order, at one revision:
   * `for await (const entry of kv.find('age', indexRange({ from: 18 })))`.
   */
  find<Value = unknown>(
    index: string,
    match: Match,
    options: FindOptions = {},
  ): AsyncGenerator<Entry<Value>, void, undefined> {
    return entriesOf(this.#context.ofCaller(), matches(index, match), options);
  }

  /** One page of `list`: `await kv.listPage('users/', { limit: 20, cursor })`. */
  listPage<Value = unknown>(
    range: KeyRange = '',
    options: PageOptions = {},
  ): Promise<Page<Entry<Value>>> {
    return pageOfEntries(this.#context, entriesIn(range), options);
  }

  /** One page of `keys`. */
  keysPage(range: KeyRange = '', options: PageOptions = {}): Promise<Page<string>> {
    return pageOfKeys(this.#context, keysIn(range), options);
  }

  /** One page of `find`. */
  findPage<Value = unknown>(
    index: string,
    match: Match,
    options: PageOptions & FindOptions = {},
  ): Promise<Page<Entry<Value>>> {
    return pageOfEntries(this.#context, matches(index, match), options);
  }

  /** The number of entries that `find` would give. */
  countMatches(index: string, match: Match, options: CountMatchesOptions = {}): Promise<number> {
    return countMatches(this.#context.call, index, match, options);
  }

  /**
   * Resolves when the index is ready. Throws `CONDITION_FAILED` if its build fails, or if an index
   * of this name exists with other settings.
   */
  addIndex(name: string, options: IndexOptions): Promise<ReadyIndex> {
    return addIndex(this.#context.call, name, options);
  }

  /**
   * Traverses a graph whose edges are the entries of an index:
   * `await kv.traverse('follows', 'ann', { follow: '/to' })`.
   */
  traverse(
    index: string,
    start: FieldValue | readonly FieldValue[],
    options: TraverseOptions,
  ): Promise<Traversal> {
    return traverse(this.#context.call, index, start, options);
  }

  /** The first entry with these values. Undefined when there is none. */
  findOne<Value = unknown>(
    index: string,
    match: ExactMatch,
    options: Omit<FindOptions, 'limit'> = {},
  ): Promise<Entry<Value> | undefined> {
    return firstMatch(this.#context.ofCaller(), index, match, options);
  }

  count(range: KeyRange = '', options: ReadOptions = {}): Promise<number> {
    return countKeys(this.#context.call, range, options);
  }

  /** Returns the number of deleted keys. More than 1,000 keys are removed in several steps. */
  deleteRange<Given extends Checked<Range, Given> = Range>(
    range: string | Given,
    options: MessageOptions = {},
  ): Promise<number> {
    return deleteRange(this.#context, range, options);
  }

  /** Yields the retained versions of a key, newest first, including removals. */
  history<Value = unknown>(
    key: string,
    options: HistoryOptions = {},
  ): AsyncGenerator<Entry<Value>, void, undefined> {
    return history(this.#context.ofCaller(), key, options);
  }

  /** Yields the retained revisions that changed a key with this prefix, newest first. */
  revisions(prefix: string, options: CallOptions = {}): AsyncGenerator<Revision, void, undefined> {
    return revisions(this.#context.ofCaller(), prefix, options);
  }

  /**
   * Delivers each change once and in order, even across interruptions:
   * `for await (const event of kv.watch('users/'))`. Its `batches()` delivers whole revisions.
   */
  watch<Value = unknown>(range: WatchedKeys = '', options: WatchOptions = {}): Watch<Value> {
    return openWatch(
      this.#connection,
      this.#context,
      range,
      options,
      this.#borrower?.closing.signal,
    );
  }

  /**
   * Returns a view that keeps a key, a range or the result of an index query up to date. Equal
   * arguments and tokens return the same view, which runs a watch while it has subscribers.
   */
  view<Value = unknown>(range: WatchedKeys = '', options: ViewOptions = {}): View<Entry<Value>> {
    return openView(this.#connection, this.#context, range, options);
  }

  /**
   * Loads the keys of the prefixes as one object, which then follows the store by whole revisions.
   * Later prefixes win: `await kv.config(['shared/', 'shop/'], { schema })`.
   */
  async config<Value = Record<string, unknown>>(
    prefixes: string | readonly string[],
    options?: ConfigOptions<Value>,
  ): Promise<Config<Value>> {
    return (await import('./config/on-demand.ts')).openConfig(this, this.#host, prefixes, options);
  }

  /** Starts a transaction, whose changes are applied together or not at all. */
  atomic(): Atomic;
  atomic(argument?: unknown): Atomic {
    checkNoArgument(argument);
    return new Atomic(
      (transaction, options) => this.call('Transaction', transaction, callOptionsOf(options)),
      (json, options) => this.#context.entryOf(json, options),
      this.#context.namespace,
      (key, options) => this.get(key, options),
    );
  }

  /** The same as `atomic`. */
  transaction(): Atomic;
  transaction(argument?: unknown): Atomic {
    checkNoArgument(argument);
    return this.atomic();
  }

  /**
   * Runs `work` on one snapshot, and commits its writes if nothing that it has read was changed.
   * After a conflict it runs again, so it should have no other effects.
   */
  transact<Result>(
    work: (tx: Transaction) => Result | Promise<Result>,
    options?: MessageOptions,
  ): Promise<Result> {
    const host = this.#host;
    return this.#context.observe('Transact', undefined, options, () =>
      host.track(async () => (await load()).transact(host, work, options)),
    );
  }

  /** The election of one leader among all candidates with this name, which is a key. */
  elect<Value = unknown>(name: string): Election<Value> {
    return new Election(this.#host, name);
  }

  /**
   * Runs `job` in one of the callers with this name and tick, and in another if that one dies or
   * fails. Resolves when the job is done: with true if this call has finished it.
   */
  async once(
    name: string,
    tick: string | number,
    job: (run: OnceRun) => unknown,
    options: OnceOptions = {},
  ): Promise<boolean> {
    return (await load()).once(this.#host, name, tick, job, options);
  }

  /** A queue of jobs: `await kv.queue('mail').add({ to })`. */
  queue<Data = unknown>(name: string, options: QueueOptions = {}): Queue<Data> {
    return new Queue(this.#host, name, options);
  }

  /** Grants a lease, and keeps it alive until it is released. */
  lease(ttl: Duration, options?: GrantOptions): Promise<Lease> {
    return this.#connection.grantLease(this.#context, ttl, options, this.#borrower);
  }

  /**
   * `await using lock = await kv.lock('report')` acquires the lock, and releases it at the end of
   * the block.
   */
  lock(name: string, options?: LockOptions): Promise<Lock> {
    return this.#connection.locks.acquire(this.#lockClient, name, options, this.#borrower);
  }

  /** Runs `job` while holding the lock. The lock's signal aborts if the lock is lost, or the client closes. */
  withLock<Result>(
    name: string,
    job: (lock: Lock) => Promise<Result> | Result,
    options?: LockOptions,
  ): Promise<Result> {
    return this.#connection.locks.runJob(this.#lockClient, name, job, options, this.#borrower);
  }

  /** Typed values below a prefix. */
  collection<Schema extends StandardSchema>(prefix: string, schema: Schema): Collection<Schema> {
    return new Collection(
      this,
      prefix,
      schema,
      writesIn(this.#context, this.#connection.locks),
      viewScopeOf(this.#connection, this.#context),
    );
  }

  /**
   * Calls any API operation by name, with the fields from the API reference. On a client that was
   * given a namespace, `SinkAdd`, `Changes` and `HotKeys` cover only that one, unless the request has
   * `only_namespace`. There, `'*'` is all namespaces.
   */
  call<Name extends OperationName>(
    name: Name,
    request: RequestOf<Name>,
    options: CallOptions = {},
  ): Promise<ReplyOf<Name>> {
    return this.#context.call(
      name,
      withOnlyNamespace(name, request, this.#chosenNamespace),
      options,
    );
  }

  /**
   * Ends the watches, waits for the jobs of `withLock` and the calls in progress, and releases the
   * leases and locks. That covers all clients that share the connection through `namespace` or `withToken`.
   * A client of `withToken` ends only its own watches, leases and locks.
   */
  close(): Promise<void> {
    return this.#connection.close(this.#borrower);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  get #host(): Host {
    return this.#connection.hostOf(this, this.#context, this.#borrower);
  }

  get #lockClient(): LockClient {
    return lockClientOf(this, this.#context);
  }
}
