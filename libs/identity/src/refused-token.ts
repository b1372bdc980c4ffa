/** What a client is told about its token. No text repeats a part of it. */
import { type Failure, failure } from '@kvstore/contract';
import { errorCode } from '@kvstore/lifecycle';

/** With public keys only: a key that checks tokens must not be able to make them. */
export const ALGORITHMS = [
  ...['RS256', 'RS384', 'RS512'],
  ...['PS256', 'PS384', 'PS512'],
  ...['ES256', 'ES384', 'ES512'],
  'EdDSA',
];

/** By the codes of jose. */
const CAUSES: ReadonlyMap<string | undefined, string> = new Map([
  [
    'ERR_JOSE_ALG_NOT_ALLOWED',
    `the token is not signed with an algorithm that is accepted: ${ALGORITHMS.join(', ')}`,
  ],
  ['ERR_JWKS_NO_MATCHING_KEY', 'the token is signed with a key that the provider does not have'],
  ['ERR_JWS_SIGNATURE_VERIFICATION_FAILED', 'the signature of the token is wrong'],
  ['ERR_JWT_EXPIRED', 'the token has expired'],
]);

const CLAIMS: ReadonlyMap<unknown, string> = new Map([
  ['iss', 'the token is of another issuer'],
  ['aud', 'the token is for another audience'],
  ['nbf', 'the token is not valid yet'],
  ['exp', 'the token does not say when it expires'],
]);

export function refusedToken(detail: string): Failure {
  return failure('UNAUTHENTICATED', detail);
}

/** `error`: what jose has thrown. */
export function refusalOf(error: unknown): Failure {
  const claim = error instanceof Error && 'claim' in error ? error.claim : undefined;
  const cause = CAUSES.get(errorCode(error)) ?? CLAIMS.get(claim);
  return refusedToken(cause ?? 'the token is not a signed JWT that can be read');
}
