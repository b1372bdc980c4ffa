/** The cluster that a restore writes to. */
import type { RetentionRule } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import type { KeptValue, KeyChoice, LiveKey } from '../restore/live-keys.ts';
import type { Settings } from './settings-plan.ts';

/** Each method waits while the cluster does not answer, with a limit. Then it rejects with `BackupError`. */
export interface RestoreTarget {
  /** 0: nothing was ever written. */
  revision(): Promise<Revision>;
  /** Number of live keys. */
  count(range: KeyChoice): Promise<number>;
  /** Removes all keys of the range. `onRemoved` hears how many went with each step. */
  remove(range: KeyChoice, onRemoved: (keys: number) => void): Promise<void>;
  /** Makes `to` the present revision. The cluster must have no keys. */
  advanceRevision(to: Revision): Promise<void>;
  settings(): Promise<Settings>;
  /** Replaces the access rules of revision `replaces`. False: the cluster has others by now. */
  setAccess(document: Uint8Array, replaces: number): Promise<boolean>;
  setRetention(rule: RetentionRule): Promise<void>;
  /** Writes the key with all that it has. It ends at its `expiresAt`, whenever it is written. */
  put(key: LiveKey): Promise<void>;
  /** The key as it is now. */
  read(key: LiveKey): Promise<KeptValue | undefined>;
}

/** What a key with an end may differ by: the end is that of the cluster's clock when it is written. */
export const END_MS_MAX = 2_000;
