/**
 * Makes one attempt of a call at one endpoint, and records the endpoint's health.
 *
 * With several endpoints, the client also makes sure that they serve the same data. It first asks
 * all endpoints for their store ids (a survey), and then sends the ids that it expects with each
 * request. Each region is a store with its own id, so there may be several. A gateway that does not
 * accept the ids answers WRONG_STORE, and reports its own.
 */
import { KvError } from '../model/errors.ts';
import { nowMs } from '../runtime/clock.ts';
import { errorFromAnswer, hasCode, isFailure, networkError } from './attempt-errors.ts';
import { Deadline, msUntil, withinTime } from './deadline.ts';
import { dropSilentSessions, monitorSessions } from './dispatcher/http2-sessions.ts';
import type { Endpoint, Endpoints } from './endpoints.ts';
import { type ExpectedStore, STORE_ID_HEADER } from './expected-store.ts';
import type { Answer } from './fetch.ts';
import type { HttpCall } from './http-call.ts';
import type { Wire } from './wire.ts';

/**
 * How many times a request is resent after WRONG_STORE. A client that knows no store id yet may
 * need two resends. After the first refusal, it repeats the survey. If the survey misses a region's
 * store id, the client learns that id from the second refusal.
 */
const WRONG_STORE_RESENDS_MAX = 2;
const STORE_TIMEOUT_MS_MAX = 60_000;

export interface Attempt {
  readonly endpoint: Endpoint;
  readonly call: HttpCall;
  /** All headers of the request, including those of `call`. */
  readonly headers: Readonly<Record<string, string>>;
  readonly limitMs: number;
  readonly signal: AbortSignal | undefined;
}

export class Attempts {
  readonly #endpoints: Endpoints;
  readonly #expectedStore: ExpectedStore | undefined;
  readonly #wire: Wire;

  constructor(endpoints: Endpoints, expectedStore: ExpectedStore | undefined, wire: Wire) {
    this.#endpoints = endpoints;
    this.#expectedStore = expectedStore;
    this.#wire = wire;
    for (const { url } of endpoints.all) monitorSessions(url);
  }

  /** Returns a promise only if the store ids have to be asked for first. */
  surveyIfNeeded(endsAt: number, signal: AbortSignal | undefined): Promise<void> | undefined {
    if (this.#expectedStore?.needsSurvey !== true) return undefined;
    const leftMs = msUntil(endsAt);
    return withinTime(this.#expectedStore.survey(leftMs), leftMs, signal);
  }

  /** Throws `KvError` for an error status or a network failure. */
  make(attempt: Attempt): Promise<Answer> {
    const store = this.#expectedStore;
    return store === undefined ? this.#send(attempt) : this.#sendWithStoreId(attempt, store);
  }

  /**
   * Sends the expected store ids in the header `KV-Store-Id`, and resends the request after
   * WRONG_STORE if that can help. The refused request was not executed, so sending it again does
   * not count as a retry.
   */
  async #sendWithStoreId(attempt: Attempt, store: ExpectedStore): Promise<Answer> {
    const endsAt = nowMs() + attempt.limitMs;
    for (let resends = 0; ; resends++) {
      try {
        const headers = { ...attempt.headers, [STORE_ID_HEADER]: store.headerValue };
        const answer = await this.#send({ ...attempt, headers, limitMs: msUntil(endsAt) });
        // The expected store still exists, so earlier refusals can be forgotten.
        store.recordSuccess();
        return answer;
      } catch (thrown) {
        if (!KvError.is(thrown, 'WRONG_STORE') || resends === WRONG_STORE_RESENDS_MAX) throw thrown;
        // Record which stores the endpoint serves. The result is an error if resending the request
        // would not help.
        const refusal = store.handleRefusal(attempt.endpoint, thrown.details['store_ids']);
        if (refusal !== undefined) throw refusal;
      }
      await this.surveyIfNeeded(endsAt, attempt.signal);
    }
  }

  /** An endpoint is avoided for a while after a failure, and longest after NOT_PRIMARY. */
  async #send({ endpoint, call, headers, limitMs, signal }: Attempt): Promise<Answer> {
    // A deadline does not notice an abort that came before it.
    signal?.throwIfAborted();
    const { method, body, isWrite, isStreamed, expectedCode } = call;
    const path = withStoreTimeout(call.path, limitMs);
    const startedAt = nowMs();
    const deadline = new Deadline(limitMs, signal);
    endpoint.inFlight++;
    try {
      const request = { method, baseUrl: endpoint.url, path, headers, body, isStreamed };
      const answer = await this.#wire(request, deadline);
      if (isFailure(answer) && !hasCode(answer, expectedCode))
        throw errorFromAnswer(answer, endpoint, isWrite);
      this.#endpoints.recordAnswer(endpoint, nowMs() - startedAt);
      return answer;
    } catch (thrown) {
      if (thrown instanceof KvError) {
        if (thrown.code === 'NOT_PRIMARY') this.#endpoints.deprioritize(endpoint);
        else if (thrown.retryable) this.#endpoints.recordFailure(endpoint);
        throw thrown;
      }
      this.#endpoints.recordFailure(endpoint);
      if (deadline.isOver) this.#endpoints.recordTimeout(endpoint);
      dropSilentSessions(endpoint.url, deadline.isOver ? 'timeout' : 'abort');
      throw networkError(thrown, endpoint, isWrite, deadline.isOver);
    } finally {
      endpoint.inFlight--;
      deadline.stop();
    }
  }
}

/** The store gets a slightly shorter timeout, because its error is more informative than the client's. */
function withStoreTimeout(path: string, limitMs: number): string {
  const ms = Math.max(Math.floor(Math.min(limitMs * 0.9, STORE_TIMEOUT_MS_MAX)), 1);
  return `${path}${path.includes('?') ? '&' : '?'}timeout=${ms}ms`;
}
