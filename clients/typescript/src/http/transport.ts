/**
 * Sends the requests of one connection. A call passes through three levels:
 * 1. `RetryingCall` retries, with a pause. Each attempt gets a place in a lane, and an endpoint.
 * 2. `Attempts` makes one attempt. After WRONG_STORE it may resend the request to the same endpoint
 *    at once, even if retries are off.
 * 3. The `Wire` carries one HTTP request.
 */
import { millisecondsOf } from '../model/duration.ts';
import type { CallOptions } from '../model/options.ts';
import { nowMs } from '../runtime/clock.ts';
import { Attempts } from './attempts.ts';
import type { Credentials } from './credentials.ts';
import { withinTime } from './deadline.ts';
import { Endpoints } from './endpoints.ts';
import { ExpectedStore, STORE_ID_HEADER } from './expected-store.ts';
import type { AnswerReader, HttpCall } from './http-call.ts';
import { Lane, type LaneName } from './lane.ts';
import { RetryingCall, type RetrySettings } from './retrying-call.ts';
import type { Tracing } from './tracing.ts';
import type { Wire } from './wire.ts';

export interface TransportOptions extends RetrySettings {
  readonly timeoutMs: number;
  /** Whether the program has set a timeout for the client. */
  readonly isTimeoutChosen: boolean;
  readonly wire: Wire;
  readonly tracing: Tracing;
}

export class Transport {
  readonly endpoints: Endpoints;
  /**
   * Checks that all endpoints serve the same data. Undefined if there is only one endpoint, or the
   * program sends `KV-Store-Id` itself.
   */
  readonly expectedStore: ExpectedStore | undefined;
  readonly attempts: Attempts;
  readonly settings: TransportOptions;
  readonly #lanes: Partial<Record<LaneName, Lane>> = {};
  #lastProgressAt = 0;

  constructor(addresses: readonly string[], options: TransportOptions) {
    this.endpoints = new Endpoints(addresses);
    this.settings = options;
    const names = Object.keys(options.headers ?? {}).map((name) => name.toLowerCase());
    const checksStoreId = this.endpoints.all.length > 1 && !names.includes(STORE_ID_HEADER);
    this.expectedStore = checksStoreId ? new ExpectedStore(this.endpoints, options) : undefined;
    this.attempts = new Attempts(this.endpoints, this.expectedStore, options.wire);
  }

  get tracing(): Tracing {
    return this.settings.tracing;
  }

  /** The default timeout of calls. */
  get timeoutMs(): number {
    return this.settings.timeoutMs;
  }

  /**
   * The time at which a call last got a result or a permanent error. Calls queued behind other
   * calls measure their default timeout from this time, so that they do not time out while the
   * queue is moving. A large upload counts as progress until its expected end, so the time may be
   * in the future.
   */
  get lastProgressAt(): number {
    return this.#lastProgressAt;
  }

  /**
   * Sends the call, and converts its answer to the result with `read`. The call is retried after a
   * retryable `KvError`, which `read` may throw too, and after COMMIT_UNKNOWN. A new primary's
   * refusal of `kv-retry-age` ends the retries. `FailedAttempts` decides which error is thrown.
   */
  run<Result>(
    call: HttpCall,
    credentials: Credentials,
    options: CallOptions,
    read: AnswerReader<Result>,
  ): Promise<Result> {
    return new RetryingCall(this, call, credentials, options).run(read);
  }

  /** Applies the call's timeout and abort signal to one step, such as reading a part of a streamed answer. */
  withTimeout<Result>(step: Promise<Result>, options: CallOptions): Promise<Result> {
    return withinTime(step, this.timeoutOf(options), options.signal);
  }

  recordProgress(aheadMs = 0): void {
    this.#lastProgressAt = Math.max(this.#lastProgressAt, nowMs() + aheadMs);
  }

  lane(name: LaneName = 'ordinary'): Lane {
    return (this.#lanes[name] ??= new Lane(name));
  }

  timeoutOf({ timeout, defaultTimeout }: CallOptions): number {
    const { timeoutMs, isTimeoutChosen } = this.settings;
    const ofCall = isTimeoutChosen ? timeout : (timeout ?? defaultTimeout);
    return ofCall === undefined ? timeoutMs : millisecondsOf(ofCall);
  }
}
