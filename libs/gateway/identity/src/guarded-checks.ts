/**
 * Limits password checks of any kind, because they are expensive and an attacker can request many.
 *
 * Invariants: only a few checks run concurrently, and the queue is bounded. A username gets at most
 * five failed attempts per minute; a check in progress counts as failed until it succeeds.
 */
import { type Failure, failure } from '@kvstore/contract';
import { systemClock } from '@kvstore/lifecycle';
import { type Clock, Semaphore } from '@kvstore/std';

export interface GuardedChecksOptions {
  readonly atOnce: number;
  readonly clock?: Clock | undefined;
}

const WAITING_MAX = 64;
const WRONG_MAX = 5;
const WRONG_WITHIN_MS = 60_000;
const NAMES_MAX = 10_000;
const NAME_LENGTH_MAX = 255;

export class GuardedChecks {
  readonly #running: Semaphore;
  readonly #clock: Clock;
  readonly #inFlight = new Map<string, Promise<unknown>>();
  /**
   * The start times of each username's failed and pending checks. The most recently checked
   * username comes last.
   */
  readonly #wrong = new Map<string, readonly number[]>();

  constructor({ atOnce, clock = systemClock }: GuardedChecksOptions) {
    this.#running = new Semaphore(atOnce);
    this.#clock = clock;
  }

  /**
   * Concurrent checks with equal `credentials` share one result, as when a client opens many
   * connections at once. `wasRight` means that the caller is revalidating credentials that it has
   * cached as correct; failed attempts by others then do not block the check. The result `false`
   * means a wrong password.
   */
  check<Answer>(
    username: string,
    credentials: readonly (string | undefined)[],
    ask: () => Promise<Answer>,
    wasRight = false,
  ): Promise<Answer | Failure> {
    const key = JSON.stringify([username, ...credentials, wasRight]);
    const same = this.#inFlight.get(key);
    if (same !== undefined) return same as Promise<Answer | Failure>;
    const name = username.slice(0, NAME_LENGTH_MAX);
    const answer = this.#check(name, ask, wasRight).finally(() => this.#inFlight.delete(key));
    this.#inFlight.set(key, answer);
    return answer;
  }

  async #check<Answer>(
    name: string,
    ask: () => Promise<Answer>,
    wasRight: boolean,
  ): Promise<Answer | Failure> {
    const nowMs = this.#clock.monotonicMs();
    const wrong = this.#wrongOf(name, nowMs);
    if (wrong.length >= WRONG_MAX && !wasRight) {
      const retryAfterMs = Math.ceil((wrong[0] ?? nowMs) + WRONG_WITHIN_MS - nowMs);
      return failure('RATE_LIMITED', 'too many wrong passwords for this username', {
        retryAfterMs,
      });
    }
    if (this.#running.waiting >= WAITING_MAX) {
      return failure('OVERLOADED', 'too many passwords are waiting to be checked', {
        retryAfterMs: 1_000,
      });
    }
    this.#remember(name, [...wrong, nowMs], nowMs);
    let isWrong = false;
    try {
      const answer = await this.#running.run(ask);
      isWrong = answer === false;
      return answer;
    } finally {
      if (!isWrong) this.#forget(name, nowMs);
    }
  }

  #wrongOf(name: string, nowMs: number): readonly number[] {
    return (this.#wrong.get(name) ?? []).filter((atMs) => nowMs - atMs < WRONG_WITHIN_MS);
  }

  /**
   * Records a username's attempts. Evicts the oldest username if its attempts have expired or the
   * map is full.
   */
  #remember(name: string, wrong: readonly number[], nowMs: number): void {
    this.#wrong.delete(name);
    this.#wrong.set(name, wrong);
    const [oldest = name] = this.#wrong.keys();
    const isOver = this.#wrongOf(oldest, nowMs).length === 0;
    if (isOver || this.#wrong.size > NAMES_MAX) this.#wrong.delete(oldest);
  }

  #forget(name: string, atMs: number): void {
    const wrong = [...(this.#wrong.get(name) ?? [])];
    const at = wrong.indexOf(atMs);
    if (at >= 0) wrong.splice(at, 1);
    if (wrong.length === 0) this.#wrong.delete(name);
    else this.#wrong.set(name, wrong);
  }
}
