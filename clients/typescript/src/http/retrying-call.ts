/**
 * Sends one call and retries it, at another gateway if there is one, until it is answered or times
 * out. Retrying a write is safe, because the store applies each idempotency key only once.
 *
 * Regions do not share these keys, so a retry after a failover could apply a write twice. To
 * prevent that, a retry carries the header `kv-retry-age`: the time since the first attempt whose
 * outcome is unknown. A region that has become primary within that time refuses the retry.
 */
import type { Consistency } from '../gen/operations.ts';
import { isStoreFull, KvError } from '../model/errors.ts';
import type { CallOptions } from '../model/options.ts';
import { Backoff, withJitter } from '../runtime/backoff.ts';
import { nowMs } from '../runtime/clock.ts';
import { sleep } from '../runtime/timer.ts';
import { checkProof, describeForeignAnswer } from './attempt-errors.ts';
import type { Attempts } from './attempts.ts';
import type { Credentials } from './credentials.ts';
import { msUntil } from './deadline.ts';
import type { Endpoint, Endpoints } from './endpoints.ts';
import { FailedAttempts } from './failed-attempts.ts';
import type { Answer } from './fetch.ts';
import type { AnswerReader, HttpCall } from './http-call.ts';
import { idempotencyKey } from './idempotency-key.ts';
import type { Lane, LaneName } from './lane.ts';
import { loginOf } from './login.ts';
import { withAuthorization } from './token.ts';
import { type Progress, WaitingCall } from './waiting-call.ts';

export interface RetrySettings {
  /** Added to the timeout of a write that may have been applied. */
  readonly unknownOutcomeMs: number;
  readonly retry: boolean;
  readonly retryWhenFull: boolean | undefined;
  readonly consistency?: Consistency | undefined;
  readonly headers: Readonly<Record<string, string>>;
}

/** What a call needs of the transport. */
interface Sender extends Progress {
  readonly settings: RetrySettings;
  readonly endpoints: Endpoints;
  readonly attempts: Attempts;
  lane(name: LaneName | undefined): Lane;
  recordProgress(aheadMs?: number): void;
}

const RETRY_HINT = ' A client with `retryWhenFull: true` waits for space until its timeout.';
const RETRY = { pauseMsMin: 10, pauseMsMax: 500 };
/**
 * With several gateways, one attempt gets a third of the remaining time, so that a gateway that
 * hangs leaves time to try the others.
 */
const ATTEMPT_TIME_DIVISOR = 3;
const ATTEMPT_MS_MIN = 500;
/** An answer may take this many times the average latency before its connection is suspected. */
const LATENCY_MARGIN = 4;
/**
 * The assumed upload speed, by which the default timeout is extended for a large body. A slower
 * client must set its own timeout.
 */
const BYTES_PER_SECOND = 256 * 1_024;

export class RetryingCall {
  readonly #sender: Sender;
  readonly #original: HttpCall;
  readonly #credentials: Credentials;
  readonly #options: CallOptions;
  readonly #retries: boolean;
  readonly #timeoutMs: number;
  #endsAt: number;
  /** What the next attempt sends. */
  #call: HttpCall;
  #idempotencyKey: string | undefined;
  #token: string | undefined;
  /** The endpoint of the last attempt. */
  #endpoint: Endpoint | undefined;
  #triedAt: number;
  /** These two are created at the first failure. */
  #failed: FailedAttempts | undefined;
  #backoff: Backoff | undefined;

  constructor(sender: Sender, call: HttpCall, credentials: Credentials, options: CallOptions) {
    this.#sender = sender;
    this.#original = call;
    this.#call = call;
    this.#credentials = credentials;
    this.#options = options;
    this.#retries = options.retry ?? sender.settings.retry;
    // The default timeout is extended by the time to upload the body. A timeout that the caller has
    // set is not.
    const extraMs = options.timeout === undefined ? uploadMs(call) : 0;
    this.#timeoutMs = sender.timeoutOf(options) + extraMs;
    this.#triedAt = nowMs();
    this.#endsAt = this.#triedAt + this.#timeoutMs;
  }

  async run<Result>(read: AnswerReader<Result>): Promise<Result> {
    const sender = this.#sender;
    const { signal } = this.#options;
    signal?.throwIfAborted();
    if (uploadMs(this.#call) > 0) sender.recordProgress(uploadMs(this.#call));
    const lane = sender.lane(this.#call.lane);
    this.#token = await this.#credentials.readWithin(this.#timeoutMs, signal);
    for (;;) {
      signal?.throwIfAborted();
      try {
        const survey = sender.attempts.surveyIfNeeded(this.#endsAt, signal);
        if (survey !== undefined) await survey;
        if (!lane.tryEnter()) await this.#queueFor(lane);
        let answer: Answer;
        try {
          answer = await this.#attempt();
        } finally {
          lane.leave();
        }
        const result = this.#resultOf(answer, read);
        sender.recordProgress();
        return result;
      } catch (thrown) {
        signal?.throwIfAborted();
        if (!(thrown instanceof KvError)) throw thrown;
        await sleep(this.#pauseAfter(thrown), signal);
        await this.#prepareRetry();
      }
    }
  }

  /** The default timeout starts when the call first gets a place, because a long queue is no failure. */
  async #queueFor(lane: Lane): Promise<void> {
    const isRetry = this.#failed !== undefined;
    const isTimeRunning = isRetry || this.#options.timeout !== undefined;
    const queuedAt = nowMs();
    const options: CallOptions = isTimeRunning
      ? { ...this.#options, timeout: `${msUntil(this.#endsAt)}ms` }
      : this.#options;
    const waiting = new WaitingCall<void>(this.#sender, options);
    waiting.limitWait('the requests ahead of it');
    lane.queue(waiting, isRetry);
    await waiting.result;
    if (!isTimeRunning) this.#endsAt += nowMs() - queuedAt;
  }

  #attempt(): Promise<Answer> {
    const { settings, endpoints, attempts } = this.#sender;
    const { signal } = this.#options;
    signal?.throwIfAborted();
    const call = withConsistency(this.#call, settings.consistency);
    this.#triedAt = nowMs();
    const headers = { ...withAuthorization(settings.headers, this.#token), ...call.headers };
    if (call.needsIdempotencyKey) {
      this.#idempotencyKey ??= idempotencyKey(this.#timeoutMs + settings.unknownOutcomeMs);
      headers['idempotency-key'] = this.#idempotencyKey;
    }
    const unknownSince = this.#failed?.unknownSince;
    if (unknownSince !== undefined)
      headers['kv-retry-age'] = String(Math.ceil(this.#triedAt - unknownSince));
    const leftMs = Math.max(Math.ceil(this.#endsAt - this.#triedAt), 1);
    // Pass the endpoint of the failed attempt, so that another one is preferred.
    this.#endpoint = endpoints.pick(this.#endpoint);
    const limitMs = this.#limitOfAttempt(this.#endpoint, leftMs);
    return attempts.make({ endpoint: this.#endpoint, call, headers, limitMs, signal });
  }

  /**
   * With one endpoint, only the first attempt is cut short, in case its connection has been dropped
   * without a reset. The next one gets all the time that is left, in case the store is just slow.
   */
  #limitOfAttempt({ lastAnswerAt, latencyMs }: Endpoint, leftMs: number): number {
    if (!this.#retries) return leftMs;
    const shareMs = Math.min(leftMs, Math.max(leftMs / ATTEMPT_TIME_DIVISOR, ATTEMPT_MS_MIN));
    if (this.#hasOtherEndpoints) return shareMs;
    const mayReuseConnection = this.#failed === undefined && lastAnswerAt !== 0;
    const isQuick = this.#call.isQuick === true && uploadMs(this.#call) === 0;
    const isSilenceUnusual = isQuick && latencyMs * LATENCY_MARGIN < shareMs;
    return mayReuseConnection && isSilenceUnusual ? shareMs : leftMs;
  }

  /** An answer that is not the expected one was sent or damaged by another server, such as a proxy. */
  #resultOf<Result>(answer: Answer, read: AnswerReader<Result>): Result {
    try {
      checkProof(answer, this.#call.proof);
      return read(answer, this.#failed?.unknownSince !== undefined);
    } catch (cause) {
      if (cause instanceof KvError) throw cause;
      const code = this.#call.isWrite ? 'COMMIT_UNKNOWN' : 'UNAVAILABLE';
      throw new KvError(code, describeForeignAnswer(answer, this.#endpoint as Endpoint), { cause });
    }
  }

  /** Returns the time until the next attempt, or throws the error of the call. */
  #pauseAfter(error: KvError): number {
    const call = this.#call;
    const failed = (this.#failed ??= new FailedAttempts(call.finalCodes));
    const wasUnknown = failed.unknownSince !== undefined;
    failed.record(error, this.#triedAt);
    // The store may fail in this way after it has applied the write.
    const hasKey = (this.#idempotencyKey ?? call.headers?.['idempotency-key']) !== undefined;
    if (error.code === 'INTERNAL' && hasKey) failed.unknownSince ??= this.#triedAt;
    if (!wasUnknown && failed.unknownSince !== undefined)
      this.#endsAt += this.#sender.settings.unknownOutcomeMs;
    const isPermanent = !error.retryable && error.code !== 'COMMIT_UNKNOWN';
    if (isPermanent) this.#sender.recordProgress();
    const ownPauseMs = withJitter((this.#backoff ??= new Backoff(RETRY)).nextMs());
    const pauseMs = Math.max(ownPauseMs, requestedDelayMs(error, this.#hasOtherEndpoints));
    const isOutOfTime = nowMs() + pauseMs >= this.#endsAt;
    const isFinal = isPermanent || isRefusedAfterFailover(error) || this.#endsAtFullStore(error);
    if (isStoreFull(error) && this.#sender.settings.retryWhenFull === undefined)
      error.message += RETRY_HINT;
    if (!this.#retries || isOutOfTime || isFinal) throw failed.errorOfCall(error);
    return pauseMs;
  }

  /** A write that may have been applied is retried in any case, to learn its outcome. */
  #endsAtFullStore(error: KvError): boolean {
    const retryWhenFull = this.#call.retryWhenFull ?? this.#sender.settings.retryWhenFull;
    return retryWhenFull !== true && isStoreFull(error) && this.#failed?.unknownSince === undefined;
  }

  /** Reads the token again, and leaves time to retry with the former one if that fails. */
  async #prepareRetry(): Promise<void> {
    this.#call = this.#original.buildRetry?.() ?? this.#call;
    let newer: string | undefined;
    try {
      const limitMs = msUntil(this.#endsAt) / ATTEMPT_TIME_DIVISOR;
      newer = await this.#credentials.readWithin(limitMs, this.#options.signal);
    } catch {
      return;
    }
    // Idempotency keys are kept for each user, so another login would apply the write again.
    const mayBeApplied = this.#failed?.unknownSince !== undefined;
    if (!mayBeApplied || loginOf(newer) === loginOf(this.#token)) this.#token = newer;
  }

  get #hasOtherEndpoints(): boolean {
    return this.#sender.endpoints.all.length > 1;
  }
}

/** The query takes `consistency` also if the request has a body. */
function withConsistency(call: HttpCall, consistency: Consistency | undefined): HttpCall {
  if (consistency === undefined || call.takesConsistency !== true) return call;
  const separator = call.path.includes('?') ? '&' : '?';
  return { ...call, path: `${call.path}${separator}consistency=${consistency}` };
}

/** The expected upload time, rounded down to whole seconds, so 0 for a small body. */
function uploadMs({ body = '' }: HttpCall): number {
  return Math.floor(body.length / BYTES_PER_SECOND) * 1_000;
}

/** Whether a new primary region has refused a retry because of its `kv-retry-age`. */
function isRefusedAfterFailover({ details }: KvError): boolean {
  return details['promoted'] === true;
}

/** How long the gateway asks the client to wait before a retry. */
function requestedDelayMs({ code, details }: KvError, hasOtherEndpoints: boolean): number {
  // Another endpoint may belong to the primary region, so this gateway's delay does not apply.
  if (hasOtherEndpoints && code === 'NOT_PRIMARY') return 0;
  const seconds = details['retry_after_seconds'];
  return typeof seconds === 'number' ? seconds * 1_000 : 0;
}
