/**
 * Folders with old data of a storage. Nothing reads them, and a reseal (re-encryption of the stored
 * data) skips them.
 */
import { dirname, join } from 'node:path';
import { BEFORE_RECOVERY_PREFIX, REMOVED_NODES_FOLDER } from '@kvstore/config';
import { pathsWithPrefix } from '@kvstore/files';
import type { NodeContext } from '@kvstore/process';

/**
 * Returns the absolute paths of the folders that a rebuild, `kvstore recover` or `kvstore cluster
 * remove` has set aside.
 */
export function leftoversOf({
  dataPath,
  group,
}: Pick<NodeContext, 'dataPath' | 'group'>): string[] {
  return [
    ...pathsWithPrefix(join(dataPath, 'storage'), `${group}.aside-`),
    ...pathsWithPrefix(dirname(dataPath), BEFORE_RECOVERY_PREFIX),
    ...pathsWithPrefix(join(dirname(dataPath), REMOVED_NODES_FOLDER), ''),
  ];
}
