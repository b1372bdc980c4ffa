/**
 * Handles a node that has created a store of its own, and then learns that a cluster expects a
 * member at its address. If the store is still unused, its folder is renamed, not deleted.
 *
 * The renamed folder also serves as a marker. While it exists, the node does not create a store of
 * its own again, even if the cluster's members are down.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { STANDALONE_FOLDER } from '@kvstore/config';
import { moveMember } from '@kvstore/disk';

const PREFIX = 'unused-store-';

export function setStoreAside(dataDir: string): Promise<void> {
  return moveMember(join(dataDir, STANDALONE_FOLDER), join(dataDir, `${PREFIX}${Date.now()}`));
}

/**
 * Whether a cluster has ever expected a member here, as shown by a store that was set aside. Read
 * errors are ignored, because the node reports them when it opens the directory.
 */
export function wasExpected(dataDir: string): boolean {
  try {
    return readdirSync(dataDir).some((name) => name.startsWith(PREFIX));
  } catch {
    return false;
  }
}
