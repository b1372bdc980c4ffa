/**
 * Moves open watches to a new login outside of pages, where each watch has credentials of its own.
 *
 * Two logins from one token function mean that the login has changed, or that the function tells
 * callers apart. Calling it for both watches at once shows which. A watch with a login of its own
 * is compared only once, so a server does not call the function for every pair of people.
 */
import type { Credentials } from '../../http/credentials.ts';
import { loginOf } from '../../http/login.ts';
import { rethrow } from '../../runtime/rethrow.ts';

export interface LoginFollower {
  readonly credentials: Credentials;
  /** Reconnects, unless the socket has this login. Undefined means that it could not be read. */
  followLogin(login: string | undefined): void;
}

interface LoginGroup {
  readonly login: string;
  readonly followers: Set<LoginFollower>;
}

export class LoginChanges {
  readonly #timeoutMs: number;
  /** The latest login of each token function. */
  readonly #latest = new WeakMap<object, LoginGroup>();

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /** Registers a follower that has joined a socket with `token`. */
  add(follower: LoginFollower, token: string | undefined): void {
    const { source } = follower.credentials;
    if (typeof source !== 'function') return;
    const login = loginOf(token);
    const latest = this.#latest.get(source);
    if (latest?.login === login) return void latest.followers.add(follower);
    this.#latest.set(source, { login, followers: new Set([follower]) });
    for (const other of latest?.followers ?? []) this.#compare([follower, other]).catch(rethrow);
  }

  remove(follower: LoginFollower): void {
    const { source } = follower.credentials;
    if (typeof source === 'function') this.#latest.get(source)?.followers.delete(follower);
  }

  async #compare(pair: readonly LoginFollower[]): Promise<void> {
    const logins = await Promise.all(pair.map((follower) => this.#readLogin(follower)));
    for (const [i, follower] of pair.entries()) {
      if (logins[0] === logins[1] || logins.includes(undefined)) follower.followLogin(logins[i]);
    }
  }

  async #readLogin({ credentials }: LoginFollower): Promise<string | undefined> {
    try {
      return loginOf(await credentials.readWithin(this.#timeoutMs));
    } catch {
      return undefined;
    }
  }
}
