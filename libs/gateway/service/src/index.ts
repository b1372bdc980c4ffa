/**
 * service: the public API without a protocol. It authenticates, authorizes, traces, runs and records
 * every call (`call.ts`), with one handler for each operation. It knows neither Nest nor HTTP.
 */
export {
  decodeDocument,
  encodeDocument,
  NO_DOCUMENT,
  type Role,
  type User,
} from './access/access-document.ts';
export { Access } from './access/access.ts';
export { GuardedClient } from './access/guard/guarded-client.ts';
export { initialRules } from './access/initial-rules.ts';
export type { KeyAccesses, KeyMonitor, SampledKeys } from './access/guard/key-monitor.ts';
export { keysWithPrefix } from './access/rights/key-range.ts';
export { type LoginConfig, loginsOf } from './access/logins.ts';
export { needsOfGet, needsOfQuery, needsOfStatus, needsOfWrite } from './access/rights/need.ts';
export { Stores } from './access/stores.ts';
export type { WriteGate } from './access/guard/write-gate.ts';
export { AnswerBudget } from './answers/answer-budget.ts';
export { AnswerLedger } from './answers/answer-ledger.ts';
export { AnswerMemory } from './answers/answer-memory.ts';
export { readWholeChunkedValue, streamChunkedValue } from './answers/counted-reads.ts';
export { ENTRY_BYTES, footprint } from './answers/footprint.ts';
export type {
  ApiFeature,
  ApiHooks,
  CoreHandlerName,
  FeatureWorker,
  GatewayParts,
  HandlingAll,
  WorkerHost,
} from './api-feature.ts';
export { anchorStore } from './audit/anchor-store.ts';
export { RequestAudit, type Sender } from './audit/request-audit.ts';
export { KEYS_MAX, objectUnlessEmpty, type Subject } from './audit/subject.ts';
export {
  ANONYMOUS,
  type Authenticator,
  type Caller,
  type Credentials,
  NO_AUTHENTICATION,
} from './auth/authenticator.ts';
export {
  certificateOf,
  earlierLoginCredentials,
  ldapSessionCredentials,
  type LdapSession,
  parseCredentials,
  withSenderAddress,
} from './auth/credentials.ts';
export { GatewayAuthenticator } from './auth/gateway-authenticator.ts';
export { openAuthenticator } from './auth/open-authenticator.ts';
export { type ExchangeProtection, OpenGateways } from './auth/open-gateways.ts';
export { protectionSettings } from './access/protection/closure.ts';
export { ProtectionMonitor } from './access/protection/protection-monitor.ts';
export { openVerifiers } from './auth/open-verifiers.ts';
export { TokenAuthenticator } from './auth/token-authenticator.ts';
export { readTokens } from './auth/token-file.ts';
export type { Verifiers } from './auth/verifiers.ts';
export { Calls, type Codec, type TraceableCall } from './call.ts';
export type { TransactionRequest } from './kv/check-write.ts';
export { isRemoval } from './kv/key-change.ts';
export { type Found, KvApi } from './kv/kv-api.ts';
export {
  checkContentType,
  checkIdempotencyKey,
  checkKey,
  checkNamespace,
  checkTimeout,
  checkValue,
  DEFAULT_CONTENT_TYPE,
  DEFAULT_NAMESPACE,
  sortedTags,
  valueTooLarge,
} from './kv/kv-input.ts';
export { NOT_INDEXABLE, failureOfRejection } from './kv/rejection.ts';
export {
  deleteInputOf,
  getInputOf,
  type MessageEndpoint,
  messageEndpoint,
  putInputOf,
} from './messages.ts';
export { observeClient } from './monitoring/client-metrics.ts';
export { openRequestMonitor } from './monitoring/open-monitor.ts';
export { ADMINISTRATIVE, WAIT } from './monitoring/operation-kinds.ts';
export { clientAddressOf, RequestLog, type SpanAttributes } from './monitoring/request-log.ts';
export {
  type OperationMonitor,
  RequestMonitor,
  TRACE_RESPONSE,
} from './monitoring/request-monitor.ts';
export {
  boundPositionAfter,
  boundPositionBefore,
  unbindPosition,
} from './operations/listings/bound-position.ts';
export {
  CURSOR_POINT,
  decodeCursor,
  encodeCursor,
  RANGE_POSITION,
  unpinCursor,
  type ListingIdentity,
} from './operations/listings/cursor.ts';
export { checksumOf, entryOf, storedChecksumOf, decodeKey } from './operations/entry.ts';
export {
  boundOf,
  bytesOf,
  checkedCount,
  validatedNamespace,
  namespaceOf,
  readOptionsOf,
  checkLiteralPrefix,
  refuseField,
  revisionOf,
} from './operations/fields.ts';
export { namedChanges } from './operations/named-changes.ts';
export { historyCursor } from './operations/listings/history.ts';
export { type ListMessage, ListPage, type StoredEntries } from './operations/listings/list-page.ts';
export { entryCursors, unpinListCursor } from './operations/listings/list.ts';
export type {
  Call,
  DeclaredName,
  DeleteInput,
  Endpoint,
  GetInput,
  Handler,
  HandlerName,
  Handlers,
  InputOf,
  OperationContext,
  PutInput,
  WholeListing,
} from './operations/operation.ts';
export { PageRoom } from './operations/listings/page-room.ts';
export { readTimeOf } from './operations/time-field.ts';
export { requestedReadPoint } from './operations/listings/read-point.ts';
export { QueryRun, rangePages } from './operations/query-run.ts';
export { entriesQuery, limitOf, Scan } from './operations/listings/scan.ts';
export { Statistics } from './operations/listings/statistics.ts';
export { timeOf } from './operations/time-field.ts';
export { TimeLeft } from './operations/time-left.ts';
export { TransactionAnswer } from './operations/transactions/transaction-answer.ts';
export { afterChange, failedAfterChange } from './operations/after-change.ts';
export { readKeptVersion } from './kv/kept-version.ts';
export { readFailedAfterCommit } from './operations/transactions/transaction-results.ts';
export { Service, type ServiceParts } from './service.ts';
export { type BackupDuties, clusterStatus, type GatewayIdentity } from './status/cluster-status.ts';
export { monitorMasterKeys } from './status/key-monitor.ts';
export {
  requireStoreId,
  isStoreId,
  STORE_ID_HEADER,
  type StoreIdentity,
} from './status/store-identity.ts';
export {
  type Pointer,
  parseJsonPointer,
  readStoredJson,
  type Unreadable,
  valueAt,
} from './values/json-value.ts';
export {
  type IncomingValue,
  isChunked,
  lengthOnlyValue,
  type OutgoingValue,
  sizeOf,
} from './values/value-parts.ts';
export { SMALL_MESSAGE_BYTES } from './watch/change-queue.ts';
export {
  JSON_FORMAT,
  jsonLengthOf,
  type MessageFormat,
  PROTOBUF_FORMAT,
} from './watch/memory/event-sizes.ts';
export { type Hold, MemoryPool } from './watch/memory/memory-pool.ts';
export { WatchMemory } from './watch/memory/watch-memory.ts';
export { isOutage } from './watch/outage.ts';
export type { WatchExpiryLimit } from './watch/region-watch.ts';
export {
  encodeRevisionJson,
  JSON_FORMS,
  encodeRevisionProtobuf,
  eventOf,
  eventsOf,
} from './watch/shown-revision.ts';
export type { WatchConnection, WatchOutput } from './watch/watch-output.ts';
export { type LiveQueryResolver, type WatchCall } from './watch/watch-target.ts';
export { Watches } from './watch/watches.ts';
export { Watching } from './watch/watching.ts';
export { openSharedState } from './threads/open-shared-state.ts';
export { processProblems } from './status/problems/process-problems.ts';
export type { FeatureStatus } from './operations/operation.ts';
export type { LdapSessions } from './auth/ldap-sessions.ts';
