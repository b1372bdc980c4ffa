/** What a storage has on its disk: for comparing those of a cluster, of whatever build, record by record. */
import { createHash } from 'node:crypto';
import { NodeDisk } from '@kvstore/disk';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { openLsmStore } from '@kvstore/sqlite';
import { keptPairs, KEY_RULES, StateMachine } from '@kvstore/state-machine';
import { realClock, realTimers } from '@kvstore/testing';

export interface StoredState {
  readonly appliedIndex: number;
  readonly featureLevel: number;
  readonly keys: number;
  /** Over every key and value that every replica stores, those of the state machine itself among them. */
  readonly sum: string;
}

/** `root`: the directory of a member whose storage has stopped. */
export async function storedState(root: string, label: string): Promise<StoredState> {
  const store = await openLsmStore({
    disk: new NodeDisk(root),
    root,
    directory: 'storage/g0',
    label,
    timers: realTimers,
    clock: realClock,
    keys: KEY_RULES,
    setsAside: false,
    onFatal: (error) => {
      throw error;
    },
  });
  try {
    const { appliedIndex, featureLevel, statistics } = new StateMachine(store, APPLY_FEATURES);
    const sum = createHash('sha256');
    for (const { key, value } of keptPairs(store)) {
      sum.update(`${key.length} ${value.length} `).update(key).update(value);
    }
    return { appliedIndex, featureLevel, keys: statistics.keys, sum: sum.digest('hex') };
  } finally {
    await store.close();
  }
}
