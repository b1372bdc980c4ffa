/** Opens the segments of a single node that does not run. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { NodeDisk } from '@kvstore/disk';
import type { Keyring } from '@kvstore/encryption';
import type { LsmStore } from '@kvstore/lsm';
import { openLsmStore } from '@kvstore/sqlite';
import { KEY_RULES } from '@kvstore/state-machine';
import { realClock, realTimers } from '@kvstore/testing';

/** `root` is the node's folder `data/standalone`. */
export function openStore(root: string, keyring: Keyring | undefined): Promise<LsmStore> {
  const identity = readFileSync(join(root, 'identity.json'), 'utf8');
  const { cluster, node } = JSON.parse(identity) as { cluster: string; node: string };
  return openLsmStore({
    disk: new NodeDisk(root),
    root,
    directory: 'storage/g0',
    label: `${cluster}/g0/${node}`,
    timers: realTimers,
    clock: realClock,
    keys: KEY_RULES,
    keyring,
    setsAside: false,
    onFatal: (error) => {
      throw error;
    },
  });
}
