/**
 * The folder of an unused store that gave way to a cluster. It is renamed, not deleted. As long as
 * it is there, the node knows that it was expected, and founds no store by itself even if the members are down.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { STANDALONE } from '@kvstore/config';
import { moveMember } from '@kvstore/disk';

const PREFIX = 'unused-store-';

export function setStoreAside(dataDir: string): Promise<void> {
  return moveMember(join(dataDir, STANDALONE), join(dataDir, `${PREFIX}${Date.now()}`));
}

/** A directory that cannot be read is reported when the node opens it. */
export function wasExpected(dataDir: string): boolean {
  try {
    return readdirSync(dataDir).some((name) => name.startsWith(PREFIX));
  } catch {
    return false;
  }
}
