/**
 * A lease that is kept alive until it is released: keys that are written with it expire when this program exits. `signal` aborts
 * when it may have ended: what depends on it has to stop then.
 */
import { checkOptions, type Rules } from './checks.ts';
import { clearTimeout, nowMs, setTimeout } from './clock.ts';
import { checkDuration, type Duration, wholeSeconds } from './duration.ts';
import { KvError } from './errors.ts';
import type { OperationName, ReplyOf, RequestOf } from './http/operation-call.ts';
import { sleep, unref } from './http/timer.ts';
import type { CallOptions } from './http/transport.ts';
import { CALL_RULES, callOptionsOf } from './options.ts';
import { rethrow } from './rethrow.ts';

export type Call = <Name extends OperationName>(
  name: Name,
  request: RequestOf<Name>,
  options?: CallOptions,
) => Promise<ReplyOf<Name>>;

export interface LeaseOptions extends CallOptions {
  /** Its signal aborts this long before it can expire: time to stop what depends on it. By default none. */
  readonly margin?: Duration;
}

export const LEASE_RULES: Rules = { ...CALL_RULES, margin: checkDuration };

/** It is asked for more time so often within its time to live: two requests may be lost. */
const RENEWALS = 3;

export class Lease implements AsyncDisposable {
  readonly id: number;
  /** Aborts when the lease may have expired, and when it is released. */
  readonly signal: AbortSignal;
  readonly #call: Call;
  readonly #ttlMs: number;
  readonly #marginMs: number;
  readonly #end = new AbortController();
  #endsAt: number;
  #limitTimer: ReturnType<typeof setTimeout> | undefined;

  static async grant(call: Call, ttl: Duration, given: LeaseOptions = {}): Promise<Lease> {
    checkOptions(given, LEASE_RULES);
    const { margin = 0 } = given;
    const marginMs = checkDuration(margin, 'margin');
    const ttl_seconds = wholeSeconds(ttl);
    if (marginMs > ttl_seconds * 500) {
      const message = `the time to stop, ${margin}, is at most half of the time to live, ${ttl}`;
      throw new KvError('INVALID_ARGUMENT', message);
    }
    const startedAt = nowMs();
    const { lease = 0 } = await call('LeaseGrant', { ttl_seconds }, callOptionsOf(given));
    return new Lease(call, lease, { ttlMs: ttl_seconds * 1_000, marginMs }, startedAt);
  }

  private constructor(
    call: Call,
    id: number,
    { ttlMs, marginMs }: { readonly ttlMs: number; readonly marginMs: number },
    startedAt: number,
  ) {
    this.#call = call;
    this.id = id;
    this.signal = this.#end.signal;
    this.#ttlMs = ttlMs;
    this.#marginMs = marginMs;
    this.#endsAt = startedAt + ttlMs - marginMs;
    this.#keepAlive().catch(rethrow);
  }

  /** Ends the lease at once, and its keys and locks with it. */
  async release(options: CallOptions = {}): Promise<void> {
    checkOptions(options, CALL_RULES);
    this.#lose('the lease was released');
    try {
      await this.#call('LeaseRevoke', { lease: this.id }, options);
    } catch (thrown) {
      if (!KvError.is(thrown, 'LEASE_NOT_FOUND')) throw thrown;
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  async #keepAlive(): Promise<void> {
    const { signal } = this;
    const pauseMs = this.#ttlMs / RENEWALS;
    this.#limit();
    while (!signal.aborted) {
      try {
        await sleep(pauseMs, signal, unref);
        const startedAt = nowMs();
        const leftMs = Math.max(this.#endsAt - startedAt, 1);
        await this.#call('LeaseKeepAlive', { lease: this.id }, { timeout: leftMs / 1_000, signal });
        this.#endsAt = startedAt + this.#ttlMs - this.#marginMs;
        this.#limit();
      } catch (thrown) {
        if (KvError.is(thrown, 'LEASE_NOT_FOUND')) this.#lose('the lease has ended');
      }
    }
  }

  /** By this machine's clock, from before the request that gave the lease its time. */
  #limit(): void {
    clearTimeout(this.#limitTimer);
    const leftMs = this.#endsAt - nowMs();
    this.#limitTimer = setTimeout(() => this.#lose('the lease was not renewed in time'), leftMs);
    unref(this.#limitTimer);
  }

  #lose(reason: string): void {
    clearTimeout(this.#limitTimer);
    this.#end.abort(new KvError('LEASE_NOT_FOUND', reason));
  }
}
