/**
 * A lease that is kept alive until it is released: keys that are written with it expire when this
 * program exits. `signal` aborts when the lease may have expired, and work that depends on it must
 * then stop.
 *
 * There are two ways to renew it (`keepAlive`):
 *   - 'timer': this client sends renewals. It counts the time to live from just before each
 *     request, so that the lease expires here no later than in the store.
 *   - 'connection': the gateway renews it while a WebSocket is open. The client counts the time to
 *     live from when it notices a lost connection, so `signal` may abort after the expiry.
 */
import type { Call } from '../../http/operation-call.ts';
import type { Subscriber } from '../../live/watch/subscriber.ts';
import { checkOptions, invalid, rule, type Rules } from '../../model/checks.ts';
import { checkDuration, type Duration, wholeSeconds } from '../../model/duration.ts';
import { KvError } from '../../model/errors.ts';
import { CALL_RULES, type CallOptions, callOptionsOf } from '../../model/options.ts';
import { clearTimeout, nowMs, setTimeout } from '../../runtime/clock.ts';
import { deferred } from '../../runtime/deferred.ts';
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
   * throttled timers. In that mode the lease can expire before `signal` aborts, so use the mode to
   * show who is online, and not for mutual exclusion.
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
  #abortAtMs: number;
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
      const message = `the margin, ${margin}, must be at most half of the time to live, ${ttl}`;
      throw new KvError('INVALID_ARGUMENT', message);
    }
    const client = keepAlive === 'connection' ? connect?.() : undefined;
    const startedAt = nowMs();
    const { lease: id = 0 } = await call(
      'LeaseGrant',
      { ttl_seconds },
      callOptionsOf(grantOptions),
    );
    const lease = new Lease(call, id, { ttlMs, marginMs }, startedAt);
    if (client !== undefined) await lease.#handRenewalToGateway(client, grantOptions);
    else lease.#renewPeriodically(renew).catch(rethrow);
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
    this.#abortAtMs = startedAt + ttlMs - marginMs;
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
    const pauseMs = this.#ttlMs / RENEWALS_PER_TTL;
    this.#scheduleExpiry();
    while (!signal.aborted) {
      try {
        await sleep(pauseMs, signal, unref);
        const startedAt = nowMs();
        const leftMs = Math.max(this.#abortAtMs - startedAt, 1);
        await renew('LeaseKeepAlive', { lease: this.id }, { timeout: leftMs / 1_000, signal });
        this.#abortAtMs = startedAt + this.#ttlMs - this.#marginMs;
        this.#scheduleExpiry();
      } catch (thrown) {
        if (KvError.is(thrown, 'LEASE_NOT_FOUND'))
          this.#markLost('the lease has expired or was revoked');
      }
    }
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
    signal?.addEventListener('abort', abort);
    try {
      await this.#renewThroughSocket(client);
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener('abort', abort);
    }
  }

  /**
   * Subscribes to the lease on the WebSocket, which makes the gateway renew it. Resolves when a
   * gateway has accepted the subscription. The local expiry timer runs only while the subscription
   * is not being served.
   */
  #renewThroughSocket({ subscriber, namespace }: LeaseClient): Promise<void> {
    const firstSubscribed = deferred<void>();
    // True while a gateway is serving the subscription, and so renewing the lease.
    let isGatewayRenewing = false;
    this.#scheduleExpiry();
    // With `lease_only`, the subscription is a watch without keys, so the callbacks for changes are
    // unused.
    const id = subscriber.add({
      request: () => ({ namespace, lease: this.id, lease_only: true }),
      storeId: undefined,
      hasBegun: false,
      onSubscribed: () => {
        isGatewayRenewing = true;
        clearTimeout(this.#expiryTimer);
        firstSubscribed.resolve();
      },
      onInterrupted: () => {
        if (!isGatewayRenewing) return;
        isGatewayRenewing = false;
        this.#abortAtMs = nowMs() + this.#ttlMs;
        this.#scheduleExpiry();
      },
      onChange: () => undefined,
      onProgress: () => undefined,
      onFailure: (error) => this.#controller.abort(error),
    });
    this.signal.addEventListener('abort', () => {
      clearTimeout(this.#expiryTimer);
      subscriber.remove(id);
      firstSubscribed.reject(this.signal.reason);
    });
    return firstSubscribed.promise;
  }

  /** Sets the timer that aborts `signal` at `#abortAtMs`, on this machine's clock. */
  #scheduleExpiry(): void {
    clearTimeout(this.#expiryTimer);
    const leftMs = Math.max(this.#abortAtMs - nowMs(), 0);
    this.#expiryTimer = setTimeout(
      () => this.#markLost('the lease was not renewed in time'),
      leftMs,
    );
    unref(this.#expiryTimer);
  }

  #markLost(reason: string): void {
    clearTimeout(this.#expiryTimer);
    this.#controller.abort(new KvError('LEASE_NOT_FOUND', reason));
  }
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
