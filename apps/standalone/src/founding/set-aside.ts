/**
 * Sets an unused store aside when a cluster turns out to expect a member at this address. The
 * folder is renamed, not deleted. While the folder exists, the node does not create a store by
 * itself, even if the cluster's members are down.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { STANDALONE } from '@kvstore/config';
import { moveMember } from '@kvstore/disk';

const PREFIX = 'unused-store-';

export function setStoreAside(dataDir: string): Promise<void> {
  return moveMember(join(dataDir, STANDALONE), join(dataDir, `${PREFIX}${Date.now()}`));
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
