/**
 * Builds and parses credentials, which are passed around as one string. That string is either an
 * `Authorization` header (`Basic` or `Bearer`), or an internal form for an identity that this
 * process has already verified, such as a client certificate. A `Basic` header may have the
 * client's address appended.
 */
import { isUtf8 } from 'node:buffer';
import { randomUUID } from 'node:crypto';

/**
 * The prefix of the internal form for a client certificate. Only this process knows the prefix, so
 * a client cannot forge that form in a header.
 */
const CERTIFICATE_PREFIX = `certificate ${randomUUID()} `;
/** Another secret prefix, for a login that this process has read from a token of its cluster. */
const LOGIN_PREFIX = `login ${randomUUID()} `;
const LDAP_SESSION_PREFIX = `ldap-session ${randomUUID()} `;
const SCHEME = /^(basic|bearer) +/i;
const BASIC = /^basic /i;
/** Separates a `Basic` header from the address of the client that sent it. */
const ADDRESS_SEPARATOR = '\0';

/** The session that a token holds in place of an LDAP password: see `ldap-sessions.ts`. */
export interface LdapSession {
  readonly id: string;
  readonly username: string;
  /** The user's mapped groups at login time. Undefined for a user defined in the store. */
  readonly groups: readonly string[] | undefined;
}

export interface PasswordLogin {
  readonly username: string;
  readonly password: string;
  /** The client address that `withSenderAddress` appended. */
  readonly sender?: string | undefined;
}

export type ParsedCredentials =
  | { readonly kind: 'certificate'; readonly username: string }
  | ({ readonly kind: 'password' } & PasswordLogin)
  | { readonly kind: 'login'; readonly username: string; readonly passwordId: string }
  | ({ readonly kind: 'ldap-session' } & LdapSession)
  | { readonly kind: 'jwt'; readonly token: string };

/** The credentials of a connection whose certificate names `username`. */
export function certificateOf(username: string): string {
  return CERTIFICATE_PREFIX + username;
}

/**
 * The credentials of a user who has logged in earlier. `passwordId` identifies the password used
 * then, so the credentials become invalid when the password changes.
 */
export function earlierLoginCredentials(username: string, passwordId: string): string {
  return `${LOGIN_PREFIX}${passwordId} ${username}`;
}

/** The credentials of a user who has logged in earlier through LDAP. */
export function ldapSessionCredentials(session: LdapSession): string {
  return LDAP_SESSION_PREFIX + JSON.stringify(session);
}

/**
 * Appends the client's address to Basic credentials, so that a cached login is valid for that
 * address only.
 *
 * A cached login is accepted even from a client that has exceeded the limit on wrong passwords. If
 * logins were cached without the address, such a client could keep guessing: a correct guess would
 * match the real user's cached login, and succeed.
 */
export function withSenderAddress(address: string | undefined, authorization: string): string {
  return BASIC.test(authorization)
    ? `${authorization}${ADDRESS_SEPARATOR}${address}`
    : authorization;
}

/** Returns undefined if the credentials are malformed or have an unknown scheme. */
export function parseCredentials(credentials: string): ParsedCredentials | undefined {
  if (credentials.startsWith(CERTIFICATE_PREFIX)) {
    return { kind: 'certificate', username: credentials.slice(CERTIFICATE_PREFIX.length) };
  }
  if (credentials.startsWith(LOGIN_PREFIX)) {
    const [passwordId = '', ...name] = credentials.slice(LOGIN_PREFIX.length).split(' ');
    return { kind: 'login', username: name.join(' '), passwordId };
  }
  if (credentials.startsWith(LDAP_SESSION_PREFIX)) {
    const session = JSON.parse(credentials.slice(LDAP_SESSION_PREFIX.length)) as LdapSession;
    return { kind: 'ldap-session', ...session };
  }
  const [schemePrefix, scheme] = SCHEME.exec(credentials) ?? [];
  if (schemePrefix === undefined || scheme === undefined) return undefined;
  const value = credentials.slice(schemePrefix.length);
  if (scheme.toLowerCase() === 'bearer') return { kind: 'jwt', token: value };
  // Basic credentials are `username:password` in base64, followed by the client's address if
  // `withSenderAddress` has appended it.
  const separatorAt = value.lastIndexOf(ADDRESS_SEPARATOR);
  const bytes = Buffer.from(separatorAt === -1 ? value : value.slice(0, separatorAt), 'base64');
  const text = bytes.toString('utf8');
  const colon = text.indexOf(':');
  if (colon < 1 || !isUtf8(bytes)) return undefined;
  const sender = separatorAt === -1 ? undefined : value.slice(separatorAt + 1);
  return {
    kind: 'password',
    username: text.slice(0, colon),
    password: text.slice(colon + 1),
    sender,
  };
}
