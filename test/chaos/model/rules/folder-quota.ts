/**
 * The rule `quota`: under `limits=quota`, no revision grows a person's folder beyond its number of
 * keys, and the store's usage of each folder equals its listing.
 */
import type { Violation } from '../history.ts';
import type { ChangeLog } from './change-log.ts';

/** The largest batches do not fit. */
export const FOLDER_QUOTA = { prefix: 'users/', keys: 900, bytes: 6 * 1024 ** 2 } as const;

/** Checks the revisions up to `last`, after which the quota was deleted. */
export function overfullFolders(
  log: ChangeLog,
  folders: readonly string[],
  last: number,
): Violation[] {
  return folders.flatMap((folder) => {
    const keys = new Set([...log.initial.keys()].filter((key) => key.startsWith(folder)));
    for (const [revision, changes] of log.byRevision) {
      if (revision > last) break;
      const before = keys.size;
      for (const { key, type } of changes.filter((each) => each.key.startsWith(folder))) {
        if (type === 'put') keys.add(key);
        else keys.delete(key);
      }
      if (keys.size <= Math.max(before, FOLDER_QUOTA.keys)) continue;
      const reason = `revision ${revision} has grown ${folder} to ${keys.size} keys`;
      return { rule: 'quota', reason, calls: [] } as const;
    }
    return [];
  });
}
