/**
 * Outcomes of commands. They are deterministic: every replica computes and stores the same ones.
 *
 * If a command has an idempotency key, its outcome is normally stored under that key, and a retry
 * gets the stored outcome. Some rejections, noted below, are not stored, so a retry runs the
 * command again.
 */
import {
  emptyAsNone,
  Field,
  type LogTimeMs,
  type Revision,
  union,
  type ValueOf,
  variant,
} from '@kvstore/std';
import { RETENTION_STATUS } from '../history/retention.ts';
import { WORK_LIMIT } from '../work/work-limit.ts';

export const RejectCode = {
  invalidArgument: 1,
  conditionFailed: 2,
  idempotencyConflict: 3,
  keyNotFound: 4,
  /** The command adds to a value that is not an integer, or the sum is out of range. */
  notAnInteger: 5,
  /**
   * The command needs a higher feature level than the state has, or the gateway does not support
   * the state's level.
   */
  featureLevel: 6,
  leaseNotFound: 7,
  /** The lease already has the maximum number of keys. */
  leaseFull: 8,
  /** The upload is complete, was discarded, or was abandoned for too long. */
  uploadNotFound: 9,
  /** The total size of all uploads has reached its limit. */
  uploadsFull: 10,
  /** The command needs a store without keys. */
  notEmpty: 11,
  /**
   * The command was authorized under outdated access rules. `actualVersion` is their current
   * revision. The command had no effect, and may be authorized and sent again. Not stored under an
   * idempotency key.
   */
  accessChanged: 12,
  /** The limit on definitions of this kind is reached. */
  definitionsFull: 13,
  /** The namespace would grow beyond its quota. Not stored under an idempotency key. */
  quotaExceeded: 14,
  /** Another key has the same term (the values of the indexed fields) in a unique index. */
  uniqueViolation: 18,
  /** An index covers the key, and cannot read the value. */
  notIndexable: 19,
  /**
   * The command was validated with outdated schemas. `actualVersion` is their current digest. The
   * command had no effect. Not stored under an idempotency key.
   */
  schemasChanged: 22,
  /** The store is a mirror, or was demoted. Not stored under an idempotency key. */
  notPrimary: 15,
  /**
   * The command is not supported in an active-active namespace, or the namespace cannot become
   * active-active.
   */
  activeActive: 24,
  /** A live lease of the namespace has the chosen id. */
  leaseExists: 25,
  /** The requested revision is compacted. `actualModRevision` is the namespace's oldest readable revision. */
  revisionCompacted: 26,
  futureRevision: 27,
  /** A nested transaction would change a key twice. */
  duplicateKey: 28,
  /** The ranges of a transaction, or the values that it compares, are too large. */
  tooManyKeys: 29,
  /** The target of a patch cannot be read as JSON. */
  notJson: 30,
  /** The target of a patch, or its result, is too large for a single record. */
  tooLargeToPatch: 31,
  /**
   * The value changed after the patch was validated. The command had no effect. Not stored under an
   * idempotency key.
   */
  valueChanged: 32,
  /**
   * A unique index cannot check the value yet: the index was ready at the former primary, but this
   * promoted standby is still building it. Not stored under an idempotency key.
   */
  indexBuilding: 33,
  /**
   * The entry's work budget was used up before this command. The command had no effect, and the
   * gateway sends it again. Not stored under an idempotency key.
   */
  deferred: 34,
  /** The changes of a transaction exceed the work limit. Not stored under an idempotency key. */
  workLimit: 35,
  /** Deleting the lease's keys would exceed the work limit. Not stored under an idempotency key. */
  leaseWorkLimit: 36,
  /** A folder would grow beyond its quota. Not stored under an idempotency key. */
  folderQuotaExceeded: 37,
  /** Too much has changed since the ranges were scanned. Not stored under an idempotency key. */
  scanOutdated: 38,
} as const;
export type RejectCode = (typeof RejectCode)[keyof typeof RejectCode];

/**
 * Rejections that arise while a write is applied, and are not stored under its idempotency key, so
 * that a retry can succeed once the cause is gone. Storing them would also let a namespace that is
 * over its quota use up more space.
 *
 * `accessChanged`, `schemasChanged` and `notPrimary` are not stored either. They need not be listed
 * here, because they arise before a write is applied.
 */
export const TRANSIENT_REFUSALS: ReadonlySet<RejectCode> = new Set([
  RejectCode.quotaExceeded,
  RejectCode.folderQuotaExceeded,
  RejectCode.valueChanged,
  RejectCode.indexBuilding,
  RejectCode.deferred,
  RejectCode.workLimit,
  RejectCode.leaseWorkLimit,
  RejectCode.scanOutdated,
]);

/** Attributes of a key after a write. */
export interface WrittenAttributes {
  /** 1 if this write created the key. */
  readonly version: number;
  readonly createRevision: Revision;
  readonly createdAt: LogTimeMs;
  readonly updatedAt: LogTimeMs;
  readonly expiresAt: LogTimeMs | undefined;
}

export interface PutOutcome extends WrittenAttributes {
  readonly kind: 'put';
  readonly revision: Revision;
}

export interface DeletedOutcome {
  readonly kind: 'deleted';
  /** Revision of the removal. If the key did not exist, the current revision. */
  readonly revision: Revision;
  readonly existed: boolean;
}

export interface TransactionOutcome {
  readonly kind: 'transaction';
  /** The revision of all changes of the transaction, or the current revision if it changed nothing. */
  readonly revision: Revision;
  /** Whether all comparisons held. */
  readonly succeeded: boolean;
  readonly failed: readonly FailedCompare[];
  /** Results of the operations that were carried out, in order. */
  readonly results: readonly OperationResult[];
}

export interface NestedOutcome {
  readonly kind: 'nested';
  /** The state that the transaction's comparisons saw. History keeps it for at least two minutes. */
  readonly before: { readonly revision: Revision; readonly logTime: LogTimeMs };
  /** The revision of all changes of the transaction, or `before.revision` if it changed nothing. */
  readonly revision: Revision;
  /**
   * Whether the comparisons held: first those of the outer transaction, then those of each nested
   * transaction that ran, in order.
   */
  readonly branches: readonly boolean[];
  /** For each delete that ran, the number of keys deleted, excluding those that an earlier delete covered. */
  readonly deleted: readonly number[];
}

export interface FailedCompare {
  /** Position of the comparison in its list, from 0. */
  readonly place: number;
  /** Attributes of the key. Both are 0 if it does not exist. */
  readonly modRevision: Revision;
  readonly version: number;
}

export type OperationResult =
  | ({ readonly kind: 'put' } & WrittenAttributes)
  | ({ readonly kind: 'added'; readonly value: number } & WrittenAttributes)
  | { readonly kind: 'deleted'; readonly existed: boolean }
  /**
   * The result of a get. `modRevision` identifies the version that was read, and is 0 if the key
   * does not exist.
   */
  | {
      readonly kind: 'got';
      readonly modRevision: Revision;
      /** The stored record if it is small (`decodeRecord`). */
      readonly record?: Uint8Array | undefined;
    };

/** A lease that was granted or extended. */
export interface LeasedOutcome {
  readonly kind: 'leased';
  readonly lease: number;
  readonly ttlMs: number;
  readonly expiresAt: LogTimeMs;
  /**
   * The lease's wide id (the 64-bit lease id of etcd's API), and the store's current revision. Set
   * only if the command named the lease by that id.
   */
  readonly wide?: { readonly id: bigint; readonly revision: Revision };
}

export interface Rejected {
  readonly kind: 'rejected';
  readonly code: RejectCode;
  /** The current revision when the command was rejected. */
  readonly revision: Revision;
  /**
   * For conditionFailed: attributes of the key. Both are 0 if it does not exist. Some other codes
   * reuse these two fields: see `RejectCode`.
   */
  readonly actualModRevision: Revision;
  readonly actualVersion: number;
  readonly detail: string;
}

/**
 * The numbers of the outcomes that `outcome-codec.ts` encodes by hand. They share one range with
 * those of `DECLARED_OUTCOME`.
 */
export const OutcomeKind = {
  put: 1,
  deleted: 2,
  rejected: 5,
  transaction: 8,
  leased: 9,
  leasedWide: 16,
  nested: 18,
} as const;

/** The outcomes off the hot path. */
export const DECLARED_OUTCOME = union((number) => `unknown outcome ${number}`, {
  'session-registered': variant(3, { session: Field.u64 }),
  'kept-alive': variant(4, {}),
  'level-raised': variant(6, { level: Field.u16 }),
  'range-deleted': variant(7, {
    revision: Field.revision,
    /** Number of deleted keys. */
    deleted: Field.u32,
    /**
     * The revision before the command. Later commands for the same range pass it as `notAfter`, so
     * that keys written since then are not deleted.
     */
    before: Field.revision,
    /** Where the next command continues. Undefined if the range is complete. */
    next: emptyAsNone(Field.bytes16),
  }),
  'lease-revoked': variant(10, {
    /** The revision in which the lease's keys were deleted, or the current revision if it had none. */
    revision: Field.revision,
    deleted: Field.u32,
  }),
  /** Reports how much history the store keeps. */
  retained: variant(11, RETENTION_STATUS.fields),
  /** The state of an upload after a command. Chunk n is stored if `chunks` > n. */
  upload: variant(12, {
    upload: Field.u64,
    /** The number of stored chunks, which is also the index of the next chunk. */
    chunks: Field.u32,
    bytes: Field.u64,
  }),
  /** The access rules were replaced. `access` is their new revision. */
  'access-set': variant(13, { access: Field.u64 }),
  'definition-changed': variant(14, {
    /** The new version, or 0 if the definition is deleted. */
    version: Field.u64,
    /** Whether the definition existed before the command. */
    existed: Field.flag,
  }),
  /** `turn` counts role changes, such as the promotion of a standby. */
  mirrored: variant(15, { turn: Field.u64 }),
  /** The compaction mark of a namespace, which is its oldest readable revision, has moved. */
  marked: variant(17, {
    /** The current revision of the store. */
    revision: Field.revision,
  }),
  /** The work limit after the command. */
  'work-limit': variant(19, WORK_LIMIT.fields),
});

type Declared<Kind> = Extract<ValueOf<typeof DECLARED_OUTCOME>, { kind: Kind }>;
export type RangeDeletedOutcome = Declared<'range-deleted'>;
export type LeaseRevokedOutcome = Declared<'lease-revoked'>;
export type RetainedOutcome = Declared<'retained'>;
export type UploadOutcome = Declared<'upload'>;
export type DefinitionChangedOutcome = Declared<'definition-changed'>;
export type CompactionMarkedOutcome = Declared<'marked'>;
export type WorkLimitOutcome = Declared<'work-limit'>;

export type Outcome =
  | PutOutcome
  | DeletedOutcome
  | TransactionOutcome
  | NestedOutcome
  | LeasedOutcome
  | Rejected
  | ValueOf<typeof DECLARED_OUTCOME>;

const DETAIL_CHARACTERS_MAX = 256;

/** `actual` holds the attributes of the key for which the command was rejected. */
export function rejected(
  code: RejectCode,
  revision: Revision,
  detail: string,
  actual?: { readonly modRevision: Revision; readonly version: number },
): Rejected {
  return {
    kind: 'rejected',
    code,
    revision,
    actualModRevision: actual === undefined ? (0 as Revision) : actual.modRevision,
    actualVersion: actual === undefined ? 0 : actual.version,
    detail: detail.slice(0, DETAIL_CHARACTERS_MAX),
  };
}

/**
 * Rejects a command that was authorized under outdated access rules, and reports the revision of
 * the current rules.
 */
export function accessChanged(revision: Revision, accessRevision: number): Rejected {
  const detail = `the access rules have changed: they have revision ${accessRevision}`;
  const actual = { modRevision: 0 as Revision, version: accessRevision };
  return rejected(RejectCode.accessChanged, revision, detail, actual);
}

export function deferred(revision: Revision): Rejected {
  return rejected(RejectCode.deferred, revision, '');
}

/** The costliest command of a batch, if that command is heavy or the batch did a step of work. */
export interface HeavyCommand {
  readonly position: number;
  /** Whether another session has written shortly before, and so has probably had to wait. */
  readonly hasRivals: boolean;
}

/** Outcome of a whole batch. */
export type BatchOutcome =
  | {
      readonly kind: 'applied';
      readonly outcomes: readonly Outcome[];
      readonly heavy?: HeavyCommand;
    }
  /** The session is unknown or has expired. This attempt applied nothing of the batch. */
  | { readonly kind: 'session-expired' }
  /**
   * The gateway has already reported this batch as finished (`doneBelow`), so its outcomes may be
   * gone. Refused without effect.
   */
  | { readonly kind: 'stale' }
  /** More than 4,096 batches are outstanding: refused without effect. */
  | { readonly kind: 'window-exceeded' };
