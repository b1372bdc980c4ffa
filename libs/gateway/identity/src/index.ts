/**
 * identity: authenticates requests by signed tokens, or by passwords kept in the store or in an
 * LDAP directory.
 */
export { JwtVerifier } from './jwt-verifier.ts';
export type { VerifiedIdentity } from './jwt-verifier.ts';
export { LdapLogin } from './ldap-login.ts';
export { PasswordChecks } from './password-checks.ts';
export { hashPassword, whyPasswordIsInvalid } from './password-hash.ts';
export type { Claim, Claims } from './token-claims.ts';
