/**
 * A seeded bug: an edit that is applied to the source as the simulation loads it, never a switch in
 * the product. `find` must occur in the file exactly once. If the code has changed, the mutant is
 * reported as stale.
 */
export interface Mutant {
  /** M1 to M40 are the original list of bugs. B… ids are further bugs, specific to this code base. */
  readonly id: string;
  readonly title: string;
  readonly edits: readonly Edit[];
  /** Options for the simulation that should catch the bug. */
  readonly options?: readonly string[];
}

export interface Edit {
  /** Relative to the root of the repository. */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

export class StaleMutantError extends Error {
  override readonly name = 'StaleMutantError';
}

export function applyEdit(source: string, { file, find, replace }: Edit, id: string): string {
  const parts = source.split(find);
  if (parts.length !== 2) {
    throw new StaleMutantError(`${id}: found ${parts.length - 1} times in ${file}: ${find}`);
  }
  return parts.join(replace);
}
