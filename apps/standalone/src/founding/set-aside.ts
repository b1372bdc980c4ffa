/**
 * The folder of an unused store that gave way to a cluster. It is renamed, not deleted. As long as
 * it is there, the node knows that it was expected, and founds no store by itself even if the members are down.
 */
import { closeSync, fsyncSync, openSync, readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { STANDALONE } from '@kvstore/config';

const PREFIX = 'unused-store-';

export function setStoreAside(dataDir: string): void {
  renameSync(join(dataDir, STANDALONE), join(dataDir, `${PREFIX}${Date.now()}`));
  const directory = openSync(dataDir, 'r');
  try {
    fsyncSync(directory);
  } finally {
    closeSync(directory);
  }
}

/** A directory that cannot be read is reported when the node opens it. */
export function wasExpected(dataDir: string): boolean {
  try {
    return readdirSync(dataDir).some((name) => name.startsWith(PREFIX));
  } catch {
    return false;
  }
}
