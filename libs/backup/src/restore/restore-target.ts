/** The cluster that a restore writes to. */
import type { KvEntry } from '@kvstore/cluster-client';
import type { Chunks, DefinitionId, FoundDefinition, RetentionRule } from '@kvstore/state-machine';
import type { Revision } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import type { KeySelection, LiveKey } from '../scratch/live-keys.ts';
import type { Settings } from './settings-plan.ts';

export type PresentRecord = Omit<KvEntry, 'checksum' | 'leaseAlias'>;

/** A key with its current record in the cluster. */
export interface ExistingKey {
  readonly key: Uint8Array;
  readonly record: PresentRecord;
}

export type KeyAction = 'put' | 'delete' | 'keep';

export interface KeyWrite {
  readonly key: Uint8Array;
  readonly action: KeyAction;
  /** The mod revision that the key must have. 0 means that it is absent. */
  readonly revision: number;
  /** What a put stores. */
  readonly restored: LiveKey | undefined;
}

/** Writes that are carried out together, if every key still has its `revision`. */
export interface Commit {
  readonly namespace: string;
  readonly writes: readonly KeyWrite[];
  /** With several writes, values beyond this total are uploaded ahead of their transaction. */
  readonly inlineBytes: number;
  /** Whether keys get the create revision that they have in the backup. */
  readonly keepsCreation: boolean;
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
  /** The namespaces that have keys. */
  namespaces(): Promise<readonly string[]>;
  /**
   * Advances the revision to at least `to`, and the counter for new ids (such as lease ids) to at
   * least `idBase`.
   */
  skipAhead(to: Revision, idBase: number): Promise<void>;
  settings(): Promise<Settings>;
  /**
   * Stores new access rules, if the current ones still have the revision `replaces`. Returns false
   * otherwise.
   */
  setAccess(document: Uint8Array, replaces: number): Promise<boolean>;
  setRetention(rule: RetentionRule): Promise<void>;
  definitions(kind: string): Promise<readonly FoundDefinition[]>;
  /** The live keys in order. With `isSnapshot`, all are read at one revision. */
  entries(
    namespace: string,
    prefix: Uint8Array,
    isSnapshot?: boolean,
  ): AsyncGenerator<ExistingKey, undefined>;
  read(namespace: string, key: Uint8Array): Promise<PresentRecord | undefined>;
  /** The content of a large value. It ends early if the value was replaced and compacted meanwhile. */
  chunksOf(chunks: Chunks): AsyncIterable<Uint8Array>;
  /** Stores a definition of the restore's own. Without a body, deletes it. */
  setDefinition(id: DefinitionId, body: Uint8Array | undefined): Promise<void>;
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
   * A put keeps the key's attributes, version, times and expiry. Returns false, and changes nothing, if
   * a key has another revision. Rejects with `KeyRefusedError` if a key breaks a rule.
   */
  commit(commit: Commit): Promise<boolean>;
}
