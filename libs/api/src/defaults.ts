/** The defaults of fields that are objects. All messages share them, so they are never changed. */

export const NO_BYTES = new Uint8Array(0);

/** Why no prototype: a name of a client's is a key here. */
export const NO_TEXTS = Object.freeze(Object.create(null) as Record<string, string>);

/** Whether a map of a message has entries. Mostly it is the default, whose names need no look. */
export function hasNames(map: Readonly<Record<string, string>>): boolean {
  return map !== NO_TEXTS && Object.keys(map).length > 0;
}
