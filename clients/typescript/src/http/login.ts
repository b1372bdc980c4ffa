/**
 * Decides whether a new token is just a refresh of the previous one, or belongs to a different
 * login. Tokens are not verified here: the result only decides when to reconnect.
 */
import { currentToken, type Token } from './token.ts';
import type { Transport } from './transport.ts';

/** Returns the fingerprint of the current token (see `loginOf`). */
export type LoginReader = () => Promise<string>;

const RENEWED_CLAIMS = new Set(['exp', 'iat', 'nbf', 'jti']);

/**
 * Returns a fingerprint of the login. Two JWTs that differ only in their timestamps and ids get the
 * same fingerprint; any other claim may change permissions.
 */
export function loginOf(token = ''): string {
  const [, payload = ''] = token.split('.');
  try {
    const claims = JSON.parse(atob(payload.replaceAll('-', '+').replaceAll('_', '/'))) as object;
    const kept = Object.entries(claims).filter(([name]) => !RENEWED_CLAIMS.has(name));
    return kept.length === 0 ? token : JSON.stringify(kept);
  } catch {
    // The token is not a JWT.
    return token;
  }
}

/** Returns a function that fingerprints the current token, or undefined if the token is fixed. */
export function loginReader(transport: Transport, token?: Token): LoginReader | undefined {
  if (typeof token !== 'function') return undefined;
  // `withTimeout` applies the client's timeout to the wait for the token.
  return async () => loginOf(await transport.withTimeout(Promise.resolve(currentToken(token)), {}));
}
