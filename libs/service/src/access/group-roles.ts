/**
 * Roles for people who are not users of the store, by their groups in a directory or a JWT.
 *
 * Such a mapped user is stored nowhere. Its principal is `ldap:NAME` or `jwt:NAME`, so it shares no
 * leases with a person of that name from the other source, and cannot be `token` or `anonymous`.
 */
import type { Config } from '@kvstore/config';
import { StartError } from '@kvstore/lifecycle';
import { isRoleName, type User } from './access-document.ts';

export type GroupSource = 'jwt' | 'ldap';

/** By group. Empty: the mapping is off. */
export type GroupRoles = ReadonlyMap<string, readonly string[]>;

/** Its `roles` are those of its groups, whether the store has them or not. */
export interface MappedUser extends User {
  /** The name in the directory or the JWT. `username` is the principal. */
  readonly sourceName: string;
}

/** Throws `StartError`. */
export function readGroupRoles(
  source: GroupSource,
  items: Config['jwtGroupRoles'] = [],
): GroupRoles {
  const mapping = new Map<string, readonly string[]>();
  for (const [i, { group, roles, ...others }] of items.entries()) {
    const refused = (fault: string): StartError =>
      new StartError(
        'CONFIGURATION',
        `${source}.group_roles[${i}] ${fault}`,
        'Write each group once, as in { group: NAME, roles: [ROLE] }.',
      );
    const [unknown] = Object.keys(others);
    if (unknown !== undefined) throw refused(`has the unknown field ${unknown}`);
    if (typeof group !== 'string' || group === '') throw refused('needs a group, as a string');
    if (mapping.has(group)) throw refused(`repeats the group ${group}`);
    if (!Array.isArray(roles) || roles.length === 0 || !roles.every(isRoleName)) {
      throw refused('needs roles, as a list of role names');
    }
    mapping.set(group, roles);
  }
  return mapping;
}

export function mapUser(
  source: GroupSource,
  name: string,
  groups: readonly string[],
  mapping: GroupRoles,
): MappedUser {
  const roles = [...new Set(groups.flatMap((group) => mapping.get(group) ?? []))].toSorted();
  return { sourceName: name, username: `${source}:${name}`, auth_method: source, roles };
}
