/**
 * state-machine: the meaning of log entries. It keeps keys with versions and history, conditions,
 * times to live, leases, and the sessions and idempotency keys by which each request is applied
 * once. The data is in an `OrderedStore`.
 *
 * Start at `StateMachine.apply`; see also DESIGN.md.
 */
export { ACCESS_DOCUMENT_BYTES_MAX } from './access-rules.ts';
export type { StoredRules } from './access-rules.ts';
export { runActiveQuery } from '../../features/src/regions/apply/active/active-query.ts';
export { refusedAsActive } from '../../features/src/regions/apply/active/refusals.ts';
export type { ApplyFeature } from './apply-feature.ts';
export { isNamespace } from './command-validity.ts';
export type {
  Batch,
  Command,
  Encodable,
  MalformedCommand,
  WriteCommand,
  WriteRequest,
} from './commands/command.ts';
export {
  commandBytesMax,
  decodeCommand,
  encodeCommand,
  levelOf,
} from './commands/command-codec.ts';
export type { CommandHeader } from './commands/command-codec.ts';
export type { Content } from './commands/content.ts';
export type { AdvanceRevisionCommand } from './commands/advance-revision.ts';
export { invalidDefinitionChange, levelOfChange } from './commands/change-definition.ts';
export type { DefinitionChange } from './commands/change-definition.ts';
export type { CompactCommand } from './commands/compact.ts';
export type { DeleteCommand } from './commands/delete.ts';
export type { DeleteRangeCommand } from './commands/delete-range.ts';
export type { LeaseGrantCommand } from './commands/lease-grant.ts';
export type { LeaseKeepAliveCommand } from './commands/lease-keep-alive.ts';
export type { LeaseRevokeCommand } from './commands/lease-revoke.ts';
export type { PutCommand } from './commands/put.ts';
export type { PutUploadCommand } from './commands/put-upload.ts';
export type { RaiseLevelCommand } from './commands/raise-level.ts';
export type { KeepAliveCommand, RegisterSessionCommand } from './commands/session.ts';
export type { SetAccessCommand } from './commands/set-access.ts';
export type { SetRetentionCommand } from './commands/set-retention.ts';
export { invalidPatch, mergePatch } from './commands/merge-patch.ts';
export { firstFailed } from './conditions.ts';
export type { SetTtlCommand } from './commands/set-ttl.ts';
export { earlierWrites } from './commands/earlier-writes.ts';
export { putOperation } from './commands/transaction.ts';
export type { Operation, TransactionCommand } from './commands/transaction.ts';
export type { UploadBeginCommand } from './commands/upload-begin.ts';
export type { UploadChunkCommand } from './commands/upload-chunk.ts';
export type { UploadDiscardCommand } from './commands/upload-discard.ts';
export type { Condition, Tag, Write } from './commands/write.ts';
export type { Compare } from './compare.ts';
export type { DefinitionKind } from './definition-kind.ts';
export { AUDIT_ANCHORS_KIND, DefinitionKinds, opaqueKind } from './definition-kinds.ts';
export {
  type Definition,
  DEFINITION_BYTES_MAX,
  DEFINITIONS_LEVEL,
  DefinitionTable,
} from './definition-table.ts';
export type { DefinitionId } from './definition-table.ts';
export {
  ETCD_LEVEL,
  FEATURE_LEVEL,
  FeatureLevelError,
  LEASE_IMPORT_LEVEL,
  PATCH_LEVEL,
  REGION_CHECKS_LEVEL,
  RELEASED_LEVEL,
} from './feature-level.ts';
export type { ActiveAction } from '../../features/src/regions/apply/active/active-active.ts';
export { ACTIVE_LEVEL, ActiveTable } from '../../features/src/regions/apply/active/active-table.ts';
export type { ActivePosition, ActiveState } from '../../features/src/regions/apply/active/active-table.ts';
export { encodeActiveParts } from '../../features/src/regions/apply/active/parts.ts';
export { idempotencyLife } from './idempotency-life.ts';
export { ArrayElements } from './indexes/array-elements.ts';
export { type IndexQuery, type IndexResult, runIndexQuery } from './indexes/index-query.ts';
export { indexedOf, refusedByIndex, termText, violatedIndex } from './indexes/index-refusals.ts';
export {
  decodeIndexSpec,
  encodeIndexSpec,
  fieldText,
  INDEX_KIND,
  INDEX_OPTIONS_LEVEL,
  INDEXES_LEVEL,
  INDEXES_PER_NAMESPACE_MAX,
  indexId,
  invalidIndex,
  invalidIndexSpec,
  levelOfIndex,
  parseField,
} from './indexes/index-spec.ts';
export type { IndexField, IndexSpec } from './indexes/index-spec.ts';
export { decodeIndexState } from './indexes/index-state.ts';
export { setIndex, stepIndexes } from './indexes/index-steps.ts';
export { type IndexSummary, IndexTable } from './indexes/index-table.ts';
export { TermReader } from './indexes/terms.ts';
export { JsonScanner } from './json-scanner.ts';
export { keptPairs } from './kept-pairs.ts';
export { Keyspace, type ReadResult } from './keyspace.ts';
export { decodeMirrorItems, writeMirrorItem } from './formats/mirror-items.ts';
export type { MirrorItem } from './formats/mirror-items.ts';
export { holdName, isHoldName } from './formats/hold-name.ts';
export { become, type MirrorAction, type Promotion } from '../../features/src/regions/apply/mirror/mirror-control.ts';
export {
  MIRROR_CLAIM_MS,
  MIRROR_ROLES,
  MIRRORS_LEVEL,
  MirrorTable,
  writeMirrorState,
} from '../../features/src/regions/apply/mirror/mirror-table.ts';
export type { MirrorState } from '../../features/src/regions/apply/mirror/mirror-table.ts';
export { refusedByRole } from '../../features/src/regions/apply/mirror/read-only.ts';
export { NestedLimits, partsOf } from './nested/branch.ts';
export type {
  Branch,
  Leaf,
  NestedOperation,
  NestedPut,
  Span,
  SpanCompare,
} from './nested/branch.ts';
export { invalidBranch } from './nested/nested-transaction.ts';
export { spanCompareHolds } from './nested/span-compare.ts';
export {
  copyUserKey,
  KEY_RULES,
  namespaceKey,
  namespacePrefix,
  newestVersionKey,
  System,
  userKeyOf,
} from './ordered-keys.ts';
export type { KeyBounds, KeyValue, OrderedStore, PairCursor, PlacedPair } from './ordered-store.ts';
export { decodeOutcomes, encodeOutcomes } from './outcome-codec.ts';
export { RejectCode, rejected } from './outcome.ts';
export type {
  AccessSetOutcome,
  BatchOutcome,
  DefinitionChangedOutcome,
  DeletedOutcome,
  FailedCompare,
  LeasedOutcome,
  LeaseRevokedOutcome,
  MarkedOutcome,
  NestedOutcome,
  OperationResult,
  Outcome,
  PutOutcome,
  RangeDeletedOutcome,
  Rejected,
  RetainedOutcome,
  TransactionOutcome,
  UploadOutcome,
} from './outcome.ts';
export type { Change, ChangePosition, ChangesQuery, ChangesResult } from './queries/changes.ts';
export type { ChunkQuery, ChunkResult } from './queries/chunk.ts';
export type { DefinitionsResult } from './queries/definitions.ts';
export type { FoundDefinition } from './definition-table.ts';
export type { HistoryQuery, HistoryResult } from './queries/history.ts';
export { KeyWalk } from './queries/key-walk.ts';
export type { FoundLease, LeaseQuery, LeaseResult } from './queries/lease.ts';
export type { LeasesQuery, LeasesResult } from './queries/leases.ts';
export type { NamespaceCount } from './queries/known-counts.ts';
export type {
  NamespacesPosition,
  NamespacesQuery,
  NamespacesResult,
} from './queries/namespaces.ts';
export { decodeQuery, decodeResult, encodeQuery, revisionNeededBy } from './queries/query.ts';
export type { Query, ResultOf } from './queries/query.ts';
export { levelOfQuery } from './queries/query-level.ts';
export { RangeItems } from './queries/range-result.ts';
export type { RangeResult } from './queries/range-result.ts';
export { boundsOf, commonPrefixLength, type RangeGive, type RangeQuery } from './queries/range.ts';
export { RESULT_BYTES_MAX } from './queries/result.ts';
export { Slice } from './queries/slice.ts';
export type { PreviewedKey, RestoreObstacle, RestorePreview } from './restore/restore-preview.ts';
export { compareStamps, stampOf, STAMPS_LEVEL, stampTags } from './stamps.ts';
export type { Stamp } from './stamps.ts';
export { USAGE_LEVEL } from './formats/usage-query.ts';
export type { UsageGroup, UsageQuery, UsageResult } from './formats/usage-query.ts';
export { type ReadPoint, type Unreadable, writeReadPoint } from './queries/read-point.ts';
export { ID_BASE_LEVEL, idBaseAfter, TIMED_IDS_LEVEL } from './ids.ts';
export { DEFAULT_RETENTION, HISTORY_AGE_MS_MIN, REVISIONS_AHEAD } from './retention.ts';
export type { Retained, RetentionRule } from './retention.ts';
export { EXEMPT, namesSchemas, NO_SCHEMAS, SCHEMAS_LEVEL } from './formats/schema-digest.ts';
export {
  decodeSinkBody,
  encodeSinkBody,
  HOLD_MAX,
  invalidSink,
  restoredSink,
  SINK_CLAIM_MS,
  SINK_KIND,
  SINKS_LEVEL,
} from './formats/sink-body.ts';
export type { SinkBody } from './formats/sink-body.ts';
export { AppliedResult, StateMachine } from './state-machine.ts';
export type { AppliedEntry, StateMachineOptions, Statistics } from './state-machine.ts';
export { hasNoRevision, STATE_START, StateSum } from './state-sum.ts';
export type { SumLimits, SumPoint } from './state-sum.ts';
export { decodeRecord, encodeValueRecord, readValueLength, readVersion } from './stored-record.ts';
export { CHUNK_BYTES_MAX } from './upload-table.ts';
export { JOINED_BYTES_MAX, UPLOADED_BYTES } from './uploaded-values.ts';
export type { Uploaded } from './uploaded-values.ts';
export type { StagedTotals } from './upload-table.ts';
export type {
  Chunks,
  StoredRecord,
  TombstoneCause,
  TombstoneRecord,
  ValueRecord,
} from './stored-record.ts';
export { wideLeaseId } from './wide-ids.ts';
export { startOver } from './restore/start-over.ts';
export type { NewStart, StartedOver } from './restore/start-over.ts';
export type { Growth } from './key-change.ts';
