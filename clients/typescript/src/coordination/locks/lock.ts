/**
 * A lock that has one holder at a time, across all programs that use the store. It is lost when its
 * lease expires, and when its key is deleted or replaced.
 *
 * Acquiring has two nested loops. `Lock.acquire` takes a lease, and a new one if that expires
 * during the wait. With each lease, `LockWaiter` repeats its request until it gets the lock or time
 * runs out.
 */
import { msUntil } from '../../http/deadline.ts';
import type { Call } from '../../http/operation-call.ts';
import {
  checkedElsewhere,
  checkName,
  describeValue,
  givenOptions,
  type Rules,
} from '../../model/checks.ts';
import { checkDuration, type Duration } from '../../model/duration.ts';
import type { Entry } from '../../model/entry.ts';
import { isStoreFull, KvError } from '../../model/errors.ts';
import { callOptionsOf, type ReadOptions } from '../../model/options.ts';
import { encodeValue, type JsonBytes, jsonBytesOf } from '../../model/value.ts';
import { withAnySignal } from '../../runtime/abort.ts';
import { nowMs } from '../../runtime/clock.ts';
import { rethrow } from '../../runtime/rethrow.ts';
import { sleep, unref } from '../../runtime/timer.ts';
import { warnOnce } from '../../runtime/warnings.ts';
import { type Lease, LEASE_RULES, type LeaseOptions, releaseOrExpire } from './lease.ts';

/** The part of the client that a lock needs. */
export interface LockClient {
  readonly namespaceName?: string;
  readonly call: Call;
  get(key: string, options?: ReadOptions): Promise<Entry | undefined>;
  lease(ttl: Duration, options?: LeaseOptions): Promise<Lease>;
  /** The same calls without spans, for the checks in the background. */
  readonly background?: CheckingClient;
}

type CheckingClient = Pick<LockClient, 'call' | 'get'>;

export interface LockOptions extends LeaseOptions {
  /** For how long the lock outlives a holder that crashes; by default 15 seconds. */
  readonly ttl?: Duration | null;
  /**
   * How long to wait while another client holds the lock. Defaults to `timeout`, or else to no
   * limit. If the wait runs out, the error is `CONDITION_FAILED`. With 0, a single attempt is made.
   */
  readonly wait?: Duration;
  /** Information about the holder that others can read, such as its address. */
  readonly value?: unknown;
}

const RULES: Rules = {
  ...LEASE_RULES,
  ttl: checkDuration,
  wait: checkDuration,
  value: checkedElsewhere,
};

/** The maximum duration of one waiting request. */
const REQUEST_TIMEOUT_MS_MAX = 30_000;
const TRY_ONCE_TIMEOUT_MS = 5_000;
const FULL_STORE_PAUSE_MS = 1_000;
/** The interval at which the holder reads the lock's key, to check that it still holds the lock. */
const CHECK_INTERVAL_MS = 500;

/**
 * For a holder that watches the lock's key itself. The key is then read only after a call of the
 * returned function. It is not a public method.
 */
export let checkOnlyOnRequest: (lock: Lock) => () => void;

export class Lock implements AsyncDisposable {
  readonly name: string;
  readonly namespaceName: string | undefined;
  /**
   * The fencing revision, at which the lock's key was created. It grows with each holder, so the
   * guarded resource can reject earlier holders.
   */
  readonly revision: number;
  readonly lease: Lease;
  /** Aborts when the lock may be lost, and when its client closes. The guarded work must then stop. */
  readonly signal: AbortSignal;
  readonly #controller = new AbortController();
  /** Undefined while the key is read at every interval. */
  #requestedChecks: number | undefined;

  static {
    checkOnlyOnRequest = (lock) => {
      lock.#requestedChecks = 0;
      return () => void (lock.#requestedChecks = (lock.#requestedChecks ?? 0) + 1);
    };
  }

  private constructor(
    kv: LockClient,
    name: string,
    revision: number,
    lease: Lease,
    closing: AbortSignal | undefined,
    keepsProcessAlive: boolean,
  ) {
    this.name = name;
    this.namespaceName = kv.namespaceName;
    this.revision = revision;
    this.lease = lease;
    this.signal = this.#controller.signal;
    const onLeaseEnded = (): void => this.#controller.abort(lease.signal.reason);
    if (lease.signal.aborted) onLeaseEnded();
    else lease.signal.addEventListener('abort', onLeaseEnded, { once: true });
    const onClosing = (): void =>
      this.#controller.abort(new KvError('LEASE_NOT_FOUND', 'the client was closed'));
    closing?.addEventListener('abort', onClosing, { once: true });
    this.#monitor(kv.background ?? kv, keepsProcessAlive ? undefined : unref).catch(rethrow);
  }

  /** `closing` ends the wait, and later aborts the signal of the lock without releasing it. */
  static async acquire(
    kv: LockClient,
    name: string,
    options: LockOptions = {},
    closing?: AbortSignal,
    { keepsProcessAlive = false } = {},
  ): Promise<Lock> {
    checkName(name, 'the name of a lock');
    const given = givenOptions(options, RULES);
    const { ttl = '15s', signal, margin } = given;
    // A value of null is the JSON value.
    const { value = '' } = options;
    const waiter = new LockWaiter(kv, name, jsonBytesOf(encodeValue(value)), given);
    const deadline = nowMs() + waitMsOf(given);
    for (;;) {
      const lease = await kv.lease(ttl, {
        ...callOptionsOf(given),
        ...(margin !== undefined && { margin }),
      });
      try {
        const revision = await withAnySignal([signal, closing, lease.signal], (ending) =>
          waiter.acquire(lease, deadline, ending),
        );
        closing?.throwIfAborted();
        return new Lock(kv, name, revision, lease, closing, keepsProcessAlive);
      } catch (thrown) {
        // If the release fails, the lease expires anyway.
        void lease.release().catch(() => undefined);
        signal?.throwIfAborted();
        closing?.throwIfAborted();
        // Retry with a new lease if this one expired during the wait, as when the program was
        // paused or the store was unreachable.
        const isLeaseExpired = KvError.is(thrown, 'LEASE_NOT_FOUND');
        if (!isLeaseExpired || nowMs() >= deadline) throw thrown;
      }
    }
  }

  release(): Promise<void> {
    return this.lease.release();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return releaseOrExpire(this.lease);
  }

  /**
   * Aborts the signal if the lock's key is deleted or replaced. Polls instead of watching, because
   * a watch needs another permission, and its socket would keep the program from exiting.
   */
  async #monitor(kv: CheckingClient, onTimer: typeof unref | undefined): Promise<void> {
    let answeredChecks = 0;
    while (!this.signal.aborted) {
      try {
        // Align the timers, so that the reads of all locks of a client share one request.
        await sleep(CHECK_INTERVAL_MS - (nowMs() % CHECK_INTERVAL_MS), this.signal, onTimer);
        const requestedChecks = this.#requestedChecks;
        if (requestedChecks === answeredChecks) continue;
        const isHeld = await this.#isHeld(kv);
        answeredChecks = requestedChecks ?? 0;
        if (isHeld) continue;
        this.#controller.abort(new KvError('LEASE_NOT_FOUND', 'its key was deleted or replaced'));
        await this.release();
      } catch {
        // Ignore a failed check. If the store stays unreachable, the lease expires and aborts the
        // signal.
      }
    }
  }

  async #isHeld(kv: CheckingClient): Promise<boolean> {
    const { name, revision, lease, signal } = this;
    try {
      const entry = await kv.get(name, { omitLarge: true, retry: false, signal });
      return entry?.createRevision === revision && entry.lease === lease.id;
    } catch (thrown) {
      if (KvError.is(thrown, 'PERMISSION_DENIED')) return this.#isHeldByLockAcquire(kv);
      if (KvError.is(thrown, 'RATE_LIMITED')) return this.#isHeldByLockGet(kv);
      throw thrown;
    }
  }

  /** `LockGet` cannot be batched, but has its own allowance under a rate limit. */
  async #isHeldByLockGet(kv: CheckingClient): Promise<boolean> {
    const { name, revision, lease, signal } = this;
    try {
      const holder = await kv.call('LockGet', { name }, { signal });
      return holder.revision === revision && holder.lease === lease.id;
    } catch (thrown) {
      if (KvError.is(thrown, 'KEY_NOT_FOUND')) return false;
      throw thrown;
    }
  }

  /**
   * A user without read permission checks by acquiring the lock again with the same lease. If the
   * lock was held all along, that returns the same fencing revision.
   */
  async #isHeldByLockAcquire(kv: CheckingClient): Promise<boolean> {
    const { name, revision, lease, signal } = this;
    try {
      const reacquired = await kv.call('LockAcquire', { name, lease: lease.id }, { signal });
      return reacquired.revision === revision;
    } catch (thrown) {
      if (KvError.is(thrown, 'CONDITION_FAILED')) return false;
      throw thrown;
    }
  }
}

function waitMsOf({ timeout, wait = timeout }: LockOptions): number {
  return wait === undefined ? Infinity : checkDuration(wait, 'wait');
}

class LockWaiter {
  readonly #kv: LockClient;
  readonly #name: string;
  readonly #value: JsonBytes;
  readonly #options: LockOptions;
  readonly #isWillingToWait: boolean;

  constructor(kv: LockClient, name: string, value: JsonBytes, options: LockOptions) {
    this.#kv = kv;
    this.#name = name;
    this.#value = value;
    this.#options = options;
    this.#isWillingToWait = waitMsOf(options) > 0;
  }

  /** Acquires the lock, and returns its fencing revision. */
  async acquire(lease: Lease, deadline: number, signal: AbortSignal): Promise<number> {
    const options = callOptionsOf(this.#options);
    for (let attempt = 1; ; attempt++) {
      const leftMs = deadline - nowMs();
      const mayWait = leftMs > 0;
      // The first request does not wait in the store, so that an ordinary key is noticed at once.
      const wait = mayWait && attempt > 1;
      const request = { name: this.#name, lease: lease.id, wait, ...this.#value };
      // The store waits for a lock for only three quarters of a request's timeout, so ask for 4/3
      // of the remaining time.
      const timeoutMs = mayWait
        ? Math.min((leftMs * 4) / 3 + 100, REQUEST_TIMEOUT_MS_MAX)
        : TRY_ONCE_TIMEOUT_MS;
      try {
        const { revision = 0 } = await this.#kv.call('LockAcquire', request, {
          ...options,
          timeout: timeoutMs / 1_000,
          signal,
        });
        return revision;
      } catch (thrown) {
        if (this.#isWillingToWait) this.#warnOfOrdinaryKey(thrown);
        if (!(thrown instanceof KvError) || nowMs() >= deadline) throw thrown;
        // Another client still held the lock when this request's wait ended. There is time left, so
        // ask again.
        if (thrown.reason === 'lock-held' || thrown.reason === 'not-a-lock') continue;
        const mayRetry = thrown.retryable || thrown.code === 'COMMIT_UNKNOWN';
        if (!mayRetry || options.retry === false) throw thrown;
        // Without `retryWhenFull`, the request has not paused.
        if (isStoreFull(thrown))
          await sleep(Math.min(FULL_STORE_PAUSE_MS, msUntil(deadline)), signal);
      }
    }
  }

  #warnOfOrdinaryKey(refusal: unknown): void {
    if (!KvError.is(refusal) || refusal.reason !== 'not-a-lock') return;
    warnOnce(
      `waiting, because ${describeValue(this.#name)} is an ordinary key, not a lock: delete it, or choose another name`,
    );
  }
}
