/** The defaults of fields that are objects. All messages share them, so they are never changed. */

export const NO_BYTES = new Uint8Array(0);

/** No prototype, because the keys of such maps come from clients. */
export const NO_TEXTS = Object.freeze(Object.create(null) as Record<string, string>);

/**
 * Whether a map of a message has entries. Most maps are the shared default, whose keys need not be
 * listed.
 */
export function hasNames(map: Readonly<Record<string, string>>): boolean {
  return map !== NO_TEXTS && Object.keys(map).length > 0;
}
