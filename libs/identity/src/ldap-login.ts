/**
 * Asks a directory whether a password is right, by a bind as the user (LDAP, RFC 4513).
 *
 * Invariant: only a bind that the server has accepted for this user is a success, and only one that it has refused is
 * a wrong password. Everything else is a `Failure`.
 */
import { connect as connectPlain, isIP, type TcpNetConnectOpts } from 'node:net';
import { connect as connectEncrypted, type ConnectionOptions } from 'node:tls';
import { type Failure, failure } from '@kvstore/contract';
import { errorCode, StartError } from '@kvstore/lifecycle';
import { isUsername } from '@kvstore/std';
import { GuardedChecks } from './guarded-checks.ts';
import { AddressRefused, judgedLookup } from './judged-lookup.ts';
import { isEncrypted, refusedAddress, type Target, targetOf } from './refused-address.ts';

export interface LdapOptions {
  /** `ldaps://HOST`, or `ldap://HOST` for this machine. */
  readonly url: string;
  /** The entry of a user, as `uid={username},ou=people,dc=example,dc=org`. */
  readonly userDn: string;
  /** Authorities of the server, in place of the public ones. In PEM. */
  readonly ca?: string | undefined;
  /** For the connection, and again for the answer. */
  readonly timeoutMs?: number;
  /** `ldap://` may leave this machine, with passwords that the network can read. */
  readonly plain?: boolean;
}

const TIMEOUT_MS = 5_000;
const AT_ONCE = 8;
const PLACE = '{username}';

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
  readonly #options: LdapOptions;
  readonly #target: Target;
  readonly #checks = new GuardedChecks({ atOnce: AT_ONCE });

  private constructor(options: LdapOptions, target: Target) {
    this.#options = options;
    this.#target = target;
  }

  /** Connects to nothing yet. Throws `StartError` if the options cannot be right. */
  static open(options: LdapOptions): LdapLogin {
    const { url, userDn, plain } = options;
    const refused = refusedAddress(url, ['ldaps', 'ldap'], plain);
    const target = targetOf(url);
    if (refused !== undefined || target === undefined) {
      throw wrong(`the address of the LDAP server ${refused}`, 'Name it as ldaps://HOST.');
    }
    // Why "=": ldapts takes some other texts for the names of login methods.
    if (!userDn.includes(PLACE) || !userDn.includes('=')) {
      const remedy = `Write it as uid=${PLACE},ou=people,dc=example,dc=org.`;
      throw wrong(`the DN of LDAP users has no ${PLACE}, or is no DN`, remedy);
    }
    return new LdapLogin(options, target);
  }

  /**
   * A directory takes names for the same that differ in case or spaces, so callers must know their users by the exact
   * name. `wasRight`: the password is asked about again (`GuardedChecks`).
   */
  async check(username: string, password: string, wasRight = false): Promise<boolean | Failure> {
    // Why: a bind without a password is an anonymous one, which succeeds (RFC 4513, section 5.1.2). Some servers end
    // a password at its first NUL.
    if (password === '' || password.includes('\0') || !isUsername(username)) return false;
    const dn = this.#options.userDn.replaceAll(PLACE, () => escapeDn(username));
    const ask = (): Promise<boolean | Failure> => this.#ask(dn, password);
    return await this.#checks.check(ldapUsername(username), [password], ask, wasRight);
  }

  async #ask(dn: string, password: string): Promise<boolean | Failure> {
    // Why so late: loading it would take a tenth of a second of every start.
    const { Client } = await import('ldapts');
    const { url, timeoutMs = TIMEOUT_MS } = this.#options;
    const client = new Client({
      ...{ url, timeout: timeoutMs, connectTimeout: timeoutMs },
      createConnection: () => connectPlain(this.#place()),
      createSecureConnection: () => connectEncrypted(this.#place()),
    });
    try {
      await client.bind(dn, password);
      return true;
    } catch (error) {
      return REFUSALS.has(resultCodeOf(error)) ? false : unavailable(error);
    } finally {
      await client.unbind().catch(() => undefined);
    }
  }

  /** Where the server is, and what is trusted there. */
  #place(): TcpNetConnectOpts & ConnectionOptions {
    const { scheme, host, port } = this.#target;
    const isSecure = isEncrypted(scheme);
    const { ca, plain } = this.#options;
    return {
      host,
      port: Number(port || (isSecure ? 636 : 389)),
      lookup: judgedLookup({ isLocal: !isSecure && plain !== true }),
      ...(isIP(host) === 0 && { servername: host }),
      ...(ca !== undefined && { ca }),
    };
  }
}

/** The one name of all that a directory takes for the same. */
export function ldapUsername(typed: string): string {
  return typed.normalize('NFKC').toLowerCase().trim().replaceAll(/\s+/g, ' ');
}

/** As a value within a DN (RFC 4514). Usernames have no NUL, which has a form of its own. */
export function escapeDn(username: string): string {
  return username.replaceAll(/["+,;<=>\\]|^[ #]| $/g, String.raw`\$&`);
}

function resultCodeOf(error: unknown): number | undefined {
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  return typeof code === 'number' ? code : undefined;
}

function unavailable(error: unknown): Failure {
  const result = resultCodeOf(error);
  if (error instanceof AddressRefused) {
    return failure(
      'UNAVAILABLE',
      'the name of the LDAP server stands for an address that is refused',
    );
  }
  const cause =
    result === undefined
      ? `the LDAP server does not answer (${errorCode(error) ?? 'no answer in time'})`
      : `the LDAP server cannot check passwords now (result code ${result})`;
  return failure('UNAVAILABLE', cause, { retryAfterMs: 1_000 });
}

function wrong(message: string, remedy: string): StartError {
  return new StartError('CONFIGURATION', message, remedy);
}
