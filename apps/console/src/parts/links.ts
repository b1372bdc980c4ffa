/** Stores the settings of a view in the page URL, so that they can be shared and the Back button works. */

export type Fields = Readonly<Record<string, string>>;

/** Leaves out the empty fields. */
export function filledIn(fields: Fields): Fields {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== ''));
}

export function viewLink(hash: string, fields: Fields): string {
  return `${hash}?${new URLSearchParams(filledIn(fields)).toString()}`;
}

/** Parses the query. Missing or empty fields get their defaults. */
export function fieldsOf<Name extends string>(
  query: string,
  defaults: Readonly<Record<Name, string>>,
): Readonly<Record<Name, string>> {
  return { ...defaults, ...filledIn(Object.fromEntries(new URLSearchParams(query))) };
}
