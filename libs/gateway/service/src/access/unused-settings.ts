/** Finds gateway settings that have no effect, given the access rules in the store. */
import { isDeepStrictEqual } from 'node:util';
import type { AccessDocument, Role, User } from './access-document.ts';
import { rolesOf } from './rights/group-roles.ts';
import type { Logins } from './logins.ts';

/**
 * Returns a warning for each option that has no effect: configured roles and users that differ from
 * the stored ones, and references to roles that do not exist. Roles and users that exist only in
 * the store cause no warning.
 */
export function unusedSettingWarnings(
  stored: AccessDocument,
  configured: AccessDocument,
  { guest, groupRoles }: Logins,
): string[] {
  const roles = new Map(stored.roles.map((role) => [role.name, role]));
  const users = new Map(stored.users.map((user) => [user.username, user]));
  const ignored = {
    role: configured.roles
      .filter((role) => differs(role, roles.get(role.name)))
      .map(({ name }) => name),
    user: configured.users
      .filter((user) => differs(user, users.get(user.username)))
      .map(({ username }) => username),
  };
  const bindings = {
    'guest.roles': guest?.bindings ?? [],
    'jwt.group_roles': [...groupRoles.jwt.values()].flat(),
    'ldap.group_roles': [...groupRoles.ldap.values()].flat(),
  };
  const warnings: string[] = [];
  for (const [kind, names] of Object.entries(ignored)) {
    if (names.length === 0) continue;
    warnings.push(
      `the ${kind}s ${JSON.stringify(names)} of the configuration differ from the store and are ignored, because only a new store reads them: use \`kvstore ${kind} set\`, or update the configuration`,
    );
  }
  const narrowed = configured.users.filter(
    ({ username, namespaces }) =>
      namespaces !== undefined && users.has(username) && !users.get(username)?.namespaces?.length,
  );
  if (narrowed.length > 0) {
    const names = JSON.stringify(narrowed.map(({ username }) => username));
    warnings.push(
      `the users ${names} may use all namespaces in the store, but not by the configuration, where a namespace_prefix alone holds in "default": add namespaces: ["*"] there, or use \`kvstore user set --in-namespace\``,
    );
  }
  for (const [option, optionBindings] of Object.entries(bindings)) {
    const missing = rolesOf(optionBindings).filter((role) => !roles.has(role));
    if (missing.length === 0) continue;
    warnings.push(
      `the roles ${JSON.stringify(missing)} of ${option} do not exist, and grant nothing: create them with \`kvstore role set\``,
    );
  }
  return warnings;
}

function differs(configured: Role | User, stored: Role | User | undefined): boolean {
  return stored === undefined || !isDeepStrictEqual(normalize(configured), normalize(stored));
}

/**
 * Normalizes a role or user for comparison: list order is ignored. The password hash is ignored
 * too, because it is salted and users are expected to change their initial password.
 */
function normalize(item: Role | User): ReadonlyMap<string, unknown> {
  return new Map(
    Object.entries({ ...item, password_hash: undefined }).map(([name, value]) => [
      name,
      Array.isArray(value) ? new Set(value) : value,
    ]),
  );
}
