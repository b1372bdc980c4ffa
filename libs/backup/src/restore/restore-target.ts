/** The cluster that a restore writes to. */
import type { FoundDefinition, RetentionRule, ValueRecord } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import type { RestorableValue, KeySelection, LiveKey } from '../scratch/live-keys.ts';
import type { Settings } from './settings-plan.ts';

/** A key with its current record in the cluster. */
export interface ExistingKey {
  readonly key: Uint8Array;
  readonly record: ValueRecord;
}

export interface ExistingVersion {
  readonly key: Uint8Array;
  readonly version: number;
}

/** The cluster refused one key, but may still accept the others. */
export class KeyRefusedError extends BackupError {}

/**
 * Each method retries for a limited time while the cluster does not respond, and then rejects with
 * `BackupError`.
 */
export interface RestoreTarget {
  /** Rejects if the cluster is a mirror, or was demoted. */
  requirePrimary(): Promise<void>;
  revision(): Promise<Revision>;
  /** Whether no user has ever written a key. */
  isNew(): Promise<boolean>;
  /** Number of live keys. */
  count(range: KeySelection): Promise<number>;
  /**
   * Removes the keys in the range, except those attached to live leases. Returns the number of keys
   * kept. `onRemoved` receives the number removed by each batch.
   */
  remove(range: KeySelection, onRemoved: (keys: number) => void): Promise<number>;
  /**
   * Advances the revision to at least `to`, and the counter for new ids (such as lease ids) to at
   * least `idBase`. Returns false if processes of an older version prevent it.
   */
  skipAhead(to: Revision, idBase: number): Promise<boolean>;
  /**
   * Advances the revision to at least `to`. This is the fallback for `skipAhead` while processes of
   * an older version run. It works only on a cluster that is empty apart from keys attached to
   * leases, and returns false otherwise.
   */
  advanceRevision(to: Revision): Promise<boolean>;
  settings(): Promise<Settings>;
  /**
   * Stores new access rules, if the current ones still have the revision `replaces`. Returns false
   * otherwise.
   */
  setAccess(document: Uint8Array, replaces: number): Promise<boolean>;
  setRetention(rule: RetentionRule): Promise<void>;
  definitions(kind: string): Promise<readonly FoundDefinition[]>;
  entries(namespace: string, prefix: Uint8Array): AsyncIterable<ExistingKey>;
  /** The versions of the live keys, in the order of the keys. */
  versions(namespace: string, prefix: Uint8Array): AsyncIterator<ExistingVersion, undefined>;
  /** Adds a definition unless its id already exists. Returns the reason if the cluster refuses it. */
  addDefinition(definition: FoundDefinition): Promise<string | undefined>;
  /** Detaches the cluster's standbys and edges. They keep their data, but copy no later changes. */
  detachMirrors(): Promise<void>;
  /**
   * Pauses the definitions that gateways run and that can be paused, such as sinks. Resolves once
   * no gateway is running any of them.
   */
  pauseDefinitions(): Promise<void>;
  /**
   * Writes the key with all its attributes, keeping its absolute `expiresAt`. Processes of an older
   * version limit this: see `hasResetMetadata` and `EXPIRY_TOLERANCE_MS`. Returns false, and writes
   * nothing, if a live lease holds a key of this name. Rejects with `KeyRefusedError` if the key
   * breaks a rule.
   */
  put(key: LiveKey): Promise<boolean>;
  /**
   * True if processes of an older version forced `put` to write a key without its original version
   * and timestamps.
   */
  readonly hasResetMetadata: boolean;
  /** True if the feature level forced `put` to write a key without its create revision. */
  readonly hasResetCreation: boolean;
  /** Reads the key's current value. */
  read(key: LiveKey): Promise<RestorableValue | undefined>;
}

/**
 * How far a restored expiry time may be off. Below feature level 26 a write can carry only a
 * relative TTL, so the expiry depends on when the write is applied.
 */
export const EXPIRY_TOLERANCE_MS = 2_000;
