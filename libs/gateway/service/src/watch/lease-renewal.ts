/**
 * Keeps a lease alive while a watch is open. The lease is never revoked here, so a client that
 * reconnects within the time to live keeps it, even at another gateway.
 *
 * Invariant: each renewal is a request of the watch's caller, with that caller's permissions and rate limits.
 */
import { errorRow, type Failure, failure, FailureException, isFailure } from '@kvstore/contract';
import type { Store } from '../access/stores.ts';

/** The number of renewals per TTL, chosen so that two may fail. */
const RENEWALS_PER_TTL = 3;
/** A renewal is recent for this share of the TTL. Clients rely on the rest. */
const RECENT_SHARE = 0.4;
const PAUSE_MS_MAX = 3_600_000;
const RETRY_MS = 250;
const TIMEOUT_MS = 5_000;

export class LeaseRenewal {
  readonly #store: Store;
  readonly #namespace: string;
  readonly #lease: number;
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;
  #recentUntilMs = 0;

  constructor(store: Store, namespace: string, lease: number) {
    this.#store = store;
    this.#namespace = namespace;
    this.#lease = lease;
  }

  /**
   * Throws `FailureException` if the first renewal fails. `onLost` is called with the error if a
   * later renewal fails permanently.
   */
  async start(timeoutMs: number, onLost: (error: unknown) => void): Promise<void> {
    const pauseMsOrFailure = await this.#renew(timeoutMs);
    if (typeof pauseMsOrFailure !== 'number') throw new FailureException(pauseMsOrFailure);
    this.#renewAfter(pauseMsOrFailure, onLost);
  }

  /** Whether the lease is known to have most of its time to live left. */
  get isRecent(): boolean {
    return performance.now() < this.#recentUntilMs;
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  #renewAfter(pauseMs: number, onLost: (error: unknown) => void): void {
    if (this.#isStopped) return;
    const renewAndReschedule = async (): Promise<void> => {
      const pauseMsOrFailure = await this.#renew(TIMEOUT_MS);
      if (typeof pauseMsOrFailure === 'number') this.#renewAfter(pauseMsOrFailure, onLost);
      else if (isTransient(pauseMsOrFailure)) this.#renewAfter(RETRY_MS, onLost);
      else throw new FailureException(pauseMsOrFailure);
    };
    this.#timer = setTimeout(() => void renewAndReschedule().catch(onLost), pauseMs).unref();
  }

  /** Renews the lease once. Returns the milliseconds until the next renewal, or the failure. */
  async #renew(timeoutMs: number): Promise<number | Failure> {
    const { client, kv } = this.#store;
    const keepAlive = {
      kind: 'lease-keep-alive' as const,
      namespace: this.#namespace,
      principal: client.principal,
      idempotencyKey: undefined,
      lease: this.#lease,
    };
    const startedAtMs = performance.now();
    // The renewal counts against the caller's rate limit.
    const outcome = client.chargeRequest() ?? (await kv.write(keepAlive, timeoutMs));
    if (!isFailure(outcome)) {
      this.#recentUntilMs = startedAtMs + outcome.ttlMs * RECENT_SHARE;
      const pauseMs = Math.min(outcome.ttlMs / RENEWALS_PER_TTL, PAUSE_MS_MAX);
      return Math.max(startedAtMs + pauseMs - performance.now(), 0);
    }
    // A renewal can be repeated, so an unknown outcome is an ordinary outage.
    return outcome.code === 'COMMIT_UNKNOWN'
      ? failure('UNAVAILABLE', 'The lease could not be renewed in time. Reopen the watch.')
      : outcome;
  }
}

/**
 * Whether the failure may be transient. NOT_PRIMARY is not, because the client has to move to the
 * other region.
 */
function isTransient({ code }: Failure): boolean {
  return errorRow(code).retryable && code !== 'NOT_PRIMARY';
}
