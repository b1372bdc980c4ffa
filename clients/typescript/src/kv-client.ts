/**
 * The main client class: `const kv = new KvClient('http://127.0.0.1:8080')`.
 *
 * Conflicting calls run in the order in which they were made. `connection.order` finds the
 * conflicts from each call's claim, which names the keys that the call uses and says whether it
 * writes them. Listings, leases and locks have no claim, and are not ordered.
 *
 * The store omits a large value from its entry. The reading methods fetch such a value separately,
 * unless `omitLarge` is set.
 */
/// <reference lib="esnext.disposable" preserve="true" />
import { attributeToCall } from './calls/call-errors.ts';
import type { Claim } from './calls/call-order.ts';
import { claimOf } from './calls/claims.ts';
import { type MergeableWrite, type Merging, REPLACEABLE } from './calls/merged-writes.ts';
import {
  buildIncrementItem,
  buildDeleteItem,
  undefinedIfNotFound,
  buildPutItem,
  buildGetItem,
  type NamespacedKey,
  type WriteItem,
} from './calls/single-keys.ts';
import { Collection } from './collections/collection.ts';
import type { StandardSchema } from './collections/value-schema.ts';
import { Connection, CONNECTION_RULES, type ConnectionOptions } from './connection.ts';
import { Election } from './coordination/election.ts';
import type { Host } from './coordination/host.ts';
import { load } from './coordination/load.ts';
import { Borrower } from './coordination/locks/borrower.ts';
import { Lease, type GrantOptions } from './coordination/locks/lease.ts';
import type { Lock, LockOptions } from './coordination/locks/lock.ts';
import type { OnceOptions, OnceRun } from './coordination/once.ts';
import { Queue, type QueueOptions } from './coordination/queue/queue.ts';
import type { Transaction } from './coordination/transaction.ts';
import { Credentials } from './http/credentials.ts';
import {
  buildHttpCall,
  type OperationName,
  type ReplyOf,
  parseReply,
  type RequestOf,
} from './http/operation-call.ts';
import { checkedToken, type Token } from './http/token.ts';
import { IN_BACKGROUND, inBackground } from './http/tracing.ts';
import type { CallOptions } from './http/transport.ts';
import { Atomic, checkNoArgument } from './keys/atomic.ts';
import { Counter } from './keys/counter.ts';
import { mergeableIncrement } from './keys/increments.ts';
import { Patch, type PatchOptions } from './keys/patch.ts';
import { update, type Updated } from './keys/update.ts';
import type { View } from './live/view/view.ts';
import { type ViewOptions, type ViewScope, watchView } from './live/view/watch-view.ts';
import { Watch, type WatchOptions } from './live/watch/watch.ts';
import { selectorOf, type WatchedKeys } from './live/watch/watched-keys.ts';
import {
  checkArray,
  checkFunction,
  checkName,
  checkObject,
  checkOptions,
  invalid,
  rule,
  type Rules,
} from './model/checks.ts';
import { type Duration, wholeSeconds } from './model/duration.ts';
import { Entry, type JsonEntry } from './model/entry.ts';
import {
  CALL_RULES,
  callOptionsOf,
  type DeleteOptions,
  HISTORY_RULES,
  type IncrementOptions,
  type ListOptions,
  PLAIN_WRITE_RULES,
  PUT_RULES,
  type PutOptions,
  READ_RULES,
  readRequestFields,
  type ReadOptions,
  type WriteConditions,
} from './model/options.ts';
import { type Page, type PageOptions, readPage } from './model/page.ts';
import { type ByteSource, readAllBytes, isByteSource } from './model/parts.ts';
import { type KeyRange, rangeOf } from './model/range.ts';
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
  checkSelective,
  countMatches,
  type CountMatchesOptions,
  type FieldValue,
  type FindOptions,
  indexQueryPages,
  type Match,
} from './queries/find.ts';
import { pagesOf } from './queries/listing.ts';
import { SampleClock } from './queries/sample-clock.ts';
import { Series, seriesNames } from './queries/series.ts';
import { type Traversal, traverse, type TraverseOptions } from './queries/traverse.ts';

export interface KvClientOptions extends ConnectionOptions {
  /** The namespace of the client's keys. Default: `default`. */
  readonly namespace?: string;
}

export const CLIENT_RULES: Rules = { ...CONNECTION_RULES, namespace: checkName };

/**
 * The operations that `close` does not wait for: long polls, and lease renewals, since `close`
 * releases the leases anyway.
 */
const NOT_AWAITED_BY_CLOSE: ReadonlySet<OperationName> = new Set([
  'Changes',
  'LockAcquire',
  'LeaseKeepAlive',
]);

const checkSource = rule('a stream, a Blob or a File', isByteSource);

export class KvClient implements AsyncDisposable {
  #sampleClock = new SampleClock();
  readonly #connection: Connection;
  readonly #namespace: string;
  #credentials: Credentials;
  #borrower: Borrower | undefined;

  /**
   * `endpoints`: the addresses of one or more gateways. The method `namespace` passes its
   * `Connection` instead, and the connection options then have no effect.
   */
  constructor(endpoints: string | readonly string[] | Connection, options: KvClientOptions = {}) {
    checkOptions(options, CLIENT_RULES);
    this.#namespace = options.namespace ?? 'default';
    this.#connection =
      endpoints instanceof Connection ? endpoints : new Connection([endpoints].flat(), options);
    this.#credentials = this.#connection.credentials;
  }

  /** The namespace of this client's keys. */
  get namespaceName(): string {
    return this.#namespace;
  }

  /** Returns a client for another namespace, which shares this connection. */
  namespace(name: string): KvClient {
    checkName(name, 'namespace');
    const client = new KvClient(this.#connection, { namespace: name });
    client.#credentials = this.#credentials;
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
    const client = this.#withCredentials(Credentials.of(token));
    client.#borrower = new Borrower();
    return client;
  }

  #withCredentials(credentials: Credentials): KvClient {
    if (credentials === this.#credentials) return this;
    const client = this.namespace(this.#namespace);
    client.#credentials = credentials;
    client.#sampleClock = this.#sampleClock;
    return client;
  }

  /**
   * Returns a client that keeps the credentials of the current caller, whoever uses it. Listings need
   * one, because the body of a generator runs in the async context of whoever iterates it.
   */
  #ofCaller(): KvClient {
    return this.#withCredentials(this.#credentials.ofCaller());
  }

  /** Undefined when there is no such key. */
  get<Value = unknown>(key: string, options: ReadOptions = {}): Promise<Entry<Value> | undefined> {
    return this.#observe('Get', key, options, () => this.#get<Value>(key, options));
  }

  async #get<Value>(key: string, options: ReadOptions = {}): Promise<Entry<Value> | undefined> {
    const item = buildGetItem({ namespace: this.#namespace, key }, options);
    const { order, gets } = this.#connection;
    const read = order.run(this.#claim(key, /* writes */ false), item.options, () =>
      gets.run(item, this.#credentials),
    );
    const entry = (await undefinedIfNotFound(read)) as Entry<Value> | undefined;
    // The store omits a large value from its entry, so that value needs another request.
    return entry === undefined || entry.hasValue ? entry : this.#withLargeValue(entry, options);
  }

  /**
   * Streams the value, reading each part only when the previous one is consumed. Returns undefined
   * if there is no such key.
   */
  async getStream(
    key: string,
    options: ReadOptions = {},
  ): Promise<ReadableStream<Uint8Array> | undefined> {
    checkOptions(options, READ_RULES);
    return (await this.get(key, { ...options, omitLarge: true }))?.stream();
  }

  /** Returns the entries in the order of `keys`, with undefined for each missing key. */
  getMany<Value = unknown>(
    keys: readonly string[],
    options?: ReadOptions,
  ): Promise<(Entry<Value> | undefined)[]> {
    return this.#observe('BatchGet', undefined, options, () => {
      checkArray(keys, 'keys');
      // The keys then share one call of a token function.
      const caller = this.#ofCaller();
      return Promise.all(Array.from(keys, (key) => caller.#get<Value>(key, options)));
    });
  }

  /** `value` may be a string, bytes, or anything that JSON can hold. */
  put(key: string, value: unknown, options: PutOptions = {}): Promise<Written> {
    return this.#observe('Put', key, options, () => {
      const item = buildPutItem({ namespace: this.#namespace, key }, value, options);
      return this.#write(item) as Promise<Written>;
    });
  }

  /**
   * Writes the content of a stream or a file. The source is read to its end first, so that the
   * write can be retried. The content fits in memory, because a value has at most 16 MiB.
   */
  async putStream(key: string, source: ByteSource, options: PutOptions = {}): Promise<Written> {
    checkName(key, 'the key');
    checkSource(source, 'the source');
    checkOptions(options, PUT_RULES);
    const type = 'type' in source ? source.type : '';
    const contentType = options.contentType || type;
    return this.#putLater(key, readAllBytes(source), { ...options, contentType });
  }

  /** Changes members of a JSON value atomically: objects are merged, and `null` removes a member. The key must exist. */
  patch(key: string, patch: unknown, options: PatchOptions = {}): Promise<Written> {
    return this.#observe('Patch', key, options, () => {
      return new Patch(
        this.#connection,
        this.#credentials,
        { namespace: this.#namespace, key },
        patch,
        options,
      ).apply();
    });
  }

  /** Returns whether the key existed. */
  delete(key: string, options: DeleteOptions = {}): Promise<boolean> {
    return this.#observe('Delete', key, options, async () => {
      const item = buildDeleteItem({ namespace: this.#namespace, key }, options);
      return (await undefinedIfNotFound(this.#write(item))) === true;
    });
  }

  /** Adds to an integer, and returns the sum. A missing key counts as 0. */
  increment(key: string, by = 1, options: IncrementOptions = {}): Promise<number> {
    return this.#observe('Increment', key, options, () => {
      const item = buildIncrementItem({ namespace: this.#namespace, key }, by, options);
      const write = mergeableIncrement(this.#connection, item);
      const sum = write
        ? this.#connection.mergedWrites.run(write, this.#credentials)
        : this.#write(item);
      return sum as Promise<number>;
    });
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
    return new Series(this, name, this.#sampleClock, () => this.#ofCaller());
  }

  /** The names of the series that begin with `prefix`. */
  seriesNames(prefix = '', options: CallOptions = {}): AsyncGenerator<string, void> {
    return seriesNames(this.#ofCaller(), prefix, options);
  }

  /** The key as a number: `await kv.counter('visits').get()`. */
  counter(key: string): Counter {
    return new Counter(this, key);
  }

  /**
   * Sets the key's time to live, counted from now. `null` removes the expiry. Returns false if the
   * key does not exist.
   */
  async expire(key: string, ttl: Duration | null, options: CallOptions = {}): Promise<boolean> {
    checkName(key, 'the key');
    checkOptions(options, PLAIN_WRITE_RULES);
    const ttl_seconds = ttl === null ? 0 : wholeSeconds(ttl);
    // Reject 0 as ambiguous, because other stores delete the key in that case.
    if (ttl !== null && ttl_seconds === 0) {
      throw invalid(
        `${ttl} is not a valid time to live here: remove the expiry (null, or none on the command line), or delete the key`,
      );
    }
    const merging: Merging = { key, scope: `expire ${ttl_seconds}` };
    const given = { ...callOptionsOf(options), [REPLACEABLE]: merging };
    const reply = await undefinedIfNotFound(this.call('SetTtl', { key, ttl_seconds }, given));
    return reply !== undefined;
  }

  /**
   * An atomic read-modify-write. `change` receives the current value, and is called again if
   * another write came first. It may return undefined to leave the key unchanged. The time to live
   * or lease, the tags and the content type are kept unless the options override them.
   */
  update<Value = unknown>(
    key: string,
    change: (value: Value | undefined, entry: Entry<Value> | undefined) => Updated<NoInfer<Value>>,
    options: Omit<PutOptions, keyof WriteConditions> = {},
  ): Promise<Written | undefined> {
    return this.#observe('Update', key, options, () => {
      const target = { namespace: this.#namespace, key };
      return update(this.#connection, this.#credentials, target, change, options);
    });
  }

  /** Yields entries in key order, at one revision: `for await (const entry of kv.list('users/'))`. */
  list<Value = unknown>(
    range: KeyRange = '',
    options: ListOptions = {},
  ): AsyncGenerator<Entry<Value>, void, undefined> {
    return this.#ofCaller().#list<Value>(range, options);
  }

  async *#list<Value>(
    range: KeyRange,
    options: ListOptions,
  ): AsyncGenerator<Entry<Value>, void, undefined> {
    for await (const { entries } of pagesOf(this.#boundCall, rangeOf(range), options)) {
      for (const json of entries) yield await this.#entryOf<Value>(json, options);
    }
  }

  /** Like `list`, but reads and yields only the keys. */
  keys(range: KeyRange = '', options: ListOptions = {}): AsyncGenerator<string, void> {
    return this.#ofCaller().#keys(range, options);
  }

  async *#keys(range: KeyRange, options: ListOptions): AsyncGenerator<string, void> {
    for await (const { entries } of pagesOf(
      this.#boundCall,
      rangeOf(range),
      options,
      /* keysOnly */ true,
    )) {
      for (const { key } of entries) yield key;
    }
  }

  /**
   * Yields entries in index order, at one revision:
   * `for await (const entry of kv.find('age', { from: 18 }))`.
   */
  find<Value = unknown>(
    index: string,
    match: Match,
    options: FindOptions = {},
  ): AsyncGenerator<Entry<Value>, void, undefined> {
    return this.#ofCaller().#find<Value>(index, match, options);
  }

  async *#find<Value>(
    index: string,
    match: Match,
    options: FindOptions,
  ): AsyncGenerator<Entry<Value>, void, undefined> {
    for await (const { entries } of indexQueryPages(this.#boundCall, index, match, options)) {
      for (const json of entries) yield await this.#entryOf<Value>(json, options);
    }
  }

  /** One page of `list`: `await kv.listPage('users/', { limit: 20, cursor })`. */
  listPage<Value = unknown>(
    range: KeyRange = '',
    options: PageOptions = {},
  ): Promise<Page<Entry<Value>>> {
    const pages = (given: PageOptions) => pagesOf(this.#boundCall, rangeOf(range), given);
    return readPage(pages, options, (json) => this.#entryOf<Value>(json, options));
  }

  /** One page of `keys`. */
  keysPage(range: KeyRange = '', options: PageOptions = {}): Promise<Page<string>> {
    const pages = (given: PageOptions) =>
      pagesOf(this.#boundCall, rangeOf(range), given, /* keysOnly */ true);
    return readPage(pages, options, ({ key }) => key);
  }

  /** One page of `find`. */
  findPage<Value = unknown>(
    index: string,
    match: Match,
    options: PageOptions & FindOptions = {},
  ): Promise<Page<Entry<Value>>> {
    const pages = (given: PageOptions) => indexQueryPages(this.#boundCall, index, match, given);
    return readPage(pages, options, (json) => this.#entryOf<Value>(json, options));
  }

  /** The number of entries that `find` would give. */
  countMatches(index: string, match: Match, options: CountMatchesOptions = {}): Promise<number> {
    return countMatches(this.#boundCall, index, match, options);
  }

  /**
   * Resolves when the index is ready. Throws `CONDITION_FAILED` if its build fails, or if an index
   * of this name exists with other settings.
   */
  addIndex(name: string, options: IndexOptions): Promise<ReadyIndex> {
    return addIndex(this.#boundCall, name, options);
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
    return traverse(this.#boundCall, index, start, options);
  }

  /** The first entry of `find`. Undefined when there is none. */
  async findOne<Value = unknown>(
    index: string,
    match: Match,
    options: Omit<FindOptions, 'limit'> = {},
  ): Promise<Entry<Value> | undefined> {
    checkObject(options, 'options');
    // Refuse a match without a value or a bound, because it would match every entry.
    checkSelective(match);
    for await (const entry of this.find<Value>(index, match, { ...options, limit: 1 }))
      return entry;
    return undefined;
  }

  async count(range: KeyRange = '', options: ReadOptions = {}): Promise<number> {
    checkOptions(options, READ_RULES);
    const request = { ...rangeOf(range), ...readRequestFields(options), count_only: true };
    return (await this.call('List', request, callOptionsOf(options))).count ?? 0;
  }

  /** Returns the number of deleted keys. More than 1,000 keys are removed in several steps. */
  async deleteRange(range: KeyRange, options: CallOptions = {}): Promise<number> {
    checkOptions(options, PLAIN_WRITE_RULES);
    return (await this.call('DeleteRange', rangeOf(range), callOptionsOf(options))).deleted ?? 0;
  }

  /** Yields the retained versions of a key, newest first, including removals. */
  history<Value = unknown>(
    key: string,
    options: CallOptions & Pick<ReadOptions, 'omitLarge'> = {},
  ): AsyncGenerator<Entry<Value>, void, undefined> {
    return this.#ofCaller().#history<Value>(key, options);
  }

  async *#history<Value>(
    key: string,
    options: CallOptions & Pick<ReadOptions, 'omitLarge'>,
  ): AsyncGenerator<Entry<Value>, void, undefined> {
    checkName(key, 'the key');
    checkOptions(options, HISTORY_RULES);
    let cursor: string | undefined = '';
    while (cursor !== undefined) {
      const page: ReplyOf<'History'> = await this.call(
        'History',
        { key, cursor },
        callOptionsOf(options),
      );
      const { entries = [], next_cursor } = page;
      for (const json of entries) yield await this.#entryOf<Value>(json as JsonEntry, options);
      cursor = next_cursor;
    }
  }

  /**
   * Delivers each change once and in order, even across interruptions:
   * `for await (const event of kv.watch('users/'))`.
   */
  watch<Value = unknown>(range: WatchedKeys = '', options: WatchOptions = {}): Watch<Value> {
    return this.#watch(range, options, this.#borrower);
  }

  #watch<Value>(range: WatchedKeys, options: WatchOptions, borrower?: Borrower): Watch<Value> {
    const keys = selectorOf(range);
    const { closing, transport } = this.#connection;
    const caller = this.#withCredentials(this.#credentials.forBackground());
    // After a failed listing, the watch extends the timeout of each page by `extraMs`.
    const list = (extraMs: number) =>
      pagesOf(
        (name, request, given = {}) => caller.call(name, request, inBackground(given)),
        keys,
        extraMs === 0 ? {} : { timeout: `${transport.timeoutMs + extraMs}ms` },
      );
    const watchSource = {
      subscriber: this.#connection.subscriber(this.#credentials),
      closing,
      borrowerClosing: borrower?.closing.signal,
      namespace: this.#namespace,
      range: keys,
      list,
      loadLargeValue: (entry: Entry) => caller.#withLargeValue(entry, options),
    };
    return new Watch<Value>(watchSource, options);
  }

  /**
   * Returns a view that keeps a key, a range or the result of an index query up to date. Equal
   * arguments and tokens return the same view, which runs a watch while it has subscribers.
   */
  view<Value = unknown>(range: WatchedKeys = '', options: ViewOptions = {}): View<Entry<Value>> {
    return watchView(this.#viewScope, selectorOf(range), options, (given) =>
      this.#watch<Value>(range, given),
    );
  }

  get #viewScope(): ViewScope {
    const connection = this.#connection;
    const login = { credentials: this.#credentials, timeoutMs: connection.transport.timeoutMs };
    return {
      connection,
      namespace: this.#namespace,
      login,
      sharedWatch: (keys, options) => this.#watch(keys, options),
    };
  }

  /** Starts a transaction, whose changes are applied together or not at all. */
  atomic(): Atomic;
  atomic(argument?: unknown): Atomic {
    checkNoArgument(argument);
    return new Atomic(
      (transaction, options) => this.call('Transaction', transaction, callOptionsOf(options)),
      (json, options) => this.#entryOf(json, options),
      this.#namespace,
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
    options?: CallOptions,
  ): Promise<Result> {
    const host = this.#host;
    return this.#observe('Transact', undefined, options, () =>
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

  get #host(): Host {
    const { closing, order, transport } = this.#connection;
    return {
      kv: this,
      closing: [closing].concat(this.#borrower?.closing.signal ?? []),
      timeoutMs: transport.timeoutMs,
      tracing: transport.tracing,
      unfinishedWrites: () => order.unfinishedWrites(this.#namespace),
      track: (call) => order.track(call()),
    };
  }

  /** Grants a lease, and keeps it alive until it is released. */
  lease(ttl: Duration, options?: GrantOptions): Promise<Lease> {
    const connect = () => {
      const { transport } = this.#connection;
      const subscriber = this.#connection.subscriber(this.#credentials);
      return { subscriber, namespace: this.#namespace, timeoutMs: transport.timeoutMs };
    };
    return this.#connection.grantTrackedLease(
      () => Lease.grant(this.#ofCaller().#boundCall, ttl, options, connect),
      this.#borrower,
    );
  }

  /**
   * `await using lock = await kv.lock('report')` acquires the lock, and releases it at the end of
   * the block.
   */
  lock(name: string, options?: LockOptions): Promise<Lock> {
    return this.#connection.locks.acquire(this, name, options, this.#borrower);
  }

  /** Runs `job` while holding the lock. The lock's signal aborts if the lock is lost, or the client closes. */
  async withLock<Result>(
    name: string,
    job: (lock: Lock) => Promise<Result> | Result,
    options?: LockOptions,
  ): Promise<Result> {
    checkFunction(job, 'job');
    return this.#connection.locks.runJob(this, name, job, options, this.#borrower);
  }

  /** Typed values below a prefix. */
  collection<Schema extends StandardSchema>(prefix: string, schema: Schema): Collection<Schema> {
    return new Collection(
      this,
      prefix,
      schema,
      (...put) => this.#putLater(...put),
      this.#viewScope,
    );
  }

  /** Calls any API operation by name, with the fields from the API reference. */
  call<Name extends OperationName>(
    name: Name,
    request: RequestOf<Name>,
    options: CallOptions = {},
  ): Promise<ReplyOf<Name>> {
    const { key, namespace } = (request ?? {}) as Partial<NamespacedKey>;
    return this.#observe(name, key, options, () => this.#call(name, request, options), namespace);
  }

  #call<Name extends OperationName>(
    name: Name,
    request: RequestOf<Name>,
    options: CallOptions,
  ): Promise<ReplyOf<Name>> {
    checkOptions(options, CALL_RULES);
    const call = buildHttpCall(name, request, { namespace: this.#namespace });
    const { order, mergedWrites, unorderedCalls, transport } = this.#connection;
    const given = callOptionsOf(options);
    const send = (credentials = this.#credentials, callOptions = given) =>
      transport.run(call, credentials, callOptions, (answer, followsUnknown) =>
        parseReply(name, answer, followsUnknown),
      );
    if (REPLACEABLE in options) {
      const write: MergeableWrite = {
        ...(options[REPLACEABLE] as Merging),
        namespace: this.#namespace,
        operation: name,
        options: given,
        send: (writes, ...how) => send(...how).then((reply) => writes.map(() => reply)),
      };
      return mergedWrites.run(write, this.#credentials) as Promise<ReplyOf<Name>>;
    }
    // Listings, leases and locks have no claim, so they do not wait for earlier calls.
    const claim = claimOf(name, request, this.#namespace);
    if (claim !== undefined) return order.run(claim, given, () => send());
    return NOT_AWAITED_BY_CLOSE.has(name) ? send() : unorderedCalls.track(send());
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

  /** Runs a call at once in its span, and adds the key and the caller's stack to its error. */
  async #observe<Result>(
    operation: string,
    key: string | undefined,
    options: CallOptions | undefined,
    run: () => Promise<Result>,
    namespace = this.#namespace,
  ): Promise<Result> {
    try {
      const { tracing } = this.#connection.transport;
      if (IN_BACKGROUND in Object(options)) return await tracing.withoutSpans(run);
      return await tracing.trace({ operation, namespace, key }, run);
    } catch (thrown) {
      // The reason of an abort belongs to its signal, which other calls may share.
      if (thrown !== options?.signal?.reason) attributeToCall(thrown, key);
      throw thrown;
    }
  }

  #claim(key: string, writes: boolean): Claim {
    return { namespace: this.#namespace, keys: [key], isWrite: writes };
  }

  #write(item: WriteItem): Promise<unknown> {
    const { order } = this.#connection;
    return order.run(this.#claim(item.key, /* writes */ true), item.options, () =>
      this.#connection.write(item, this.#credentials),
    );
  }

  /** Reserves a position in the call order now, and writes once the value has resolved. */
  #putLater(key: string, value: Promise<unknown>, options: PutOptions = {}): Promise<Written> {
    // Avoid an unhandled rejection if the value fails before it is awaited.
    value.catch(() => undefined);
    checkOptions(options, PUT_RULES);
    const given = { ...options };
    const { order } = this.#connection;
    const write = () =>
      order.runSteps(
        this.#claim(key, /* writes */ true),
        callOptionsOf(given),
        async (queuePosition) => {
          const item = buildPutItem(
            { namespace: this.#namespace, key },
            await queuePosition.holdDuring(value),
            given,
          );
          return queuePosition.runStep(() =>
            this.#connection.write(item, this.#credentials),
          ) as Promise<Written>;
        },
      );
    return this.#observe('Put', key, given, write);
  }

  /** Returns a promise only for a large value, to save one promise per entry in listings. */
  #entryOf<Value>(json: JsonEntry, options: ReadOptions): Entry<Value> | Promise<Entry<Value>> {
    const entry = new Entry<Value>(json);
    return entry.hasValue ? entry : this.#withLargeValue(entry, options);
  }

  /**
   * Fetches a large value, which the store omits from its entry. With `omitLarge`, the value is not
   * fetched, and can be read later with `entry.stream()`.
   */
  #withLargeValue<Value>(entry: Entry<Value>, options: ReadOptions): Promise<Entry<Value>> {
    return this.#connection.largeValues(this.#credentials).loadValue(entry, options) as Promise<
      Entry<Value>
    >;
  }

  readonly #boundCall = <Name extends OperationName>(
    name: Name,
    request: RequestOf<Name>,
    options?: CallOptions,
  ): Promise<ReplyOf<Name>> => this.call(name, request, options);
}
