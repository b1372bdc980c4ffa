/**
 * The hooks by which features observe and check key changes. The hooks for log entries are in
 * `apply-feature.ts`.
 *
 * The state machine does not import features, but some of them take part in writes:
 *   - An index keeps rows that are computed from a key's value, and must change together with the
 *     key. The hooks call such rows the key's derived data.
 *   - A quota limits a namespace's usage: its number of keys and bytes. Growth is what a write
 *     would add to the usage. A quota for folders has a stored counter for each folder.
 *   - Replication between regions notes which keys were written, and when the store's role or
 *     history changes.
 */
import type { Instances, Revision } from '@kvstore/std';
import type { Growth, LoadedKey, KeyChanges, KeyGrowth, NewValue } from './key-change.ts';
import type { Outcome, Rejected } from '../outcomes/outcome.ts';
import type { RetentionHooks } from '../history/retention.ts';
import type { LiveVersion } from '../records/stored-record.ts';
import type { Upload, UploadHooks } from '../uploads/upload-table.ts';

export interface KeyspaceHooks extends RetentionHooks, UploadHooks {
  /**
   * Checks new values before they are written (`write-checks.ts`). Called when a key with derived
   * data, such as index rows, gets a value. If `namesOperations` is true, the refusal says which
   * operation of a transaction caused it.
   */
  readonly refuseValues: (changes: KeyChanges, namesOperations: boolean) => Rejected | undefined;
  /**
   * Checks whether the namespace may grow by this much (`write-checks.ts`). A large value is
   * uploaded before its key is written, and counts as usage from then on (`uploadCharged`).
   * `chargedBytes` is that part of the growth, which must not be counted twice.
   */
  readonly refuseGrowth: (
    namespace: string,
    growth: Growth,
    chargedBytes: number,
  ) => Rejected | undefined;
  /**
   * The number of stored counters that a change of this key updates, or undefined if there are
   * none. A key with counters gets `LoadedKey.metering`.
   */
  readonly countersOfKey: (namespace: string, key: Uint8Array) => number | undefined;
  /**
   * Checks whether keys with counters may grow by this much together. `uploads` are those that the
   * command consumes or discards, so their charge ends with it.
   */
  readonly refuseKeyGrowth: (
    namespace: string,
    growths: readonly KeyGrowth[],
    uploads: readonly Upload[],
  ) => Rejected | undefined;

  /**
   * Returns the data that a feature derives from a key, which becomes `LoadedKey.derived`. At most
   * one feature has this hook. `live` is undefined if the key has no value. Otherwise
   * `readRecord` returns a view of its stored record, which may take a read from disk.
   */
  readonly lookUpDerived: (
    namespace: string,
    key: Uint8Array,
    live: LiveVersion | undefined,
    readRecord: () => Uint8Array,
  ) => object | undefined;
  /**
   * Called when a key with derived data gets a new value or is removed. `content` is undefined for
   * a removal.
   */
  readonly updateDerived: (
    loadedKey: LoadedKey,
    revision: Revision,
    content: NewValue | undefined,
  ) => void;
  /** Predicts the work (the cost, in bytes) of `updateDerived` with this content. */
  readonly derivedWork: (loadedKey: LoadedKey, content: NewValue | undefined) => number | undefined;
  /**
   * Predicts the work of removing the data that is derived from `content`. If `content` is
   * undefined, the key's current value is used.
   */
  readonly derivedRemovalWork: (
    loadedKey: LoadedKey,
    content: NewValue | undefined,
  ) => number | undefined;
  /**
   * The number of extra key-value pairs that the feature's `keyWritten` hook stores whenever a key
   * of this namespace is written. Undefined means none.
   */
  readonly pairsPerWrite: (namespace: string) => number | undefined;
  /** Called when a command has written or deleted the key. Expiry does not call this. */
  readonly keyWritten: (namespace: string, key: Uint8Array) => void;
  /**
   * Called when the live keys and bytes of a namespace have changed by these amounts, for any
   * reason. `versionKey` identifies the changed key in the `OrderedStore`.
   */
  readonly usageChanged: (
    namespace: string,
    versionKey: Uint8Array,
    keysDelta: number,
    bytesDelta: number,
  ) => void;
  /** Called after `usageChanged` if the key has counters. */
  readonly keyUsageChanged: (namespace: string, growth: KeyGrowth) => void;

  /** Whether keys and definitions are copied from another store, which has checked them. */
  readonly isStandby: () => boolean;
  /**
   * Called when a standby becomes the primary. From then on, the store checks its own writes. Not
   * called while the feature level is below `REGION_CHECKS_LEVEL`.
   */
  readonly promoted: () => void;
  /**
   * Called when a restore or recovery has replaced the keys, so that they no longer continue the
   * store's earlier history.
   */
  readonly startedOver: (cause: 'restore' | 'restore-from-files' | 'recovery') => void;
}

/** The combined hooks of all features, as used by a `Keyspace` and its commands. */
export interface KeyspaceFeatures extends KeyspaceHooks {
  /** The features' tables, which are looked up by their class. */
  readonly tables: Instances;
  /** Delegates the command to the feature that owns its kind. */
  apply(command: { readonly kind: string }): Outcome;
}
