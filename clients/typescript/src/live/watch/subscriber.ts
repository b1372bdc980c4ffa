/**
 * Keeps the subscriptions of one caller on a socket with that caller's login. After an interruption
 * they are sent again, each from its own position.
 *
 * A subscriber without subscriptions is idle. Otherwise it is connecting, which includes reading
 * the token, or it is on a socket, or it pauses before it connects again.
 *
 * Subscriptions fail if the store rejects the token and no other is available, or if no socket has
 * ever opened and the cause is permanent. A failing token function fails only new subscriptions.
 * For the others it is an outage.
 *
 * Invariant: a new subscription never uses an outdated login. The token is read again before it is
 * sent, and if the login has changed, all subscriptions move to another socket first.
 */
import type { Credentials } from '../../http/credentials.ts';
import { loginOf } from '../../http/login.ts';
import type { KvError } from '../../model/errors.ts';
import { Backoff } from '../../runtime/backoff.ts';
import { clearTimeout, setTimeout } from '../../runtime/clock.ts';
import { rethrow } from '../../runtime/rethrow.ts';
import { warnOnce } from '../../runtime/warnings.ts';
import type { LoginFollower } from './login-changes.ts';
import type { SocketPool } from './socket-pool.ts';
import type { Subscription } from './subscription.ts';
import type { SocketLoss, SocketUser, WatchSocket } from './watch-socket.ts';

const RETRY = { pauseMsMin: 50, pauseMsMax: 5_000 };
/**
 * If no socket has ever opened, the watches fail after this many consecutive refusals per gateway.
 * A refusal is a socket that does not open although the gateway is up. A single refusal is not
 * conclusive: the gateway may have been starting.
 */
const REFUSALS_MAX = 3;

export class Subscriber implements SocketUser, LoginFollower {
  readonly credentials: Credentials;
  readonly #pool: SocketPool;
  readonly #subscriptions = new Map<number, Subscription>();
  /** The subscriptions for which no token has been read yet. */
  readonly #newIds = new Set<number>();
  /** For each subscription on the socket, the function that takes it off. */
  readonly #unsubscribes = new Map<number, () => void>();
  readonly #backoff = new Backoff(RETRY);
  #socket: WatchSocket | undefined;
  /** Aborts when the current attempt to connect, or its socket, is given up. */
  #attempt: AbortController | undefined;
  #pauseTimer: ReturnType<typeof setTimeout> | undefined;
  /** Set if the store has rejected the token of the last socket. */
  #rejected: SocketLoss['rejected'];
  #consecutiveRefusals = 0;
  #lastId = 0;

  /** `credentials` must not depend on the caller. */
  constructor(pool: SocketPool, credentials: Credentials) {
    this.#pool = pool;
    this.credentials = credentials;
  }

  /**
   * Returns the subscription's id. If `replacedId` is given, that subscription ends first, so that
   * the two never count toward a limit together.
   */
  add(subscription: Subscription, replacedId?: number): number {
    const id = ++this.#lastId;
    const wasIdle = this.#subscriptions.size === 0;
    this.#subscriptions.set(id, subscription);
    if (this.credentials.canChange && !subscription.hasBegun) this.#newIds.add(id);
    if (replacedId !== undefined) this.remove(replacedId);
    if (wasIdle) this.#connect().catch(rethrow);
    else this.#send(id);
    return id;
  }

  remove(id: number): void {
    if (!this.#subscriptions.delete(id)) return;
    this.#newIds.delete(id);
    this.#unsubscribes.get(id)?.();
    this.#unsubscribes.delete(id);
    if (this.#subscriptions.size > 0) return;
    this.#disconnect();
    this.#backoff.reset();
    this.#rejected = undefined;
  }

  followLogin(login: string | undefined): void {
    const socket = this.#socket;
    if (socket === undefined || login === loginOf(socket.token)) return;
    if (login === undefined) return this.#reconnectAfter(this.#backoff.nextMs());
    this.#disconnect();
    this.#connect().catch(rethrow);
  }

  onSocketLost({ hasServed, pauseMsMin = 0, jitter, rejected, findRefusal }: SocketLoss): void {
    if (hasServed) this.#backoff.reset();
    this.#rejected = rejected;
    this.#reconnectAfter(Math.max(this.#backoff.nextMs(), pauseMsMin) * jitter);
    if (this.#pool.hasEverOpened) return;
    findRefusal?.()
      .then((refusal) => this.#countRefusal(refusal))
      .catch(rethrow);
  }

  async #connect(): Promise<void> {
    this.#attempt = new AbortController();
    const { signal } = this.#attempt;
    const { expectedStore, timeoutMs } = this.#pool.transport;
    // Subscriptions that are added while the token is read stay new, because it may be outdated.
    const newIds = [...this.#newIds];
    let token: string | undefined;
    try {
      token = await this.credentials.readWithin(timeoutMs, signal);
    } catch (error) {
      if (!signal.aborted) this.#onTokenFailed(newIds, error);
      return;
    }
    if (signal.aborted) return;
    for (const id of newIds) this.#newIds.delete(id);
    if (this.#rejected && this.#rejected.token === token)
      return this.#failAll(this.#rejected.error);
    try {
      // The socket sends the id of the expected store, for which a survey asks all endpoints.
      if (expectedStore?.needsSurvey === true) await expectedStore.survey(timeoutMs);
      if (!signal.aborted) this.#join(this.#pool.acquire(token));
    } catch (error) {
      if (!signal.aborted) this.#failAll(error);
    }
  }

  #onTokenFailed(newIds: readonly number[], error: unknown): void {
    this.#reconnectAfter(this.#backoff.nextMs());
    for (const id of newIds) this.#fail(id, error);
    if (this.#subscriptions.size === 0) return;
    warnOnce('the token function has failed or timed out: watches wait until it returns a token');
  }

  #join(socket: WatchSocket): void {
    this.#socket = socket;
    socket.join(this);
    this.#pool.loginChanges.add(this, socket.token);
    for (const id of this.#subscriptions.keys()) this.#send(id);
  }

  #send(id: number): void {
    const socket = this.#socket;
    const subscription = this.#subscriptions.get(id);
    if (socket === undefined || subscription === undefined) return;
    const fail = (error: unknown): void => this.#fail(id, error);
    if (this.#newIds.has(id)) this.#checkLoginAndSend(id).catch(rethrow);
    else this.#unsubscribes.set(id, socket.subscribe(subscription, fail));
  }

  async #checkLoginAndSend(id: number): Promise<void> {
    const { signal } = this.#attempt as AbortController;
    try {
      const token = await this.credentials.readWithin(this.#pool.transport.timeoutMs);
      if (signal.aborted) return;
      this.#newIds.delete(id);
      this.followLogin(loginOf(token));
      this.#send(id);
    } catch (error) {
      if (!signal.aborted) this.#fail(id, error);
    }
  }

  #countRefusal(refusal: KvError | undefined): void {
    // Another socket may have opened in the meantime.
    const isRefused = refusal !== undefined && !this.#pool.hasEverOpened;
    this.#consecutiveRefusals = isRefused ? this.#consecutiveRefusals + 1 : 0;
    if (this.#consecutiveRefusals >= REFUSALS_MAX * this.#pool.transport.endpoints.all.length)
      this.#failAll(refusal);
  }

  #reconnectAfter(pauseMs: number): void {
    this.#disconnect();
    this.#pauseTimer = setTimeout(() => void this.#connect().catch(rethrow), pauseMs);
  }

  #disconnect(): void {
    clearTimeout(this.#pauseTimer);
    this.#attempt?.abort();
    this.#pool.loginChanges.remove(this);
    this.#socket?.leave(this);
    this.#socket = undefined;
    for (const unsubscribe of this.#unsubscribes.values()) unsubscribe();
    this.#unsubscribes.clear();
    for (const subscription of this.#subscriptions.values()) subscription.onInterrupted?.();
  }

  #failAll(error: unknown): void {
    for (const id of this.#subscriptions.keys()) this.#fail(id, error);
  }

  #fail(id: number, error: unknown): void {
    const subscription = this.#subscriptions.get(id);
    this.remove(id);
    subscription?.onFailure(error);
  }
}
