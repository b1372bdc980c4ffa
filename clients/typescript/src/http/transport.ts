/**
 * Sends requests and retries them, at another gateway if there is one, until they are answered or
 * time out. Retrying a write is safe, because the store applies each idempotency key only once.
 *
 * Regions do not share these keys, so a retry after a failover could apply a write twice. To
 * prevent that, a retry carries the header `kv-retry-age`: the time since the first attempt whose
 * outcome is unknown. A region that has become primary within that time refuses the retry.
 *
 * With several endpoints, the client also makes sure that they serve the same data. It first asks
 * all endpoints for their store ids (a survey), and then sends the ids that it expects with each
 * request. Each region is a store with its own id, so there may be several. A gateway that does not
 * accept the ids answers WRONG_STORE, and reports its own.
 *
 * A call passes through three levels:
 * 1. `run` retries, with a pause, and picks an endpoint for each attempt.
 * 2. `#attemptWithStoreId` is one attempt. After WRONG_STORE it may resend the request to the same
 *    endpoint at once, even if retries are off.
 * 3. `#sendRequest` sends one HTTP request.
 */
import { millisecondsOf } from '../model/duration.ts';
import { KvError, type KvErrorCode } from '../model/errors.ts';
import type { CallOptions } from '../model/options.ts';
import { Backoff, withJitter } from '../runtime/backoff.ts';
import { clearTimeout, nowMs, setTimeout } from '../runtime/clock.ts';
import { sleep, Timer } from '../runtime/timer.ts';
import { describeForeignAnswer, errorFromAnswer, networkError } from './attempt-errors.ts';
import type { Credentials } from './credentials.ts';
import { type Endpoint, Endpoints } from './endpoints.ts';
import { ExpectedStore, STORE_ID_HEADER } from './expected-store.ts';
import { FailedAttempts } from './failed-attempts.ts';
import type { Answer, Fetch, FetchRequest } from './fetch.ts';
import { idempotencyKey } from './idempotency-key.ts';
import { loginOf } from './login.ts';
import { withAuthorization } from './token.ts';
import type { Tracing } from './tracing.ts';

export interface HttpCall {
  readonly method: string;
  /** The path, including any query string. */
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
  /** Whether the call is a write, which may have been applied even if no answer arrives. */
  readonly isWrite: boolean;
  /**
   * Whether to generate an idempotency key, because the call must be applied once and its caller
   * gave none.
   */
  readonly needsIdempotencyKey: boolean;
  /** The errors that are final even after an attempt whose outcome is unknown. */
  readonly finalCodes?: readonly KvErrorCode[];
  /** Builds the retry of a read that may have been answered in part. */
  readonly buildRetry?: () => HttpCall;
  /** The caller reads the body of the answer, part by part. */
  readonly isStreamed?: boolean;
}

/** Converts an answer to a result. `followsUnknown`: an earlier attempt may have been applied. */
type AnswerReader<Result> = (answer: Answer, followsUnknown: boolean) => Result;

export interface TransportOptions {
  readonly timeoutMs: number;
  /** Added to the timeout of a write that may have been applied. */
  readonly unknownOutcomeMs: number;
  readonly retry: boolean;
  readonly headers: Readonly<Record<string, string>>;
  readonly fetch: Fetch;
  readonly tracing: Tracing;
}

const RETRY = { pauseMsMin: 10, pauseMsMax: 500 };
/**
 * With several gateways, one attempt gets a third of the remaining time, so that a gateway that
 * hangs leaves time to try the others.
 */
const ATTEMPT_TIME_DIVISOR = 3;
const ATTEMPT_MS_MIN = 500;
/**
 * How many times a request is resent after WRONG_STORE. A client that knows no store id yet may
 * need two resends. After the first refusal, it repeats the survey. If the survey misses a region's
 * store id, the client learns that id from the second refusal.
 */
const WRONG_STORE_RESENDS_MAX = 2;
/**
 * The assumed upload speed, by which the default timeout is extended for a large body. A slower
 * client must set its own timeout.
 */
const BYTES_PER_SECOND = 256 * 1_024;

export class Transport {
  readonly endpoints: Endpoints;
  /**
   * Checks that all endpoints serve the same data. Undefined if there is only one endpoint, or the
   * program sends `KV-Store-Id` itself.
   */
  readonly expectedStore: ExpectedStore | undefined;
  readonly #options: TransportOptions;
  #lastProgressAt = 0;

  constructor(addresses: readonly string[], options: TransportOptions) {
    this.endpoints = new Endpoints(addresses);
    this.#options = options;
    const names = Object.keys(options.headers ?? {}).map((name) => name.toLowerCase());
    const checksStoreId = this.endpoints.all.length > 1 && !names.includes(STORE_ID_HEADER);
    this.expectedStore = checksStoreId ? new ExpectedStore(this.endpoints, options) : undefined;
  }

  get tracing(): Tracing {
    return this.#options.tracing;
  }

  /** The default timeout of calls. */
  get timeoutMs(): number {
    return this.#options.timeoutMs;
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
  async run<Result>(
    original: HttpCall,
    credentials: Credentials,
    options: CallOptions,
    read: AnswerReader<Result>,
  ): Promise<Result> {
    const { signal, retry = this.#options.retry } = options;
    signal?.throwIfAborted();
    // The default timeout is extended by the time to upload the body. A timeout that the caller has
    // set is not.
    const timeoutMs =
      this.timeoutOf(options) + (options.timeout === undefined ? uploadMs(original) : 0);
    const { unknownOutcomeMs } = this.#options;
    let call = original.needsIdempotencyKey
      ? withIdempotencyKey(original, timeoutMs + unknownOutcomeMs)
      : original;
    let endsAt = nowMs() + timeoutMs;
    if (uploadMs(original) > 0) this.#recordProgress(uploadMs(original));
    const hasOtherEndpoints = this.endpoints.all.length > 1;
    const failed = new FailedAttempts(call.finalCodes);
    const backoff = new Backoff(RETRY);
    let endpoint: Endpoint | undefined;
    let token = await credentials.readWithin(timeoutMs, signal);
    for (;;) {
      signal?.throwIfAborted();
      const triedAt = nowMs();
      const { unknownSince } = failed;
      const followsUnknown = unknownSince !== undefined;
      try {
        if (this.expectedStore?.needsSurvey === true)
          await this.#surveyStoreIds(this.expectedStore, endsAt, signal);
        const headers = { ...withAuthorization(this.#options.headers, token), ...call.headers };
        if (followsUnknown) headers['kv-retry-age'] = String(Math.ceil(nowMs() - unknownSince));
        const leftMs = msUntil(endsAt);
        const attemptMs = retry && hasOtherEndpoints ? shareForOneAttempt(leftMs) : leftMs;
        // Pass the endpoint of the failed attempt, so that another one is preferred.
        endpoint = this.endpoints.pick(endpoint);
        const answer = await this.#attemptWithStoreId(
          endpoint,
          { ...call, headers },
          attemptMs,
          signal,
        );
        const result = readAnswer(() => read(answer, followsUnknown), answer, endpoint, call);
        this.#recordProgress();
        return result;
      } catch (thrown) {
        signal?.throwIfAborted();
        if (!(thrown instanceof KvError)) throw thrown;
        failed.record(thrown, triedAt);
        // The store may fail in this way after it has applied the write.
        if (thrown.code === 'INTERNAL' && call.headers?.['idempotency-key'] !== undefined)
          failed.unknownSince ??= triedAt;
        if (!followsUnknown && failed.unknownSince !== undefined) endsAt += unknownOutcomeMs;
        const isPermanent = !thrown.retryable && thrown.code !== 'COMMIT_UNKNOWN';
        if (isPermanent) this.#recordProgress();
        const serverDelayMs = requestedDelayMs(thrown, hasOtherEndpoints);
        const waitMs = Math.max(withJitter(backoff.nextMs()), serverDelayMs);
        const isOutOfTime = nowMs() + waitMs >= endsAt;
        if (!retry || isOutOfTime || isPermanent || isRefusedAfterFailover(thrown)) {
          throw failed.errorOfCall(thrown);
        }
        await sleep(waitMs, signal);
        call = original.buildRetry?.() ?? call;
        const newer = await newerToken(credentials, endsAt, signal).catch(() => token);
        // Idempotency keys are kept for each user, so another login would apply the write again.
        if (failed.unknownSince === undefined || loginOf(newer) === loginOf(token)) token = newer;
      }
    }
  }

  /** Applies the call's timeout and abort signal to one step, such as reading a part of a streamed answer. */
  withTimeout<Result>(step: Promise<Result>, options: CallOptions): Promise<Result> {
    const { signal } = options;
    return new Promise((resolve, reject) => {
      const ms = this.timeoutOf(options);
      const timeoutError = new KvError('DEADLINE_EXCEEDED', `nothing was received for ${ms} ms`, {
        retryable: true,
      });
      const timer = setTimeout(() => reject(timeoutError), ms);
      const abort = (): void => reject(signal?.reason);
      const cleanUp = (): void => {
        clearTimeout(timer);
        signal?.removeEventListener('abort', abort);
      };
      signal?.addEventListener('abort', abort);
      step.then(resolve, reject).finally(cleanUp);
    });
  }

  #recordProgress(aheadMs = 0): void {
    this.#lastProgressAt = Math.max(this.#lastProgressAt, nowMs() + aheadMs);
  }

  timeoutOf({ timeout }: CallOptions): number {
    return timeout === undefined ? this.#options.timeoutMs : millisecondsOf(timeout);
  }

  #surveyStoreIds(
    store: ExpectedStore,
    endsAt: number,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const leftMs = msUntil(endsAt);
    return this.withTimeout(store.survey(leftMs), {
      timeout: `${leftMs}ms`,
      ...(signal && { signal }),
    });
  }

  /**
   * Makes one attempt with the expected store ids in the header `KV-Store-Id`, and resends it after
   * WRONG_STORE if that can help. The refused request was not executed, so sending it again does
   * not count as a retry.
   */
  async #attemptWithStoreId(
    endpoint: Endpoint,
    call: HttpCall,
    attemptMs: number,
    signal: AbortSignal | undefined,
  ): Promise<Answer> {
    const { expectedStore } = this;
    if (expectedStore === undefined) return this.#sendRequest(endpoint, call, attemptMs, signal);
    const endsAt = nowMs() + attemptMs;
    for (let resends = 0; ; resends++) {
      try {
        const callWithStoreId = {
          ...call,
          headers: { ...call.headers, [STORE_ID_HEADER]: expectedStore.headerValue },
        };
        const answer = await this.#sendRequest(endpoint, callWithStoreId, msUntil(endsAt), signal);
        // The expected store still exists, so earlier refusals can be forgotten.
        expectedStore.recordSuccess();
        return answer;
      } catch (thrown) {
        if (!KvError.is(thrown, 'WRONG_STORE') || resends === WRONG_STORE_RESENDS_MAX) throw thrown;
        // Record which stores the endpoint serves. The result is an error if resending the request
        // would not help.
        const refusal = expectedStore.handleRefusal(endpoint, thrown.details['store_ids']);
        if (refusal !== undefined) throw refusal;
      }
      if (expectedStore.needsSurvey) await this.#surveyStoreIds(expectedStore, endsAt, signal);
    }
  }

  /**
   * Sends one HTTP request, and records the endpoint's health. Throws `KvError` for an error status
   * or a network failure. An endpoint is avoided for a while after a failure, and longest after
   * NOT_PRIMARY.
   */
  async #sendRequest(
    endpoint: Endpoint,
    call: HttpCall,
    attemptMs: number,
    signal: AbortSignal | undefined,
  ): Promise<Answer> {
    const { method, path, headers, body, isWrite, isStreamed = false } = call;
    const separator = path.includes('?') ? '&' : '?';
    // Give the store a slightly shorter timeout, because its error is more informative than a
    // client-side timeout. The store's maximum is 60 s.
    const timeout = `timeout=${Math.max(Math.floor(Math.min(attemptMs * 0.9, 60_000)), 1)}ms`;
    const startedAt = nowMs();
    const timer = new Timer(attemptMs, signal);
    endpoint.inFlight++;
    try {
      const response = await this.#options.fetch(`${endpoint.url}${path}${separator}${timeout}`, {
        method,
        headers: headers ?? {},
        signal: timer.signal,
        ...(body !== undefined && { body: body as Required<FetchRequest>['body'] }),
      });
      const { status } = response;
      const isBodyStreamed = isStreamed && status < 400;
      const answer: Answer = {
        status,
        headers: response.headers,
        text: isBodyStreamed ? '' : await response.text(),
        ...(isBodyStreamed && { body: response.body ?? null }),
      };
      if (answer.status >= 400) throw errorFromAnswer(answer, endpoint, isWrite);
      this.endpoints.recordAnswer(endpoint, nowMs() - startedAt);
      return answer;
    } catch (thrown) {
      if (thrown instanceof KvError) {
        if (thrown.code === 'NOT_PRIMARY') this.endpoints.deprioritize(endpoint);
        else if (thrown.retryable) this.endpoints.recordFailure(endpoint);
        throw thrown;
      }
      this.endpoints.recordFailure(endpoint);
      if (timer.isOver) this.endpoints.recordTimeout(endpoint);
      throw networkError(thrown, endpoint, isWrite, timer.isOver);
    } finally {
      endpoint.inFlight--;
      timer.stop();
    }
  }
}

/** Calls `read`. An answer that cannot be parsed was sent or damaged by another server, such as a proxy. */
function readAnswer<Result>(
  read: () => Result,
  answer: Answer,
  endpoint: Endpoint,
  { isWrite }: HttpCall,
): Result {
  try {
    return read();
  } catch (cause) {
    if (cause instanceof KvError) throw cause;
    const code = isWrite ? 'COMMIT_UNKNOWN' : 'UNAVAILABLE';
    throw new KvError(code, describeForeignAnswer(answer, endpoint), { cause });
  }
}

/** Reads the token for a retry, and leaves time to retry with the former one if that fails. */
async function newerToken(
  credentials: Credentials,
  endsAt: number,
  signal: AbortSignal | undefined,
): Promise<string | undefined> {
  return credentials.readWithin(msUntil(endsAt) / ATTEMPT_TIME_DIVISOR, signal);
}

function msUntil(time: number): number {
  return Math.max(Math.ceil(time - nowMs()), 1);
}

function shareForOneAttempt(leftMs: number): number {
  return Math.min(leftMs, Math.max(leftMs / ATTEMPT_TIME_DIVISOR, ATTEMPT_MS_MIN));
}

/** The expected upload time, rounded down to whole seconds, so 0 for a small body. */
function uploadMs({ body = '' }: HttpCall): number {
  return Math.floor(body.length / BYTES_PER_SECOND) * 1_000;
}

function withIdempotencyKey(call: HttpCall, timeoutMs: number): HttpCall {
  return { ...call, headers: { ...call.headers, 'idempotency-key': idempotencyKey(timeoutMs) } };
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
