/**
 * One WebSocket with one token, and the protocol of the subscriptions on it. It closes when its
 * last user has left. It never reconnects: if it is lost, its users read their tokens again, and
 * each asks the pool for a new socket.
 */
import { dropSilentSessions } from '../../http/dispatcher/http2-sessions.ts';
import type { Endpoint } from '../../http/endpoints.ts';
import { credentialsSubprotocol } from '../../http/token.ts';
import type { Transport } from '../../http/transport.ts';
import { errorFromProblem, KvError } from '../../model/errors.ts';
import { withJitter } from '../../runtime/backoff.ts';
import { clearTimeout, nowMs, setTimeout } from '../../runtime/clock.ts';
import { unref } from '../../runtime/timer.ts';
import type { JsonEvent } from './events.ts';
import { socketRefusal } from './socket-refusal.ts';
import { PROGRESS_MS, type SnapshotPageFlags, type Subscription } from './subscription.ts';
import type { ClientSocket, WebSocketClass } from './web-socket.ts';

export interface SocketUser {
  onSocketLost(loss: SocketLoss): void;
}

export interface SocketLoss {
  /** Whether the store has sent anything but a refusal of the socket. */
  readonly hasServed: boolean;
  /** The factor for the pause. All users get the same one, so that they reconnect together. */
  readonly jitter: number;
  readonly pauseMsMin?: number;
  /** Set if the token is invalid or has expired. */
  readonly rejected?: { readonly token: string | undefined; readonly error: KvError };
  /** Runs `socketRefusal`, once for all users. */
  readonly findRefusal?: () => Promise<KvError | undefined>;
}

interface SocketOptions {
  readonly transport: Transport;
  readonly WebSocket: WebSocketClass;
  readonly endpoint: Endpoint;
  readonly token: string | undefined;
  readonly onOpened: () => void;
  readonly onClosed: () => void;
}

interface ActiveSubscription {
  readonly subscription: Subscription;
  readonly fail: (error: KvError) => void;
  /** The time of the first refusal as `OVERLOADED`. */
  overloadedAtMs?: number;
}

interface Message {
  readonly op: 'subscribed' | 'change' | 'progress' | 'compacted' | 'error' | 'unsubscribed';
  readonly id?: number;
  readonly revision?: number;
  readonly events?: readonly JsonEvent[];
  readonly snapshot?: SnapshotPageFlags;
  readonly oldest?: number;
  /** Set if a revision is missing because it is too large for a message. */
  readonly limit?: number;
  readonly code?: string;
  readonly detail?: string;
  readonly reason?: string;
  /** The state of an index that cannot be watched. */
  readonly state?: string;
  readonly store?: string;
  readonly store_ids?: string;
}

/** After this much silence, the connection counts as dead, even if nothing has closed it. */
const IDLE_TIMEOUT_MS = 4 * PROGRESS_MS;
const TRANSIENT_PAUSE_MS = 50;
const LONG_PAUSE_MS_MIN = 1_000;
const NO_ROOM_PAUSE_MS = 500;
/**
 * The close code with which the store rejects a socket by policy, for example if it comes from a
 * web page of another origin. A quick retry would be rejected too.
 */
const POLICY_VIOLATION = 1_008;

export class WatchSocket {
  readonly token: string | undefined;
  readonly #options: SocketOptions;
  readonly #socket: ClientSocket;
  readonly #users = new Set<SocketUser>();
  readonly #subscriptions = new Map<number, ActiveSubscription>();
  #state: 'connecting' | 'open' | 'closed' = 'connecting';
  #hasServed = false;
  #lastId = 0;
  #idleTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(options: SocketOptions) {
    this.token = options.token;
    this.#options = options;
    const startedAt = nowMs();
    const url = `${options.endpoint.url.replace(/^http/, 'ws')}/api/v1/watch`;
    const socket = options.transport.tracing.withoutSpans(
      () => new options.WebSocket(url, this.#protocols()),
    );
    this.#socket = socket;
    this.#resetIdleTimer();
    socket.addEventListener('open', () => this.#onOpen(nowMs() - startedAt));
    socket.addEventListener('message', ({ data }) => {
      if (this.#state === 'open') this.#onMessage(JSON.parse(String(data)) as Message);
    });
    // Without this listener, an error of the package `ws` would end the process.
    socket.addEventListener('error', () => this.#onDisconnected());
    socket.addEventListener('close', ({ code }) =>
      this.#onDisconnected(code === POLICY_VIOLATION ? LONG_PAUSE_MS_MIN : 0),
    );
  }

  join(user: SocketUser): void {
    this.#users.add(user);
  }

  leave(user: SocketUser): void {
    this.#users.delete(user);
    if (this.#users.size === 0) this.#close();
  }

  /** Returns the function that unsubscribes, which must also be called after a failure. */
  subscribe(subscription: Subscription, fail: (error: KvError) => void): () => void {
    const id = ++this.#lastId;
    this.#subscriptions.set(id, { subscription, fail });
    this.#sendSubscription(id, subscription);
    return () => {
      this.#subscriptions.delete(id);
      this.#send({ op: 'unsubscribe', id });
    };
  }

  /**
   * The subprotocols to offer. The store always selects `kvstore`. The others only carry the token
   * and the expected store id.
   */
  #protocols(): string[] {
    const { expectedStore } = this.#options.transport;
    const offered = [
      ...(this.token === undefined ? [] : [credentialsSubprotocol(this.token)]),
      ...(expectedStore === undefined
        ? []
        : [`kvstore.store.${expectedStore.headerValue.replaceAll(',', '.')}`]),
    ];
    return offered.length === 0 ? [] : ['kvstore', ...offered];
  }

  #onOpen(latencyMs: number): void {
    if (this.#state === 'closed') return;
    const { transport, endpoint, onOpened } = this.#options;
    this.#state = 'open';
    onOpened();
    transport.endpoints.recordAnswer(endpoint, latencyMs);
    this.#resetIdleTimer();
    for (const [id, { subscription }] of this.#subscriptions)
      this.#sendSubscription(id, subscription);
  }

  #resetIdleTimer(): void {
    clearTimeout(this.#idleTimer);
    this.#idleTimer = setTimeout(() => {
      this.#onDisconnected(LONG_PAUSE_MS_MIN);
      dropSilentSessions(this.#options.endpoint.url, 'timeout');
    }, IDLE_TIMEOUT_MS);
    unref(this.#idleTimer);
  }

  #onDisconnected(pauseMsMin = 0): void {
    if (this.#state === 'closed') return;
    const { transport, endpoint } = this.#options;
    transport.endpoints.recordFailure(endpoint);
    let refusal: Promise<KvError | undefined> | undefined;
    this.#reportLoss({
      pauseMsMin,
      findRefusal: () => (refusal ??= socketRefusal(transport, this.token)),
    });
  }

  #reportLoss(cause: Omit<SocketLoss, 'hasServed' | 'jitter'> = {}): void {
    this.#close();
    const loss = { ...cause, hasServed: this.#hasServed, jitter: withJitter(1) };
    for (const user of this.#users) user.onSocketLost(loss);
  }

  #close(): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    clearTimeout(this.#idleTimer);
    this.#options.onClosed();
    this.#socket.close();
  }

  #sendSubscription(id: number, subscription: Subscription): void {
    this.#send({
      op: 'subscribe',
      id,
      progress_ms: PROGRESS_MS,
      ...subscription.request(),
      consistency: this.#options.transport.settings.consistency,
    });
  }

  #send(message: object): void {
    if (this.#state === 'open') this.#socket.send(JSON.stringify(message));
  }

  #onMessage(message: Message): void {
    const { transport, endpoint, token } = this.#options;
    if (message.code === 'NOT_PRIMARY') {
      // Prefer the other endpoints, one of which may be in the primary region.
      transport.endpoints.deprioritize(endpoint);
      return this.#reportLoss();
    }
    if (message.code === 'WRONG_STORE') {
      // Record the gateway's store ids. `handleRefusal` may return an error, but the users reconnect
      // regardless.
      transport.expectedStore?.handleRefusal(endpoint, message.store_ids);
      return this.#reportLoss();
    }
    if (message.code === 'UNAUTHENTICATED') {
      const error = new KvError('UNAUTHENTICATED', String(message.detail));
      return this.#reportLoss({ rejected: { token, error } });
    }
    this.#hasServed = true;
    this.#resetIdleTimer();
    this.#deliver(message);
  }

  #deliver({
    op,
    id,
    revision = 0,
    events = [],
    snapshot,
    oldest,
    limit,
    store,
    code,
    detail,
    reason,
    state,
  }: Message): void {
    if (id === undefined) return;
    const active = this.#subscriptions.get(id);
    if (active === undefined) return;
    const { subscription, fail } = active;
    if (store !== undefined) {
      // Revisions belong to one store, so each watch has a check besides the socket's
      // (WRONG_STORE). A watch adopts the first store id that it receives, and fails if the id
      // changes later.
      const { storeId: expected = store } = subscription;
      if (store !== expected) return fail(otherStoreError(expected, store));
      subscription.storeId = store;
    }
    if (op === 'subscribed') {
      subscription.hasBegun = true;
      subscription.onSubscribed(revision);
    } else if (op === 'progress') {
      subscription.onProgress(revision);
    } else if (op === 'change') {
      subscription.onChange(revision, events, snapshot);
    } else if (op === 'compacted') {
      const cause = limit === undefined ? `history begins at revision ${oldest}` : detail;
      const message = `changes are missing: ${cause}`;
      fail(new KvError('REVISION_COMPACTED', message, { problem: { oldest } }));
    } else if (code === 'OVERLOADED' && this.#mayWaitForRoom(active)) {
      this.#subscribeLater(id, subscription, withJitter(NO_ROOM_PAUSE_MS));
    } else if (op === 'error' && isTransient(code)) {
      this.#subscribeLater(id, subscription, TRANSIENT_PAUSE_MS);
    } else if (code === 'RATE_LIMITED' && subscription.hasBegun) {
      // A resumed watch may be counted twice toward the user's limit, until the gateway notices
      // that the old connection is lost. So retry instead of failing.
      this.#subscribeLater(id, subscription, withJitter(NO_ROOM_PAUSE_MS));
    } else if (op === 'error') {
      fail(
        errorFromProblem({
          code,
          detail,
          reason,
          state,
          ...(code === 'OVERLOADED' && { retryable: true }),
        }),
      );
    }
  }

  /** A new watch waits as long as a call does. One that has begun waits without a limit. */
  #mayWaitForRoom(active: ActiveSubscription): boolean {
    active.overloadedAtMs ??= nowMs();
    const waitedMs = nowMs() - active.overloadedAtMs;
    return active.subscription.hasBegun || waitedMs < this.#options.transport.timeoutMs;
  }

  #subscribeLater(id: number, subscription: Subscription, pauseMs: number): void {
    subscription.onInterrupted?.();
    setTimeout(() => {
      if (this.#subscriptions.has(id)) this.#sendSubscription(id, subscription);
    }, pauseMs);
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
  return ['NO_LEADER', 'UNAVAILABLE', 'DEADLINE_EXCEEDED'].includes(code ?? '');
}
