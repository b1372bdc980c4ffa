/**
 * Authentication: turns the credentials of a request into its caller, or into a refusal. Every
 * protocol uses an `Authenticator`, and no operation runs without a caller from it.
 *
 * A request normally passes `Authenticator.verify`, which may be slow, and then `admit`. While the
 * store has no users, credentials may be admitted unverified. Such a caller has a `verify` of its
 * own, for use once users exist.
 *
 * What a caller may do is not decided here, but by the access rules (`GuardedClient`).
 */
import type { Failure } from '@kvstore/contract';
import type { Claims } from '@kvstore/identity';
import { ANONYMOUS_PRINCIPAL } from '@kvstore/state-machine';
import type { MappedUser } from '../access/rights/group-roles.ts';
import type { Logins } from '../access/logins.ts';
import type { LdapSessionStore } from './verifiers.ts';

/**
 * Either the `Authorization` value of a request, in any protocol, or a string that stands for the
 * connection's client certificate (`certificateOf`).
 */
export type Credentials = string | undefined;

/** All requests with the same verified credentials share one `Caller` object. */
export interface Caller {
  readonly kind: 'caller';
  /** Recorded in every command, and so in the log of the store. */
  readonly principal: string;
  /** Whether the caller is the store's owner, who may do everything, regardless of the access rules. */
  readonly isOwner?: boolean;
  /** Whether the caller has authenticated as the user `principal`. */
  readonly isKnown?: boolean;
  /**
   * The name, roles and limits of a caller that is not a user of the store. Such a caller gets
   * either the roles that its groups map to, or the roles of a guest. Undefined for other callers.
   */
  readonly mapped?: MappedUser | undefined;
  /**
   * The claims that permissions may refer to. Undefined for guests and for callers that use the
   * store's token.
   */
  readonly claims?: Claims | undefined;
  /**
   * An id of the caller's password, if the store holds that password. The id changes with the
   * password, and does not reveal it.
   */
  readonly passwordId?: string | undefined;
  /** The reason why the caller's credentials are no longer valid. */
  readonly revoked?: Failure | undefined;
  /**
   * Verifies the caller's credentials. Present only if they were not verified at first, because the
   * store had no users at the time.
   */
  readonly verify?: () => Promise<Caller | Failure>;
  /**
   * Keeps the caller in the cache of logins until the returned function is called. The returned
   * function must be called only once.
   */
  readonly pin?: () => () => void;
}

export interface Authenticator {
  /** Whether requests without credentials may do everything. */
  readonly isOpen: boolean;
  /**
   * Whether the configuration requires credentials, even in a store without users. This is not the
   * opposite of `isOpen`: both are false if only the store's users make credentials necessary.
   */
  readonly isProtected: boolean;
  /**
   * Whether the token in `auth_token_file` is accepted. With that token, access can be regained
   * when no administrator can log in.
   */
  readonly hasToken?: boolean;
  /** The configured login methods. If undefined, all are assumed to work. */
  readonly logins?: Logins | undefined;
  /** Undefined if no LDAP directory is configured. */
  readonly ldapSessions?: LdapSessionStore | undefined;
  /**
   * Does the slow part of authentication, and must be awaited before `admit` is called. Returns
   * undefined if there is nothing to wait for.
   */
  verify(credentials: Credentials): Promise<void> | undefined;
  /** Returns the caller or the refusal at once, using the result of `verify`. */
  admit(credentials: Credentials): Caller | Failure;
  /** Calls `listener` whenever callers have been revoked. */
  onRevoked(listener: () => void): void;
}

export const ANONYMOUS: Caller = { kind: 'caller', principal: ANONYMOUS_PRINCIPAL };

/** Admits every request, whatever its credentials. */
export const NO_AUTHENTICATION: Authenticator = {
  isOpen: true,
  isProtected: false,
  verify: () => undefined,
  admit: () => ANONYMOUS,
  onRevoked: () => undefined,
};
