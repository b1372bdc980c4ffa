/** An index search, as represented in the search form and in the page URL. */

export const EMPTY_SEARCH = {
  namespace: '',
  name: '',
  eq1: '',
  eq2: '',
  eq3: '',
  from: '',
  to: '',
  prefix: '',
  reverse: '',
};
export type Search = Readonly<typeof EMPTY_SEARCH>;

/**
 * The names of the form inputs that hold the wanted value of each index field. An index has at most
 * three fields.
 */
export const VALUE_NAMES = ['eq1', 'eq2', 'eq3'] as const;

/** The part of an `IndexQuery` that selects keys. An empty value matches anything. */
export function matchOf(search: Search) {
  const { namespace, name, from, to, prefix } = search;
  const values = VALUE_NAMES.map((each) => search[each]);
  const eq = values.slice(0, values.findLastIndex((value) => value !== '') + 1);
  if (eq.includes('')) {
    throw new Error('To search by an index field, also fill in all the fields before it.');
  }
  return { namespace, name, eq, from, to, prefix };
}
