/**
 * Asks a directory whether a password is right, by a bind as the user (LDAP, RFC 4513).
 *
 * Invariant: only a bind that the server has accepted for this user is a success, and only one that it has refused is
 * a wrong password. Everything else is a `Failure`.
 */
import { type Failure, failure } from '@kvstore/contract';
import { errorCode, StartError } from '@kvstore/lifecycle';
import { isLoopback, isUsername } from '@kvstore/std';
import { GuardedChecks } from './guarded-checks.ts';
import { AddressRefused } from './judged-lookup.ts';
import { type LdapServer, StartTlsRefused, withConnection } from './ldap-connection.ts';
import { BindNames, ldapUsername } from './ldap-names.ts';
import { refusedAddress, targetOf } from './refused-address.ts';

export interface LdapOptions {
  /** `ldaps://HOST` or `ldap://HOST`. */
  readonly url: string;
  /** As `uid={username},ou=people,dc=example,dc=org`, `{username}@example.org` or `EXAMPLE\{username}`. */
  readonly userDn: string;
  /** Authorities of the server, in place of the public ones. In PEM. */
  readonly ca?: string | undefined;
  /** For `ldap://`. Undefined: yes, unless the server is on this machine. */
  readonly startTls?: boolean | undefined;
  /** For the connection, and again for each answer. */
  readonly timeoutMs?: number;
}

const TIMEOUT_MS = 5_000;
const AT_ONCE = 8;
const INVALID_DN_SYNTAX = 34;

/** Result codes (RFC 4511) with which servers refuse a login: the user, its password, or both. */
const REFUSALS: ReadonlySet<unknown> = new Set([
  19, // constraintViolation: too many wrong ones
  32, // noSuchObject
  48, // inappropriateAuthentication: the user has no password
  49, // invalidCredentials
  50, // insufficientAccessRights
  53, // unwillingToPerform: the user is locked
]);

export class LdapLogin {
  readonly #server: LdapServer;
  readonly #names: BindNames;
  readonly #checks = new GuardedChecks({ atOnce: AT_ONCE });

  private constructor(options: LdapOptions) {
    this.#server = serverOf(options);
    this.#names = new BindNames(options.userDn);
  }

  /** Connects to nothing yet. Throws `StartError` if the options cannot be right. */
  static open(options: LdapOptions): LdapLogin {
    return new LdapLogin(options);
  }

  /**
   * A directory takes names for the same that differ in case or spaces, so callers must know their users by the exact
   * name. `wasRight`: the password is asked about again (`GuardedChecks`).
   */
  async check(username: string, password: string, wasRight = false): Promise<boolean | Failure> {
    // Why: a bind without a password is an anonymous one, which succeeds (RFC 4513, section 5.1.2). Some servers end
    // a password at its first NUL.
    if (password === '' || password.includes('\0') || !isUsername(username)) return false;
    const name = this.#names.of(username);
    if (name === undefined) return false;
    const ask = (): Promise<boolean | Failure> => this.#ask(name, password);
    return await this.#checks.check(ldapUsername(username), [password], ask, wasRight);
  }

  async #ask(name: string, password: string): Promise<boolean | Failure> {
    try {
      await withConnection(this.#server, (client) => client.bind(name, password));
      return true;
    } catch (error) {
      return REFUSALS.has(resultCodeOf(error)) ? false : unavailable(error);
    }
  }
}

function serverOf({ url, startTls, ca, timeoutMs = TIMEOUT_MS }: LdapOptions): LdapServer {
  const refused = refusedAddress(url, ['ldaps', 'ldap'], startTls !== false);
  const target = targetOf(url);
  if (refused !== undefined || target === undefined) {
    const remedy = 'Name it as ldaps://HOST, or as ldap://HOST with StartTLS.';
    throw wrong(`the address of the LDAP server ${refused}`, remedy);
  }
  const { scheme, host, port } = target;
  if (scheme === 'ldaps') {
    if (startTls === true) {
      const remedy = 'Remove ldap.start_tls, or begin ldap.url with ldap://.';
      throw wrong('ldap.start_tls is set, and ldaps:// is encrypted from the start', remedy);
    }
    return { host, port: Number(port || 636), security: 'ldaps', ca, timeoutMs };
  }
  const security = (startTls ?? !isLoopback(host)) ? 'start-tls' : 'none';
  return { host, port: Number(port || 389), security, ca, timeoutMs };
}

function resultCodeOf(error: unknown): number | undefined {
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  return typeof code === 'number' ? code : undefined;
}

function unavailable(error: unknown): Failure {
  if (error instanceof AddressRefused) {
    const detail = 'the name of the LDAP server stands for an address that is refused';
    return failure('UNAVAILABLE', detail);
  }
  return failure('UNAVAILABLE', `the LDAP server ${causeOf(error)}`, { retryAfterMs: 1_000 });
}

function causeOf(error: unknown): string {
  if (error instanceof StartTlsRefused) return 'refuses StartTLS, so no password is sent to it';
  const result = resultCodeOf(error);
  if (result === INVALID_DN_SYNTAX) return 'does not accept names of the form of ldap.user_dn';
  if (result !== undefined) return `cannot check passwords now (result code ${result})`;
  const code = errorCode(error) ?? 'ABORT_ERR';
  if (/CERT|^UNABLE_TO_/.test(code)) {
    return `has a certificate that is not trusted (${code}): check ldap.ca_file and ldap.url`;
  }
  return `does not answer (${code === 'ABORT_ERR' ? 'no answer in time' : code})`;
}

function wrong(message: string, remedy: string): StartError {
  return new StartError('CONFIGURATION', message, remedy);
}
