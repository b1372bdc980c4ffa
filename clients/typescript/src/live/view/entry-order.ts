/**
 * Sorts the entries of a view as the store does: by their position in an index, if they have one,
 * and then by key.
 */

export interface Ordered {
  readonly key: string;
  readonly order?: string | null | undefined;
}

/**
 * `before` is the previous result. Starting from its order makes the input nearly sorted, so a
 * small change takes linear time.
 */
export function sortEntries<Item extends Ordered>(
  byKey: ReadonlyMap<string, Item>,
  before: readonly Item[],
): readonly Item[] {
  const items = new Set(before.filter((item) => byKey.get(item.key) === item));
  for (const item of byKey.values()) items.add(item);
  return Object.freeze([...items].sort(compareEntries));
}

export function compareEntries(a: Ordered, b: Ordered): number {
  return compareUtf8(a.order ?? '', b.order ?? '') || compareUtf8(a.key, b.key);
}

/** UTF-8 sorts by code point. The operator `<` compares UTF-16 units, which puts emoji before U+E000 to U+FFFF. */
function compareUtf8(a: string, b: string): number {
  if (a === b) return 0;
  let at = 0;
  while (a.charCodeAt(at) === b.charCodeAt(at)) at++;
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1);
}
