/**
 * The WebSocket that all watches of a client share. It is opened with the first watch, reopened
 * when it breaks, and closed when the last watch has ended. A watch resumes after the last revision
 * that it received: nothing is lost or delivered twice. A connection failure ends the watches only
 * if no socket has ever opened, and the cause is permanent. A token problem ends them if the token
 * function throws, or if the store rejects the token and no other is available.
 *
 * The connection is in one of these states. Subscriptions are sent only while it is open.
 *   - closed: there are no watches, no socket and no timer.
 *   - preparing: the token is being fetched, or the endpoints are being asked for the store's id in
 *     a "survey" (`#isAwaitingTokenOrSurvey`).
 *   - connecting, then open: there is a socket, and the timer is its idle timeout.
 *   - pausing: the socket was dropped, and the timer leads back to preparing.
 *
 * Invariant: a new watch never uses an outdated login (the identity behind a token). The token
 * function is called again before each new watch is sent. If the login has changed, the socket is
 * reopened first.
 */
import { Backoff, withJitter } from '../backoff.ts';
import { clearTimeout, nowMs, setTimeout } from '../clock.ts';
import { KvError } from '../errors.ts';
import type { Endpoint, Endpoints } from '../http/endpoints.ts';
import { loginOf, type LoginReader, loginReader } from '../http/login.ts';
import { unref } from '../http/timer.ts';
import { currentToken, credentialsSubprotocol, type Token } from '../http/token.ts';
import type { Transport } from '../http/transport.ts';
import type { JsonEvent } from './events.ts';
import { socketRefusal } from './socket-refusal.ts';
import { rethrow } from '../rethrow.ts';

/** The position of a page within a snapshot, which delivers the current keys as PUT events. */
export interface SnapshotPageFlags {
  readonly first?: boolean;
  readonly last?: boolean;
}

export interface Subscription {
  /** The fields of the request that say what is watched. */
  readonly selector: object;
  readonly namespace: string;
  /** Whether events include the key's previous entry. */
  readonly includesPrevious: boolean;
  /** Changes after this revision are delivered. If undefined, the watch starts from now. */
  fromRevision: number | undefined;
  /** The id of the store that `fromRevision` belongs to. Older gateways do not report one. */
  storeId: string | undefined;
  /** True once a gateway has accepted the watch. */
  hasBegun: boolean;
  /** Called when the watch has started or resumed. The changes after `revision` follow. */
  onSubscribed(revision: number): void;
  onChange(revision: number, events: readonly JsonEvent[], snapshot?: SnapshotPageFlags): void;
  /** Called when there are no further changes up to this revision. */
  onProgress(revision: number): void;
  /** Called when delivery stops until the next `onSubscribed`. May be called repeatedly. */
  onInterrupted?(): void;
  /** Called with a `KvError`, or with the error that the token function has thrown. */
  onFailure(error: unknown): void;
}

interface Message {
  readonly op: 'subscribed' | 'change' | 'progress' | 'compacted' | 'error' | 'unsubscribed';
  readonly id?: number;
  readonly revision?: number;
  readonly events?: readonly JsonEvent[];
  readonly snapshot?: SnapshotPageFlags;
  readonly oldest?: number;
  readonly code?: string;
  readonly detail?: string;
  readonly store?: string;
  readonly store_ids?: string;
}

/** The interval at which the gateway is asked to send progress messages for a quiet watch. */
const PROGRESS_MS = 5_000;
/** After this much silence, the connection counts as dead, even if nothing has closed it. */
const IDLE_TIMEOUT_MS = 4 * PROGRESS_MS;
const RETRY = { pauseMsMin: 50, pauseMsMax: 5_000 };
const LONG_PAUSE_MS_MIN = 1_000;
const RATE_LIMITED_PAUSE_MS = 500;
/**
 * The close code with which the store rejects a socket by policy, for example if it comes from a
 * web page of another origin. A quick retry would be rejected too.
 */
const POLICY_VIOLATION = 1_008;
/**
 * If no socket has ever opened, the watches fail after this many consecutive refusals per gateway.
 * A refusal is a socket that does not open although the gateway is up. A single refusal is not
 * conclusive: the gateway may have been starting.
 */
const REFUSALS_MAX = 3;

export class WatchSocket {
  readonly #transport: Transport;
  readonly #endpoints: Endpoints;
  readonly #WebSocket: typeof WebSocket;
  readonly #tokenSource: Token | undefined;
  readonly #subscriptions = new Map<number, Subscription>();
  /**
   * Reads the login of the current token. Undefined unless the token comes from a function, because
   * only then can the login change.
   */
  readonly #readLogin: LoginReader | undefined;
  /** The subscriptions that wait for a check of the socket's login. */
  readonly #awaitingLoginCheck = new Set<number>();
  #socket: WebSocket | undefined;
  #endpoint: Endpoint | undefined;
  /** The token that the socket was opened with. */
  #socketToken: string | undefined;
  #isAwaitingTokenOrSurvey = false;
  #hasEverOpened = false;
  #consecutiveRefusals = 0;
  #lastId = 0;
  readonly #backoff = new Backoff(RETRY);
  /** The idle timeout while there is a socket, and otherwise the pause before reconnecting. */
  #idleOrReconnectTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(transport: Transport, webSocket: typeof WebSocket, token?: Token) {
    this.#transport = transport;
    this.#endpoints = transport.endpoints;
    this.#tokenSource = token;
    this.#readLogin = loginReader(transport, token);
    this.#WebSocket = webSocket;
  }

  /**
   * Returns the subscription's id. If `replacedId` is given, that subscription ends first, so that
   * the two never count toward a limit together.
   */
  add(subscription: Subscription, replacedId?: number): number {
    const id = ++this.#lastId;
    this.#subscriptions.set(id, subscription);
    // Only a new watch needs the login check. One that has begun is merely being resumed.
    if (this.#readLogin && !subscription.hasBegun) this.#awaitingLoginCheck.add(id);
    if (replacedId !== undefined) this.remove(replacedId);
    // While a socket is connecting or a reconnect is scheduled, neither branch runs: the `open`
    // handler will send all subscriptions.
    const needsSocket = this.#socket === undefined && this.#idleOrReconnectTimer === undefined;
    if (needsSocket) this.#prepareAndConnect();
    else if (this.#isOpen()) this.#sendSubscription(id, subscription);
    return id;
  }

  remove(id: number): void {
    if (!this.#subscriptions.delete(id)) return;
    // A subscription that still waits for its login check has not been sent to the gateway.
    const wasSent = !this.#awaitingLoginCheck.has(id);
    this.#awaitingLoginCheck.delete(id);
    if (this.#subscriptions.size === 0) this.#close();
    else if (wasSent && this.#isOpen()) this.#send({ op: 'unsubscribe', id });
  }

  /**
   * Reads the token and finds the expected store id, where these are needed, and then opens the
   * socket.
   */
  #prepareAndConnect(): void {
    const { expectedStore, timeoutMs } = this.#transport;
    // The socket sends the id of the expected store as a subprotocol. If that id is not known yet,
    // a survey first asks all endpoints for theirs.
    const needsSurvey = expectedStore?.needsSurvey === true;
    if (this.#tokenSource === undefined && !needsSurvey) return this.#connect();
    if (this.#isAwaitingTokenOrSurvey) return;
    this.#isAwaitingTokenOrSurvey = true;
    // The token is about to be read again, so the watches added so far need no separate login
    // check.
    this.#awaitingLoginCheck.clear();
    Promise.all([this.#readToken(), needsSurvey ? expectedStore.survey(timeoutMs) : undefined])
      .then(([token]) => {
        this.#isAwaitingTokenOrSurvey = false;
        this.#socketToken = token;
        // The watches may have ended in the meantime.
        if (this.#subscriptions.size > 0) this.#connect();
      })
      .catch((error: unknown) => {
        this.#isAwaitingTokenOrSurvey = false;
        this.#failAllSubscriptions(error);
      });
  }

  async #readToken(): Promise<string | undefined> {
    return this.#tokenSource && currentToken(this.#tokenSource);
  }

  #connect(): void {
    const endpoint = this.#endpoints.pick(this.#endpoint);
    const startedAt = nowMs();
    const url = `${endpoint.url.replace(/^http/, 'ws')}/api/v1/watch`;
    const socket = new this.#WebSocket(url, this.#protocols());
    this.#socket = socket;
    this.#endpoint = endpoint;
    this.#resetIdleTimer(socket);
    // Each listener ignores the events of a socket that has been dropped or replaced since.
    socket.addEventListener('open', () => {
      if (socket !== this.#socket) return;
      this.#hasEverOpened = true;
      this.#endpoints.recordAnswer(endpoint, nowMs() - startedAt);
      this.#resetIdleTimer(socket);
      for (const [id, subscription] of this.#subscriptions)
        this.#sendSubscription(id, subscription);
    });
    socket.addEventListener('message', ({ data }) => {
      if (socket !== this.#socket) return;
      const message = JSON.parse(String(data)) as Message;
      if (message.code === 'NOT_PRIMARY') {
        // Prefer the other endpoints, one of which may be in the primary region.
        this.#endpoints.deprioritize(endpoint);
        return this.#reconnectAfterPause();
      }
      if (message.code === 'WRONG_STORE') {
        // Record the gateway's store ids. `handleRefusal` may return an error, but the socket reconnects
        // regardless.
        this.#transport.expectedStore?.handleRefusal(endpoint, message.store_ids);
        return this.#reconnectAfterPause();
      }
      // UNAUTHENTICATED does not reset the backoff. Otherwise a token function that returns one
      // invalid token after another would cause rapid reconnects.
      if (message.code !== 'UNAUTHENTICATED') this.#backoff.reset();
      this.#resetIdleTimer(socket);
      this.#onMessage(message);
    });
    // `error` needs no listener, because `close` always follows it.
    socket.addEventListener('close', ({ code }) => {
      if (socket !== this.#socket) return;
      this.#onDisconnected(endpoint, code === POLICY_VIOLATION);
      if (!this.#hasEverOpened) this.#checkForRefusal().catch(rethrow);
    });
  }

  /**
   * The subprotocols to offer. The store always selects `kvstore`. The others only carry the token
   * and the expected store id.
   */
  #protocols(): string[] {
    const { expectedStore } = this.#transport;
    const offered = [
      ...(this.#socketToken === undefined ? [] : [credentialsSubprotocol(this.#socketToken)]),
      ...(expectedStore === undefined
        ? []
        : [`kvstore.store.${expectedStore.headerValue.replaceAll(',', '.')}`]),
    ];
    return offered.length === 0 ? [] : ['kvstore', ...offered];
  }

  /**
   * Finds out whether the socket was refused, and fails all watches after too many refusals (see
   * `REFUSALS_MAX`).
   */
  async #checkForRefusal(): Promise<void> {
    const refusal = await socketRefusal(this.#transport);
    // Another socket may have opened during the check.
    const isRefused = refusal !== undefined && !this.#hasEverOpened;
    this.#consecutiveRefusals = isRefused ? this.#consecutiveRefusals + 1 : 0;
    if (this.#consecutiveRefusals >= REFUSALS_MAX * this.#endpoints.all.length)
      this.#failAllSubscriptions(refusal);
  }

  #resetIdleTimer(socket: WebSocket): void {
    clearTimeout(this.#idleOrReconnectTimer);
    this.#idleOrReconnectTimer = setTimeout(() => {
      if (socket === this.#socket && this.#endpoint)
        this.#onDisconnected(this.#endpoint, /* needsLongPause */ true);
    }, IDLE_TIMEOUT_MS);
    unref(this.#idleOrReconnectTimer);
  }

  /**
   * `needsLongPause` lengthens the pause before reconnecting. It is set after `POLICY_VIOLATION`, and
   * after the idle timeout.
   */
  #onDisconnected(endpoint: Endpoint, needsLongPause: boolean): void {
    this.#endpoints.recordFailure(endpoint);
    this.#reconnectAfterPause(needsLongPause ? LONG_PAUSE_MS_MIN : 0);
  }

  #reconnectAfterPause(pauseMsMin = 0): void {
    this.#dropSocket();
    for (const subscription of this.#subscriptions.values()) subscription.onInterrupted?.();
    const pauseMs = withJitter(Math.max(this.#backoff.nextMs(), pauseMsMin));
    this.#idleOrReconnectTimer = setTimeout(() => {
      this.#idleOrReconnectTimer = undefined;
      this.#prepareAndConnect();
    }, pauseMs);
  }

  #close(): void {
    this.#dropSocket();
    this.#backoff.reset();
  }

  #dropSocket(): void {
    clearTimeout(this.#idleOrReconnectTimer);
    this.#idleOrReconnectTimer = undefined;
    const socket = this.#socket;
    this.#socket = undefined;
    socket?.close();
  }

  #isOpen(): boolean {
    return this.#socket?.readyState === this.#WebSocket.OPEN;
  }

  /**
   * Sends the subscription if the current login is still the one that opened the socket. Otherwise
   * moves all watches to a new socket, where the store checks their permissions again.
   */
  async #checkLogin(id: number, subscription: Subscription): Promise<void> {
    const socket = this.#socket;
    const login = await this.#readLogin?.();
    if (socket !== this.#socket) return;
    const wasAwaitingCheck = this.#awaitingLoginCheck.delete(id);
    if (!wasAwaitingCheck) return;
    if (login === loginOf(this.#socketToken)) this.#sendSubscription(id, subscription);
    else this.#reconnectAfterPause();
  }

  /** If the subscription needs a login check first, `#checkLogin` calls this method again. */
  #sendSubscription(id: number, subscription: Subscription): void {
    if (this.#awaitingLoginCheck.has(id)) {
      this.#checkLogin(id, subscription).catch((error: unknown) =>
        this.#failSubscription(id, error),
      );
      return;
    }
    const { selector, namespace, includesPrevious, fromRevision } = subscription;
    this.#send({
      op: 'subscribe',
      id,
      ...selector,
      namespace,
      previous: includesPrevious,
      progress_ms: PROGRESS_MS,
      ...(fromRevision !== undefined && { from_revision: fromRevision }),
    });
  }

  #send(message: object): void {
    this.#socket?.send(JSON.stringify(message));
  }

  /** Handles an invalid or expired token. The watches continue if a different token is available by now. */
  async #onUnauthenticated(detail: string): Promise<void> {
    const socket = this.#socket;
    let error: unknown = new KvError('UNAUTHENTICATED', detail);
    try {
      const token = await this.#readToken();
      // Every watch on the socket gets this error, but only the first one needs handling.
      if (socket === undefined || socket !== this.#socket) return;
      if (token !== this.#socketToken && this.#endpoint)
        return this.#onDisconnected(this.#endpoint, /* needsLongPause */ false);
    } catch (thrown) {
      error = thrown;
    }
    this.#failAllSubscriptions(error);
  }

  #failAllSubscriptions(error: unknown): void {
    for (const id of this.#subscriptions.keys()) this.#failSubscription(id, error);
  }

  #onMessage({
    op,
    id,
    revision = 0,
    events = [],
    snapshot,
    oldest,
    store,
    code,
    detail,
  }: Message): void {
    if (op === 'error' && code === 'UNAUTHENTICATED') {
      this.#onUnauthenticated(String(detail)).catch(rethrow);
      return;
    }
    if (id === undefined) return;
    const subscription = this.#subscriptions.get(id);
    if (subscription === undefined) return;
    if (store !== undefined) {
      // Revisions belong to one store, so each watch has a check besides the socket's
      // (WRONG_STORE). A watch adopts the first store id that it receives, and fails if the id
      // changes later.
      const { storeId: expected = store } = subscription;
      if (store !== expected) return this.#failSubscription(id, otherStoreError(expected, store));
      subscription.storeId = store;
    }
    if (op === 'subscribed') {
      subscription.fromRevision = revision;
      subscription.hasBegun = true;
      subscription.onSubscribed(revision);
    } else if (op === 'progress') {
      subscription.fromRevision = revision;
      subscription.onProgress(revision);
    } else if (op === 'change') {
      subscription.fromRevision = revision;
      subscription.onChange(revision, events, snapshot);
    } else if (op === 'compacted') {
      const message = `changes are missing: history begins at revision ${oldest}`;
      this.#failSubscription(
        id,
        new KvError('REVISION_COMPACTED', message, { problem: { oldest } }),
      );
    } else if (op === 'error' && isTransient(code)) {
      this.#subscribeLater(id, subscription, RETRY.pauseMsMin);
    } else if (code === 'RATE_LIMITED' && subscription.hasBegun) {
      // A resumed watch may be counted twice toward the user's limit, until the gateway notices
      // that the old connection is lost. So retry instead of failing.
      this.#subscribeLater(id, subscription, withJitter(RATE_LIMITED_PAUSE_MS));
    } else if (op === 'error') {
      this.#failSubscription(id, new KvError(code as KvError['code'], String(detail)));
    }
  }

  #subscribeLater(id: number, subscription: Subscription, pauseMs: number): void {
    const socket = this.#socket;
    subscription.onInterrupted?.();
    setTimeout(() => {
      // If the socket has changed, the new one has already resubscribed.
      if (this.#subscriptions.has(id) && socket === this.#socket)
        this.#sendSubscription(id, subscription);
    }, pauseMs);
  }

  #failSubscription(id: number, error: unknown): void {
    const subscription = this.#subscriptions.get(id);
    this.remove(id);
    subscription?.onFailure(error);
  }
}

/**
 * The code is REVISION_COMPACTED because the effect is the same as that of a gap in history: the
 * watch cannot resume from its revision.
 */
function otherStoreError(expected: string, found: string): KvError {
  const message = `changes are missing: the watch began in the store ${expected}, and has reached the store ${found}`;
  return new KvError('REVISION_COMPACTED', message);
}

function isTransient(code: string | undefined): boolean {
  return ['NO_LEADER', 'UNAVAILABLE', 'OVERLOADED', 'DEADLINE_EXCEEDED'].includes(code ?? '');
}
