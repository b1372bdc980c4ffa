/**
 * Remembers the recent results of password checks for all gateway threads.
 *
 * Each thread caches only its own logins. Without this history, a password would be checked again
 * whenever the client's next connection reaches another thread, and each check would count as a
 * login attempt. So one mistyped password could use up all attempts. And during the lockout that
 * follows too many attempts, a client that is already logged in would be refused by the other
 * threads.
 *
 * Invariant: wrong passwords never evict a correct one, because they are kept in a separate map.
 */
import { hash } from 'node:crypto';
import { isFailure } from '@kvstore/contract';
import { LRUCache } from 'lru-cache';

const ENTRIES_MAX = 10_000;
/** Equal to the time for which each thread caches a refusal. */
const REFUSAL_MS = 1_000;

export class LoginHistory {
  /** The time of each login's last check, keyed by its digest. */
  readonly #accepted = new LRUCache<string, number>({
    maxSize: ENTRIES_MAX,
    sizeCalculation: () => 1,
  });
  readonly #rejected = new LRUCache<string, number>({
    maxSize: ENTRIES_MAX,
    sizeCalculation: () => 1,
  });

  /**
   * Calls `verify` and records its answer, which is `false` for a wrong password. A login that was
   * rejected within the last `REFUSAL_MS` gets `false` without that call. `wasAccepted` tells
   * `verify` whether this login passed its last check.
   *
   * `login` contains everything that the result depends on, plus the sender's address.
   */
  async check<Answer extends boolean | object>(
    login: readonly (string | undefined)[],
    verify: (wasAccepted: boolean) => Promise<Answer>,
  ): Promise<Answer | false> {
    const digest = hash('sha256', JSON.stringify(login), 'base64');
    if (performance.now() - (this.#rejected.get(digest) ?? -Infinity) < REFUSAL_MS) return false;
    const answer = await verify(this.#accepted.has(digest));
    // A `Failure` does not say whether the password is correct, so it is not recorded.
    if (typeof answer === 'object' && isFailure(answer)) return answer;
    this.#accepted.delete(digest);
    this.#rejected.delete(digest);
    const results = answer === false ? this.#rejected : this.#accepted;
    results.set(digest, performance.now());
    return answer;
  }
}
