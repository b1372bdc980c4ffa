/** The default values of bytes and map fields. All messages share them, so they must never be mutated. */

export const NO_BYTES = new Uint8Array(0);

/** No prototype, because the keys of such maps come from clients. */
export const NO_TEXTS = Object.freeze(Object.create(null) as Record<string, string>);

/** Whether a map field has entries. Most maps are the shared default, for which `Object.keys` is skipped. */
export function hasNames(map: Readonly<Record<string, string>>): boolean {
  return map !== NO_TEXTS && Object.keys(map).length > 0;
}
