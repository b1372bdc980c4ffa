/**
 * How a request or the configuration changes a stored user.
 *
 * Invariants
 *   1. A field that the change does not name keeps its value, except as 2 says.
 *   2. A key prefix holds in all namespaces only if the change says so, or if the stored user
 *      already has that prefix in all namespaces.
 */
import { DEFAULT_NAMESPACE } from '../kv/kv-input.ts';
import type { User } from './access-document.ts';

/** Stands for all namespaces in a change. A stored user has no `namespaces` instead. */
const ALL_NAMESPACES = '*';

/** An absent field is kept, and one that is undefined is removed. */
export type UserChange = Pick<User, 'username'> & {
  readonly [Field in Exclude<keyof User, 'username'>]?: User[Field] | undefined;
};

/** `before` is undefined for a new user. `documentFault` validates the result. */
export function changedUser(before: User | undefined, change: UserChange): User {
  const merged = { ...before, ...change };
  const { roles = [], auth_method = 'password' } = merged;
  const user = {
    ...merged,
    roles,
    auth_method,
    namespaces: namespacesOf(merged, before),
    password_hash: auth_method === 'password' ? merged.password_hash : change.password_hash,
  };
  const present = Object.entries(user).filter(([, value]) => value !== undefined);
  return Object.fromEntries(present) as unknown as User;
}

function namespacesOf(
  { namespaces = [], namespace_prefix: prefix }: UserChange,
  before: User | undefined,
): readonly string[] | undefined {
  if (namespaces.length === 1 && namespaces[0] === ALL_NAMESPACES) return undefined;
  if (namespaces.length > 0) return namespaces;
  const hadPrefixEverywhere = before?.namespace_prefix === prefix && !before?.namespaces?.length;
  return prefix === undefined || hadPrefixEverywhere ? undefined : [DEFAULT_NAMESPACE];
}
