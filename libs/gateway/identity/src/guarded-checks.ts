/**
 * Limits password checks of any kind, because they are expensive and an attacker can request many.
 *
 * Invariants: only a few checks run concurrently, and the queue is bounded. A username gets at most
 * five failed attempts per minute; a check in progress counts as failed until it succeeds. Only
 * rechecks of credentials that were correct before are exempt from that limit.
 */
import { type Failure, failure } from '@kvstore/contract';
import { systemClock } from '@kvstore/lifecycle';
import { type Clock, Semaphore } from '@kvstore/std';
import { LRUCache } from 'lru-cache';

export interface PasswordCheckLimiterOptions {
  /** The maximum number of concurrent checks. */
  readonly concurrency: number;
  readonly clock?: Clock | undefined;
}

const WAITING_MAX = 64;
const FAILED_ATTEMPTS_MAX = 5;
const ATTEMPT_WINDOW_MS = 60_000;
const NAMES_MAX = 10_000;
const NAME_LENGTH_MAX = 255;

export class PasswordCheckLimiter {
  readonly #running: Semaphore;
  readonly #clock: Clock;
  readonly #inFlight = new Map<string, Promise<unknown>>();
  /** The start times of each username's failed and pending checks. */
  readonly #attempts = new LRUCache<string, readonly number[]>({
    maxSize: NAMES_MAX,
    sizeCalculation: () => 1,
  });

  constructor({ concurrency, clock = systemClock }: PasswordCheckLimiterOptions) {
    this.#running = new Semaphore(concurrency);
    this.#clock = clock;
  }

  /**
   * Runs `verify` within the limits. Its result `false` means a wrong password. Concurrent checks
   * with equal `credentials` share one result, as when a client opens many connections at once.
   *
   * `isRevalidation` marks a recheck of credentials that the caller has cached as correct. It
   * bypasses the limit on failed attempts, so that an attacker cannot lock out a logged-in user.
   */
  check<Answer>(
    username: string,
    credentials: readonly (string | undefined)[],
    verify: () => Promise<Answer>,
    isRevalidation = false,
  ): Promise<Answer | Failure> {
    const key = JSON.stringify([username, ...credentials, isRevalidation]);
    const pending = this.#inFlight.get(key);
    if (pending !== undefined) return pending as Promise<Answer | Failure>;
    const name = username.slice(0, NAME_LENGTH_MAX);
    const answer = this.#checkWithinLimits(name, verify, isRevalidation).finally(() =>
      this.#inFlight.delete(key),
    );
    this.#inFlight.set(key, answer);
    return answer;
  }

  async #checkWithinLimits<Answer>(
    name: string,
    verify: () => Promise<Answer>,
    isRevalidation: boolean,
  ): Promise<Answer | Failure> {
    const nowMs = this.#clock.monotonicMs();
    const attempts = this.#recentAttempts(name, nowMs);
    if (attempts.length >= FAILED_ATTEMPTS_MAX && !isRevalidation) {
      const retryAfterMs = Math.ceil((attempts[0] ?? nowMs) + ATTEMPT_WINDOW_MS - nowMs);
      return failure('RATE_LIMITED', 'too many wrong passwords for this username', {
        retryAfterMs,
      });
    }
    if (this.#running.waiting >= WAITING_MAX) {
      return failure('OVERLOADED', 'too many passwords are waiting to be checked', {
        retryAfterMs: 1_000,
      });
    }
    this.#attempts.set(name, [...attempts, nowMs]);
    let isWrong = false;
    try {
      const answer = await this.#running.run(verify);
      isWrong = answer === false;
      return answer;
    } finally {
      if (!isWrong) this.#removeAttempt(name, nowMs);
    }
  }

  #recentAttempts(name: string, nowMs: number): readonly number[] {
    return (this.#attempts.get(name) ?? []).filter((atMs) => nowMs - atMs < ATTEMPT_WINDOW_MS);
  }

  #removeAttempt(name: string, atMs: number): void {
    const attempts = [...(this.#attempts.get(name) ?? [])];
    const index = attempts.indexOf(atMs);
    if (index >= 0) attempts.splice(index, 1);
    if (attempts.length === 0) this.#attempts.delete(name);
    else this.#attempts.set(name, attempts);
  }
}
