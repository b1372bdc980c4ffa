/** How the different kinds of credentials are checked. `@kvstore/identity` has the implementations. */
import type { Failure } from '@kvstore/contract';
import type { VerifiedIdentity } from '@kvstore/identity';
import type { LdapSession } from './credentials.ts';
import type { LdapSessions } from './ldap-sessions.ts';

export interface LdapSessionStore extends Pick<LdapSessions, 'open' | 'isConfirmed'> {
  /** Returns the password that opened the session, or undefined if another gateway issued the session. */
  passwordOf(session: LdapSession): string | undefined | Promise<string | undefined>;
}

/**
 * The password checks resolve to false for a wrong password, and to a `Failure` if the password
 * could not be checked. `sender` is the address of the client that sent the password: see
 * `withSenderAddress`.
 */
export interface Verifiers {
  /**
   * Checks a password against its stored hash. `hash` is undefined for an unknown user. The check
   * must take just as long then, so that its duration does not reveal which users exist.
   */
  password(
    username: string,
    password: string,
    hash: string | undefined,
    sender?: string,
  ): Promise<boolean | Failure>;
  /**
   * Checks a password against the LDAP directory. This member is undefined if no directory is
   * configured. `wasAccepted` is true when a password that was accepted earlier is checked again.
   */
  readonly ldap:
    | ((
        username: string,
        password: string,
        wasAccepted: boolean,
        sender?: string,
      ) => Promise<boolean | Failure>)
    | undefined;
  /**
   * Like `ldap`, but on success returns those of the user's groups that the configuration maps to
   * roles. This member is absent if the configuration maps no LDAP group.
   */
  readonly ldapGroups?: (
    username: string,
    password: string,
    wasAccepted: boolean,
    sender?: string,
  ) => Promise<readonly string[] | false | Failure>;
  /** Undefined if no LDAP directory is configured. */
  readonly ldapSessions?: LdapSessionStore | undefined;
  /** Undefined if no JWT issuer is configured. */
  readonly jwt: ((token: string) => Promise<VerifiedIdentity | Failure>) | undefined;
  /** Calls `listener` whenever the issuer's keys change. Tokens must then be verified again. */
  onIssuerKeysChanged?(listener: () => void): void;
}
