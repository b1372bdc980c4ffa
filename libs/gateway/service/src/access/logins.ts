/** The ways to log in that a gateway is configured for, and whether they lock all administrators out. */
import type { Config } from '@kvstore/config';
import type { AccessDocument, AuthMethod } from './access-document.ts';
import {
  type GroupRoles,
  type GroupSource,
  type MappedUser,
  readGroupRoles,
  rolesOf,
} from './rights/group-roles.ts';
import { type GuestConfig, readGuest } from './rights/guests.ts';
import { administratorRoles } from './rights/rules.ts';

export type LoginConfig = GuestConfig &
  Partial<
    Pick<
      Config,
      'tlsEnabled' | 'tlsClientAuth' | 'jwtIssuer' | 'jwtGroupRoles' | 'ldapUrl' | 'ldapGroupRoles'
    >
  >;

export interface Logins {
  /** For each disabled method, the option that would enable it. */
  readonly missingOptionByMethod: Readonly<Partial<Record<AuthMethod, string>>>;
  readonly groupRoles: Readonly<Record<GroupSource, GroupRoles>>;
  /** The user of requests without credentials. Undefined if guests are disabled. */
  readonly guest?: MappedUser | undefined;
}

/** No method is missing, and no group is mapped. */
export const ALL_LOGINS: Logins = {
  missingOptionByMethod: {},
  groupRoles: { jwt: new Map(), ldap: new Map() },
};

/** Throws `StartError`. */
export function loginsOf(config: LoginConfig): Logins {
  const { tlsEnabled, tlsClientAuth = 'no_client_cert', jwtIssuer, ldapUrl } = config;
  return {
    missingOptionByMethod: {
      ...(tlsEnabled === 'false' && { certificate: 'tls.enabled' }),
      ...(tlsClientAuth === 'no_client_cert' && { certificate: 'tls.client_auth' }),
      ...(jwtIssuer === undefined && { jwt: 'jwt.issuer' }),
      ...(ldapUrl === undefined && { ldap: 'ldap.url' }),
    },
    groupRoles: {
      jwt: readGroupRoles('jwt', config.jwtGroupRoles),
      ldap: readGroupRoles('ldap', config.ldapGroupRoles),
    },
    guest: readGuest(config),
  };
}

/**
 * Whether the configuration gives roles to groups or guests. If so, access control is enforced even
 * when the store has no users.
 */
export function assignsRoles(logins: Logins): boolean {
  return mapsGroups(logins) || logins.guest !== undefined;
}

export function mapsGroups({ groupRoles: { jwt, ldap } }: Logins): boolean {
  return jwt.size + ldap.size > 0;
}

export type Lockout =
  | { readonly kind: 'no-administrator' }
  /** Any of `options` would let an administrator log in, as in `jwt.issuer or ldap.url`. */
  | { readonly kind: 'no-login'; readonly options: string };

/** Returns undefined if an administrator can log in, as a user or through a mapped group. */
export function lockoutOf(document: AccessDocument, logins: Logins): Lockout | undefined {
  const adminRoles = administratorRoles(document);
  const hasAdminRole = (roles: readonly string[]): boolean =>
    roles.some((role) => adminRoles.has(role));
  const { jwt, ldap } = logins.groupRoles;
  if (hasAdminRole(rolesOf([...jwt.values(), ...ldap.values()].flat()))) return undefined;
  // One element for each administrator: the option that would enable their login method, or
  // undefined if the method is already enabled.
  const missingOptions = document.users
    .filter(({ roles }) => hasAdminRole(roles))
    .map((user) => logins.missingOptionByMethod[user.auth_method]);
  if (missingOptions.length === 0) return { kind: 'no-administrator' };
  if (missingOptions.includes(undefined)) return undefined;
  return { kind: 'no-login', options: [...new Set(missingOptions)].join(' or ') };
}
