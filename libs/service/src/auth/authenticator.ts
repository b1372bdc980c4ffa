/**
 * Who asks: the credentials of a request in, its caller or a refusal out. Every protocol asks a
 * `Authenticator`, and no operation runs without the caller that it gives.
 *
 * What a caller may do is not decided here, but by the access rules (`GuardedClient`).
 */
import type { Failure } from '@kvstore/contract';
import type { MappedUser } from '../access/group-roles.ts';
import type { Logins } from '../access/logins.ts';
import type { LdapSessions } from './ldap-sessions.ts';

/**
 * What a request shows: its `Authorization`, in whatever way its protocol carries one, or what stands
 * for the certificate of its connection (`client-certificate.ts`).
 */
export type Credentials = string | undefined;

/** All requests with the same credentials have the same object, unless `verify` is set. */
export interface Caller {
  readonly kind: 'caller';
  /** Stands in every command, and so in the log of the store. */
  readonly principal: string;
  /** It may do everything, whatever the access rules say. */
  readonly isOwner?: boolean;
  /** It has shown that it is the user `principal`. */
  readonly isKnown?: boolean;
  /** It is no user of the store, and has its roles from its groups. */
  readonly mapped?: MappedUser | undefined;
  /** Set if the store holds its password. It changes with that password, and does not reveal it. */
  readonly passwordId?: string | undefined;
  /** Why its credentials are not valid any more. */
  readonly revoked?: Failure | undefined;
  /** Its credentials were not looked at, because the store had no users. */
  readonly verify?: () => Promise<Caller | Failure>;
}

export interface Authenticator {
  /** Whether requests without credentials are served. */
  readonly isOpen: boolean;
  /** Its configuration makes it ask for credentials, even in a store without users. */
  readonly isProtected: boolean;
  /** It accepts the token of `auth_token_file`, so a lockout is recoverable. */
  readonly hasToken?: boolean;
  /** Undefined: no way to log in is known to be missing. */
  readonly logins?: Logins | undefined;
  /** Undefined if the configuration names no directory. */
  readonly ldapSessions?: LdapSessions | undefined;
  /**
   * Finds out whose credentials these are, if that takes time. `admit` knows it afterwards. Undefined:
   * it knows it now.
   */
  verify(credentials: Credentials): Promise<void> | undefined;
  admit(credentials: Credentials): Caller | Failure;
  /** Calls `listener` whenever callers have been revoked. */
  onRevoked(listener: () => void): void;
}

export const ANONYMOUS: Caller = { kind: 'caller', principal: 'anonymous' };

/** Admits every request, whatever it shows. */
export const NO_AUTHENTICATION: Authenticator = {
  isOpen: true,
  isProtected: false,
  verify: () => undefined,
  admit: () => ANONYMOUS,
  onRevoked: () => undefined,
};
