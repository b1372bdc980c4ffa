/** Stores the settings of a view in the page URL, so that they can be shared and the Back button works. */

export type Fields = Readonly<Record<string, string>>;

/** Empty fields are left out. */
export function viewLink(hash: string, fields: Fields): string {
  const given = Object.entries(fields).filter(([, value]) => value !== '');
  return `${hash}?${new URLSearchParams(given).toString()}`;
}

/** Parses the query. Missing or empty fields get their defaults. */
export function fieldsOf<Name extends string>(
  query: string,
  defaults: Readonly<Record<Name, string>>,
): Readonly<Record<Name, string>> {
  const given = [...new URLSearchParams(query)].filter(([, value]) => value !== '');
  return { ...defaults, ...Object.fromEntries(given) };
}
