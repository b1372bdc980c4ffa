/** identity: finds out whose credentials a request has: signed tokens, passwords of the store or of a directory. */
export { JwtVerifier } from './jwt-verifier.ts';
export type { Proven } from './jwt-verifier.ts';
export { LdapLogin } from './ldap-login.ts';
export { PasswordChecks } from './password-checks.ts';
export { hashPassword, invalidPassword } from './password-hash.ts';
export type { Claim, Claims } from './token-claims.ts';
