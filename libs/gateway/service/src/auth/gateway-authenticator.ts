/**
 * The authenticator of a gateway. A token from `auth_token_file` grants full access. Other callers
 * are users of the access rules, members of external groups that the configuration maps to roles,
 * or guests. If none of these is configured, every request is served, unless the gateway is closed
 * (`Access.closure`).
 *
 * This gateway's copy of the access rules may be outdated, so a store that appears to have no users
 * may have some. Credentials that were sent are therefore never simply dropped: with a token file
 * they are still checked as a login, and in an open store they are kept for a later check.
 */
import { type Failure, isFailure } from '@kvstore/contract';
import type { Access } from '../access/access.ts';
import { ALL_LOGINS, assignsRoles, type Logins } from '../access/logins.ts';
import { ANONYMOUS, type Caller, type Credentials, type Authenticator } from './authenticator.ts';
import { parseCredentials } from './credentials.ts';
import { Identities } from './identities.ts';
import type { LdapSessionStore, Verifiers } from './verifiers.ts';
import type { TokenAuthenticator } from './token-authenticator.ts';

export interface GatewayAuthenticatorParts {
  readonly access: Access;
  readonly verifiers: Verifiers;
  readonly logins?: Logins | undefined;
  /** Undefined if `auth_token_file` is not set. */
  readonly tokens?: TokenAuthenticator | undefined;
}

export class GatewayAuthenticator implements Authenticator {
  readonly logins: Logins;
  readonly ldapSessions: LdapSessionStore | undefined;
  /** Whether the configuration gives roles to groups or guests, who need not be users of the store. */
  readonly #assignsRoles: boolean;
  readonly #guest: Caller | undefined;
  readonly #acceptsJwt: boolean;
  readonly #access: Access;
  readonly #tokens: TokenAuthenticator | undefined;
  readonly #identities: Identities;
  readonly #revocationListeners: (() => void)[] = [];

  constructor({ access, verifiers, logins = ALL_LOGINS, tokens }: GatewayAuthenticatorParts) {
    const notifyRevoked = (): void => {
      for (const listener of this.#revocationListeners) listener();
    };
    this.logins = logins;
    this.ldapSessions = verifiers.ldapSessions;
    this.#assignsRoles = assignsRoles(logins);
    const { guest } = logins;
    this.#guest = guest && { kind: 'caller', principal: guest.username, mapped: guest };
    this.#acceptsJwt = verifiers.jwt !== undefined;
    this.#access = access;
    this.#tokens = tokens;
    this.#identities = new Identities(access, verifiers, logins.groupRoles, notifyRevoked);
    tokens?.onRevoked(notifyRevoked);
  }

  /** Whether requests without credentials may do everything. */
  get isOpen(): boolean {
    return !this.isProtected && !this.#access.rules.hasUsers && this.#access.closure === undefined;
  }

  /** Whether the configuration restricts access, even in a store without users. */
  get isProtected(): boolean {
    return this.hasToken || this.#assignsRoles;
  }

  get hasToken(): boolean {
    return this.#tokens !== undefined;
  }

  /**
   * Runs the asynchronous part of a login, whose result `admit` then returns. Returns undefined if
   * there is nothing to wait for.
   */
  verify(credentials: Credentials): Promise<void> | undefined {
    if (this.#access.closure !== undefined) return this.#verifyWhileClosed(credentials);
    if (credentials === undefined || this.isOpen) return undefined;
    const tokenResult = this.#tokens?.admit(credentials);
    return tokenResult?.kind === 'caller' ? undefined : this.#identities.verify(credentials);
  }

  /**
   * Identifies the caller. The first case that applies decides:
   *   1. Without credentials, the caller is a guest, if guests are configured.
   *   2. A valid token from `auth_token_file` is accepted.
   *   3. If there are users or configured roles, `#identities` decides.
   *   4. If there is a token file, the request is refused.
   *   5. If the gateway is closed, the request is refused.
   *   6. Otherwise the store is open, and the caller is anonymous.
   */
  admit(credentials: Credentials): Caller | Failure {
    if (credentials === undefined && this.#guest !== undefined) return this.#guest;
    const { hasUsers } = this.#access.rules;
    const tokenResult = this.#tokens?.admit(credentials);
    if (tokenResult?.kind === 'caller') return tokenResult;
    if (hasUsers || this.#assignsRoles) return this.#identities.admit(credentials);
    if (tokenResult !== undefined) {
      // Case 4: there is a token file, and `tokenResult` is its refusal.
      if (credentials === undefined) return tokenResult;
      // The credentials may belong to a user that an outage has kept this gateway from loading. So
      // report an outage in preference to the invalid token.
      return this.#outageDuringLogin(credentials) ?? tokenResult;
    }
    const { closure } = this.#access;
    if (closure !== undefined) return closure.failure;
    // Case 6: the store appears to be open.
    if (credentials === undefined) return ANONYMOUS;
    // The caller carries a callback that checks its credentials later, if users turn out to exist.
    const verify = async (): Promise<Caller | Failure> => {
      await this.#identities.verify(credentials);
      return this.#identities.admit(credentials);
    };
    return { ...ANONYMOUS, verify };
  }

  onRevoked(listener: () => void): void {
    this.#revocationListeners.push(listener);
  }

  /** The store may have got users, or lost its mark, since this gateway loaded the rules. */
  async #verifyWhileClosed(credentials: Credentials): Promise<void> {
    await this.#access.refreshFromReplica();
    if (this.#access.closure === undefined) await this.verify(credentials);
  }

  /**
   * Returns the failure that prevented the check of a login, such as a missing leader. The client
   * must then retry, and not conclude that its credentials are wrong.
   */
  #outageDuringLogin(credentials: string): Failure | undefined {
    // A gateway that accepts no JWTs would refuse this one even without an outage.
    if (!this.#acceptsJwt && parseCredentials(credentials)?.kind === 'jwt') return undefined;
    const answer = this.#identities.admit(credentials);
    return isFailure(answer) && answer.code !== 'UNAUTHENTICATED' ? answer : undefined;
  }
}
