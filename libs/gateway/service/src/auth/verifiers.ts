/** How the different kinds of credentials are checked. `@kvstore/identity` has the implementations. */
import type { Failure } from '@kvstore/contract';
import type { VerifiedIdentity } from '@kvstore/identity';
import type { LdapSession } from './credentials.ts';
import type { LdapSessions } from './ldap-sessions.ts';

export interface LdapSessionStore extends Pick<LdapSessions, 'open' | 'isConfirmed'> {
  /** Returns the password that opened the session, or undefined if another gateway issued the session. */
  passwordOf(session: LdapSession): string | undefined | Promise<string | undefined>;
}

/** `sender` is the address that a password came from: see `withSenderAddress`. */
export interface Verifiers {
  /** `hash` is undefined for an unknown user. That check must take as long as any other. */
  password(
    username: string,
    password: string,
    hash: string | undefined,
    sender?: string,
  ): Promise<boolean | Failure>;
  /**
   * Undefined if no directory is configured. `wasAccepted` is set when a password that was accepted
   * earlier is checked again.
   */
  readonly ldap:
    | ((
        username: string,
        password: string,
        wasAccepted: boolean,
        sender?: string,
      ) => Promise<boolean | Failure>)
    | undefined;
  /** Like `ldap`, but returns the user's mapped groups. Undefined if no group is mapped. */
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
