/**
 * Reads a storage's data from disk, so that the storages of a cluster can be compared record by
 * record, whatever their builds.
 */
import { createHash } from 'node:crypto';
import { APPLY_FEATURES } from '@kvstore/features/apply';
import { keptPairs, StateMachine } from '@kvstore/state-machine';
import { openStoppedStorage } from './stopped-storage.ts';

export interface StoredState {
  readonly appliedIndex: number;
  readonly featureLevel: number;
  readonly keys: number;
  /**
   * A checksum over every key and value that all replicas store, including the state machine's own
   * records.
   */
  readonly sum: string;
}

/** `root`: the directory of a member whose storage has stopped. */
export async function storedState(root: string, label: string): Promise<StoredState> {
  const store = await openStoppedStorage(root, label);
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
