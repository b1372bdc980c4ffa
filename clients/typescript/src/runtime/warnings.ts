/**
 * Warnings about arguments that have no effect. They are not errors, because existing programs may
 * pass such arguments.
 */

/**
 * Caps the number of distinct warnings. A program that passes arbitrary data as options could
 * otherwise fill the memory and the log.
 */
const WARNINGS_MAX = 100;
const warned = new Set<string>();

/** Options of other stores' clients, in lower case, with the option that does the same here and an example of its value. */
const EQUIVALENTS: readonly (readonly [foreign: RegExp, option: string, example: string])[] = [
  [/^(nx|ifnotexists|ifabsent|onlyifnew)$/, 'ifExists', 'false'],
  [/^xx$/, 'ifExists', 'true'],
  [/^keepttl$/, 'ttl', "'keep'"],
  [/^([ep]x(at)?|expir.*|ttl.+|maxage)$/, 'ttl', "'30s'"],
  [/^(cas|ifmatch|revision)$/, 'ifRevision', 'entry.revision'],
  [/^(count|take|first)$/, 'limit', '100'],
  [/^(after|nextcursor)$/, 'cursor', 'page.nextCursor'],
];

export function warnOnce(message: string): void {
  if (warned.has(message) || warned.size === WARNINGS_MAX) return;
  warned.add(message);
  // oxlint-disable-next-line no-console -- the call goes on, and the client has no logger
  console.warn(`kvstore: ${message}`);
}

/** Suggests what to use in place of an option that is not among the `known` ones of a call. */
export function remedyFor(unknown: string, known: readonly string[]): string {
  const name = unknown.toLowerCase().replaceAll('_', '');
  const respelled = known.find((option) => option.toLowerCase() === name);
  if (respelled !== undefined) return `use ${respelled}`;
  for (const [foreign, option, example] of EQUIVALENTS) {
    if (foreign.test(name) && known.includes(option)) return `use { ${option}: ${example} }`;
  }
  if (name === 'namespace') return 'use kv.namespace(name)';
  return `this call takes ${known.join(', ')}`;
}
