/**
 * A lease that is kept alive until it is released: keys that are written with it expire when this
 * program exits. `signal` aborts when the lease may have expired, and work that depends on it must
 * then stop.
 *
 * There are two ways to renew it (`keepAlive`):
 *   - 'timer': this client sends renewals. It counts the time to live from just before each
 *     request, so that the lease expires here no later than in the store.
 *   - 'connection': the gateway renews it while a WebSocket is open, and each of its progress messages
 *     vouches for a recent renewal. While those are missing, this client sends renewals.
 *
 * Invariant: `grant` returns only a lease that is alive by this count.
 */
import type { Call } from '../../http/operation-call.ts';
import type { Subscriber } from '../../live/watch/subscriber.ts';
import { PROGRESS_MS } from '../../live/watch/subscription.ts';
import { checkOptions, invalid, rule, type Rules } from '../../model/checks.ts';
import { checkDuration, type Duration, wholeSeconds } from '../../model/duration.ts';
import { KvError } from '../../model/errors.ts';
import { CALL_RULES, type CallOptions, callOptionsOf } from '../../model/options.ts';
import { addAbortListener, removeAbortListener } from '../../runtime/abort.ts';
import { clearTimeout, nowMs, setTimeout } from '../../runtime/clock.ts';
import { rethrow } from '../../runtime/rethrow.ts';
import { sleep, unref } from '../../runtime/timer.ts';
import { warnOnce } from '../../runtime/warnings.ts';

export interface LeaseOptions extends CallOptions {
  /**
   * The signal aborts this long before the lease can expire, which gives dependent work time to
   * stop. Default: no margin.
   */
  readonly margin?: Duration;
}

export interface GrantOptions extends LeaseOptions {
  /**
   * Who renews the lease. With 'timer', the default, this client does. With 'connection', the
   * gateway does while this client's WebSocket is open, which also works in a background tab with
   * throttled timers. Such a tab may notice the end of the lease late, so use the mode to show who is
   * online, and not for mutual exclusion.
   */
  readonly keepAlive?: 'timer' | 'connection';
}

/** The parts of the client that `keepAlive: 'connection'` needs. */
interface LeaseClient {
  readonly subscriber: Subscriber;
  readonly namespace: string;
  readonly timeoutMs: number;
}

export const LEASE_RULES: Rules = { ...CALL_RULES, margin: checkDuration };
const GRANT_RULES: Rules = {
  ...LEASE_RULES,
  keepAlive: rule(
    "'timer' or 'connection'",
    (value) => value === 'timer' || value === 'connection',
  ),
};

/** The number of renewals per time to live, which leaves time to retry after a lost request. */
const RENEWALS_PER_TTL = 3;
/** The number of requests with which `grant` tries to get a lease that has half of its time left. */
const GRANT_REQUESTS_MAX = 3;
/**
 * For `keepAlive: 'connection'`, as shares of the time to live: the interval of progress messages, the
 * silence after which the client renews, and the time that the lease has left at a message. The gateway
 * promises 0.6, and the difference is for the message's way.
 */
const BY_GATEWAY = { progress: 1 / 8, silence: 1 / 4, left: 0.55 };
/** After a stall of the program, waiting messages are read for this long before the lease is given up. */
const READING_MS = 50;
/** A longer timer would overflow. */
const TIMER_MS_MAX = 2 ** 30;

/** Lets a lease expire instead of revoking it, for a client that closes. It is not a public method. */
export let stopRenewing: (lease: Lease) => void;

export class Lease implements AsyncDisposable {
  readonly id: number;
  /** Aborts when the lease may have expired, and when it is released. */
  readonly signal: AbortSignal;
  readonly #call: Call;
  readonly #ttlMs: number;
  readonly #marginMs: number;
  readonly #controller = new AbortController();
  #abortAtMs = 0;
  #renewAtMs = 0;
  #readingMs = 0;
  #expiryTimer: ReturnType<typeof setTimeout> | undefined;

  static {
    stopRenewing = (lease) => lease.#markLost('the client was closed');
  }

  /** `renew` is the `call` for the renewals in the background. */
  static async grant(
    call: Call,
    ttl: Duration,
    grantOptions: GrantOptions = {},
    connect?: () => LeaseClient,
    renew: Call = call,
  ): Promise<Lease> {
    checkOptions(grantOptions, GRANT_RULES);
    const { margin = 0, keepAlive = 'timer' } = grantOptions;
    const marginMs = checkDuration(margin, 'margin');
    if (keepAlive === 'connection' && marginMs > 0)
      throw invalid(
        "margin needs keepAlive: 'timer', because only then does the client know when the lease expires",
      );
    const ttl_seconds = wholeSeconds(ttl);
    const ttlMs = ttl_seconds * 1_000;
    if (marginMs > ttlMs / 2) {
      const message = `the margin, ${String(margin)}, must be at most half of the time to live, ${String(ttl)}`;
      throw new KvError('INVALID_ARGUMENT', message);
    }
    const client = keepAlive === 'connection' ? connect?.() : undefined;
    const options = callOptionsOf(grantOptions);
    const { id, startedAt } = await grantAlive(call, ttl_seconds, ttlMs - marginMs, options);
    const lease = new Lease(call, id, { ttlMs, marginMs }, startedAt);
    lease.#renewPeriodically(renew).catch(rethrow);
    if (client !== undefined) await lease.#handRenewalToGateway(client, grantOptions);
    return lease;
  }

  private constructor(
    call: Call,
    id: number,
    { ttlMs, marginMs }: { readonly ttlMs: number; readonly marginMs: number },
    startedAt: number,
  ) {
    this.#call = call;
    this.id = id;
    this.signal = this.#controller.signal;
    this.#ttlMs = ttlMs;
    this.#marginMs = marginMs;
    this.#onRenewed(startedAt);
  }

  /** Revokes the lease immediately, which deletes its keys and releases its locks. */
  async release(options: CallOptions = {}): Promise<void> {
    checkOptions(options, CALL_RULES);
    this.#markLost('the lease was released');
    try {
      await this.#call('LeaseRevoke', { lease: this.id }, options);
    } catch (thrown) {
      // After a lost answer it is unknown who has ended the lease, but not that it has ended.
      const last = KvError.is(thrown, 'COMMIT_UNKNOWN') ? thrown.cause : thrown;
      if (!KvError.is(last, 'LEASE_NOT_FOUND')) throw thrown;
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return releaseOrExpire(this);
  }

  /**
   * Renews the lease until `signal` aborts. Errors other than `LEASE_NOT_FOUND` are ignored: either
   * a later renewal succeeds, or the expiry timer ends the loop.
   */
  async #renewPeriodically(renew: Call): Promise<void> {
    const { signal } = this;
    while (!signal.aborted) {
      try {
        await sleep(timerMsUntil(this.#renewAtMs), signal, unref);
        const startedAt = nowMs();
        if (startedAt < this.#renewAtMs) continue;
        this.#renewAtMs = startedAt + this.#ttlMs / RENEWALS_PER_TTL;
        const leftMs = timerMsUntil(this.#abortAtMs);
        await renew('LeaseKeepAlive', { lease: this.id }, { timeout: leftMs / 1_000, signal });
        this.#onRenewed(startedAt);
      } catch (thrown) {
        if (KvError.is(thrown, 'LEASE_NOT_FOUND'))
          this.#markLost('the lease has expired or was revoked');
      }
    }
  }

  /** `startedAt` is a time before the request that has granted or renewed the lease. */
  #onRenewed(startedAt: number): void {
    this.#renewAtMs = startedAt + this.#ttlMs / RENEWALS_PER_TTL;
    this.#extendTo(startedAt + this.#ttlMs - this.#marginMs);
  }

  /** Hands renewal over to the gateway. Gives up the lease if the call is aborted or times out first. */
  async #handRenewalToGateway(
    client: LeaseClient,
    { signal, timeout }: CallOptions,
  ): Promise<void> {
    const timeoutMs = timeout === undefined ? client.timeoutMs : checkDuration(timeout, 'timeout');
    const timeoutMessage =
      'no WebSocket to the store has opened in time, so nothing keeps the lease alive';
    const timer = setTimeout(
      () => this.#controller.abort(new KvError('DEADLINE_EXCEEDED', timeoutMessage)),
      timeoutMs,
    );
    const abort = (): void => this.#controller.abort(signal?.reason);
    addAbortListener(signal, abort);
    try {
      await this.#renewThroughSocket(client);
    } finally {
      clearTimeout(timer);
      removeAbortListener(signal, abort);
    }
  }

  /**
   * Subscribes to the lease on the WebSocket, which makes the gateway renew it. Resolves when a
   * gateway has accepted the subscription.
   */
  #renewThroughSocket({ subscriber, namespace }: LeaseClient): Promise<void> {
    const firstSubscribed = Promise.withResolvers<void>();
    const onProgress = (): void => {
      this.#renewAtMs = nowMs() + this.#ttlMs * BY_GATEWAY.silence;
      this.#extendTo(nowMs() + this.#ttlMs * BY_GATEWAY.left);
    };
    this.#readingMs = READING_MS;
    const progress_ms = Math.min(Math.floor(this.#ttlMs * BY_GATEWAY.progress), PROGRESS_MS);
    // With `lease_only`, the subscription is a watch without keys.
    const id = subscriber.add({
      request: () => ({ namespace, lease: this.id, lease_only: true, progress_ms }),
      storeId: undefined,
      hasBegun: false,
      onSubscribed: () => firstSubscribed.resolve(),
      onProgress,
      onChange: () => undefined,
      onFailure: (error) => this.#controller.abort(error),
    });
    this.signal.addEventListener('abort', () => {
      clearTimeout(this.#expiryTimer);
      subscriber.remove(id);
      firstSubscribed.reject(this.signal.reason);
    });
    return firstSubscribed.promise;
  }

  /** Records that the lease lasts until this time of this machine's clock. */
  #extendTo(timeMs: number): void {
    this.#abortAtMs = Math.max(this.#abortAtMs, timeMs);
    this.#scheduleExpiry();
  }

  #scheduleExpiry(): void {
    const after = (ms: number, run: () => void): void => {
      clearTimeout(this.#expiryTimer);
      this.#expiryTimer = setTimeout(run, ms);
      unref(this.#expiryTimer);
    };
    const giveUp = (): void => this.#markLost('the lease was not renewed in time');
    if (this.signal.aborted) return;
    const leftMs = timerMsUntil(this.#abortAtMs - this.#readingMs);
    if (leftMs === TIMER_MS_MAX) after(leftMs, () => this.#scheduleExpiry());
    else after(leftMs, this.#readingMs === 0 ? giveUp : () => after(this.#readingMs, giveUp));
  }

  #markLost(reason: string): void {
    clearTimeout(this.#expiryTimer);
    this.#controller.abort(new KvError('LEASE_NOT_FOUND', reason));
  }
}

/**
 * Grants a lease, and returns a time from which its `lifeMs` count. After a late answer that time is long
 * ago, so the lease is first renewed, or granted again if it has expired.
 */
async function grantAlive(call: Call, ttl_seconds: number, lifeMs: number, options: CallOptions) {
  let id: number | undefined;
  let tookMs = 0;
  for (let request = 1; request <= GRANT_REQUESTS_MAX; request++) {
    const startedAt = nowMs();
    try {
      if (id === undefined) id = (await call('LeaseGrant', { ttl_seconds }, options)).lease ?? 0;
      else await call('LeaseKeepAlive', { lease: id }, options);
    } catch (thrown) {
      if (!KvError.is(thrown, 'LEASE_NOT_FOUND')) throw thrown;
      id = undefined;
      continue;
    }
    tookMs = nowMs() - startedAt;
    if (tookMs < (request < GRANT_REQUESTS_MAX ? lifeMs / 2 : lifeMs)) return { id, startedAt };
  }
  const message = `the store took ${Math.round(tookMs)} ms to answer, too long to keep a lease of ${ttl_seconds} s alive: try again, or use a longer time to live`;
  throw new KvError('DEADLINE_EXCEEDED', message, { retryable: true });
}

function timerMsUntil(timeMs: number): number {
  return Math.min(Math.max(timeMs - nowMs(), 1), TIMER_MS_MAX);
}

/**
 * Releases a lease after the work that needed it. A failure is only a warning: the lease expires
 * anyway, and an error would make the caller repeat finished work.
 */
export async function releaseOrExpire(lease: Lease): Promise<void> {
  try {
    await lease.release();
  } catch (thrown) {
    const cause = KvError.is(thrown) ? thrown.code : String(thrown);
    warnOnce(`a lock or lease could not be released (${cause}), and may stay until it expires`);
  }
}
