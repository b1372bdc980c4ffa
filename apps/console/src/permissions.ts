/**
 * Decides which actions the console offers a user. Only the store enforces permissions.
 *
 * A permission has the form `service:verb:pattern`. The pattern is a key, or a prefix followed by
 * `*`. Without a pattern, the permission covers all keys.
 */

interface UserAccess {
  readonly everything_allowed?: boolean | undefined;
  readonly permissions?: readonly string[] | undefined;
  /** A key prefix to which all of the user's permissions are restricted. */
  readonly namespace_prefix?: string | undefined;
  readonly namespaces?: readonly string[] | undefined;
}

/**
 * `needed` has the form `service:verb`. Without `key`, returns whether the user has the permission
 * for at least one key.
 */
export function hasPermission(access: UserAccess, needed: string, key?: string): boolean {
  if (access.everything_allowed === true) return true;
  if (key === undefined) return keyPatternsFor(access, needed).length > 0;
  if (!key.startsWith(access.namespace_prefix ?? '')) return false;
  return keyPatternsFor(access, needed).some((pattern) =>
    pattern.endsWith('*') ? key.startsWith(pattern.slice(0, -1)) : key === pattern,
  );
}

/** Whether the user may write `key`, or some key, if it does not exist. */
export function mayCreate(access: UserAccess, key?: string): boolean {
  return ['kvstore:write', 'kvstore:create'].some((needed) => hasPermission(access, needed, key));
}

/**
 * The default location of a view: the user's first namespace, and the shortest key prefix that the
 * user may list.
 */
export function defaultKeyRange(access: UserAccess): {
  readonly namespace: string;
  readonly prefix: string;
} {
  const shortestFirst = listablePrefixes(access).toSorted((a, b) => a.length - b.length);
  const [prefix = access.namespace_prefix ?? ''] = shortestFirst;
  return { namespace: access.namespaces?.[0] ?? 'default', prefix };
}

/** The prefixes that the user's roles allow listing, sorted. None is a prefix of another. */
export function listablePrefixes(access: UserAccess): readonly string[] {
  const userPrefix = access.namespace_prefix ?? '';
  // Intersect each permitted prefix with `userPrefix`: keep the longer one if one starts with the
  // other, and otherwise drop the permitted prefix.
  const prefixes = keyPatternsFor(access, 'kvstore:list')
    .flatMap((keys) => (keys.endsWith('*') ? keys.slice(0, -1) : []))
    .map((prefix) => (userPrefix.startsWith(prefix) ? userPrefix : prefix))
    .filter((prefix) => prefix.startsWith(userPrefix));
  return [...new Set(prefixes)]
    .filter((prefix) => !prefixes.some((other) => other !== prefix && prefix.startsWith(other)))
    .toSorted();
}

/**
 * Returns the key patterns for which the user has the permission `needed`.
 */
function keyPatternsFor({ permissions = [] }: UserAccess, needed: string): readonly string[] {
  return permissions.flatMap((permission) => {
    const [service, verb, ...keys] = permission.split(':');
    const isNeeded =
      verb === '*' ? needed.startsWith(`${service}:`) : needed === `${service}:${verb}`;
    if (!isNeeded) return [];
    // Rejoin the pattern, which may itself contain colons.
    return keys.join(':') || '*';
  });
}

/** Warns of each pattern that looks like a folder, but lacks the `*` that makes it a prefix. */
export function folderWarnings(permissions: readonly string[]): string[] {
  return permissions
    .filter((it) => /^kvstore:[^:]+:.*[/:]$/.test(it))
    .map((it) => `${it} covers only one key. For all keys of that folder, write ${it}* instead.`);
}

/**
 * Splits a space-separated list of permissions. A key pattern may contain spaces too, so the text
 * is split only before a `service:`.
 */
export function parsePermissions(text = ''): string[] {
  return text.trim().split(/\s+(?=\w+:)/);
}
