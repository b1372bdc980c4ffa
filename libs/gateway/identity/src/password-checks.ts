/** Checks passwords against the hashes of a store, with limits on concurrency and rate. */
import type { Failure } from '@kvstore/contract';
import type { Clock } from '@kvstore/std';
import { PasswordCheckLimiter } from './guarded-checks.ts';
import { DUMMY_HASH, passwordMatches } from './password-hash.ts';

/** Kept low, because hashing shares the four threads of Node's pool with file reads. */
const CONCURRENCY = 2;

export interface PasswordChecksOptions {
  readonly clock?: Clock;
  /** Overrides `passwordMatches`. */
  readonly fits?: (password: string, hash: string) => Promise<boolean>;
}

/**
 * At most 2 hashes run at once and 64 wait; further checks are `OVERLOADED`. After five wrong
 * passwords of a username within a minute, its checks are `RATE_LIMITED` without hashing. The
 * caller caches correct passwords for a while, so these limits do not lock out clients that are
 * already logged in.
 */
export class PasswordChecks {
  readonly #checks: PasswordCheckLimiter;
  readonly #verify: (password: string, hash: string) => Promise<boolean>;

  constructor({ clock, fits = passwordMatches }: PasswordChecksOptions = {}) {
    this.#checks = new PasswordCheckLimiter({ concurrency: CONCURRENCY, clock });
    this.#verify = fits;
  }

  /** `hash` is undefined for an unknown user. The check then takes as long as for a wrong password. */
  check(username: string, password: string, hash: string | undefined): Promise<boolean | Failure> {
    // Concurrent checks with the same `[password, hash]` share one result.
    return this.#checks.check(username, [password, hash], async () => {
      const fits = await this.#verify(password, hash ?? DUMMY_HASH);
      return fits && hash !== undefined;
    });
  }
}
