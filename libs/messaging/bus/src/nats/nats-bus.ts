/**
 * The bus over NATS core: one connection to a nats-server. If the connection is lost, the bus keeps
 * reconnecting indefinitely.
 *
 * Invariants
 *   1. `publish` returns true only while the connection is up. When a connection ends, the library
 *      drops its buffers. So nothing that was published before a disconnect is sent after the
 *      reconnect.
 *   2. At most 64 MiB are buffered for the socket. Beyond that `publish` returns false.
 *   3. If the connection ends, requests in flight fail with TIMEOUT, because they may have been
 *      handled.
 *   4. A handler that throws has a bug, and ends the process.
 *
 * A connection can die without closing. `Liveness` checks for that: often while the connection has
 * activity, and rarely while it is idle. Activity is a call of `probe`, which each send makes
 * unless `hasBeats` is set.
 *
 * The bus logs nothing. Events for an operator go to `onEvent`.
 */
import type { Socket } from 'node:net';
import {
  type Bus,
  type BusMessage,
  type BusStatus,
  type BusSubscription,
  Limits,
  type Payload,
  payloadBytes,
} from '@kvstore/contract';
import { assert, crash } from '@kvstore/std';
import {
  AuthorizationError,
  createInbox,
  type Msg,
  type NatsConnection,
  PermissionViolationError,
  type Subscription,
  UserAuthenticationExpiredError,
} from 'nats';
import {
  type Connected,
  connectNats,
  type NatsConnectOptions,
  type NatsServerInfo,
  serverInfoOf,
  findTlsFault,
  incompatibilityOf,
} from './nats-connect.ts';
import { Liveness } from './nats-liveness.ts';
import { NatsProbe } from './nats-probe.ts';
import { NatsPublisher } from './nats-publisher.ts';
import { NatsRequests } from './nats-requests.ts';
import type { TlsFault } from './nats-tls.ts';

export type BusEvent =
  | { readonly kind: 'disconnected'; readonly server: string }
  /** There is still no connection. Reported every 10 s at most. */
  | {
      readonly kind: 'reconnecting';
      readonly attempts: number;
      readonly forMs: number;
      /** The TLS problem that prevents the connection, if TLS is known to be the cause. */
      readonly fault?: TlsFault | undefined;
    }
  | { readonly kind: 'connected'; readonly server: string; readonly afterMs: number }
  /** The server refuses our credentials. Reported once while the same refusal repeats. */
  | { readonly kind: 'unauthorized'; readonly message: string }
  /** The connected server cannot be used, and another one is tried. */
  | { readonly kind: 'unfit'; readonly message: string }
  /** Our user has no permission for this publish or subscription. */
  | {
      readonly kind: 'forbidden';
      readonly operation: 'publish' | 'subscription';
      readonly subject: string;
    }
  /** The server reads more slowly than we publish. Publishes are refused until it has caught up. */
  | { readonly kind: 'slow'; readonly waitingBytes: number }
  | { readonly kind: 'server-error'; readonly message: string };

export interface NatsBusOptions extends NatsConnectOptions {
  /**
   * Set if this connection carries heartbeats even while the process is idle. Its sends then do not
   * count as activity, or the connection would never become idle.
   */
  readonly hasBeats?: boolean;
  readonly onEvent?: (event: BusEvent) => void;
}

/** Counted since the bus was created. */
export interface BusCounters {
  readonly published: number;
  readonly delivered: number;
  /** Publishes, requests and answers that were not sent. */
  readonly dropped: number;
  readonly reconnects: number;
  readonly permissionErrors: number;
}

type Handler = (message: BusMessage) => void;

interface SubscriptionEntry {
  readonly subject: string;
  readonly onMessage: (message: Msg) => void;
  /** The NATS library's subscription. Undefined until `#subscribeAtServer` creates it. */
  natsSubscription: Subscription | undefined;
}

/** The reply subject of a message that expects no answer. */
const NO_REPLY = '';
const WAITING_BYTES_MAX = 64 * 1024 * 1024;
const CLOSE_FLUSH_MS_MAX = 500;
const RECONNECTING_EVENT_MS = 10_000;

export class NatsBus implements Bus {
  /** The underlying connection, exposed for JetStream. Closed by `close`. */
  readonly connection: NatsConnection;
  /**
   * Another bus of this process. A send that counts as activity of this bus (see `hasBeats`) also
   * counts as activity of the companion.
   */
  companion: NatsBus | undefined;
  readonly #counters = {
    published: 0,
    delivered: 0,
    dropped: 0,
    reconnects: 0,
    permissionErrors: 0,
  };
  /** Returns the socket of the NATS library's newest connection. */
  readonly #newestSocket: () => Socket;
  readonly #options: NatsBusOptions;
  readonly #onEvent: (event: BusEvent) => void;
  readonly #requests: NatsRequests;
  readonly #publisher: NatsPublisher;
  readonly #liveness: Liveness;
  readonly #hasBeats: boolean;
  /** Subscriptions that the server refused. They are retried on the next connection. */
  readonly #refusedSubscriptions = new Set<SubscriptionEntry>();
  #server: NatsServerInfo;
  /**
   * Invariant: undefined from the moment when a connection is given up until the next one is up.
   */
  #socket: Socket | undefined;
  #closing: Promise<void> | undefined;
  #isSlowReported = false;
  /**
   * The current or latest outage. `error` is the last error message, which is kept so that repeats
   * during the outage are not reported.
   */
  #outage = { sinceMs: 0, attempts: 0, reportedMs: 0, error: '' };

  private constructor({ connection, socket }: Connected, options: NatsBusOptions) {
    this.connection = connection;
    this.#newestSocket = socket;
    this.#options = options;
    this.#onEvent = options.onEvent ?? ignore;
    this.#server = serverInfoOf(connection);
    this.#requests = new NatsRequests(createInbox(options.inboxPrefix));
    this.#publisher = new NatsPublisher(connection);
    this.#liveness = new Liveness(connection, () => this.reconnect());
    this.#hasBeats = options.hasBeats ?? false;
    this.#useSocket(socket());
    this.#subscribeAtServer({
      subject: this.#requests.subject,
      onMessage: (message) => this.#requests.handleReply(message),
      natsSubscription: undefined,
    });
    this.#monitorStatus().catch(crash);
  }

  /** Rejects with `BusConnectError`. */
  static async connect(options: NatsBusOptions): Promise<NatsBus> {
    return new NatsBus(await connectNats(options), options);
  }

  get status(): BusStatus {
    if (this.#closing !== undefined) return 'closed';
    return this.#socket?.writable === true ? 'connected' : 'disconnected';
  }

  /** The server of the newest connection. */
  get server(): NatsServerInfo {
    return this.#server;
  }

  get counters(): BusCounters {
    return this.#counters;
  }

  /** Bytes buffered for the socket. */
  get waitingBytes(): number {
    return this.#socket?.writableLength ?? 0;
  }

  publish(subject: string, payload: Payload): boolean {
    return this.#send(subject, NO_REPLY, payload);
  }

  request(subject: string, payload: Payload, timeoutMs: number): Promise<Uint8Array> {
    return this.#requests.open(subject, timeoutMs, (replySubject) =>
      this.#send(subject, replySubject, payload),
    );
  }

  subscribe(subject: string, handler: Handler): BusSubscription {
    // For a subject without wildcards, the subject of each message need not be decoded.
    const literalSubject = /[*>]/.test(subject) ? undefined : subject;
    const entry: SubscriptionEntry = {
      subject,
      onMessage: (message) => this.#deliver(literalSubject ?? message.subject, message, handler),
      natsSubscription: undefined,
    };
    if (this.#closing === undefined) this.#subscribeAtServer(entry);
    return {
      unsubscribe: () => {
        this.#refusedSubscriptions.delete(entry);
        entry.natsSubscription?.unsubscribe();
        this.#publisher.onSubscriptionsChanged();
      },
    };
  }

  reconnect(): void {
    const socket = this.#socket;
    if (socket === undefined) return;
    this.#onDisconnect();
    // Unsent data is dropped, and the library dials again.
    socket.destroy();
  }

  /**
   * Returns a new `NatsProbe` for each configured server, with `name` as its connection name.
   * Unrelated to `probe`, which concerns this bus's own connection.
   */
  createServerProbes(name: string): readonly NatsProbe[] {
    const options = { ...this.#options, name };
    const findings = { hasJetStream: this.server.jetstream };
    return options.servers.map((server) => new NatsProbe(server, this, options, findings));
  }

  /** Records activity on the connection, which makes its liveness checks more frequent. */
  probe(): void {
    this.#liveness.recordUse();
  }

  /** Flushes pending messages for up to half a second, and closes the connection. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  /** Returns false if the message is dropped. */
  #send(subject: string, replySubject: string, outgoing: Payload): boolean {
    const payload = payloadBytes(outgoing);
    assert(payload.length <= Limits.frameBytesMax, 'a payload must fit in one frame');
    const socket = this.#socket;
    if (socket?.writable !== true || this.#checkAndReportFull(socket, payload.length)) {
      this.#counters.dropped += 1;
      return false;
    }
    this.#counters.published += 1;
    this.#publisher.publish(socket, subject, replySubject, payload);
    if (!this.#hasBeats) {
      this.probe();
      this.companion?.probe();
    }
    return true;
  }

  /**
   * Whether the bytes would exceed the buffer limit (invariant 2). Also emits the event `slow`,
   * which is not repeated until the buffer has fallen below half of the limit.
   */
  #checkAndReportFull(socket: Socket, additionalBytes: number): boolean {
    const waitingBytes = socket.writableLength;
    if (waitingBytes + additionalBytes <= WAITING_BYTES_MAX) {
      if (waitingBytes < WAITING_BYTES_MAX / 2) this.#isSlowReported = false;
      return false;
    }
    if (!this.#isSlowReported) this.#onEvent({ kind: 'slow', waitingBytes });
    this.#isSlowReported = true;
    return true;
  }

  #subscribeAtServer(entry: SubscriptionEntry): void {
    entry.natsSubscription = this.connection.subscribe(entry.subject, {
      callback: (error, message) => {
        // The only error here is a refused subscription. The library has already closed it.
        if (error === null) entry.onMessage(message);
        else this.#refusedSubscriptions.add(entry);
      },
    });
    this.#publisher.onSubscriptionsChanged();
  }

  #deliver(subject: string, message: Msg, handler: Handler): void {
    if (this.#closing !== undefined) return;
    this.#counters.delivered += 1;
    const replySubject = message.reply ?? NO_REPLY;
    const isRequest = replySubject !== NO_REPLY;
    const respond = isRequest
      ? (answer: Payload): void => void this.#send(replySubject, NO_REPLY, answer)
      : ignore;
    try {
      handler({ subject, payload: message.data, isRequest, respond });
    } catch (error) {
      // Rethrow in a microtask. Otherwise the library would log the error and stop reading from
      // this connection.
      queueMicrotask(() => {
        throw error;
      });
    }
  }

  async #monitorStatus(): Promise<void> {
    for await (const status of this.connection.status()) {
      if (status.type === 'disconnect') this.#onDisconnect();
      else if (status.type === 'reconnect') this.#onReconnect();
      else if (status.type === 'reconnecting') this.#onReconnectAttempt();
      else if (status.type === 'error') this.#onError(status.error);
    }
    assert(
      this.#closing !== undefined,
      'the NATS library must keep reconnecting until the bus is closed',
    );
  }

  /** Uses the socket of a new connection from now on. */
  #useSocket(socket: Socket): void {
    this.#socket = socket;
    this.#liveness.watch(socket);
  }

  #onDisconnect(): void {
    if (this.#socket === undefined) return;
    this.#socket = undefined;
    this.#isSlowReported = false;
    this.#liveness.stop();
    const now = performance.now();
    this.#outage = { sinceMs: now, attempts: 0, reportedMs: now, error: '' };
    this.#requests.failAll('the connection was lost');
    this.#onEvent({ kind: 'disconnected', server: this.#server.address });
  }

  #onReconnectAttempt(): void {
    const outage = this.#outage;
    outage.attempts += 1;
    const now = performance.now();
    if (now - outage.reportedMs < RECONNECTING_EVENT_MS) return;
    outage.reportedMs = now;
    this.#reportOutage(outage.attempts, now - outage.sinceMs).catch(crash);
  }

  async #reportOutage(attempts: number, forMs: number): Promise<void> {
    const isSecure = this.#options.tls !== undefined;
    const fault = isSecure ? await findTlsFault(this.#options) : undefined;
    if (this.#socket !== undefined || this.#closing !== undefined) return;
    this.#onEvent({ kind: 'reconnecting', attempts, forMs, fault });
  }

  #onReconnect(): void {
    const socket = this.#newestSocket();
    // Ignore a duplicate or late reconnect event, which the library may send.
    if (this.#closing !== undefined || this.#socket !== undefined) return;
    if (!socket.writable) return;
    this.#server = serverInfoOf(this.connection);
    const incompatibility = incompatibilityOf(this.#server);
    if (incompatibility !== undefined) {
      this.#onEvent({ kind: 'unfit', message: incompatibility.message });
      socket.destroy();
      return;
    }
    this.#useSocket(socket);
    this.#counters.reconnects += 1;
    const refused = [...this.#refusedSubscriptions];
    this.#refusedSubscriptions.clear();
    for (const entry of refused) this.#subscribeAtServer(entry);
    const afterMs = performance.now() - this.#outage.sinceMs;
    this.#onEvent({ kind: 'connected', server: this.#server.address, afterMs });
  }

  #onError(error: Error): void {
    if (error instanceof PermissionViolationError) {
      this.#counters.permissionErrors += 1;
      const { operation, subject } = error;
      this.#onEvent({ kind: 'forbidden', operation, subject });
      return;
    }
    const { message } = error;
    const repeated = this.#socket === undefined && message === this.#outage.error;
    this.#outage.error = message;
    if (repeated) return;
    const unauthorized =
      error instanceof AuthorizationError || error instanceof UserAuthenticationExpiredError;
    this.#onEvent({ kind: unauthorized ? 'unauthorized' : 'server-error', message });
  }

  async #close(): Promise<void> {
    const connected = this.status === 'connected';
    this.#socket = undefined;
    this.#liveness.stop();
    this.#requests.failAll('the bus was closed');
    if (connected) await flushWithTimeout(this.connection);
    await this.connection.close();
  }
}

/** Resolves when the server has received everything, or after `CLOSE_FLUSH_MS_MAX`. */
function flushWithTimeout(connection: NatsConnection): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, CLOSE_FLUSH_MS_MAX);
    connection
      .flush()
      .catch(ignore)
      .finally(() => {
        clearTimeout(timer);
        resolve();
      });
  });
}

function ignore(): void {}
