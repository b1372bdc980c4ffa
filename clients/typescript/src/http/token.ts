/**
 * What shows to a store who asks, in the two ways in which a request carries it: a token, or a user
 * with its password.
 */
import { invalid, isThenable } from '../checks.ts';
import { KvError } from '../errors.ts';

export interface User {
  readonly username: string;
  readonly password: string;
}

/** Tokens have no spaces, so what begins with it is none. */
const BASIC = 'Basic ';

/** A user, in the place of a token. */
export function userToken(user: User | null): string {
  const { username, password } = user ?? {};
  // Programs without types may have given the name alone.
  if (typeof username !== 'string' || typeof password !== 'string') {
    throw new KvError('INVALID_ARGUMENT', 'user needs the form { username, password }');
  }
  if (username.includes(':')) {
    throw new KvError('INVALID_ARGUMENT', 'a username with a password cannot have a colon');
  }
  return BASIC + base64(new TextEncoder().encode(`${username}:${password}`));
}

function base64(bytes: Uint8Array): string {
  return btoa(String.fromCharCode(...bytes));
}

/** A function is asked before each request, so that a token can change while the client runs. */
export type Token = string | (() => string | Promise<string>);

export function currentToken(token: Token): string | undefined | Promise<string | undefined> {
  const given = typeof token === 'function' ? token() : token;
  return isThenable(given) ? Promise.resolve(given).then(checkedToken) : checkedToken(given);
}

/** Without the line break that a file has at its end. The message never shows the token. */
export function checkedToken(token: unknown): string | undefined {
  if (token === undefined || token === null) return undefined;
  if (typeof token === 'string' && /^[\x20-\x7e]*$/.test(token.trim())) return token.trim();
  throw invalid(
    'token must be a string of printable ASCII characters, or a function that returns one',
  );
}

export function authorizationOf(token: string): Readonly<Record<string, string>> {
  return { authorization: token.startsWith(BASIC) ? token : `Bearer ${token}` };
}

/** As the protocol of a WebSocket, which can have no header fields in a browser. */
export function protocolOf(token: string): string {
  const isUser = token.startsWith(BASIC);
  const text = isUser ? token.slice(BASIC.length) : btoa(token);
  const value = text.replaceAll('+', '-').replaceAll('/', '_').replace(/=+$/, '');
  return `kvstore.${isUser ? 'basic' : 'bearer'}.${value}`;
}
