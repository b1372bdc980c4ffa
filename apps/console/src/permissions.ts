/** What to offer a user. The store alone decides what is allowed. */

interface Standing {
  readonly everything_allowed?: boolean | undefined;
  readonly permissions?: readonly string[] | undefined;
  readonly namespace_prefix?: string | undefined;
  readonly namespaces?: readonly string[] | undefined;
}

/** `needed` as `service:verb`. Without `key`: for some key at least. */
export function may(standing: Standing, needed: string, key?: string): boolean {
  if (standing.everything_allowed === true) return true;
  if (key?.startsWith(standing.namespace_prefix ?? '') === false) return false;
  return keysOf(standing, needed).some(
    (keys) =>
      key === undefined || (keys.endsWith('*') ? key.startsWith(keys.slice(0, -1)) : key === keys),
  );
}

/** Keys that the user may list: those of the shortest prefix. */
export function firstRange(standing: Standing): {
  readonly namespace: string;
  readonly prefix: string;
} {
  const shortestFirst = listablePrefixes(standing).toSorted((a, b) => a.length - b.length);
  const [prefix = standing.namespace_prefix ?? ''] = shortestFirst;
  return { namespace: standing.namespaces?.[0] ?? 'default', prefix };
}

/** The prefixes that the user's roles allow it to list, sorted. None begins with another. */
export function listablePrefixes(standing: Standing): readonly string[] {
  const own = standing.namespace_prefix ?? '';
  const prefixes = keysOf(standing, 'kvstore:list')
    .flatMap((keys) => (keys.endsWith('*') ? keys.slice(0, -1) : []))
    .map((prefix) => (own.startsWith(prefix) ? own : prefix))
    .filter((prefix) => prefix.startsWith(own));
  return [...new Set(prefixes)]
    .filter((prefix) => !prefixes.some((other) => other !== prefix && prefix.startsWith(other)))
    .toSorted();
}

function keysOf({ permissions = [] }: Standing, needed: string): readonly string[] {
  return permissions.flatMap((permission) => {
    const [service, verb, ...keys] = permission.split(':');
    const isNeeded =
      verb === '*' ? needed.startsWith(`${service}:`) : needed === `${service}:${verb}`;
    return isNeeded ? keys.join(':') || '*' : [];
  });
}

/** They are separated by spaces, which the pattern of one may have, too. */
export function permissionsIn(text = ''): string[] {
  return text.trim().split(/\s+(?=\w+:)/);
}
