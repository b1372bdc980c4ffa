/**
 * The state that the clients of several namespaces and tokens share: gateways, the order of calls, batches in
 * progress, the leases to release on close, and the sockets of the watches.
 */
import type { CallContext } from './calls/call-context.ts';
import { Pipeline } from './calls/pipeline.ts';
import type { Host, HostClient } from './coordination/host.ts';
import type { Borrower } from './coordination/locks/borrower.ts';
import { ClientLocks } from './coordination/locks/client-locks.ts';
import { type GrantOptions, Lease } from './coordination/locks/lease.ts';
import type { Consistency } from './gen/operations.ts';
import { Credentials } from './http/credentials.ts';
import { preferDispatcher } from './http/dispatcher/dispatcher-wire.ts';
import { fetchWire } from './http/fetch-wire.ts';
import type { Fetch } from './http/fetch.ts';
import { checkedToken, type Token, type User, userToken } from './http/token.ts';
import { NO_TRACING, type Tracing } from './http/tracing.ts';
import { Transport } from './http/transport.ts';
import { SocketPool } from './live/watch/socket-pool.ts';
import { Subscriber } from './live/watch/subscriber.ts';
import type { WebSocketClass } from './live/watch/web-socket.ts';
import {
  checkBoolean,
  checkedElsewhere,
  checkFunction,
  checkObject,
  describeValue,
  invalid,
  rule,
  type Rules,
} from './model/checks.ts';
import { checkTimeout, type Duration, millisecondsOf } from './model/duration.ts';
import { KvError } from './model/errors.ts';
import { perRequest } from './runtime/per-request.ts';

/** `session` needs a revision, which only a call has. */
const CLIENT_CONSISTENCIES: readonly unknown[] = ['linearizable', 'lease', 'eventual'];

/** A header name must be an HTTP token. */
const HEADER_NAME = /^[\w!#$%&'*+.^`|~-]+$/;

export interface ConnectionOptions {
  /**
   * The timeout of a call, including all retries. Default: 10 seconds. Unless the call sets its own
   * timeout, an upload gets one more second for each 256 KiB. For a download, the timeout applies
   * to each part.
   */
  readonly timeout?: Duration;
  /**
   * Added to the timeout of a write once an attempt may have been applied, so that its retries have
   * more time to learn the outcome. Default: none.
   */
  readonly unknownOutcomeTimeout?: Duration;
  /**
   * The consistency of watches, and of reads that name none. With `eventual`, a standby or a demoted
   * region answers them from its copy.
   */
  readonly consistency?: Exclude<Consistency, 'session'>;
  /** If false, calls are not retried. */
  readonly retry?: boolean;
  /**
   * If true, a write that a full store refuses waits for space until its timeout, and later calls on
   * its key wait with it. Default: it fails at once.
   */
  readonly retryWhenFull?: boolean;
  /**
   * The access token for requests and watches, if the store requires one. If this is a function, it
   * is called for each call and watch, in the async context of their caller.
   */
  readonly token?: Token;
  /** A user name and password, as an alternative to `token`. */
  readonly user?: User;
  /** Sent with every request, but not when a watch connects. */
  readonly headers?: Readonly<Record<string, string>>;
  /**
   * Sends all requests. The default is the global `fetch`. On Node.js, most requests go straight to
   * the dispatcher behind it, unless the program has replaced that `fetch`.
   */
  readonly fetch?: Fetch;
  /** The WebSocket class for watches, such as one with TLS settings of its own. Default: the global one. */
  readonly WebSocket?: WebSocketClass;
  /** Makes a span for each call: `openTelemetry()` of `kvstore/client/opentelemetry`. */
  readonly tracing?: Tracing;
}

/** Each rule throws for an invalid value, and its result is ignored. `user` is checked by `userToken`. */
export const CONNECTION_RULES: Rules = {
  timeout: checkTimeout,
  unknownOutcomeTimeout: checkTimeout,
  consistency: rule('one of linearizable, lease, eventual', (value) =>
    CLIENT_CONSISTENCIES.includes(value),
  ),
  retry: checkBoolean,
  retryWhenFull: checkBoolean,
  token: (token) => typeof token === 'function' || checkedToken(token),
  user: checkedElsewhere,
  headers: checkHeaders,
  fetch: (value, name) => value === null || checkFunction(value, name),
  WebSocket: (value, name) => value === null || checkFunction(value, name),
  tracing: rule(
    'the result of openTelemetry()',
    (value) => typeof (value as Tracing | null)?.wrapFetch === 'function',
  ),
};

/**
 * Checks headers up front, because an invalid header would make `fetch` fail as if the store were
 * unreachable. The error message leaves out the header's value, because that may be a secret.
 */
function checkHeaders(headers: unknown, name: string): void {
  if (headers === null) return;
  checkObject(headers, name);
  for (const [field, value] of Object.entries(headers as object)) {
    const isText = typeof value === 'string' && /^[\t\x20-\x7e\x80-\xff]*$/.test(value.trim());
    const isValidValue = isText || Number.isFinite(value);
    if (isValidValue && HEADER_NAME.test(field)) continue;
    throw invalid(
      `the header ${describeValue(field)} needs a valid name, and one line of text as its value`,
    );
  }
}

/** The calls and watches in progress. In workerd, requests do not share them. */
interface Traffic {
  readonly pipeline: Pipeline;
  readonly subscribers: WeakMap<Credentials, Subscriber>;
  /** Created on first use, because accessing the WebSocket class makes Node.js load a whole HTTP client. */
  sockets?: SocketPool;
}

export class Connection {
  readonly locks = new ClientLocks();
  /** The credentials from the options. */
  readonly credentials: Credentials;
  readonly #leases = new Map<Lease, Borrower | undefined>();
  readonly #closing = new AbortController();
  readonly #socketClass: WebSocketClass | undefined;
  readonly #traffic: () => Traffic;

  /** The options have passed `CONNECTION_RULES`. */
  constructor(endpoints: readonly string[], options: ConnectionOptions) {
    const { timeout = '10s', retry = true, headers = {}, user, tracing = NO_TRACING } = options;
    if (user !== undefined && options.token) throw invalid('set either user or token, not both');
    const token = user === undefined ? options.token : userToken(user);
    this.credentials = Credentials.of(token);
    const byFetch = fetchWire(tracing.wrapFetch(options.fetch ?? fetch.bind(globalThis)));
    const settings = {
      timeoutMs: millisecondsOf(timeout),
      isTimeoutChosen: (options.timeout ?? options.unknownOutcomeTimeout) !== undefined,
      unknownOutcomeMs: millisecondsOf(options.unknownOutcomeTimeout ?? 0),
      consistency: options.consistency,
      retry,
      retryWhenFull: options.retryWhenFull,
      headers,
      wire: options.fetch ? byFetch : preferDispatcher(byFetch, tracing, headers),
      tracing,
    };
    this.#traffic = perRequest<Traffic>(
      () => ({
        pipeline: new Pipeline(new Transport(endpoints, settings), this.locks),
        subscribers: new WeakMap(),
      }),
      ({ pipeline }) => pipeline.isIdle,
    );
    this.#socketClass = options.WebSocket;
  }

  get pipeline(): Pipeline {
    return this.#traffic().pipeline;
  }

  /** Returns the subscriber for the watches of the current caller. */
  subscriber(credentials: Credentials): Subscriber {
    const traffic = this.#traffic();
    traffic.sockets ??= new SocketPool(traffic.pipeline.transport, this.#socketClass ?? WebSocket);
    const caller = credentials.ofCaller();
    const subscriber = traffic.subscribers.get(caller) ?? new Subscriber(traffic.sockets, caller);
    traffic.subscribers.set(caller, subscriber);
    return subscriber;
  }

  /** Aborts when the connection closes, which ends its watches. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /** Grants a lease that is released when this connection or the borrower closes. */
  async grantLease(
    context: CallContext,
    ttl: Duration,
    options: GrantOptions | undefined,
    borrower: Borrower | undefined,
  ): Promise<Lease> {
    this.closing.throwIfAborted();
    borrower?.closing.signal.throwIfAborted();
    const connect = () => ({
      subscriber: this.subscriber(context.credentials),
      namespace: context.namespace,
      timeoutMs: this.pipeline.transport.timeoutMs,
    });
    const caller = context.ofCaller();
    const lease = await Lease.grant(caller.call, ttl, options, connect, caller.withoutSpans().call);
    this.#leases.set(lease, borrower);
    lease.signal.addEventListener('abort', () => this.#leases.delete(lease), { once: true });
    // The connection may have been closed while the grant was in progress.
    if (this.closing.aborted || borrower?.closing.signal.aborted === true) await lease.release();
    return lease;
  }

  /** Returns what transactions, elections, scheduled jobs and queues need of the client `kv`. */
  hostOf(kv: HostClient, context: CallContext, borrower: Borrower | undefined): Host {
    const { transport } = this.pipeline;
    return {
      kv,
      context,
      closing: [this.closing].concat(borrower?.closing.signal ?? []),
      timeoutMs: transport.timeoutMs,
      tracing: transport.tracing,
      track: (call) => this.pipeline.order.track(call()),
    };
  }

  /** With `borrower`, ends only its watches, locks and leases. */
  async close(borrower?: Borrower): Promise<void> {
    const closing = borrower?.closing ?? this.#closing;
    const leases = () =>
      [...this.#leases].filter(([, holder]) => borrower === undefined || holder === borrower);
    closing.abort(
      new KvError('UNAVAILABLE', 'the client was closed', { problem: { closed: true } }),
    );
    await this.locks.close(closing.signal.reason, this.pipeline.transport.timeoutMs, borrower);
    // The pending calls include those of other people, so a borrower waits only if it has to.
    if (borrower !== undefined && leases().length === 0) return;
    // Wait for pending calls before releasing the leases. A lease may hold a lock, which has to
    // outlast the writes that it guards.
    await this.pipeline.settled();
    // Leases that cannot be released now expire on their own.
    await Promise.allSettled(leases().map(([lease]) => lease.release()));
  }
}
