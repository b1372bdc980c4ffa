/** Which keys of a folder are settings, for `kv.config` and `kvstore env`. */
import { invalid } from '../model/checks.ts';
import type { Entry } from '../model/entry.ts';

export interface Layer {
  readonly prefix: string;
  /** In key order. */
  readonly entries: readonly Entry[];
}

/** Leaves out the prefix itself and keys that end with a slash, which stand for folders. */
export function settingsOf({ prefix, entries }: Layer): readonly Entry[] {
  return entries.filter(({ key }) => key !== prefix && !key.endsWith('/'));
}

/**
 * Refuses a state without any setting. It comes from a mistyped prefix, a delete or an empty store,
 * and a program would run on its defaults. `allowing` is how the caller's user permits that.
 */
export function requireSettings(layers: readonly Layer[], allowing: string): void {
  if (layers.some((layer) => settingsOf(layer).length > 0)) return;
  const prefixes = layers.map(({ prefix }) => JSON.stringify(prefix)).join(' or ');
  throw invalid(
    `there are no keys below ${prefixes}. Check the prefix and the namespace, or add ${allowing}`,
  );
}
