/**
 * Decides whether a new token is just a refresh of the previous one, or belongs to a different
 * login. Tokens are not verified here, so an equal login proves nothing about a stranger's token.
 */
import { isPage } from '../runtime/async-context.ts';

const RENEWED_CLAIMS = new Set([
  'exp',
  'iat',
  'nbf',
  'jti',
  // OpenID Connect: these bind an ID token to one response of the provider.
  'at_hash',
  'c_hash',
  'nonce',
  // Microsoft Entra ID: the token's id, and two opaque internal values.
  'uti',
  'aio',
  'rh',
  // Clerk: the minutes since each factor was verified.
  'fva',
]);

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

/**
 * Equal for tokens that may share a socket or a running view. Outside of pages, a JWT with the same
 * claims is not enough: it may be forged, or expire sooner.
 */
export function sharingKeyOf(token = ''): string {
  return isPage() ? loginOf(token) : token;
}
