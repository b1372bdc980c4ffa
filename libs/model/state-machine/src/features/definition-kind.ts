/**
 * The behavior that the store needs from one kind of stored definition (`definition-table.ts`).
 *
 * No member of `DefinitionKind` or of its policies is optional, so a new kind does not compile
 * until it says what a restore, a mirror, access control, the audit log and a status request do
 * with it. `undefined` explicitly means "no action".
 */
import type { DefinitionId, FoundDefinition } from './definition-table.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import type { RejectCode } from '../outcomes/outcome.ts';
import type { RestoreObstacle, RestorePreview, UniqueValues } from '../restore/restore-preview.ts';

export interface DefinitionKind {
  /** The `kind` field of these definitions' ids. It is stored, and must never change. */
  readonly name: string;
  /** Set if storing a definition makes the store write more than the definition, as for an index. */
  readonly addsData?: true;
  /**
   * The feature level from which this body can be stored. Without a body, returns the lowest level
   * of this kind.
   */
  requiredLevel(body: Uint8Array | undefined): number;
  /** Why the definition is invalid. Undefined if it is valid. */
  invalidReason(id: DefinitionId, body: Uint8Array): string | undefined;
  /** Names a definition within its namespace for messages, such as "the index by-team". */
  describe(id: DefinitionId): string;
  /**
   * Further work for the state machine when a definition is set or deleted. Undefined if the
   * definition is only stored.
   */
  readonly effects: DefinitionEffects | undefined;
  readonly restore: RestorePolicy;
  readonly mirror: MirrorPolicy;
  /**
   * The `cluster:` permission that a caller needs to read these definitions, and the one needed to
   * change them.
   */
  readonly permissions: Readonly<Record<'read' | 'change', 'read' | 'write' | 'access'>>;
  /**
   * The text fields of administrative requests that the audit log records. List none that can hold
   * a secret or a value.
   */
  readonly audit: { readonly textFields: readonly string[] };
  /**
   * Encodes a definition's status: the data that the state machine maintains for it. Readers get
   * these bytes as `FoundDefinition.state`.
   */
  readonly encodeStatus: ((keyspace: Keyspace, id: DefinitionId) => Uint8Array) | undefined;
}

interface DefinitionEffects {
  /** Why there is no room for this new definition, if the kind has a limit of its own. */
  fullReason?(keyspace: Keyspace, id: DefinitionId): string | undefined;
  /** Called after the definition was stored with this version. */
  set(keyspace: Keyspace, id: DefinitionId, body: Uint8Array, version: number): void;
  delete(keyspace: Keyspace, id: DefinitionId): void;
}

/**
 * A restore into a running cluster keeps the cluster's definitions, and adds any from the backup
 * that the cluster does not have.
 */
interface RestorePolicy {
  /**
   * How a restore pauses these definitions. Undefined if they stay in force during a restore, and
   * are added unchanged.
   */
  readonly pause: RestorePause | undefined;
  /**
   * The field of `RestoredSettings` in which a restore reports what it did with this kind, such as
   * "restored" or "kept". Kinds may share a field. Undefined if this kind is not reported.
   */
  readonly reportField: string | undefined;
  /**
   * Whether the two bodies are equivalent. If not, the restore warns that the cluster has kept a
   * different definition. Undefined if users do not define this kind.
   */
  readonly isEquivalent: ((inBackup: Uint8Array, inCluster: Uint8Array) => boolean) | undefined;
  /**
   * Finds out whether a definition of the cluster would refuse a restored key. Undefined if this
   * kind never refuses keys.
   */
  readonly findObstacle:
    | ((
        definition: FoundDefinition,
        restore: RestorePreview,
      ) => Promise<RestoreObstacle | undefined>)
    | undefined;
  /** Whether this definition depends on the order in which the keys under `prefix` were created. */
  readonly ordersByCreation?: (body: Uint8Array, prefix: Uint8Array) => boolean;
  /** Returns undefined unless this definition makes values unique. */
  readonly uniqueValues?: (definition: FoundDefinition) => UniqueValues | undefined;
  /** Set if this kind limits the size of keys. A restore then frees room before it takes any. */
  readonly limitsUsage?: true;
  /**
   * Advice for the operator, by rejection code. Shown if a definition refuses a restored key
   * although `findObstacle` found no obstacle.
   */
  readonly remedies: Readonly<Partial<Record<RejectCode, string>>>;
}

/**
 * How to pause a kind of definition that gateways act on, such as sinks. A full restore pauses the
 * cluster's definitions of this kind before it changes any key, and adds the backup's definitions
 * in the paused state.
 */
export interface RestorePause {
  pausedBody(body: Uint8Array): Uint8Array;
  /** How long a gateway that has claimed a definition may still act on it after the pause. */
  readonly claimMs: number;
  /** Tells the operator how to resume the paused definitions. */
  warnings(paused: readonly DefinitionId[]): readonly string[];
}

interface MirrorPolicy {
  /**
   * Returns false if the definition is local to one region. A standby does not copy it, and may
   * write its own.
   */
  isCopied(id: DefinitionId): boolean;
  /**
   * Whether these definitions may still be changed in a demoted store: a former primary, which
   * refuses writes to keys.
   */
  readonly isWritableWhenDemoted: boolean;
  /**
   * Derives a definition's phase from the result of `encodeStatus`. A standby copies only
   * definitions that are ready. Undefined if this kind is always ready.
   */
  readonly phase: ((state: Uint8Array) => 'building' | 'ready' | 'failed') | undefined;
  /**
   * Names the part of this definition that an active-active namespace cannot support, if any. The
   * field is undefined if all definitions of this kind are supported.
   */
  readonly unsupportedIfActive: ((body: Uint8Array) => string | undefined) | undefined;
}
