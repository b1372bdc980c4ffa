/**
 * state-machine: the meaning of log entries. It keeps keys with versions and history, conditions,
 * times to live, leases, and the sessions and idempotency keys by which each request is applied
 * once. The data is in an `OrderedStore`.
 *
 * Start at `StateMachine.apply`; see also DESIGN.md.
 */
export {
  ANONYMOUS_PRINCIPAL,
  type Attribution,
  GUEST_PRINCIPAL,
  MESSAGE_BYTES_MAX,
  ownAttribution,
  ownPrincipal,
} from './authors/attribution.ts';
export type { Attributions } from './authors/attributions.ts';
export { ACCESS_DOCUMENT_BYTES_MAX, type StoredRules } from './access-rules.ts';
export type { ApplyFeature } from './features/apply-feature.ts';
export { encodeBareRecord } from './records/bare-record.ts';
export { invalidContent, isKey, isNamespace } from './command-validity.ts';
export {
  changeDefinition,
  type DefinitionChange,
  invalidDefinitionChange,
  levelOfChange,
} from './commands/change-definition.ts';
export {
  commandBytesMax,
  decodeCommand,
  encodeCommand,
  requiredLevelOf,
} from './commands/command-codec.ts';
export type {
  Batch,
  Command,
  EncodableCommand,
  WriteCommand,
  WriteRequest,
} from './commands/command.ts';
export { type Content, createRevisionAfter } from './commands/content.ts';
export { deleteRange, type DeleteRangeCommand } from './commands/delete-range.ts';
export type { DeleteCommand } from './commands/delete.ts';
export { invalidPatch, mergePatch } from './commands/merge-patch.ts';
export type { PutCommand } from './commands/put.ts';
export type { RaiseLevelCommand } from './commands/raise-level.ts';
export { EXEMPT, needsSchemaDigest, NO_SCHEMAS, SCHEMAS_LEVEL } from './commands/schema-digest.ts';
export { setAccess } from './commands/set-access.ts';
export { setRetention } from './commands/set-retention.ts';
export type { TransactionCommand } from './commands/transaction.ts';
export type { UploadBeginCommand } from './commands/upload-begin.ts';
export type { WriteType } from './commands/write-type.ts';
export type { Condition, Tag, Write } from './commands/write.ts';
export { type Compare, comparedLength, comparisonHolds, holdsByLength } from './keys/compare.ts';
export { DECIMAL_BYTES_MAX, decimalOf } from './keys/decimal.ts';
export { firstFailed } from './keys/conditions.ts';
export type { DefinitionKind, RestorePause } from './features/definition-kind.ts';
export { AUDIT_ANCHORS_KIND, DefinitionKinds, opaqueKind } from './features/definition-kinds.ts';
export {
  type Definition,
  DEFINITION_BYTES_MAX,
  type DefinitionId,
  DEFINITIONS_LEVEL,
  DefinitionTable,
  type FoundDefinition,
} from './features/definition-table.ts';
export {
  AUTHORS_LEVEL,
  DECIMAL_COMPARE_LEVEL,
  FEATURE_LEVEL,
  FeatureLevelError,
  LEASE_IMPORT_LEVEL,
  KEPT_CREATION_LEVEL,
  LEVEL_FEATURES,
  FRAME_TAILS_LEVEL,
  LEVEL_FLOOR,
  LIVE_SCANS_LEVEL,
  NESTED_TRANSACTIONS_LEVEL,
  PATCH_LEVEL,
  PAUSED_REMOVALS_LEVEL,
  REGION_CHECKS_LEVEL,
  FIRST_RELEASE_LEVEL,
  TRANSACTION_UPLOADS_LEVEL,
  RESTORED_METADATA_LEVEL,
} from './feature-level.ts';
export { readU32, readU64, u64Bytes, utf8Length } from './records/fixed-fields.ts';
export type {
  ActiveAction,
  ActiveActiveCommand,
  AddActiveAction,
} from './formats/active-active.ts';
export type { ActiveQuery, ActiveResult, StampedWrite } from './formats/active-query.ts';
export {
  ACTIVE_LEVEL,
  ACTIVE_POSITION,
  type ActivePosition,
  type ActiveState,
  readActiveState,
  writeActiveState,
} from './formats/active-state.ts';
export { type IndexQuery, type IndexResult, writeIndexResultHead } from './formats/index-query.ts';
export {
  decodeIndexSpec,
  encodeIndexSpec,
  CREATION_INDEX_LEVEL,
  INDEX_FIELD_TYPES,
  INDEX_OPTIONS_LEVEL,
  INDEXES_LEVEL,
  type IndexField,
  type IndexSpec,
} from './formats/index-spec.ts';
export type {
  IndexBuild,
  IndexChangesQuery,
  IndexTermsQuery,
  KeyVersion,
  TermRange,
} from './formats/live-query.ts';
export { violatedIndex } from './formats/index-violation.ts';
export type { MirrorApplyCommand } from './formats/mirror-apply.ts';
export type {
  FollowAction,
  MirrorAction,
  MirrorControlCommand,
  Promotion,
} from './formats/mirror-control.ts';
export {
  decodeMirrorItems,
  MIRROR_ITEMS,
  type MirroredChange,
  type MirroredContent,
  type MirrorItem,
  writeMirrorItem,
} from './formats/mirror-items.ts';
export {
  MIRROR_ROLES,
  MIRRORS_LEVEL,
  type MirrorState,
  readMirrorState,
  writeMirrorState,
} from './formats/mirror-state.ts';
export { type UsageGroup, type UsageQuery, type UsageResult } from './formats/usage-query.ts';
export {
  FOLDER_QUOTAS_LEVEL,
  type FolderUsage,
  readFolderUsage,
  writeFolderUsage,
} from './formats/folder-usage-query.ts';
export { idempotencyLife } from './sessions/idempotency-life.ts';
export { ID_BASE_LEVEL, idBaseAfter, TIMED_IDS_LEVEL } from './ids.ts';
export { DEPTH_MAX, JsonScanner, numberEnd, unescaped } from './features/json-scanner.ts';
export { Pause } from './features/pause.ts';
export { keptPairs } from './keys/kept-pairs.ts';
export {
  type Growth,
  type LoadedKey,
  type KeyChanges,
  type KeyGrowth,
  type NewValue,
  tagBytesOf,
} from './keys/key-change.ts';
export { Keyspace } from './keys/keyspace.ts';
export { after } from './expiry/log-time.ts';
export {
  type Branch,
  type Leaf,
  NestedLimits,
  type NestedOperation,
  type NestedPut,
  flattenBranch,
  type Span,
  type SpanCompare,
} from './nested/branch.ts';
export { invalidBranch } from './nested/nested-transaction.ts';
export { spanCompareHolds } from './nested/span-compare.ts';
export { rejectedAsNotPrimary } from './outcomes/not-primary.ts';
export {
  asciiTextLength,
  copyUserKey,
  KEY_RULES,
  namespaceEnd,
  namespaceKey,
  namespacePrefix,
  newestVersionKey,
  RESERVED_NAMESPACE_PREFIX,
  setRevision,
  Space,
  System,
  systemKey,
  userKeyOf,
  versionPrefixLength,
  writeAsciiText,
} from './keys/ordered-keys.ts';
export type {
  KeyBounds,
  KeyValue,
  OrderedStore,
  PairCursor,
  PairView,
  SeparatedValue,
  ValueHead,
} from './keys/ordered-store.ts';
export { decodeOutcomes, encodeOutcomes } from './outcomes/outcome-codec.ts';
export {
  type BatchOutcome,
  type HeavyCommand,
  type DefinitionChangedOutcome,
  type DeletedOutcome,
  type FailedCompare,
  type LeasedOutcome,
  type LeaseRevokedOutcome,
  type CompactionMarkedOutcome,
  type NestedOutcome,
  type OperationResult,
  type Outcome,
  type PutOutcome,
  type RangeDeletedOutcome,
  RejectCode,
  rejected,
  type Rejected,
  type RetainedOutcome,
  type WorkLimitOutcome,
  type TransactionOutcome,
  type UploadOutcome,
} from './outcomes/outcome.ts';
export {
  type Change,
  type ChangePosition,
  type ChangesQuery,
  type ChangesResult,
  type ChangeFilter,
  type ChangeSource,
  runChanges,
} from './queries/changes.ts';
export type { HistoryQuery, HistoryResult } from './queries/history.ts';
export { ItemWriter } from './queries/item-writer.ts';
export type { TrackedStore } from './dead-ranges/tracked-store.ts';
export { LazyRecord, lookUpRecord } from './records/lazy-record.ts';
export { surveyKeys } from './queries/range-surveys.ts';
export { KeyWalk } from './queries/key-walk.ts';
export type { NamespaceCount } from './queries/known-counts.ts';
export type { FoundLease, LeaseQuery, LeaseResult } from './queries/lease.ts';
export type { LeasesResult } from './queries/leases.ts';
export type {
  NamespacesPosition,
  NamespacesQuery,
  NamespacesResult,
} from './queries/namespaces.ts';
export {
  decodeQuery,
  decodeResult,
  encodeQuery,
  type Query,
  type ResultOf,
  type QueryRun,
  revisionNeededBy,
} from './queries/query.ts';
export { RangeItemCursor, type RangeResult } from './queries/range-result.ts';
export {
  asksForOneKey,
  keyAttributesQuery,
  boundsOf,
  offsetAfterDelimiter,
  type RangeQuery,
} from './queries/range.ts';
export {
  type ReadPoint,
  type QueryableState,
  type Unreadable,
  writeReadPoint,
} from './queries/read-point.ts';
export type { TimeQuery } from './queries/time.ts';
export { RESULT_BYTES_MAX } from './queries/result.ts';
export { Slice } from './queries/slice.ts';
export type {
  PreviewedChange,
  PreviewedKey,
  PreviewedStep,
  RestoreObstacle,
  RestorePreview,
  UniqueValues,
} from './restore/restore-preview.ts';
export { type NewStart, type StartedOver, startOver } from './restore/start-over.ts';
export {
  DEFAULT_RETENTION,
  HISTORY_AGE_MS_MIN,
  type RetentionStatus,
  type RetentionRule,
  REVISIONS_AHEAD,
} from './history/retention.ts';
export { Scratch } from './records/scratch.ts';
export { compareStamps, type Stamp, stampOf, STAMPS_LEVEL, stampTags } from './records/stamps.ts';
export {
  type AppliedEntry,
  AppliedResult,
  StateMachine,
  type Statistics,
} from './state-machine.ts';
export { needsSameAppliedIndex, STATE_START, StateSum, type SumPoint } from './state-sum.ts';
export {
  type Chunks,
  decodeRecord,
  encodeTombstone,
  encodeValueRecord,
  isValueRecord,
  readExpiresAt,
  readModRevision,
  readValueLength,
  readLiveVersion,
  type StoredRecord,
  type TombstoneRecord,
  type ValueRecord,
  writtenAt,
} from './records/stored-record.ts';
export { SystemState } from './system-state.ts';
export { earlierWrites } from './transactions/earlier-writes.ts';
export { type Operation, putOperation } from './transactions/operation.ts';
export {
  CHUNK_BYTES_MAX,
  type StagedTotals,
  quotaChargeOf,
  type Upload,
  UPLOAD_CHUNKS_MAX,
} from './uploads/upload-table.ts';
export {
  JOINED_BYTES_MAX,
  type UploadReference,
  UPLOADED_BYTES,
} from './uploads/uploaded-values.ts';
export { wideLeaseId } from './leases/wide-ids.ts';
export { changeWork, leasedKeyRemovalWork } from './work/change-work.ts';
export { PAIR_WORK, pairWork, scanWork } from './work/prices.ts';
export { WORK_LIMIT_MAX, WORK_LIMIT_MIN, type WorkLimit, workLimitFor } from './work/work-limit.ts';
export { STEP_WORK_BUDGET, type WorkMeter, type WorkObserver } from './work/work-meter.ts';
export { workLimitText } from './work/work-refusals.ts';
export { SMALL_TRANSACTION_MAX } from './commands/transaction.ts';
export { rangeScanBytes } from './transactions/range-scan.ts';
export {
  countKey,
  emptySummary,
  failureOfRange,
  type RangeCondition,
  type RangeSummary,
} from './transactions/range-condition.ts';
export {
  FOLDER_TRANSACTIONS_LEVEL,
  OUTLINES_LEVEL,
  PACKED_UPLOADS_LEVEL,
  RANGE_SCANS_LEVEL,
} from './feature-level.ts';
