/** Suggests what to write in place of an unknown option. */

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

/** `known` has the options that the call takes. */
export function remedyFor(unknown: string, known: readonly string[]): string {
  const name = unknown.toLowerCase().replaceAll('_', '');
  const respelled = known.find((option) => option.toLowerCase() === name);
  if (respelled !== undefined) return `use ${respelled}`;
  for (const [foreign, option, example] of EQUIVALENTS) {
    if (foreign.test(name) && known.includes(option)) return `use { ${option}: ${example} }`;
  }
  if (name === 'namespace') return 'use kv.namespace(name)';
  return `remove it. The members are ${known.join(', ')}`;
}
