/** Which prefix the name of a folder means, and which of its keys are settings. */
import { invalid } from './checks.ts';
import type { Entry } from './entry.ts';

export interface Layer {
  readonly prefix: string;
  /** In key order. */
  readonly entries: readonly Entry[];
}

/** Reads `app` as `app/`. Any other ending, as in `app/`, `app:` or `app-`, is kept. */
export function folderPrefix(name: string): string {
  return /[\p{L}\p{M}\p{N}]$/u.test(name) ? `${name}/` : name;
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
