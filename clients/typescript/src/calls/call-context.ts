/**
 * What every method of a client works with: the pipeline of its connection, its namespace and its
 * credentials. This is the internal interface between `KvClient` and the features.
 */
import type { Credentials } from '../http/credentials.ts';
import {
  buildHttpCall,
  type Call,
  type OperationName,
  parseReply,
  type ReplyOf,
  type RequestOf,
} from '../http/operation-call.ts';
import { checkOptions } from '../model/checks.ts';
import { checkGuards } from '../model/guards.ts';
import { Entry, type JsonEntry } from '../model/entry.ts';
import { CALL_RULES, type CallOptions, callOptionsOf, type ReadOptions } from '../model/options.ts';
import { attributeToCall } from './call-errors.ts';
import type { Claim } from './call-order.ts';
import { claimOf } from './claims.ts';
import type { MergeableWrite, Merging } from './merged-writes.ts';
import type { Pipeline } from './pipeline.ts';
import type { NamespacedKey } from './single-keys.ts';

/**
 * The operations that `close` does not wait for: long polls, and lease renewals, since `close`
 * releases the leases anyway.
 */
const NOT_AWAITED_BY_CLOSE: ReadonlySet<OperationName> = new Set([
  'Changes',
  'LockAcquire',
  'LeaseKeepAlive',
]);

interface PipelineOwner {
  readonly pipeline: Pipeline;
}

export class CallContext {
  readonly namespace: string;
  readonly credentials: Credentials;
  readonly #connection: PipelineOwner;
  readonly #isTraced: boolean;

  constructor(
    connection: PipelineOwner,
    namespace: string,
    credentials: Credentials,
    isTraced = true,
  ) {
    this.#connection = connection;
    this.namespace = namespace;
    this.credentials = credentials;
    this.#isTraced = isTraced;
  }

  /** Do not keep it beyond a call: in workerd, each request has its own. */
  get pipeline(): Pipeline {
    return this.#connection.pipeline;
  }

  withCredentials(credentials: Credentials): CallContext {
    if (credentials === this.credentials) return this;
    return new CallContext(this.#connection, this.namespace, credentials, this.#isTraced);
  }

  /**
   * Keeps the credentials of the current caller, whoever uses the result. Listings need that, because
   * the body of a generator runs in the async context of whoever iterates it.
   */
  ofCaller(): CallContext {
    return this.withCredentials(this.credentials.ofCaller());
  }

  /** For background work, which would add spans to one trace for as long as it runs. */
  withoutSpans(): CallContext {
    return new CallContext(this.#connection, this.namespace, this.credentials, false);
  }

  /** Calls any API operation by name. */
  readonly call: Call = (name, request, options = {}) => {
    const { key, namespace } = (request ?? {}) as Partial<NamespacedKey>;
    const run = () => {
      const send = this.#prepare(name, request, options);
      const { order, unorderedCalls } = this.pipeline;
      // Listings, leases and locks have no claim, so they do not wait for earlier calls.
      const claim = claimOf(name, request, this.namespace);
      if (claim !== undefined) return order.run(claim, callOptionsOf(options), () => send());
      return NOT_AWAITED_BY_CLOSE.has(name) ? send() : unorderedCalls.track(send());
    };
    return this.observe(name, key, options, run, namespace);
  };

  /** Like `call`, for a write that a later one of the same operation replaces while it waits. */
  callReplaceable<Name extends OperationName>(
    name: Name,
    request: RequestOf<Name>,
    options: CallOptions,
    merging: Merging,
  ): Promise<ReplyOf<Name>> {
    return this.observe(name, (request as Partial<NamespacedKey>).key, options, () => {
      const send = this.#prepare(name, request, options);
      const write: MergeableWrite = {
        ...merging,
        namespace: this.namespace,
        operation: name,
        options: callOptionsOf(options),
        send: (writes, ...how) => send(...how).then((reply) => writes.map(() => reply)),
      };
      return this.pipeline.mergedWrites.run(write, this.credentials) as Promise<ReplyOf<Name>>;
    });
  }

  /** Runs a call at once in its span, and adds the key and the caller's stack to its error. */
  async observe<Result>(
    operation: string,
    key: string | undefined,
    options: CallOptions | undefined,
    run: () => Promise<Result>,
    namespace = this.namespace,
  ): Promise<Result> {
    try {
      const { tracing } = this.pipeline.transport;
      if (!this.#isTraced) return await tracing.withoutSpans(run);
      return await tracing.trace({ operation, namespace, key }, run);
    } catch (thrown) {
      // The reason of an abort belongs to its signal, which other calls may share.
      if (thrown !== options?.signal?.reason) attributeToCall(thrown, key);
      throw thrown;
    }
  }

  targetOf(key: string): NamespacedKey {
    return { namespace: this.namespace, key };
  }

  claimToRead(key: string): Claim {
    return { namespace: this.namespace, keys: [key], isWrite: false };
  }

  claimToWrite(key: string): Claim {
    return { namespace: this.namespace, keys: [key], isWrite: true };
  }

  /** Returns a promise only for a large value, to save one promise per entry in listings. */
  entryOf<Value>(json: JsonEntry, options: ReadOptions): Entry<Value> | Promise<Entry<Value>> {
    const entry = new Entry<Value>(json);
    return entry.hasValue ? entry : this.withLargeValue(entry, options);
  }

  /**
   * Fetches a large value, which the store omits from its entry. With `omitLarge`, the value is not
   * fetched, and can be read later with `entry.stream()`.
   */
  withLargeValue<Value>(entry: Entry<Value>, options: ReadOptions): Promise<Entry<Value>> {
    const largeValues = this.pipeline.largeValues(this.credentials);
    return largeValues.loadValue(entry, options) as Promise<Entry<Value>>;
  }

  /** Checks and builds the request now, because the caller may change its fields while it waits. */
  #prepare<Name extends OperationName>(name: Name, request: RequestOf<Name>, options: CallOptions) {
    checkOptions(options, CALL_RULES);
    checkGuards(name, request);
    const call = buildHttpCall(name, request, { namespace: this.namespace });
    if (name === 'Put' || name === 'Transaction') this.#checkPuts(name, request);
    const given = callOptionsOf(options);
    return (credentials = this.credentials, callOptions = given) =>
      this.pipeline.transport.run(call, credentials, callOptions, (answer, followsUnknown) =>
        parseReply(name, answer, followsUnknown),
      );
  }

  #checkPuts(name: OperationName, fields: object): void {
    const request = fields as Partial<RequestOf<'Put'> & RequestOf<'Transaction'>>;
    const { namespace, operations = [], success = [], failure = [] } = request;
    const puts =
      name === 'Put'
        ? [request]
        : [operations, success, failure].flat().filter((each) => /^put$/i.test(each?.type));
    for (const { key = '', lease } of puts)
      if (!lease) this.pipeline.locks.checkPut(namespace || this.namespace, key);
  }
}
