/** How the different kinds of credentials are checked. `@kvstore/identity` has the implementations. */
import type { Failure } from '@kvstore/contract';
import type { Proven } from '@kvstore/identity';
import type { LdapSessions } from './ldap-sessions.ts';

export interface Verifiers {
  /** `hash` undefined: there is no such user, which must take as long. */
  password(
    username: string,
    password: string,
    hash: string | undefined,
  ): Promise<boolean | Failure>;
  /** `wasRight`: it is asked about again. Undefined: the configuration names no directory. */
  readonly ldap:
    | ((username: string, password: string, wasRight: boolean) => Promise<boolean | Failure>)
    | undefined;
  /** Like `ldap`. With the right password: the mapped groups of the user. Undefined: none is mapped. */
  readonly ldapGroups?: (
    username: string,
    password: string,
    wasRight: boolean,
  ) => Promise<readonly string[] | false | Failure>;
  /** Undefined if the configuration names no directory. */
  readonly ldapSessions?: LdapSessions | undefined;
  /** Undefined: the configuration names no issuer. */
  readonly jwt: ((token: string) => Promise<Proven | Failure>) | undefined;
  /** Calls `listener` whenever the issuer has other keys, by which tokens have to be checked again. */
  onOtherKeys?(listener: () => void): void;
}
