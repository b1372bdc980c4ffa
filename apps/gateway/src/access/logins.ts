/** The ways to log in that a gateway is configured for, and whether they lock all administrators out. */
import type { Config } from '@kvstore/config';
import type { AccessDocument, AuthMethod } from './access-document.ts';
import { administratorsOf } from './rules.ts';

export type LoginConfig = Partial<
  Pick<Config, 'tlsEnabled' | 'tlsClientAuth' | 'jwtIssuer' | 'ldapUrl'>
>;

export interface Logins {
  /** For each method that does not work, the option that it needs. */
  readonly missing: Readonly<Partial<Record<AuthMethod, string>>>;
}

export function loginsOf(config: LoginConfig): Logins {
  const { tlsEnabled, tlsClientAuth = 'no_client_cert', jwtIssuer, ldapUrl } = config;
  return {
    missing: {
      ...(tlsEnabled === 'false' && { certificate: 'tls.enabled' }),
      ...(tlsClientAuth === 'no_client_cert' && { certificate: 'tls.client_auth' }),
      ...(jwtIssuer === undefined && { jwt: 'jwt.issuer' }),
      ...(ldapUrl === undefined && { ldap: 'ldap.url' }),
    },
  };
}

export type Lockout =
  | { readonly kind: 'no-administrator' }
  /** `options`: each of them would let one in, as in `jwt.issuer or ldap.url`. */
  | { readonly kind: 'no-login'; readonly options: string };

/** Undefined: an administrator of `document` can log in. */
export function lockoutOf(document: AccessDocument, logins: Logins): Lockout | undefined {
  const missing = administratorsOf(document).map((user) => logins.missing[user.auth_method]);
  if (missing.length === 0) return { kind: 'no-administrator' };
  if (missing.includes(undefined)) return undefined;
  return { kind: 'no-login', options: [...new Set(missing)].join(' or ') };
}
