/** Finds the keys whose last change is a removal. */
import type { Revision } from './revision-log.ts';

export interface Removal {
  readonly key: string;
  readonly isExpiry: boolean;
  readonly revision: Omit<Revision, 'changes'>;
}

export class Removals {
  /** The number of changes that the store has counted but not named. */
  unnamedCount = 0;
  readonly #seenKeys = new Set<string>();

  /** Returns the removals in `revisions`, which are older than those of all earlier calls. */
  find(revisions: readonly Revision[]): Removal[] {
    const found: Removal[] = [];
    for (const { changes = [], ...revision } of revisions) {
      this.unnamedCount += (revision.change_count ?? 0) - changes.length;
      for (const { key = '', type } of changes) {
        if (type !== 'put' && !this.#seenKeys.has(key))
          found.push({ key, isExpiry: type === 'expire', revision });
        this.#seenKeys.add(key);
      }
    }
    return found;
  }
}
