/** The error messages for a refused token. They quote no part of the token, except its audience if the signature is valid. */
import { type Failure, failure } from '@kvstore/contract';
import { errorCode } from '@kvstore/lifecycle';

/** Only asymmetric algorithms: a key that verifies tokens must not be able to sign them. */
export const ALGORITHMS = [
  'RS256',
  'RS384',
  'RS512',
  'PS256',
  'PS384',
  'PS512',
  'ES256',
  'ES384',
  'ES512',
  'EdDSA',
  'Ed25519',
];

/** Messages, keyed by the error codes of jose. */
const CAUSES: ReadonlyMap<string | undefined, string> = new Map([
  [
    'ERR_JOSE_ALG_NOT_ALLOWED',
    `the token is not signed with an algorithm that is accepted: ${ALGORITHMS.join(', ')}`,
  ],
  ['ERR_JWKS_NO_MATCHING_KEY', 'the token is signed with a key that the provider does not have'],
  ['ERR_JWS_SIGNATURE_VERIFICATION_FAILED', 'the signature of the token is wrong'],
]);

/**
 * Messages, keyed by the claim that failed validation. An expired token has an error code of its
 * own, so `exp` here means that the claim is missing or invalid.
 */
const CLAIMS: ReadonlyMap<unknown, string> = new Map([
  ['iss', 'the token is from another issuer'],
  ['exp', 'the token does not say when it expires'],
]);

export function refusedToken(detail: string): Failure {
  return failure('UNAUTHENTICATED', detail);
}

/** Adds the server's time to a refusal that a wrong clock could explain. */
export function refusedAt(nowMs: number, detail: string): Failure {
  return refusedToken(`${detail}: the server's time is ${new Date(nowMs).toISOString()}`);
}

/** Converts an error thrown by jose to a refusal. */
export function refusalOf(error: unknown, nowMs: number): Failure {
  const claim = error instanceof Error && 'claim' in error ? error.claim : undefined;
  if (errorCode(error) === 'ERR_JWT_EXPIRED') return refusedAt(nowMs, 'the token has expired');
  if (claim === 'nbf') return refusedAt(nowMs, 'the token is not valid yet');
  const cause = CAUSES.get(errorCode(error)) ?? CLAIMS.get(claim);
  return refusedToken(cause ?? 'the token is not a signed JWT that can be read');
}
