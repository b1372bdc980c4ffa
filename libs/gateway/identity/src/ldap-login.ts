/**
 * Verifies a password against an LDAP directory by binding as the user (RFC 4513). The same
 * connection can then look up the user's groups.
 *
 * Invariant: a login succeeds only if the server accepts the user's bind. A bind that the server
 * refuses with one of `LOGIN_REFUSAL_CODES` means a wrong password. Any other error is a `Failure`.
 */
import { type Failure, failure } from '@kvstore/contract';
import { errorCode, StartError } from '@kvstore/lifecycle';
import { AddressRefused, type ReadTls, refusedAddress, targetOf } from '@kvstore/outbound';
import { foldUsername, isLoopback, isUsername } from '@kvstore/std';
import type { Client } from 'ldapts';
import { PasswordCheckLimiter } from './guarded-checks.ts';
import {
  type LdapServer,
  resultCodeOf,
  StartTlsRefused,
  withConnection,
} from './ldap-connection.ts';
import { groupsAmong } from './ldap-groups.ts';
import { BindNames } from './ldap-names.ts';

export interface LdapOptions {
  /** `ldaps://HOST` or `ldap://HOST`. */
  readonly url: string;
  /**
   * The template for the bind name, such as `uid={username},ou=people,dc=example,dc=org`,
   * `{username}@example.org` or `EXAMPLE\{username}`.
   */
  readonly userDn: string;
  /** The CAs to trust for the server, instead of the public ones. */
  readonly tls?: ReadTls | undefined;
  /** DNs of the groups that `groupsOf` asks about. */
  readonly groups?: readonly string[];
  /**
   * The DN below which `groupsOf` searches for the user's entry. Needed only if `userDn` is not a
   * DN but a logon name, such as `{username}@example.org`.
   */
  readonly userBase?: string | undefined;
  /** Whether to use StartTLS with `ldap://`. The default is true, unless the server is on this machine. */
  readonly startTls?: boolean | undefined;
  /** The timeout for connecting, and separately for each response. */
  readonly timeoutMs?: number;
}

interface Login {
  readonly username: string;
  readonly password: string;
  /** True for the recheck of a password that was correct before. */
  readonly isRevalidation: boolean;
}

const TIMEOUT_MS = 5_000;
const CONCURRENCY = 8;
const INVALID_DN_SYNTAX = 34;

/** Result codes (RFC 4511) with which servers refuse a login: the user, its password, or both. */
const LOGIN_REFUSAL_CODES: ReadonlySet<unknown> = new Set([
  19, // constraintViolation: too many wrong passwords
  32, // noSuchObject
  48, // inappropriateAuthentication: the user has no password
  49, // invalidCredentials
  50, // insufficientAccessRights
  53, // unwillingToPerform: the user is locked
]);

export class LdapLogin {
  readonly #options: LdapOptions;
  readonly #server: LdapServer;
  readonly #bindNames: BindNames;
  /** Limits concurrent binds and failed attempts, and lets identical concurrent logins share one bind. */
  readonly #checks = new PasswordCheckLimiter({ concurrency: CONCURRENCY });

  private constructor(options: LdapOptions) {
    this.#server = serverOf(options);
    this.#bindNames = new BindNames(options.userDn);
    this.#options = options;
    checkGroupOptions(options, this.#bindNames);
  }

  /** Opens no connection yet. Throws `StartError` if the options are invalid. */
  static open(options: LdapOptions): LdapLogin {
    return new LdapLogin(options);
  }

  /**
   * Returns whether the password is correct. A directory ignores case and spaces in names, so
   * success does not prove that `username` is spelled as in the directory. Callers must match their
   * own users by the exact name. `isRevalidation` marks the recheck of a password that was correct
   * before, which bypasses the limit on failed attempts.
   */
  check(username: string, password: string, isRevalidation = false): Promise<boolean | Failure> {
    return this.#withBind({ username, password, isRevalidation }, 'check', async () => true);
  }

  /** Like `check`, but for a correct password it returns the configured `groups` that the user belongs to. */
  groupsOf(
    username: string,
    password: string,
    isRevalidation = false,
  ): Promise<readonly string[] | false | Failure> {
    const { groups = [], userBase } = this.#options;
    return this.#withBind({ username, password, isRevalidation }, 'groups', (client, bindName) => {
      // Without `userBase`, the bind name is the DN of the user's entry, so only that entry is
      // searched (`base`). Otherwise the whole subtree is searched (`sub`).
      const where = {
        base: userBase ?? bindName,
        scope: userBase === undefined ? 'base' : 'sub',
      } as const;
      return groupsAmong(client, { ...where, ...this.#bindNames.attributeOf(username) }, groups);
    });
  }

  /**
   * Binds as the user, then runs `afterBind`. Identical concurrent logins with the same `purpose` share
   * one result.
   */
  async #withBind<Answer>(
    { username, password, isRevalidation }: Login,
    purpose: string,
    afterBind: (client: Client, bindName: string) => Promise<Answer>,
  ): Promise<Answer | false | Failure> {
    // A bind with an empty password is anonymous, and succeeds (RFC 4513, section 5.1.2). NUL is
    // refused too, because some servers truncate a password there.
    if (password === '' || password.includes('\0') || !isUsername(username)) return false;
    const bindName = this.#bindNames.bindNameFor(username);
    if (bindName === undefined) return false;
    const bindAndUse = (): Promise<Answer | false | Failure> =>
      withConnection(this.#server, async (client) => {
        await client.bind(bindName, password);
        return afterBind(client, bindName);
      }).catch((error: unknown) =>
        LOGIN_REFUSAL_CODES.has(resultCodeOf(error)) ? false : unavailable(error),
      );
    return await this.#checks.check(
      foldUsername(username),
      [password, purpose],
      bindAndUse,
      isRevalidation,
    );
  }
}

function checkGroupOptions({ groups = [], userBase }: LdapOptions, { isDn }: BindNames): void {
  const nonDnGroup = groups.find((group) => !group.includes('='));
  if (nonDnGroup !== undefined) {
    const remedy = `Write it as cn=${nonDnGroup},ou=groups,dc=example,dc=org.`;
    throw configError(`the group ${nonDnGroup} in ldap.group_roles is not a DN`, remedy);
  }
  const needsBase = groups.length > 0 && !isDn;
  if (needsBase && userBase === undefined) {
    const remedy = 'Set it to the entry that all users are below, such as dc=example,dc=org.';
    throw configError(
      'ldap.group_roles needs ldap.user_base where ldap.user_dn is a logon name',
      remedy,
    );
  }
  if (!needsBase && userBase !== undefined) {
    throw configError(
      'ldap.user_base is used only with ldap.group_roles and logon names',
      'Remove it.',
    );
  }
}

function serverOf({ url, startTls, tls, timeoutMs = TIMEOUT_MS }: LdapOptions): LdapServer {
  // `ldap://` may lead to another machine only if StartTLS then encrypts the connection.
  const allowsRemoteLdap = startTls !== false;
  const addressProblem = refusedAddress(url, ['ldaps', 'ldap'], allowsRemoteLdap);
  // Whenever `target` is undefined, `addressProblem` says why.
  const target = targetOf(url);
  if (addressProblem !== undefined || target === undefined) {
    const remedy = 'Specify it as ldaps://HOST, or as ldap://HOST with StartTLS.';
    throw configError(`the address of the LDAP server ${addressProblem}`, remedy);
  }
  const { scheme, host, port } = target;
  if (scheme === 'ldaps') {
    if (startTls === true) {
      const remedy = 'Remove ldap.start_tls, or begin ldap.url with ldap://.';
      throw configError('ldap.start_tls is set, but ldaps:// is encrypted from the start', remedy);
    }
    return { host, port: Number(port || 636), security: 'ldaps', tls, timeoutMs };
  }
  const usesStartTls = startTls ?? !isLoopback(host);
  const security = usesStartTls ? 'start-tls' : 'none';
  return { host, port: Number(port || 389), security, tls, timeoutMs };
}

function unavailable(error: unknown): Failure {
  if (error instanceof AddressRefused) {
    const detail = 'the name of the LDAP server resolves to an address that is refused';
    return failure('UNAVAILABLE', detail);
  }
  return failure('UNAVAILABLE', `the LDAP server ${causeOf(error)}`, { retryAfterMs: 1_000 });
}

function causeOf(error: unknown): string {
  if (error instanceof StartTlsRefused) return 'refuses StartTLS, so no password is sent to it';
  const resultCode = resultCodeOf(error);
  if (resultCode === INVALID_DN_SYNTAX) return 'does not accept names of the form of ldap.user_dn';
  if (resultCode !== undefined) return `cannot check passwords now (result code ${resultCode})`;
  const code = errorCode(error) ?? 'ABORT_ERR';
  if (/CERT|^UNABLE_TO_/.test(code)) {
    return `has a certificate that is not trusted (${code}): check ldap.ca_file and ldap.url`;
  }
  return `does not answer (${code === 'ABORT_ERR' ? 'no answer in time' : code})`;
}

function configError(message: string, remedy: string): StartError {
  return new StartError('CONFIGURATION', message, remedy);
}
