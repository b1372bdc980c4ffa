/** The two forms of credentials that a request can carry: a token, or a user name and password. */
import { invalid, isThenable } from '../model/checks.ts';
import { KvError } from '../model/errors.ts';

export interface User {
  readonly username: string;
  readonly password: string;
}

/** Tokens have no spaces, so a value with this prefix is never a token. */
const BASIC = 'Basic ';

/** Encodes a user as Basic credentials, for use in place of a token. */
export function userToken(user: User | null): string {
  const { username, password } = user ?? {};
  // Untyped callers may have passed only the user name.
  if (typeof username !== 'string' || typeof password !== 'string') {
    throw new KvError('INVALID_ARGUMENT', 'user needs the form { username, password }');
  }
  if (username.includes(':')) {
    throw new KvError('INVALID_ARGUMENT', 'a username with a password cannot contain a colon');
  }
  return BASIC + base64(new TextEncoder().encode(`${username}:${password}`));
}

function base64(bytes: Uint8Array): string {
  return btoa(String.fromCharCode(...bytes));
}

/**
 * A function is called for each call, in its caller's async context, so that a token can change
 * while the client runs. If it returns undefined, no credentials are sent.
 */
export type Token = string | (() => string | undefined | Promise<string | undefined>);

export function currentToken(
  token: Token | undefined,
): string | undefined | Promise<string | undefined> {
  const given = typeof token === 'function' ? token() : token;
  return isThenable(given) ? Promise.resolve(given).then(checkedToken) : checkedToken(given);
}

/** Trims the trailing line break of a token read from a file. The error message never shows the token. */
export function checkedToken(token: unknown): string | undefined {
  if (token === undefined || token === null) return undefined;
  if (typeof token === 'string' && /^[\x20-\x7e]*$/.test(token.trim())) return token.trim();
  throw invalid(
    'token must be a string of printable ASCII characters, or a function that returns one',
  );
}

/** Returns the headers with `token` in place of any other authorization. */
export function withAuthorization(
  headers: Readonly<Record<string, string>>,
  token: string | undefined,
): Readonly<Record<string, string>> {
  if (token === undefined) return headers;
  const others = Object.entries(headers ?? {}).filter(
    ([name]) => name.toLowerCase() !== 'authorization',
  );
  return {
    ...Object.fromEntries(others),
    authorization: token.startsWith(BASIC) ? token : `Bearer ${token}`,
  };
}

/** Encodes the credentials as a WebSocket subprotocol, because browsers cannot set headers on a WebSocket. */
export function credentialsSubprotocol(token: string): string {
  const isUser = token.startsWith(BASIC);
  const text = isUser ? token.slice(BASIC.length) : btoa(token);
  const value = text.replaceAll('+', '-').replaceAll('/', '_').replace(/=+$/, '');
  return `kvstore.${isUser ? 'basic' : 'bearer'}.${value}`;
}
