/** Opens the segments of a single node that does not run. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Keyring } from '@kvstore/encryption';
import type { LsmStore } from '@kvstore/lsm';
import { openFileStore } from '../support/stored/file-store.ts';

/** `root` is the node's folder `data/standalone`. */
export function openStore(root: string, keyring: Keyring | undefined): Promise<LsmStore> {
  const identity = readFileSync(join(root, 'identity.json'), 'utf8');
  const { cluster, node } = JSON.parse(identity) as { cluster: string; node: string };
  return openFileStore({ root, directory: 'storage/g0', label: `${cluster}/g0/${node}`, keyring });
}
