/**
 * Checks that each folder that a restore writes to fits its quota, together with the keys that the
 * restore keeps there. Both lists of keys are sorted, so only one folder is in memory at a time.
 */
import type {
  FoundDefinition,
  PreviewedKey,
  RestoreObstacle,
  RestorePreview,
} from '@kvstore/state-machine';
import { compareBytes, equalBytes, sharesPrefix } from '@kvstore/std';
import { exceededResource } from '../refusal.ts';
import {
  decodeFolderQuota,
  type FolderQuota,
  folderOf,
  isBelowPrefix,
  sizeInFolder,
} from './folder-quota.ts';

interface FolderSize {
  readonly folder: Uint8Array;
  keys: number;
  bytes: number;
}

const EMPTY = { keys: 0, bytes: 0 } as const;

export async function checkFitsFolderQuota(
  definition: FoundDefinition,
  restore: RestorePreview,
): Promise<RestoreObstacle | undefined> {
  const quota = decodeFolderQuota(definition);
  const isPart = isBelowPrefix(quota, restore.prefix);
  if (!isPart && !sharesPrefix(quota.prefixBytes, restore.prefix, restore.prefix.length))
    return undefined;
  const restoredPrefix = isPart ? restore.prefix : quota.prefixBytes;
  // A restore of a part of a folder keeps the rest of that folder.
  const keptFolders = foldersOf(quota, keptKeys(restore, folderOf(quota, restoredPrefix)));
  let kept = await keptFolders.next();
  try {
    for await (const written of foldersOf(quota, restore.writtenKeys(restoredPrefix))) {
      while (!kept.done && compareBytes(kept.value.folder, written.folder) < 0)
        kept = await keptFolders.next();
      const used = !kept.done && equalBytes(kept.value.folder, written.folder) ? kept.value : EMPTY;
      const resource = exceededResource(quota.limits, used, written);
      if (resource === undefined) continue;
      return {
        cause: `a folder below ${quota.prefix} of the namespace ${quota.namespace} would have ${used[resource] + written[resource]} ${resource}, and its quota allows ${quota.limits[resource]}`,
        remedy: 'Raise the quota with `kvstore quota set --each`, or delete it, and restore again.',
      };
    }
    return undefined;
  } finally {
    await keptFolders.return();
  }
}

async function* keptKeys(restore: RestorePreview, prefix: Uint8Array): AsyncIterable<PreviewedKey> {
  for await (const key of restore.presentKeys(prefix)) if (key.stays) yield key;
}

async function* foldersOf(
  quota: FolderQuota,
  sortedKeys: AsyncIterable<PreviewedKey>,
): AsyncGenerator<FolderSize, void> {
  let current: FolderSize | undefined;
  for await (const { key, record } of sortedKeys) {
    const folder = folderOf(quota, key);
    if (current === undefined || !equalBytes(current.folder, folder)) {
      if (current !== undefined) yield current;
      current = { folder: new Uint8Array(folder), ...EMPTY };
    }
    current.keys += 1;
    current.bytes += sizeInFolder(key, record);
  }
  if (current !== undefined) yield current;
}
