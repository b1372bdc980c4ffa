/**
 * Answers queries for the revision at a log time, and only with a final answer.
 *
 * Log time stands still between entries. For a time at or after the last applied entry, a write that
 * is still on its way may have an earlier timestamp, and so may one of a later leader. Timestamps
 * never decrease, so the answer is final once any entry has a later one. If none has, this class
 * proposes a keep-alive, which changes no key, and asks again.
 *
 * Invariants
 *   1. An answer's log time is above the query's time. So all answers for one time name one revision.
 *   2. At most one keep-alive is proposed in `ADVANCE_INTERVAL_MS`, however many queries wait.
 */
import { type Failure, failure, isFailure } from '@kvstore/contract';
import type { Outcome, TimeQuery } from '@kvstore/state-machine';
import type { Clock, Timers } from '@kvstore/std';
import type { QueryAnswer, QueryOptions } from './kv-cluster.ts';
import { RETRY_AFTER_MS } from './read-results.ts';

export interface TimeQueriesOptions {
  readonly ask: (
    query: TimeQuery,
    options: QueryOptions,
    timeoutMs: number,
  ) => Promise<QueryAnswer<TimeQuery>>;
  readonly keepAlive: (timeoutMs: number) => Promise<Outcome | Failure>;
  /** This process's estimate of the leader's clock. */
  readonly logTimeMs: () => number;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** A time that is ahead by at most this much is awaited, because a caller's clock is never exact. */
const AHEAD_MS_MAX = 1_000;
const ADVANCE_INTERVAL_MS = 100;
const ADVANCE_TIMEOUT_MS = 1_000;

export class TimeQueries {
  readonly #options: TimeQueriesOptions;
  /** The keep-alive that is waiting for its turn, or for its outcome. */
  #advancing: Promise<Outcome | Failure> | undefined;
  #nextAdvanceMs = Number.NEGATIVE_INFINITY;

  constructor(options: TimeQueriesOptions) {
    this.#options = options;
  }

  async answer(
    query: TimeQuery,
    options: QueryOptions,
    timeoutMs: number,
  ): Promise<QueryAnswer<TimeQuery>> {
    const { ask, clock, logTimeMs } = this.#options;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    let leftMs = timeoutMs;
    let cause = '';
    do {
      const answer = await ask(query, options, leftMs);
      if (isFailure(answer) || answer.result.logTime > query.time) return answer;
      const nowMs = Math.max(answer.result.logTime, logTimeMs());
      const aheadMs = query.time - nowMs;
      if (aheadMs > AHEAD_MS_MAX) return inFuture(query.time, nowMs);
      if (clock.monotonicMs() + aheadMs >= deadlineMs) break;
      if (aheadMs >= 0) await this.#pause(aheadMs + 1);
      const outcome = await this.#advanceBefore(deadlineMs);
      if (isFailure(outcome)) cause = ` The last attempt failed with ${outcome.code}.`;
      leftMs = Math.floor(deadlineMs - clock.monotonicMs());
    } while (leftMs > 0);
    const detail = `The revision at ${textOf(query.time)} is not final, because no entry with a later time was committed before the timeout.${cause} Try again, or read at an earlier time.`;
    return failure('UNAVAILABLE', detail, { retryAfterMs: RETRY_AFTER_MS });
  }

  /** The keep-alive is shared, so its timeout is not that of the query. */
  async #advanceBefore(deadlineMs: number): Promise<Outcome | Failure | undefined> {
    const { clock, timers } = this.#options;
    this.#advancing ??= this.#advance().finally(() => (this.#advancing = undefined));
    const timeout = Promise.withResolvers<undefined>();
    const leftMs = Math.max(deadlineMs - clock.monotonicMs(), 0);
    const timer = timers.after(leftMs, () => timeout.resolve(undefined));
    return Promise.race([this.#advancing, timeout.promise]).finally(() => timer.cancel());
  }

  async #advance(): Promise<Outcome | Failure> {
    const { clock, keepAlive } = this.#options;
    const waitMs = this.#nextAdvanceMs - clock.monotonicMs();
    if (waitMs > 0) await this.#pause(waitMs);
    this.#nextAdvanceMs = clock.monotonicMs() + ADVANCE_INTERVAL_MS;
    return keepAlive(ADVANCE_TIMEOUT_MS);
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.#options.timers.after(ms, resolve));
  }
}

function inFuture(time: number, nowMs: number): Failure {
  const detail = `The time ${textOf(time)} is in the future: the store's clock shows ${textOf(nowMs)}. Leave out time to read the present.`;
  return failure('INVALID_ARGUMENT', detail);
}

function textOf(time: number): string {
  return new Date(time).toISOString();
}
