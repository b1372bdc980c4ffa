// Generated from proto/kvstore/v1/kvstore.proto by `npm run generate`: change that file instead.
import { NO_BYTES, NO_TEXTS } from '../defaults.ts';
import { enumeration, message, type Operation } from '../schema.ts';
import type * as messages from './messages.ts';

const Consistency = enumeration('Consistency', {"CONSISTENCY_UNSPECIFIED":0,"LINEARIZABLE":1,"LEASE":2,"SESSION":3,"EVENTUAL":4});
const OperationType = enumeration('OperationType', {"OPERATION_TYPE_UNSPECIFIED":0,"PUT":1,"DELETE":2,"GET":3,"ADD":4});
const CompareTarget = enumeration('CompareTarget', {"COMPARE_TARGET_UNSPECIFIED":0,"VERSION":1,"CREATE_REVISION":2,"MOD_REVISION":3,"VALUE":4,"EXISTS":5});
const CompareOp = enumeration('CompareOp', {"COMPARE_OP_UNSPECIFIED":0,"EQUAL":1,"NOT_EQUAL":2,"LESS":3,"GREATER":4});
const SeriesAggregate = enumeration('SeriesAggregate', {"SERIES_AGGREGATE_UNSPECIFIED":0,"AVG":1,"MIN":2,"MAX":3,"SUM":4,"COUNT":5,"FIRST":6,"LAST":7});
const Conditions = message('Conditions', [
  ['exists', 1, 'bool', 'optional', 'GUARD'],
  ['version', 2, 'uint64', 'optional', 'GUARD'],
  ['mod_revision_in', 3, 'uint64', 'list', 'GUARD'],
  ['mod_revision_not_in', 4, 'uint64', 'list', 'GUARD_MAY_BE_EMPTY'],
]);
const PutRequest = message('PutRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['key', 2, 'text', 'one'],
  ['value', 3, 'bytes', 'one'],
  ['content_type', 4, 'text', 'one'],
  ['ttl_seconds', 5, 'int64', 'one', 'EXPIRY'],
  ['tags', 6, 'text', 'map'],
  ['conditions', 7, Conditions, 'optional', 'GUARD'],
  ['idempotency_key', 8, 'text', 'one'],
  ['content_encoding', 9, 'text', 'one'],
  ['lease', 10, 'uint64', 'one'],
  ['keep_ttl', 11, 'bool', 'one'],
  ['message', 12, 'text', 'one'],
]);
const PutResponse = message('PutResponse', [
  ['namespace', 1, 'text', 'one'],
  ['key', 2, 'text', 'one'],
  ['version', 3, 'uint64', 'one'],
  ['revision', 4, 'uint64', 'one'],
  ['create_revision', 5, 'uint64', 'one'],
  ['created_at', 6, 'time', 'optional'],
  ['updated_at', 7, 'time', 'optional'],
  ['expires_at', 8, 'time', 'optional'],
]);
const GetRequest = message('GetRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['key', 2, 'text', 'one'],
  ['consistency', 3, Consistency, 'one'],
  ['min_revision', 4, 'uint64', 'one'],
  ['revision', 5, 'uint64', 'one'],
  ['time', 6, 'text', 'one'],
]);
const GetResponse = message('GetResponse', [
  ['namespace', 1, 'text', 'one'],
  ['key', 2, 'text', 'one'],
  ['value', 3, 'bytes', 'one'],
  ['content_type', 4, 'text', 'one'],
  ['tags', 5, 'text', 'map'],
  ['version', 6, 'uint64', 'one'],
  ['create_revision', 7, 'uint64', 'one'],
  ['mod_revision', 8, 'uint64', 'one'],
  ['revision', 9, 'uint64', 'one'],
  ['created_at', 10, 'time', 'optional'],
  ['updated_at', 11, 'time', 'optional'],
  ['expires_at', 12, 'time', 'optional'],
  ['content_encoding', 13, 'text', 'one'],
  ['lease', 14, 'uint64', 'optional'],
  ['checksum', 15, 'text', 'one'],
]);
const DeleteRequest = message('DeleteRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['key', 2, 'text', 'one'],
  ['strict', 3, 'bool', 'one'],
  ['conditions', 4, Conditions, 'optional', 'GUARD'],
  ['idempotency_key', 5, 'text', 'one'],
  ['message', 6, 'text', 'one'],
]);
const DeleteResponse = message('DeleteResponse', [
  ['revision', 1, 'uint64', 'one'],
  ['existed', 2, 'bool', 'one'],
]);
const PatchRequest = message('PatchRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['key', 2, 'text', 'one'],
  ['patch', 3, 'text', 'required'],
  ['ttl_seconds', 4, 'int64', 'optional', 'EXPIRY'],
  ['conditions', 5, Conditions, 'optional', 'GUARD'],
  ['idempotency_key', 6, 'text', 'one'],
  ['message', 7, 'text', 'one'],
]);
const PatchResponse = message('PatchResponse', [
  ['namespace', 1, 'text', 'one'],
  ['key', 2, 'text', 'one'],
  ['version', 3, 'uint64', 'one'],
  ['revision', 4, 'uint64', 'one'],
  ['create_revision', 5, 'uint64', 'one'],
  ['created_at', 6, 'time', 'optional'],
  ['updated_at', 7, 'time', 'optional'],
  ['expires_at', 8, 'time', 'optional'],
]);
const SetTtlRequest = message('SetTtlRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['key', 2, 'text', 'one'],
  ['ttl_seconds', 3, 'int64', 'required', 'EXPIRY'],
  ['conditions', 4, Conditions, 'optional', 'GUARD'],
  ['idempotency_key', 5, 'text', 'one'],
  ['message', 6, 'text', 'one'],
]);
const SetTtlResponse = message('SetTtlResponse', [
  ['namespace', 1, 'text', 'one'],
  ['key', 2, 'text', 'one'],
  ['version', 3, 'uint64', 'one'],
  ['revision', 4, 'uint64', 'one'],
  ['create_revision', 5, 'uint64', 'one'],
  ['created_at', 6, 'time', 'optional'],
  ['updated_at', 7, 'time', 'optional'],
  ['expires_at', 8, 'time', 'optional'],
]);
const DeleteRangeRequest = message('DeleteRangeRequest', [
  ['namespace', 1, 'text', 'one', 'BOUND'],
  ['prefix', 2, 'text', 'one', 'LOWER_BOUND'],
  ['start', 3, 'text', 'one', 'LOWER_BOUND'],
  ['end', 4, 'text', 'one', 'BOUND'],
  ['idempotency_key', 5, 'text', 'one'],
  ['message', 6, 'text', 'one'],
]);
const DeleteRangeResponse = message('DeleteRangeResponse', [
  ['deleted', 1, 'uint64', 'one'],
  ['revision', 2, 'uint64', 'one'],
  ['steps', 3, 'uint32', 'one'],
]);
const Entry = message('Entry', [
  ['namespace', 1, 'text', 'one'],
  ['key', 2, 'text', 'one'],
  ['value', 3, 'bytes', 'one'],
  ['content_type', 4, 'text', 'one'],
  ['tags', 5, 'text', 'map'],
  ['version', 6, 'uint64', 'one'],
  ['create_revision', 7, 'uint64', 'one'],
  ['mod_revision', 8, 'uint64', 'one'],
  ['created_at', 10, 'time', 'optional'],
  ['updated_at', 11, 'time', 'optional'],
  ['expires_at', 12, 'time', 'optional'],
  ['content_encoding', 13, 'text', 'one'],
  ['checksum', 14, 'text', 'one'],
  ['removed', 15, 'text', 'optional'],
  ['lease', 16, 'uint64', 'optional'],
  ['omitted_bytes', 17, 'uint64', 'optional'],
  ['author', 18, 'text', 'optional'],
  ['message', 19, 'text', 'optional'],
]);
const ListRequest = message('ListRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['prefix', 2, 'text', 'one'],
  ['start', 3, 'text', 'one'],
  ['end', 4, 'text', 'one'],
  ['limit', 5, 'uint32', 'one'],
  ['cursor', 6, 'text', 'one'],
  ['reverse', 7, 'bool', 'one'],
  ['keys_only', 8, 'bool', 'one'],
  ['count_only', 9, 'bool', 'one'],
  ['revision', 10, 'uint64', 'one'],
  ['consistency', 11, Consistency, 'one'],
  ['min_revision', 12, 'uint64', 'one'],
  ['delimiter', 13, 'text', 'one'],
  ['every', 14, 'uint32', 'one'],
  ['time', 15, 'text', 'one'],
]);
const ListResponse = message('ListResponse', [
  ['entries', 1, Entry, 'list'],
  ['next_cursor', 2, 'text', 'optional'],
  ['revision', 3, 'uint64', 'one'],
  ['count', 4, 'uint64', 'optional'],
  ['prefixes', 5, 'text', 'list'],
]);
const NamespacesRequest = message('NamespacesRequest', [
  ['consistency', 1, Consistency, 'one'],
  ['min_revision', 2, 'uint64', 'one'],
]);
const Namespace = message('Namespace', [
  ['name', 1, 'text', 'one'],
  ['keys', 2, 'uint64', 'one'],
  ['bytes', 3, 'uint64', 'one'],
]);
const NamespacesResponse = message('NamespacesResponse', [
  ['namespaces', 1, Namespace, 'list'],
  ['revision', 2, 'uint64', 'one'],
]);
const HistoryRequest = message('HistoryRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['key', 2, 'text', 'one'],
  ['limit', 3, 'uint32', 'one'],
  ['cursor', 4, 'text', 'one'],
  ['consistency', 5, Consistency, 'one'],
  ['min_revision', 6, 'uint64', 'one'],
]);
const HistoryResponse = message('HistoryResponse', [
  ['entries', 1, Entry, 'list'],
  ['next_cursor', 2, 'text', 'optional'],
  ['oldest', 3, 'uint64', 'one'],
  ['revision', 4, 'uint64', 'one'],
]);
const RevisionsRequest = message('RevisionsRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['prefix', 2, 'text', 'one'],
  ['limit', 3, 'uint32', 'one'],
  ['cursor', 4, 'text', 'one'],
  ['consistency', 5, Consistency, 'one'],
  ['min_revision', 6, 'uint64', 'one'],
]);
const KeyChange = message('KeyChange', [
  ['type', 1, 'text', 'one'],
  ['key', 2, 'text', 'one'],
  ['version', 3, 'uint64', 'one'],
]);
const Revision = message('Revision', [
  ['revision', 1, 'uint64', 'one'],
  ['time', 2, 'time', 'optional'],
  ['changes', 3, KeyChange, 'list'],
  ['change_count', 4, 'uint64', 'one'],
  ['author', 5, 'text', 'optional'],
  ['message', 6, 'text', 'optional'],
]);
const RevisionsResponse = message('RevisionsResponse', [
  ['revisions', 1, Revision, 'list'],
  ['next_cursor', 2, 'text', 'optional'],
  ['oldest', 3, 'uint64', 'optional'],
  ['revision', 4, 'uint64', 'one'],
]);
const HistoryStatus = message('HistoryStatus', [
  ['oldest', 1, 'uint64', 'one'],
  ['oldest_at', 2, 'time', 'optional'],
  ['age_seconds', 3, 'int64', 'one'],
  ['revisions', 4, 'uint64', 'one'],
]);
const RetentionRequest = message('RetentionRequest', []);
const RetentionResponse = message('RetentionResponse', [
  ['age_seconds', 1, 'int64', 'one'],
  ['revisions', 2, 'uint64', 'one'],
  ['oldest', 3, 'uint64', 'one'],
  ['oldest_at', 4, 'time', 'optional'],
  ['revision', 5, 'uint64', 'one'],
]);
const WorkLimit = message('WorkLimit', [
  ['bytes', 1, 'uint64', 'one'],
  ['automatic', 2, 'bool', 'one'],
  ['safe_bytes', 3, 'uint64', 'one'],
  ['smallest_member', 4, 'text', 'one'],
  ['memory_bytes', 5, 'uint64', 'one'],
  ['warning', 6, 'text', 'optional'],
]);
const WorkLimitGetRequest = message('WorkLimitGetRequest', []);
const WorkLimitGetResponse = message('WorkLimitGetResponse', [
  ['limit', 1, WorkLimit, 'optional'],
]);
const WorkLimitSetRequest = message('WorkLimitSetRequest', [
  ['bytes', 1, 'uint64', 'optional'],
  ['automatic', 2, 'bool', 'one'],
]);
const WorkLimitSetResponse = message('WorkLimitSetResponse', [
  ['limit', 1, WorkLimit, 'optional'],
]);
const SetRetentionRequest = message('SetRetentionRequest', [
  ['age_seconds', 1, 'int64', 'required', 'REMOVABLE'],
  ['revisions', 2, 'uint64', 'required', 'REMOVABLE'],
  ['clear', 3, 'text', 'list'],
]);
const SetRetentionResponse = message('SetRetentionResponse', [
  ['age_seconds', 1, 'int64', 'one'],
  ['revisions', 2, 'uint64', 'one'],
  ['oldest', 3, 'uint64', 'one'],
  ['oldest_at', 4, 'time', 'optional'],
  ['revision', 5, 'uint64', 'one'],
]);
const CompactRequest = message('CompactRequest', [
  ['revision', 1, 'uint64', 'required'],
  ['discard_unarchived', 2, 'bool', 'one'],
]);
const CompactResponse = message('CompactResponse', [
  ['oldest', 1, 'uint64', 'one'],
  ['oldest_at', 2, 'time', 'optional'],
  ['revision', 3, 'uint64', 'one'],
  ['warning', 4, 'text', 'optional'],
]);
const WatchRequest = message('WatchRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['key', 2, 'text', 'one'],
  ['prefix', 3, 'text', 'one'],
  ['start', 4, 'text', 'one'],
  ['end', 5, 'text', 'one'],
  ['from_revision', 6, 'uint64', 'optional'],
  ['previous', 7, 'bool', 'one'],
  ['progress_ms', 8, 'uint32', 'one'],
  ['current', 9, 'bool', 'one'],
  ['index', 10, 'text', 'optional'],
  ['eq', 11, 'text', 'list'],
  ['from', 12, 'text', 'one'],
  ['to', 13, 'text', 'one'],
  ['lease', 14, 'uint64', 'optional'],
  ['lease_only', 15, 'bool', 'one'],
  ['limit', 16, 'uint32', 'optional'],
  ['reverse', 17, 'bool', 'one'],
  ['consistency', 18, Consistency, 'one'],
  ['time', 19, 'text', 'one'],
]);
const Change = message('Change', [
  ['type', 1, 'text', 'one'],
  ['namespace', 2, 'text', 'one'],
  ['key', 3, 'text', 'one'],
  ['value', 4, 'bytes', 'one'],
  ['content_type', 5, 'text', 'one'],
  ['content_encoding', 6, 'text', 'one'],
  ['tags', 7, 'text', 'map'],
  ['version', 8, 'uint64', 'one'],
  ['create_revision', 9, 'uint64', 'one'],
  ['mod_revision', 10, 'uint64', 'one'],
  ['expires_at', 11, 'time', 'optional'],
  ['previous', 12, Entry, 'optional'],
  ['omitted_bytes', 13, 'uint64', 'optional'],
  ['id', 14, 'text', 'optional'],
  ['time', 15, 'time', 'optional'],
  ['lease', 16, 'uint64', 'optional'],
  ['key_base64', 17, 'text', 'optional'],
  ['order', 18, 'text', 'optional'],
  ['left', 19, 'bool', 'optional'],
  ['created_at', 20, 'time', 'optional'],
  ['updated_at', 21, 'time', 'optional'],
  ['author', 22, 'text', 'optional'],
  ['message', 23, 'text', 'optional'],
]);
const SnapshotPage = message('SnapshotPage', [
  ['first', 1, 'bool', 'one'],
  ['last', 2, 'bool', 'one'],
]);
const WatchResponse = message('WatchResponse', [
  ['revision', 1, 'uint64', 'one'],
  ['events', 2, Change, 'list'],
  ['snapshot', 3, SnapshotPage, 'optional'],
  ['store', 4, 'text', 'optional'],
]);
const ChangesRequest = message('ChangesRequest', [
  ['after', 1, 'text', 'one'],
  ['only_namespace', 2, 'text', 'one', 'NAMESPACE'],
  ['prefix', 3, 'text', 'one'],
  ['sink', 4, 'text', 'one'],
  ['wait_seconds', 5, 'int64', 'one'],
  ['limit', 6, 'uint32', 'one'],
  ['large_value', 7, 'bool', 'one'],
  ['time', 8, 'text', 'one'],
]);
const ChangesResponse = message('ChangesResponse', [
  ['changes', 1, Change, 'list'],
  ['next', 2, 'text', 'one'],
  ['more', 3, 'bool', 'one'],
]);
const BatchPutEntry = message('BatchPutEntry', [
  ['key', 1, 'text', 'required'],
  ['value', 2, 'bytes', 'one'],
  ['content_type', 3, 'text', 'one'],
  ['ttl_seconds', 4, 'int64', 'one', 'EXPIRY'],
  ['tags', 5, 'text', 'map'],
  ['if_version', 6, 'uint64', 'optional', 'GUARD'],
  ['content_encoding', 7, 'text', 'one'],
  ['lease', 8, 'uint64', 'one'],
  ['keep_ttl', 9, 'bool', 'one'],
  ['delete', 10, 'bool', 'one'],
], (): messages.BatchPutEntry => ({ key: '', value: NO_BYTES, content_type: '', ttl_seconds: 0, tags: NO_TEXTS, if_version: undefined, content_encoding: '', lease: 0, keep_ttl: false, delete: false }));
const BatchPutRequest = message('BatchPutRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['entries', 2, BatchPutEntry, 'list'],
  ['idempotency_key', 3, 'text', 'one'],
  ['in_order', 4, 'bool', 'one'],
  ['message', 5, 'text', 'one'],
], (): messages.BatchPutRequest => ({ namespace: '', entries: [], idempotency_key: '', in_order: false, message: '' }));
const BatchPutResult = message('BatchPutResult', [
  ['key', 1, 'text', 'one'],
  ['status', 2, 'text', 'one'],
  ['code', 3, 'text', 'optional'],
  ['detail', 4, 'text', 'optional'],
  ['version', 5, 'uint64', 'optional'],
  ['create_revision', 6, 'uint64', 'optional'],
  ['mod_revision', 7, 'uint64', 'optional'],
  ['created_at', 8, 'time', 'optional'],
  ['updated_at', 9, 'time', 'optional'],
  ['expires_at', 10, 'time', 'optional'],
  ['index', 11, 'text', 'optional'],
  ['reason', 12, 'text', 'optional'],
  ['existed', 13, 'bool', 'optional'],
]);
const BatchPutResponse = message('BatchPutResponse', [
  ['results', 1, BatchPutResult, 'list'],
  ['revision', 2, 'uint64', 'one'],
]);
const BatchGetRequest = message('BatchGetRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['keys', 2, 'text', 'list'],
  ['consistency', 3, Consistency, 'one'],
  ['min_revision', 4, 'uint64', 'one'],
  ['snapshot', 5, 'bool', 'one'],
  ['revision', 6, 'uint64', 'one'],
  ['time', 7, 'text', 'one'],
]);
const BatchGetResult = message('BatchGetResult', [
  ['namespace', 1, 'text', 'one'],
  ['key', 2, 'text', 'one'],
  ['value', 3, 'bytes', 'one'],
  ['content_type', 4, 'text', 'one'],
  ['tags', 5, 'text', 'map'],
  ['version', 6, 'uint64', 'one'],
  ['create_revision', 7, 'uint64', 'one'],
  ['mod_revision', 8, 'uint64', 'one'],
  ['created_at', 10, 'time', 'optional'],
  ['updated_at', 11, 'time', 'optional'],
  ['expires_at', 12, 'time', 'optional'],
  ['content_encoding', 13, 'text', 'one'],
  ['checksum', 14, 'text', 'one'],
  ['status', 15, 'text', 'one'],
  ['code', 16, 'text', 'optional'],
  ['detail', 17, 'text', 'optional'],
  ['lease', 18, 'uint64', 'optional'],
  ['omitted_bytes', 19, 'uint64', 'optional'],
]);
const BatchGetResponse = message('BatchGetResponse', [
  ['results', 1, BatchGetResult, 'list'],
  ['revision', 2, 'uint64', 'one'],
  ['log_time', 3, 'time', 'optional'],
]);
const BatchDeleteRequest = message('BatchDeleteRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['keys', 2, 'text', 'list'],
  ['idempotency_key', 3, 'text', 'one'],
  ['message', 4, 'text', 'one'],
]);
const BatchDeleteResult = message('BatchDeleteResult', [
  ['key', 1, 'text', 'one'],
  ['status', 2, 'text', 'one'],
  ['code', 3, 'text', 'optional'],
  ['detail', 4, 'text', 'optional'],
  ['existed', 5, 'bool', 'optional'],
  ['reason', 6, 'text', 'optional'],
]);
const BatchDeleteResponse = message('BatchDeleteResponse', [
  ['results', 1, BatchDeleteResult, 'list'],
  ['revision', 2, 'uint64', 'one'],
]);
const OperationCondition = message('OperationCondition', [
  ['if_version_match', 1, 'uint64', 'optional', 'GUARD'],
  ['if_revision_match', 2, 'uint64', 'optional', 'GUARD'],
  ['if_exists', 3, 'bool', 'optional', 'GUARD'],
  ['if_value_match', 4, 'bytes', 'optional', 'GUARD_MAY_BE_EMPTY'],
], (): messages.OperationCondition => ({ if_version_match: undefined, if_revision_match: undefined, if_exists: undefined, if_value_match: undefined }));
const TransactionOperation = message('TransactionOperation', [
  ['type', 1, OperationType, 'required'],
  ['key', 2, 'text', 'required'],
  ['value', 3, 'bytes', 'one'],
  ['content_type', 4, 'text', 'one'],
  ['ttl_seconds', 5, 'int64', 'one', 'EXPIRY'],
  ['tags', 6, 'text', 'map'],
  ['conditions', 7, OperationCondition, 'list', 'GUARD_MAY_BE_EMPTY'],
  ['by', 8, 'int64', 'one'],
  ['content_encoding', 9, 'text', 'one'],
  ['lease', 10, 'uint64', 'one'],
  ['keep_ttl', 11, 'bool', 'one'],
], (): messages.TransactionOperation => ({ type: 'OPERATION_TYPE_UNSPECIFIED', key: '', value: NO_BYTES, content_type: '', ttl_seconds: 0, tags: NO_TEXTS, conditions: [], by: 0, content_encoding: '', lease: 0, keep_ttl: false }));
const Compare = message('Compare', [
  ['key', 1, 'text', 'required'],
  ['target', 2, CompareTarget, 'required'],
  ['op', 3, CompareOp, 'one', 'GUARD'],
  ['value', 4, 'bytes', 'optional'],
  ['number', 5, 'uint64', 'optional'],
  ['decimal', 6, 'text', 'optional'],
], (): messages.Compare => ({ key: '', target: 'COMPARE_TARGET_UNSPECIFIED', op: 'COMPARE_OP_UNSPECIFIED', value: undefined, number: undefined, decimal: undefined }));
const RangeCondition = message('RangeCondition', [
  ['prefix', 1, 'text', 'one', 'GUARD_MAY_BE_EMPTY'],
  ['start', 2, 'text', 'one', 'GUARD_MAY_BE_EMPTY'],
  ['end', 3, 'text', 'one', 'GUARD_MAY_BE_EMPTY'],
  ['revision', 4, 'uint64', 'optional'],
  ['count', 5, 'uint64', 'optional'],
], (): messages.RangeCondition => ({ prefix: '', start: '', end: '', revision: undefined, count: undefined }));
const TransactionRequest = message('TransactionRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['operations', 2, TransactionOperation, 'list'],
  ['compare', 3, Compare, 'list', 'GUARD_MAY_BE_EMPTY'],
  ['success', 4, TransactionOperation, 'list'],
  ['failure', 5, TransactionOperation, 'list'],
  ['idempotency_key', 6, 'text', 'one'],
  ['if_unchanged', 7, RangeCondition, 'list', 'GUARD_MAY_BE_EMPTY'],
  ['message', 8, 'text', 'one'],
], (): messages.TransactionRequest => ({ namespace: '', operations: [], compare: [], success: [], failure: [], idempotency_key: '', if_unchanged: [], message: '' }));
const TransactionResult = message('TransactionResult', [
  ['type', 1, 'text', 'one'],
  ['key', 2, 'text', 'one'],
  ['version', 3, 'uint64', 'optional'],
  ['existed', 4, 'bool', 'optional'],
  ['number', 5, 'int64', 'optional'],
  ['entry', 6, Entry, 'optional'],
]);
const TransactionResponse = message('TransactionResponse', [
  ['succeeded', 1, 'bool', 'one'],
  ['revision', 2, 'uint64', 'one'],
  ['results', 3, TransactionResult, 'list'],
]);
const LeaseGrantRequest = message('LeaseGrantRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['ttl_seconds', 2, 'int64', 'required'],
  ['idempotency_key', 3, 'text', 'one'],
]);
const LeaseGrantResponse = message('LeaseGrantResponse', [
  ['lease', 1, 'uint64', 'one'],
  ['ttl_seconds', 2, 'int64', 'one'],
  ['expires_at', 3, 'time', 'optional'],
]);
const LeaseKeepAliveRequest = message('LeaseKeepAliveRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['lease', 2, 'uint64', 'required'],
]);
const LeaseKeepAliveResponse = message('LeaseKeepAliveResponse', [
  ['lease', 1, 'uint64', 'one'],
  ['ttl_seconds', 2, 'int64', 'one'],
  ['expires_at', 3, 'time', 'optional'],
]);
const LeaseGetRequest = message('LeaseGetRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['lease', 2, 'uint64', 'required'],
]);
const LeaseGetResponse = message('LeaseGetResponse', [
  ['lease', 1, 'uint64', 'one'],
  ['ttl_seconds', 2, 'int64', 'one'],
  ['expires_at', 3, 'time', 'optional'],
  ['keys', 4, 'text', 'list'],
  ['revision', 5, 'uint64', 'one'],
]);
const LeaseRevokeRequest = message('LeaseRevokeRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['lease', 2, 'uint64', 'required'],
  ['idempotency_key', 3, 'text', 'one'],
]);
const LeaseRevokeResponse = message('LeaseRevokeResponse', [
  ['deleted', 1, 'uint32', 'one'],
  ['revision', 2, 'uint64', 'one'],
]);
const LockAcquireRequest = message('LockAcquireRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['name', 2, 'text', 'required'],
  ['lease', 3, 'uint64', 'required'],
  ['value', 4, 'bytes', 'one'],
  ['wait', 5, 'bool', 'one'],
]);
const LockAcquireResponse = message('LockAcquireResponse', [
  ['name', 1, 'text', 'one'],
  ['revision', 2, 'uint64', 'one'],
]);
const LockGetRequest = message('LockGetRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['name', 2, 'text', 'required'],
]);
const LockGetResponse = message('LockGetResponse', [
  ['name', 1, 'text', 'one'],
  ['value', 2, 'bytes', 'one'],
  ['revision', 3, 'uint64', 'one'],
  ['lease', 4, 'uint64', 'one'],
]);
const LockReleaseRequest = message('LockReleaseRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['name', 2, 'text', 'required'],
  ['lease', 3, 'uint64', 'required'],
]);
const LockReleaseResponse = message('LockReleaseResponse', [
  ['revision', 1, 'uint64', 'one'],
  ['existed', 2, 'bool', 'one'],
]);
const Index = message('Index', [
  ['namespace', 1, 'text', 'one'],
  ['name', 2, 'text', 'one'],
  ['prefix', 3, 'text', 'one'],
  ['fields', 4, 'text', 'list'],
  ['unique', 5, 'bool', 'one'],
  ['state', 6, 'text', 'one'],
  ['keys', 7, 'uint64', 'one'],
  ['ready_revision', 8, 'uint64', 'optional'],
  ['detail', 9, 'text', 'optional'],
  ['left_out_keys', 10, 'uint64', 'optional'],
  ['warning', 11, 'text', 'optional'],
]);
const IndexAddRequest = message('IndexAddRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['name', 2, 'text', 'required'],
  ['prefix', 3, 'text', 'one', 'GUARD_MAY_BE_EMPTY'],
  ['fields', 4, 'text', 'list'],
  ['unique', 5, 'bool', 'one'],
]);
const IndexAddResponse = message('IndexAddResponse', [
  ['index', 1, Index, 'optional'],
]);
const IndexQueryRequest = message('IndexQueryRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['name', 2, 'text', 'required'],
  ['eq', 3, 'text', 'list'],
  ['from', 4, 'text', 'one'],
  ['to', 5, 'text', 'one'],
  ['limit', 6, 'uint32', 'one'],
  ['cursor', 7, 'text', 'one'],
  ['reverse', 8, 'bool', 'one'],
  ['keys_only', 9, 'bool', 'one'],
  ['revision', 10, 'uint64', 'one'],
  ['consistency', 11, Consistency, 'one'],
  ['min_revision', 12, 'uint64', 'one'],
  ['prefix', 13, 'text', 'one'],
  ['count_only', 14, 'bool', 'one'],
  ['time', 15, 'text', 'one'],
]);
const IndexQueryResponse = message('IndexQueryResponse', [
  ['entries', 1, Entry, 'list'],
  ['next_cursor', 2, 'text', 'optional'],
  ['revision', 3, 'uint64', 'one'],
  ['count', 4, 'uint64', 'optional'],
]);
const TraverseRequest = message('TraverseRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['index', 2, 'text', 'required'],
  ['start', 3, 'text', 'list'],
  ['follow', 4, 'text', 'required'],
  ['depth', 5, 'uint32', 'one'],
  ['limit', 6, 'uint32', 'one'],
  ['eq', 7, 'text', 'list'],
  ['revision', 8, 'uint64', 'one'],
  ['consistency', 9, Consistency, 'one'],
  ['min_revision', 10, 'uint64', 'one'],
  ['prefix', 11, 'text', 'one'],
  ['time', 12, 'text', 'one'],
]);
const GraphNode = message('GraphNode', [
  ['id', 1, 'text', 'one'],
  ['depth', 2, 'uint32', 'one'],
  ['parent', 3, 'text', 'optional'],
  ['edge', 4, 'text', 'optional'],
]);
const TraverseResponse = message('TraverseResponse', [
  ['nodes', 1, GraphNode, 'list'],
  ['truncated', 2, 'bool', 'one'],
  ['truncated_by', 3, 'text', 'optional'],
  ['edges', 4, 'uint64', 'one'],
  ['skipped_edges', 5, 'uint64', 'one'],
  ['warning', 6, 'text', 'optional'],
  ['revision', 7, 'uint64', 'one'],
  ['left_out_keys', 8, 'uint64', 'optional'],
]);
const IndexGetRequest = message('IndexGetRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['name', 2, 'text', 'required'],
]);
const IndexGetResponse = message('IndexGetResponse', [
  ['index', 1, Index, 'optional'],
]);
const IndexListRequest = message('IndexListRequest', []);
const IndexListResponse = message('IndexListResponse', [
  ['indexes', 1, Index, 'list'],
]);
const IndexRemoveRequest = message('IndexRemoveRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['name', 2, 'text', 'required'],
]);
const IndexRemoveResponse = message('IndexRemoveResponse', [
  ['existed', 1, 'bool', 'one'],
]);
const UsageRequest = message('UsageRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['prefix', 2, 'text', 'one'],
  ['delimiter', 3, 'text', 'one'],
  ['limit', 4, 'uint32', 'one'],
  ['revision', 5, 'uint64', 'one'],
  ['paged', 6, 'bool', 'one'],
  ['cursor', 7, 'text', 'one'],
  ['consistency', 8, Consistency, 'one'],
  ['min_revision', 9, 'uint64', 'one'],
  ['time', 10, 'text', 'one'],
]);
const UsageGroup = message('UsageGroup', [
  ['name', 1, 'text', 'one'],
  ['folder', 2, 'bool', 'one'],
  ['keys', 3, 'uint64', 'one'],
  ['bytes', 4, 'uint64', 'one'],
]);
const UsageResponse = message('UsageResponse', [
  ['keys', 1, 'uint64', 'one'],
  ['bytes', 2, 'uint64', 'one'],
  ['groups', 3, UsageGroup, 'list'],
  ['revision', 4, 'uint64', 'one'],
  ['next_cursor', 5, 'text', 'optional'],
]);
const AggregateRequest = message('AggregateRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['prefix', 2, 'text', 'one'],
  ['field', 3, 'text', 'one'],
  ['group_by', 4, 'text', 'one'],
  ['revision', 5, 'uint64', 'one'],
  ['paged', 6, 'bool', 'one'],
  ['cursor', 7, 'text', 'one'],
  ['consistency', 8, Consistency, 'one'],
  ['min_revision', 9, 'uint64', 'one'],
  ['time', 10, 'text', 'one'],
]);
const AggregateGroup = message('AggregateGroup', [
  ['group', 1, 'text', 'one'],
  ['count', 2, 'uint64', 'one'],
  ['sum', 3, 'double', 'optional'],
  ['min', 4, 'double', 'optional'],
  ['max', 5, 'double', 'optional'],
]);
const SkippedKeys = message('SkippedKeys', [
  ['reason', 1, 'text', 'one'],
  ['keys', 2, 'uint64', 'one'],
  ['first_key', 3, 'text', 'one'],
]);
const AggregateResponse = message('AggregateResponse', [
  ['count', 1, 'uint64', 'one'],
  ['sum', 2, 'double', 'optional'],
  ['min', 3, 'double', 'optional'],
  ['max', 4, 'double', 'optional'],
  ['groups', 5, AggregateGroup, 'list'],
  ['skipped', 6, SkippedKeys, 'list'],
  ['revision', 7, 'uint64', 'one'],
  ['next_cursor', 8, 'text', 'optional'],
]);
const HotKeysRequest = message('HotKeysRequest', [
  ['only_namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['limit', 2, 'uint32', 'one'],
]);
const HotKey = message('HotKey', [
  ['namespace', 1, 'text', 'one'],
  ['key', 2, 'text', 'one'],
  ['reads', 3, 'uint64', 'one'],
  ['writes', 4, 'uint64', 'one'],
]);
const HotKeysResponse = message('HotKeysResponse', [
  ['gateway', 1, 'text', 'one'],
  ['seconds', 2, 'uint32', 'one'],
  ['keys', 3, HotKey, 'list'],
]);
const SampleInput = message('SampleInput', [
  ['time_ms', 1, 'uint64', 'required'],
  ['value', 2, 'double', 'required'],
  ['keep_others', 3, 'bool', 'one', 'GUARD'],
], (): messages.SampleInput => ({ time_ms: 0, value: 0, keep_others: false }));
const SeriesAppendRequest = message('SeriesAppendRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['name', 2, 'text', 'one'],
  ['samples', 3, SampleInput, 'list'],
  ['retention_seconds', 4, 'int64', 'one', 'EXPIRY'],
  ['idempotency_key', 5, 'text', 'one'],
], (): messages.SeriesAppendRequest => ({ namespace: '', name: '', samples: [], retention_seconds: 0, idempotency_key: '' }));
const SeriesAppendResponse = message('SeriesAppendResponse', [
  ['revision', 1, 'uint64', 'one'],
  ['kept_others', 2, 'bool', 'optional'],
  ['warning', 3, 'text', 'optional'],
]);
const SeriesDeleteRequest = message('SeriesDeleteRequest', [
  ['namespace', 1, 'text', 'one', 'BOUND'],
  ['name', 2, 'text', 'one'],
  ['from', 3, 'text', 'optional', 'LOWER_BOUND'],
  ['to', 4, 'text', 'optional', 'BOUND'],
]);
const SeriesDeleteResponse = message('SeriesDeleteResponse', [
  ['deleted', 1, 'uint64', 'one'],
  ['revision', 2, 'uint64', 'one'],
]);
const SeriesGetRequest = message('SeriesGetRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['name', 2, 'text', 'one'],
  ['from', 3, 'text', 'one'],
  ['to', 4, 'text', 'one'],
  ['step', 5, 'text', 'one'],
  ['aggregate', 6, SeriesAggregate, 'one'],
  ['limit', 7, 'uint32', 'one'],
  ['cursor', 8, 'text', 'one'],
  ['revision', 9, 'uint64', 'one'],
  ['consistency', 10, Consistency, 'one'],
  ['min_revision', 11, 'uint64', 'one'],
  ['reverse', 12, 'bool', 'one'],
  ['time', 13, 'text', 'one'],
]);
const Sample = message('Sample', [
  ['time_ms', 1, 'uint64', 'one'],
  ['value', 2, 'double', 'one'],
]);
const SeriesGetResponse = message('SeriesGetResponse', [
  ['samples', 1, Sample, 'list'],
  ['revision', 2, 'uint64', 'one'],
  ['next_cursor', 3, 'text', 'optional'],
  ['reversed', 4, 'bool', 'optional'],
  ['warning', 5, 'text', 'optional'],
]);
const Schema = message('Schema', [
  ['namespace', 1, 'text', 'one'],
  ['prefix', 2, 'text', 'one'],
  ['version', 3, 'uint32', 'one'],
  ['oldest_version', 4, 'uint32', 'one'],
  ['compatibility', 5, 'text', 'one'],
  ['schema', 6, 'text', 'optional'],
  ['warnings', 7, 'text', 'list'],
]);
const SchemaViolation = message('SchemaViolation', [
  ['key', 1, 'text', 'one'],
  ['prefix', 2, 'text', 'one'],
  ['version', 3, 'uint32', 'one'],
  ['pointer', 4, 'text', 'one'],
  ['detail', 5, 'text', 'one'],
]);
const SchemaSetRequest = message('SchemaSetRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['prefix', 2, 'text', 'one', 'GUARD_MAY_BE_EMPTY'],
  ['schema', 3, 'text', 'required'],
  ['compatibility', 4, 'text', 'one'],
  ['if_version', 5, 'uint32', 'optional', 'GUARD'],
  ['force', 6, 'bool', 'one'],
]);
const SchemaSetResponse = message('SchemaSetResponse', [
  ['schema', 1, Schema, 'optional'],
]);
const SchemaGetRequest = message('SchemaGetRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['prefix', 2, 'text', 'one'],
  ['version', 3, 'uint32', 'one'],
]);
const SchemaGetResponse = message('SchemaGetResponse', [
  ['schema', 1, Schema, 'optional'],
]);
const SchemaListRequest = message('SchemaListRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
]);
const SchemaListResponse = message('SchemaListResponse', [
  ['schemas', 1, Schema, 'list'],
]);
const SchemaCheckRequest = message('SchemaCheckRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['prefix', 2, 'text', 'one'],
  ['schema', 3, 'text', 'one'],
  ['cursor', 4, 'text', 'one'],
]);
const SchemaCheckResponse = message('SchemaCheckResponse', [
  ['checked', 1, 'uint64', 'one'],
  ['violations', 2, SchemaViolation, 'list'],
  ['next_cursor', 3, 'text', 'optional'],
  ['revision', 4, 'uint64', 'one'],
  ['warnings', 5, 'text', 'list'],
]);
const SchemaValidateRequest = message('SchemaValidateRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['key', 2, 'text', 'required'],
  ['value', 3, 'bytes', 'required'],
]);
const SchemaValidateResponse = message('SchemaValidateResponse', [
  ['has_schema', 1, 'bool', 'one'],
  ['violation', 2, SchemaViolation, 'optional'],
]);
const SchemaValidateEntry = message('SchemaValidateEntry', [
  ['key', 1, 'text', 'required'],
  ['value', 2, 'bytes', 'required'],
], (): messages.SchemaValidateEntry => ({ key: '', value: NO_BYTES }));
const SchemaValidateBatchRequest = message('SchemaValidateBatchRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['entries', 2, SchemaValidateEntry, 'list'],
], (): messages.SchemaValidateBatchRequest => ({ namespace: '', entries: [] }));
const SchemaValidateBatchResponse = message('SchemaValidateBatchResponse', [
  ['violations', 1, SchemaViolation, 'list'],
]);
const SchemaDeleteRequest = message('SchemaDeleteRequest', [
  ['namespace', 1, 'text', 'one', 'NAMESPACE'],
  ['prefix', 2, 'text', 'one', 'GUARD_MAY_BE_EMPTY'],
]);
const SchemaDeleteResponse = message('SchemaDeleteResponse', [
  ['existed', 1, 'bool', 'one'],
]);
const Quota = message('Quota', [
  ['namespace', 1, 'text', 'one'],
  ['keys', 2, 'uint64', 'optional'],
  ['bytes', 3, 'uint64', 'optional'],
  ['used_keys', 4, 'uint64', 'one'],
  ['used_bytes', 5, 'uint64', 'one'],
  ['upload_bytes', 6, 'uint64', 'one'],
  ['used_percent', 7, 'uint32', 'one'],
  ['counting', 8, 'bool', 'one'],
  ['warning', 9, 'text', 'optional'],
]);
const QuotaSetRequest = message('QuotaSetRequest', [
  ['namespace', 1, 'text', 'required', 'NAMESPACE'],
  ['keys', 2, 'uint64', 'optional', 'REMOVABLE'],
  ['bytes', 3, 'uint64', 'optional', 'REMOVABLE'],
  ['clear', 4, 'text', 'list'],
]);
const QuotaSetResponse = message('QuotaSetResponse', [
  ['quota', 1, Quota, 'optional'],
]);
const QuotaGetRequest = message('QuotaGetRequest', [
  ['namespace', 1, 'text', 'required', 'NAMESPACE'],
]);
const QuotaGetResponse = message('QuotaGetResponse', [
  ['quota', 1, Quota, 'optional'],
]);
const QuotaListRequest = message('QuotaListRequest', []);
const QuotaListResponse = message('QuotaListResponse', [
  ['quotas', 1, Quota, 'list'],
]);
const QuotaDeleteRequest = message('QuotaDeleteRequest', [
  ['namespace', 1, 'text', 'required', 'NAMESPACE'],
]);
const QuotaDeleteResponse = message('QuotaDeleteResponse', [
  ['existed', 1, 'bool', 'one'],
]);
const FolderUsage = message('FolderUsage', [
  ['folder', 1, 'text', 'one'],
  ['used_keys', 2, 'uint64', 'one'],
  ['used_bytes', 3, 'uint64', 'one'],
  ['upload_bytes', 4, 'uint64', 'one'],
  ['used_percent', 5, 'uint32', 'one'],
]);
const FolderQuota = message('FolderQuota', [
  ['namespace', 1, 'text', 'one'],
  ['prefix', 2, 'text', 'one'],
  ['keys', 3, 'uint64', 'optional'],
  ['bytes', 4, 'uint64', 'optional'],
  ['counting', 5, 'bool', 'one'],
  ['usage', 6, FolderUsage, 'optional'],
  ['warning', 7, 'text', 'optional'],
]);
const FolderQuotaSetRequest = message('FolderQuotaSetRequest', [
  ['namespace', 1, 'text', 'required', 'NAMESPACE'],
  ['prefix', 2, 'text', 'required', 'LOWER_BOUND'],
  ['keys', 3, 'uint64', 'optional', 'REMOVABLE'],
  ['bytes', 4, 'uint64', 'optional', 'REMOVABLE'],
  ['clear', 5, 'text', 'list'],
]);
const FolderQuotaSetResponse = message('FolderQuotaSetResponse', [
  ['quota', 1, FolderQuota, 'optional'],
]);
const FolderQuotaGetRequest = message('FolderQuotaGetRequest', [
  ['namespace', 1, 'text', 'required', 'NAMESPACE'],
  ['prefix', 2, 'text', 'required'],
  ['folder', 3, 'text', 'one'],
]);
const FolderQuotaGetResponse = message('FolderQuotaGetResponse', [
  ['quota', 1, FolderQuota, 'optional'],
]);
const FolderQuotaListRequest = message('FolderQuotaListRequest', []);
const FolderQuotaListResponse = message('FolderQuotaListResponse', [
  ['quotas', 1, FolderQuota, 'list'],
]);
const FolderQuotaDeleteRequest = message('FolderQuotaDeleteRequest', [
  ['namespace', 1, 'text', 'required', 'NAMESPACE'],
  ['prefix', 2, 'text', 'required', 'LOWER_BOUND'],
]);
const FolderQuotaDeleteResponse = message('FolderQuotaDeleteResponse', [
  ['existed', 1, 'bool', 'one'],
]);
const Sink = message('Sink', [
  ['name', 1, 'text', 'one'],
  ['destination', 2, 'text', 'one'],
  ['only_namespace', 3, 'text', 'one'],
  ['prefix', 4, 'text', 'one'],
  ['on_gap', 5, 'text', 'one'],
  ['owner', 6, 'text', 'one'],
  ['reader', 7, 'text', 'optional'],
  ['state', 8, 'text', 'one'],
  ['detail', 9, 'text', 'optional'],
  ['cursor', 10, 'uint64', 'one'],
  ['lag', 11, 'uint64', 'one'],
  ['gateway', 12, 'text', 'optional'],
  ['resynced_at', 13, 'time', 'optional'],
  ['in_snapshot', 14, 'bool', 'optional'],
  ['read_at', 15, 'time', 'optional'],
]);
const SinkAddRequest = message('SinkAddRequest', [
  ['name', 1, 'text', 'required'],
  ['destination', 2, 'text', 'required'],
  ['only_namespace', 3, 'text', 'one', 'BOUND'],
  ['prefix', 4, 'text', 'one', 'LOWER_BOUND'],
  ['snapshot', 5, 'bool', 'one'],
  ['after', 6, 'text', 'one'],
  ['on_gap', 7, 'text', 'one'],
  ['reader', 8, 'text', 'one'],
]);
const SinkAddResponse = message('SinkAddResponse', [
  ['sink', 1, Sink, 'optional'],
]);
const SinkGetRequest = message('SinkGetRequest', [
  ['name', 1, 'text', 'required'],
]);
const SinkGetResponse = message('SinkGetResponse', [
  ['sink', 1, Sink, 'optional'],
]);
const SinkListRequest = message('SinkListRequest', []);
const SinkListResponse = message('SinkListResponse', [
  ['sinks', 1, Sink, 'list'],
  ['destinations', 2, 'text', 'list'],
]);
const SinkPauseRequest = message('SinkPauseRequest', [
  ['name', 1, 'text', 'required'],
]);
const SinkPauseResponse = message('SinkPauseResponse', [
  ['sink', 1, Sink, 'optional'],
]);
const SinkResumeRequest = message('SinkResumeRequest', [
  ['name', 1, 'text', 'required'],
  ['resync', 2, 'bool', 'one'],
  ['after', 3, 'text', 'one'],
]);
const SinkResumeResponse = message('SinkResumeResponse', [
  ['sink', 1, Sink, 'optional'],
]);
const SinkRemoveRequest = message('SinkRemoveRequest', [
  ['name', 1, 'text', 'required'],
]);
const SinkRemoveResponse = message('SinkRemoveResponse', [
  ['existed', 1, 'bool', 'one'],
]);
const KnownPeer = message('KnownPeer', [
  ['cluster', 1, 'text', 'one'],
  ['lineage', 2, 'uint64', 'one'],
  ['turn', 3, 'uint64', 'one'],
  ['fingerprint', 4, 'text', 'one'],
]);
const MirrorPlan = message('MirrorPlan', [
  ['waits_for', 1, 'text', 'list'],
  ['would_lose', 2, 'text', 'list'],
]);
const Mirror = message('Mirror', [
  ['role', 1, 'text', 'one'],
  ['state', 2, 'text', 'optional'],
  ['detail', 3, 'text', 'optional'],
  ['lag', 4, 'uint64', 'optional'],
  ['age_ms', 5, 'uint64', 'optional'],
  ['is_incomplete', 6, 'bool', 'optional'],
  ['source', 7, 'text', 'optional'],
  ['cursor', 8, 'uint64', 'optional'],
  ['lost_from', 9, 'uint64', 'optional'],
  ['only_namespace', 10, 'text', 'optional'],
  ['prefix', 11, 'text', 'optional'],
  ['gateway', 12, 'text', 'optional'],
  ['changed_at', 13, 'time', 'optional'],
  ['cluster', 14, 'text', 'one'],
  ['lineage', 15, 'uint64', 'one'],
  ['source_lineage', 16, 'uint64', 'optional'],
  ['turn', 17, 'uint64', 'one'],
  ['changed_revision', 18, 'uint64', 'optional'],
  ['known_peer', 19, KnownPeer, 'optional'],
  ['plan', 20, MirrorPlan, 'optional'],
  ['uncopied_from', 21, 'uint64', 'optional'],
]);
const MirrorStatusRequest = message('MirrorStatusRequest', []);
const MirrorStatusResponse = message('MirrorStatusResponse', [
  ['mirror', 1, Mirror, 'optional'],
]);
const MirrorFollowRequest = message('MirrorFollowRequest', [
  ['discard', 1, 'bool', 'one'],
  ['dry_run', 2, 'bool', 'one', 'GUARD'],
]);
const MirrorFollowResponse = message('MirrorFollowResponse', [
  ['mirror', 1, Mirror, 'optional'],
]);
const MirrorPromoteRequest = message('MirrorPromoteRequest', [
  ['force', 1, 'bool', 'one'],
  ['incomplete', 2, 'bool', 'one'],
  ['dry_run', 3, 'bool', 'one', 'GUARD'],
  ['skip_sinks', 4, 'bool', 'one'],
]);
const MirrorPromoteResponse = message('MirrorPromoteResponse', [
  ['mirror', 1, Mirror, 'optional'],
]);
const MirrorDemoteRequest = message('MirrorDemoteRequest', [
  ['if_cluster', 1, 'text', 'one', 'GUARD'],
]);
const MirrorDemoteResponse = message('MirrorDemoteResponse', [
  ['mirror', 1, Mirror, 'optional'],
]);
const FailoverStatusRequest = message('FailoverStatusRequest', []);
const FailoverStatusResponse = message('FailoverStatusResponse', [
  ['enabled', 1, 'bool', 'one'],
  ['serving', 2, 'bool', 'optional'],
  ['peer', 3, 'text', 'optional'],
  ['witness', 4, 'text', 'optional'],
  ['role', 5, 'text', 'optional'],
  ['phase', 6, 'text', 'optional'],
  ['cluster', 7, 'text', 'optional'],
  ['source', 8, 'text', 'optional'],
  ['generation', 9, 'uint64', 'optional'],
  ['pair', 10, 'text', 'optional'],
  ['promise_ms', 11, 'uint64', 'optional'],
  ['wait_ms', 12, 'uint64', 'optional'],
  ['lock', 13, 'text', 'optional'],
  ['lock_serial', 14, 'uint64', 'optional'],
  ['writes', 15, 'text', 'optional'],
  ['revision', 16, 'uint64', 'optional'],
  ['waits_for', 17, 'text', 'optional'],
]);
const MirrorReadRequest = message('MirrorReadRequest', [
  ['mirror', 1, 'text', 'required'],
  ['source', 2, 'text', 'one'],
  ['lineage', 3, 'uint64', 'one'],
  ['only_namespace', 4, 'text', 'one'],
  ['prefix', 5, 'text', 'one'],
  ['position', 6, 'text', 'one'],
  ['acknowledged', 7, 'uint64', 'optional'],
  ['access', 8, 'uint64', 'one'],
  ['digest', 9, 'text', 'one'],
  ['level', 10, 'uint32', 'one'],
  ['fingerprint', 11, 'text', 'one'],
]);
const MirrorReadResponse = message('MirrorReadResponse', [
  ['source', 1, 'text', 'one'],
  ['lineage', 2, 'uint64', 'one'],
  ['revision', 3, 'uint64', 'one'],
  ['parts', 4, 'text', 'list'],
  ['next', 5, 'text', 'one'],
  ['more', 6, 'bool', 'one'],
  ['access', 7, 'uint64', 'optional'],
  ['rules', 8, 'text', 'optional'],
  ['digest', 9, 'text', 'optional'],
  ['settings', 10, 'text', 'optional'],
  ['drained', 11, 'uint64', 'one'],
  ['needs_protection', 12, 'bool', 'one'],
  ['turn', 13, 'uint64', 'optional'],
  ['fingerprint', 14, 'text', 'optional'],
  ['predecessor', 15, 'text', 'optional'],
]);
const ActiveNamespace = message('ActiveNamespace', [
  ['namespace', 1, 'text', 'one'],
  ['state', 2, 'text', 'one'],
  ['detail', 3, 'text', 'optional'],
  ['age_ms', 4, 'uint64', 'optional'],
  ['backlog', 5, 'uint64', 'one'],
  ['conflicts', 6, 'uint64', 'one'],
  ['peer', 7, 'text', 'one'],
  ['gateway', 8, 'text', 'optional'],
]);
const ActiveAddRequest = message('ActiveAddRequest', [
  ['namespace', 1, 'text', 'required', 'NAMESPACE'],
]);
const ActiveAddResponse = message('ActiveAddResponse', [
  ['active', 1, ActiveNamespace, 'optional'],
]);
const ActiveListRequest = message('ActiveListRequest', []);
const ActiveListResponse = message('ActiveListResponse', [
  ['namespaces', 1, ActiveNamespace, 'list'],
]);
const ActiveRemoveRequest = message('ActiveRemoveRequest', [
  ['namespace', 1, 'text', 'required', 'NAMESPACE'],
  ['discard', 2, 'bool', 'one'],
]);
const ActiveRemoveResponse = message('ActiveRemoveResponse', [
  ['existed', 1, 'bool', 'one'],
]);
const ActiveReadRequest = message('ActiveReadRequest', [
  ['namespace', 1, 'text', 'one'],
  ['cluster', 2, 'text', 'required'],
  ['position', 3, 'text', 'one'],
  ['if_cluster', 4, 'text', 'one'],
]);
const ActiveReadResponse = message('ActiveReadResponse', [
  ['cluster', 1, 'text', 'one'],
  ['has_keys', 2, 'bool', 'one'],
  ['parts', 3, 'text', 'list'],
  ['next', 4, 'text', 'one'],
  ['more', 5, 'bool', 'one'],
  ['time_ms', 6, 'uint64', 'optional'],
]);
const StatusRequest = message('StatusRequest', []);
const LogStatus = message('LogStatus', [
  ['first_index', 1, 'uint64', 'one'],
  ['last_index', 2, 'uint64', 'one'],
  ['bytes', 3, 'uint64', 'one'],
]);
const StorageStatus = message('StorageStatus', [
  ['applied_index', 1, 'uint64', 'one'],
  ['durable_index', 2, 'uint64', 'one'],
  ['healthy', 3, 'bool', 'one'],
  ['keys', 4, 'uint64', 'one'],
  ['bytes', 5, 'uint64', 'one'],
  ['chain', 6, 'uint64', 'one'],
  ['fault', 7, 'text', 'optional'],
  ['host', 8, 'text', 'optional'],
]);
const MemberStatus = message('MemberStatus', [
  ['node', 1, 'text', 'one'],
  ['role', 2, 'text', 'one'],
  ['raft_state', 3, 'text', 'optional'],
  ['match_index', 4, 'uint64', 'optional'],
  ['healthy', 5, 'bool', 'one'],
  ['log', 6, LogStatus, 'optional'],
  ['storage', 7, StorageStatus, 'optional'],
  ['address', 8, 'text', 'optional'],
  ['fault', 9, 'text', 'optional'],
  ['host', 10, 'text', 'optional'],
]);
const GroupStatus = message('GroupStatus', [
  ['group', 1, 'text', 'one'],
  ['term', 2, 'uint64', 'optional'],
  ['leader', 3, 'text', 'optional'],
  ['commit_index', 4, 'uint64', 'optional'],
  ['members', 5, MemberStatus, 'list'],
]);
const GatewayStatus = message('GatewayStatus', [
  ['name', 1, 'text', 'one'],
  ['healthy', 2, 'bool', 'one'],
]);
const NatsStatus = message('NatsStatus', [
  ['version', 1, 'text', 'one'],
  ['jetstream', 2, 'bool', 'one'],
  ['connected', 3, 'bool', 'one'],
]);
const Capacity = message('Capacity', [
  ['node', 1, 'text', 'one'],
  ['resource', 2, 'text', 'one'],
  ['level', 3, 'text', 'one'],
  ['used', 4, 'uint64', 'one'],
  ['limit', 5, 'uint64', 'one'],
  ['used_percent', 6, 'uint32', 'one'],
  ['warning_percent', 7, 'uint32', 'one'],
  ['critical_percent', 8, 'uint32', 'one'],
  ['growth', 9, 'text', 'optional'],
  ['horizon_days', 10, 'uint32', 'one'],
  ['projected', 11, 'uint64', 'optional'],
  ['warning_in_days', 12, 'uint32', 'optional'],
  ['critical_in_days', 13, 'uint32', 'optional'],
]);
const BackupNodeTrouble = message('BackupNodeTrouble', [
  ['node', 1, 'text', 'one'],
  ['code', 2, 'text', 'one'],
  ['message', 3, 'text', 'one'],
  ['remedy', 4, 'text', 'one'],
]);
const BackupStatus = message('BackupStatus', [
  ['running', 1, 'bool', 'one'],
  ['node', 2, 'text', 'optional'],
  ['standby', 3, 'text', 'list'],
  ['troubles', 4, BackupNodeTrouble, 'list'],
]);
const Tuning = message('Tuning', [
  ['node', 1, 'text', 'one'],
  ['pool_bytes', 2, 'uint64', 'one'],
  ['block_cache_bytes', 3, 'uint64', 'one'],
  ['write_bytes', 4, 'uint64', 'one'],
]);
const StatusProblem = message('StatusProblem', [
  ['code', 1, 'text', 'one'],
  ['level', 2, 'text', 'one'],
  ['member', 3, 'text', 'optional'],
  ['services', 4, 'text', 'list'],
  ['subject', 5, 'text', 'optional'],
  ['text', 6, 'text', 'one'],
  ['remedy', 7, 'text', 'one'],
]);
const StatusResponse = message('StatusResponse', [
  ['cluster_id', 1, 'text', 'one'],
  ['cluster', 2, 'text', 'one'],
  ['revision', 3, 'uint64', 'optional'],
  ['groups', 4, GroupStatus, 'list'],
  ['gateways', 5, GatewayStatus, 'list'],
  ['features_off', 6, 'text', 'list'],
  ['version', 7, 'text', 'one'],
  ['nats', 8, NatsStatus, 'optional'],
  ['feature_level', 9, 'uint32', 'optional'],
  ['upgrade_pending', 10, 'text', 'list'],
  ['feature_level_limit', 40, 'uint32', 'optional'],
  ['waiting_for_level', 41, 'text', 'list'],
  ['history', 11, HistoryStatus, 'optional'],
  ['capacity', 12, Capacity, 'list'],
  ['open_gateways', 13, 'text', 'list'],
  ['backups', 14, BackupStatus, 'optional'],
  ['plain_traffic', 15, 'text', 'list'],
  ['quotas', 16, Quota, 'list'],
  ['warnings', 30, 'text', 'list'],
  ['mirror', 20, Mirror, 'optional'],
  ['failover', 21, 'text', 'optional'],
  ['active', 22, ActiveNamespace, 'list'],
  ['tuning', 23, Tuning, 'list'],
  ['problems', 42, StatusProblem, 'list'],
]);
const AdviceRequest = message('AdviceRequest', []);
const Finding = message('Finding', [
  ['rule', 1, 'text', 'one'],
  ['node', 2, 'text', 'optional'],
  ['evidence', 3, 'text', 'one'],
  ['option', 4, 'text', 'one'],
  ['value', 5, 'text', 'one'],
  ['remedy', 6, 'text', 'one'],
]);
const AdviceResponse = message('AdviceResponse', [
  ['findings', 1, Finding, 'list'],
  ['unchecked', 2, 'text', 'list'],
]);
const MetricsRequest = message('MetricsRequest', []);
const RequestFigures = message('RequestFigures', [
  ['count', 1, 'uint64', 'one'],
  ['errors', 2, 'uint64', 'one'],
  ['p50_us', 3, 'uint64', 'optional'],
  ['p95_us', 4, 'uint64', 'optional'],
  ['p99_us', 5, 'uint64', 'optional'],
  ['max_us', 6, 'uint64', 'optional'],
]);
const OperationFigures = message('OperationFigures', [
  ['op', 1, 'text', 'one'],
  ['count', 2, 'uint64', 'one'],
  ['errors', 3, 'uint64', 'one'],
  ['p50_us', 4, 'uint64', 'optional'],
  ['p95_us', 5, 'uint64', 'optional'],
  ['p99_us', 6, 'uint64', 'optional'],
  ['max_us', 7, 'uint64', 'optional'],
]);
const SecondFigures = message('SecondFigures', [
  ['at', 1, 'time', 'optional'],
  ['count', 2, 'uint64', 'one'],
  ['errors', 3, 'uint64', 'one'],
  ['p50_us', 4, 'uint64', 'optional'],
  ['p95_us', 5, 'uint64', 'optional'],
  ['p99_us', 6, 'uint64', 'optional'],
  ['max_us', 7, 'uint64', 'optional'],
]);
const NodeFigures = message('NodeFigures', [
  ['node', 1, 'text', 'one'],
  ['elections', 2, 'uint64', 'optional'],
  ['log_lag', 3, 'uint64', 'optional'],
  ['commit_p99_us', 4, 'uint64', 'optional'],
  ['fsync_p99_us', 5, 'uint64', 'optional'],
  ['apply_lag', 6, 'uint64', 'optional'],
  ['writes', 7, 'uint64', 'optional'],
  ['reads', 8, 'uint64', 'optional'],
  ['cache_hit_percent', 9, 'uint32', 'optional'],
  ['compactions', 10, 'uint64', 'optional'],
  ['cpu_percent', 11, 'uint32', 'optional'],
  ['memory_bytes', 12, 'uint64', 'optional'],
]);
const MinuteFigures = message('MinuteFigures', [
  ['at', 1, 'time', 'optional'],
  ['reads', 2, 'uint64', 'optional'],
  ['writes', 3, 'uint64', 'optional'],
  ['commit_p99_us', 4, 'uint64', 'optional'],
  ['fsync_p99_us', 5, 'uint64', 'optional'],
]);
const MetricsResponse = message('MetricsResponse', [
  ['gateway', 1, 'text', 'one'],
  ['at', 2, 'time', 'optional'],
  ['requests', 3, RequestFigures, 'optional'],
  ['operations', 4, OperationFigures, 'list'],
  ['seconds', 5, SecondFigures, 'list'],
  ['nodes', 6, NodeFigures, 'list'],
  ['minutes', 7, MinuteFigures, 'list'],
]);
const Member = message('Member', [
  ['node', 1, 'text', 'one'],
  ['role', 2, 'text', 'one'],
  ['change', 3, 'text', 'optional'],
  ['priority', 4, 'uint32', 'one'],
  ['match_index', 5, 'uint64', 'one'],
  ['healthy', 6, 'bool', 'one'],
  ['leads_in_seconds', 7, 'uint32', 'optional'],
  ['held_back', 8, 'text', 'optional'],
  ['address', 9, 'text', 'optional'],
]);
const Members = message('Members', [
  ['term', 1, 'uint64', 'one'],
  ['leader', 2, 'text', 'optional'],
  ['configuration_index', 3, 'uint64', 'one'],
  ['members', 4, Member, 'list'],
  ['warning', 5, 'text', 'optional'],
]);
const MemberListRequest = message('MemberListRequest', []);
const MemberListResponse = message('MemberListResponse', [
  ['members', 1, Members, 'optional'],
]);
const MemberCanStopRequest = message('MemberCanStopRequest', [
  ['node', 1, 'text', 'required'],
]);
const MemberCanStopResponse = message('MemberCanStopResponse', [
  ['can_stop', 1, 'bool', 'one'],
  ['reasons', 2, 'text', 'list'],
  ['warnings', 3, 'text', 'list'],
]);
const MemberAddRequest = message('MemberAddRequest', [
  ['node', 1, 'text', 'required'],
]);
const MemberAddResponse = message('MemberAddResponse', [
  ['members', 1, Members, 'optional'],
]);
const InitRequest = message('InitRequest', []);
const InitResponse = message('InitResponse', [
  ['founded', 1, 'bool', 'one'],
  ['members', 2, 'uint32', 'optional'],
]);
const InviteRequest = message('InviteRequest', [
  ['public_key', 1, 'text', 'required'],
]);
const InviteResponse = message('InviteResponse', [
  ['node', 1, 'text', 'one'],
  ['cluster', 2, 'text', 'one'],
  ['inviter', 3, 'text', 'one'],
  ['peers', 4, 'text', 'list'],
  ['sealed_secret', 5, 'text', 'one'],
]);
const MemberRemoveRequest = message('MemberRemoveRequest', [
  ['node', 1, 'text', 'required'],
]);
const MemberRemoveResponse = message('MemberRemoveResponse', [
  ['members', 1, Members, 'optional'],
]);
const MemberPromoteRequest = message('MemberPromoteRequest', [
  ['node', 1, 'text', 'required'],
]);
const MemberPromoteResponse = message('MemberPromoteResponse', [
  ['members', 1, Members, 'optional'],
]);
const MemberPriorityRequest = message('MemberPriorityRequest', [
  ['node', 1, 'text', 'required'],
  ['priority', 2, 'uint32', 'required'],
]);
const MemberPriorityResponse = message('MemberPriorityResponse', [
  ['members', 1, Members, 'optional'],
]);
const LeaderTransferRequest = message('LeaderTransferRequest', [
  ['node', 1, 'text', 'required'],
]);
const LeaderTransferResponse = message('LeaderTransferResponse', [
  ['members', 1, Members, 'optional'],
]);
const BackupEntry = message('BackupEntry', [
  ['id', 1, 'text', 'one'],
  ['time', 2, 'time', 'optional'],
  ['revision', 3, 'uint64', 'one'],
  ['bytes', 4, 'uint64', 'one'],
  ['encrypted', 5, 'bool', 'one'],
  ['verified_at', 6, 'time', 'optional'],
  ['verified_files_only', 7, 'bool', 'one'],
  ['damaged', 8, 'bool', 'one'],
  ['half_restored', 9, 'bool', 'one'],
]);
const BackupJob = message('BackupJob', [
  ['job', 1, 'text', 'one'],
  ['since', 2, 'time', 'optional'],
]);
const BackupTrouble = message('BackupTrouble', [
  ['code', 1, 'text', 'one'],
  ['message', 2, 'text', 'one'],
  ['remedy', 3, 'text', 'one'],
]);
const RestoreSource = message('RestoreSource', [
  ['cluster_id', 1, 'text', 'one'],
  ['cluster', 2, 'text', 'one'],
  ['backup', 3, 'text', 'one'],
  ['revision', 4, 'uint64', 'one'],
  ['time', 5, 'time', 'optional'],
]);
const RestoredSettings = message('RestoredSettings', [
  ['users', 1, 'text', 'one'],
  ['roles', 2, 'text', 'one'],
  ['limits', 3, 'text', 'one'],
  ['retention', 4, 'text', 'one'],
  ['quotas', 5, 'text', 'optional'],
  ['indexes', 6, 'text', 'optional'],
  ['schemas', 7, 'text', 'optional'],
]);
const RestoreState = message('RestoreState', [
  ['since', 1, 'time', 'optional'],
  ['phase', 2, 'text', 'one'],
  ['done', 3, 'uint64', 'one'],
  ['of', 4, 'uint64', 'optional'],
  ['source', 5, RestoreSource, 'optional'],
  ['keys', 6, 'uint64', 'one'],
  ['expired_keys', 7, 'uint64', 'one'],
  ['leased_keys', 8, 'uint64', 'one'],
  ['new_revision', 9, 'uint64', 'optional'],
  ['trouble', 10, BackupTrouble, 'optional'],
  ['kept_keys', 11, 'uint64', 'one'],
  ['settings', 12, RestoredSettings, 'optional'],
  ['warnings', 13, 'text', 'list'],
  ['ticket', 14, 'text', 'optional'],
  ['written_keys', 15, 'uint64', 'one'],
  ['deleted_keys', 16, 'uint64', 'one'],
  ['needed_bytes', 17, 'uint64', 'one'],
  ['plan', 18, 'text', 'optional'],
]);
const BackupHealth = message('BackupHealth', [
  ['state', 1, 'text', 'one'],
  ['restorable_to', 2, 'time', 'optional'],
  ['backup', 3, 'text', 'optional'],
  ['verified_at', 4, 'time', 'optional'],
  ['trouble', 5, BackupTrouble, 'optional'],
  ['repaired', 6, 'text', 'optional'],
  ['repaired_at', 7, 'time', 'optional'],
]);
const RestorableRange = message('RestorableRange', [
  ['from', 1, 'time', 'optional'],
  ['to', 2, 'time', 'optional'],
  ['backup', 3, 'text', 'one'],
]);
const RestorableGap = message('RestorableGap', [
  ['from', 1, 'time', 'optional'],
  ['to', 2, 'time', 'optional'],
]);
const RestorableTimes = message('RestorableTimes', [
  ['ranges', 1, RestorableRange, 'list'],
  ['gaps', 2, RestorableGap, 'list'],
]);
const BackupCopy = message('BackupCopy', [
  ['target', 1, 'text', 'one'],
  ['lag_ms', 2, 'uint64', 'one'],
  ['newest', 3, 'text', 'optional'],
  ['trouble', 4, BackupTrouble, 'optional'],
  ['health', 5, BackupHealth, 'optional'],
  ['restorable', 6, RestorableTimes, 'optional'],
]);
const Backups = message('Backups', [
  ['target', 1, 'text', 'one'],
  ['backups', 2, BackupEntry, 'list'],
  ['running', 3, BackupJob, 'optional'],
  ['next_at', 4, 'time', 'optional'],
  ['archive_lag_ms', 5, 'uint64', 'optional'],
  ['trouble', 6, BackupTrouble, 'optional'],
  ['restore', 7, RestoreState, 'optional'],
  ['copy', 8, BackupCopy, 'optional'],
  ['health', 9, BackupHealth, 'optional'],
  ['verifying_all', 10, 'bool', 'one'],
  ['restorable', 11, RestorableTimes, 'optional'],
  ['restore_preview', 12, RestoreState, 'optional'],
  ['unfinished_restores', 13, 'text', 'list'],
]);
const BackupListRequest = message('BackupListRequest', [
  ['restore_ticket', 1, 'text', 'one'],
]);
const BackupListResponse = message('BackupListResponse', [
  ['backups', 1, Backups, 'optional'],
]);
const BackupRequest = message('BackupRequest', []);
const BackupResponse = message('BackupResponse', [
  ['backups', 1, Backups, 'optional'],
]);
const BackupVerifyRequest = message('BackupVerifyRequest', [
  ['id', 1, 'text', 'required'],
]);
const BackupVerifyResponse = message('BackupVerifyResponse', [
  ['backups', 1, Backups, 'optional'],
]);
const BackupVerifyAllRequest = message('BackupVerifyAllRequest', []);
const BackupVerifyAllResponse = message('BackupVerifyAllResponse', [
  ['backups', 1, Backups, 'optional'],
]);
const RestoreRequest = message('RestoreRequest', [
  ['time', 1, 'text', 'one', 'BOUND'],
  ['revision', 2, 'uint64', 'one', 'BOUND'],
  ['backup', 3, 'text', 'one', 'BOUND'],
  ['only_namespace', 4, 'text', 'one', 'BOUND'],
  ['prefix', 5, 'text', 'one', 'LOWER_BOUND'],
  ['from', 6, 'text', 'one'],
  ['replace', 7, 'bool', 'one'],
  ['all', 8, 'bool', 'one'],
  ['expected_plan', 9, 'text', 'optional', 'GUARD'],
]);
const RestoreResponse = message('RestoreResponse', [
  ['restore', 1, RestoreState, 'optional'],
]);
const RestoreCancelRequest = message('RestoreCancelRequest', [
  ['accept', 1, 'bool', 'one'],
]);
const RestoreCancelResponse = message('RestoreCancelResponse', [
  ['backups', 1, Backups, 'optional'],
]);
const EncryptedBytes = message('EncryptedBytes', [
  ['master_key', 1, 'text', 'one'],
  ['bytes', 2, 'uint64', 'one'],
]);
const EncryptionProcess = message('EncryptionProcess', [
  ['node', 1, 'text', 'one'],
  ['part', 2, 'text', 'one'],
  ['master_key', 3, 'text', 'optional'],
  ['data_key_created_at', 4, 'time', 'optional'],
  ['plaintext_bytes', 5, 'uint64', 'optional'],
  ['encrypted', 6, EncryptedBytes, 'list'],
  ['resealing', 7, 'bool', 'one'],
  ['reseal_error', 8, 'text', 'optional'],
  ['plain_leftovers', 9, 'text', 'list'],
]);
const Encryption = message('Encryption', [
  ['enabled', 1, 'bool', 'one'],
  ['complete', 2, 'bool', 'one'],
  ['processes', 3, EncryptionProcess, 'list'],
  ['warnings', 4, 'text', 'list'],
  ['never_encrypted', 5, 'text', 'list'],
]);
const EncryptionStatusRequest = message('EncryptionStatusRequest', []);
const EncryptionStatusResponse = message('EncryptionStatusResponse', [
  ['encryption', 1, Encryption, 'optional'],
]);
const EncryptionResealRequest = message('EncryptionResealRequest', [
  ['discard_unarchived', 1, 'bool', 'one'],
  ['cancel', 2, 'bool', 'one'],
]);
const EncryptionResealResponse = message('EncryptionResealResponse', [
  ['encryption', 1, Encryption, 'optional'],
]);
const Role = message('Role', [
  ['name', 1, 'text', 'required'],
  ['permissions', 2, 'text', 'list'],
]);
const User = message('User', [
  ['username', 1, 'text', 'required'],
  ['roles', 2, 'text', 'list'],
  ['auth_method', 3, 'text', 'one'],
  ['namespace_prefix', 4, 'text', 'one', 'BOUND'],
  ['namespaces', 5, 'text', 'list', 'BOUND'],
  ['requests_per_second', 6, 'uint32', 'one', 'BOUND'],
  ['bytes_per_second', 7, 'uint64', 'one', 'BOUND'],
  ['watches', 8, 'uint32', 'one', 'BOUND'],
]);
const WhoAmIRequest = message('WhoAmIRequest', []);
const WhoAmIResponse = message('WhoAmIResponse', [
  ['principal', 1, 'text', 'one'],
  ['roles', 2, 'text', 'list'],
  ['permissions', 3, 'text', 'list'],
  ['everything_allowed', 4, 'bool', 'one'],
  ['namespace_prefix', 5, 'text', 'optional'],
  ['namespaces', 6, 'text', 'list'],
  ['sub', 7, 'text', 'optional'],
  ['guest', 8, 'bool', 'one'],
  ['warnings', 9, 'text', 'list'],
  ['time', 10, 'time', 'optional'],
]);
const RoleListRequest = message('RoleListRequest', []);
const RoleListResponse = message('RoleListResponse', [
  ['roles', 1, Role, 'list'],
  ['access_revision', 2, 'uint64', 'one'],
]);
const RoleSetRequest = message('RoleSetRequest', [
  ['role', 1, 'text', 'required'],
  ['permissions', 2, 'text', 'list'],
  ['if_exists', 3, 'bool', 'optional', 'GUARD'],
]);
const RoleSetResponse = message('RoleSetResponse', [
  ['access_revision', 1, 'uint64', 'one'],
  ['warnings', 2, 'text', 'list'],
]);
const RoleDeleteRequest = message('RoleDeleteRequest', [
  ['role', 1, 'text', 'required'],
]);
const RoleDeleteResponse = message('RoleDeleteResponse', [
  ['access_revision', 1, 'uint64', 'one'],
  ['existed', 2, 'bool', 'one'],
]);
const UserListRequest = message('UserListRequest', []);
const UserListResponse = message('UserListResponse', [
  ['users', 1, User, 'list'],
  ['access_revision', 2, 'uint64', 'one'],
]);
const Limit = message('Limit', [
  ['namespace', 1, 'text', 'required'],
  ['requests_per_second', 2, 'uint32', 'one'],
  ['bytes_per_second', 3, 'uint64', 'one'],
]);
const LimitListRequest = message('LimitListRequest', []);
const LimitListResponse = message('LimitListResponse', [
  ['limits', 1, Limit, 'list'],
  ['access_revision', 2, 'uint64', 'one'],
]);
const LimitSetRequest = message('LimitSetRequest', [
  ['namespace', 1, 'text', 'required', 'NAMESPACE'],
  ['requests_per_second', 2, 'uint32', 'one', 'RIGHT'],
  ['bytes_per_second', 3, 'uint64', 'one', 'RIGHT'],
  ['clear', 4, 'text', 'list'],
]);
const LimitSetResponse = message('LimitSetResponse', [
  ['access_revision', 1, 'uint64', 'one'],
  ['limit', 2, Limit, 'optional'],
]);
const UserSetRequest = message('UserSetRequest', [
  ['username', 1, 'text', 'required'],
  ['roles', 2, 'text', 'list', 'REMOVABLE'],
  ['auth_method', 3, 'text', 'one'],
  ['namespace_prefix', 4, 'text', 'one', 'RIGHT'],
  ['namespaces', 5, 'text', 'list', 'RIGHT'],
  ['requests_per_second', 6, 'uint32', 'one', 'RIGHT'],
  ['bytes_per_second', 7, 'uint64', 'one', 'RIGHT'],
  ['watches', 8, 'uint32', 'one', 'RIGHT'],
  ['password', 9, 'text', 'one'],
  ['clear', 10, 'text', 'list'],
  ['if_exists', 11, 'bool', 'optional', 'GUARD'],
]);
const UserSetResponse = message('UserSetResponse', [
  ['access_revision', 1, 'uint64', 'one'],
  ['user', 2, User, 'optional'],
  ['created', 3, 'bool', 'one'],
]);
const UserDeleteRequest = message('UserDeleteRequest', [
  ['username', 1, 'text', 'required'],
]);
const UserDeleteResponse = message('UserDeleteResponse', [
  ['access_revision', 1, 'uint64', 'one'],
  ['existed', 2, 'bool', 'one'],
  ['warnings', 3, 'text', 'list'],
]);
const AuditAnchorsRequest = message('AuditAnchorsRequest', []);
const AuditAnchor = message('AuditAnchor', [
  ['gateway', 1, 'text', 'one'],
  ['destination', 2, 'text', 'one'],
  ['chain', 3, 'text', 'one'],
  ['started', 4, 'time', 'optional'],
  ['seq', 5, 'uint64', 'one'],
  ['mac', 6, 'text', 'one'],
]);
const AuditAnchorsResponse = message('AuditAnchorsResponse', [
  ['anchors', 1, AuditAnchor, 'list'],
]);

/** By the name of the method. */
export const operations = {
  /** Writes a key. Value, content type, tags and time to live are replaced together. */
  Put: {
    name: 'Put',
    path: '/kvstore.v1.KVStore/Put',
    routes: [{"method":"PUT","path":"/api/v1/keys/{key=**}","body":"value","answer":""}],
    request: PutRequest,
    reply: PutResponse,
  } as Operation<messages.PutRequest, messages.PutResponse>,
  /** Reads a key. Fails with KEY_NOT_FOUND if the key does not exist. */
  Get: {
    name: 'Get',
    path: '/kvstore.v1.KVStore/Get',
    routes: [{"method":"GET","path":"/api/v1/keys/{key=**}","body":"","answer":"value"}],
    request: GetRequest,
    reply: GetResponse,
  } as Operation<messages.GetRequest, messages.GetResponse>,
  /** Deletes a key. Succeeds even if the key does not exist, unless `strict` is set. */
  Delete: {
    name: 'Delete',
    path: '/kvstore.v1.KVStore/Delete',
    routes: [{"method":"DELETE","path":"/api/v1/keys/{key=**}","body":"","answer":""}],
    request: DeleteRequest,
    reply: DeleteResponse,
  } as Operation<messages.DeleteRequest, messages.DeleteResponse>,
  /**
   * Lists the keys of a namespace, prefix or range. Keys are returned in byte order, one page at a time. All pages are
   * read at the same revision.
   */
  List: {
    name: 'List',
    path: '/kvstore.v1.KVStore/List',
    routes: [{"method":"GET","path":"/api/v1/keys","body":"","answer":""}],
    request: ListRequest,
    reply: ListResponse,
  } as Operation<messages.ListRequest, messages.ListResponse>,
  /** Lists the versions of a key. The newest is first, and deletions and expirations are included. */
  History: {
    name: 'History',
    path: '/kvstore.v1.KVStore/History',
    routes: [{"method":"GET","path":"/api/v1/history/{key=**}","body":"","answer":""}],
    request: HistoryRequest,
    reply: HistoryResponse,
  } as Operation<messages.HistoryRequest, messages.HistoryResponse>,
  /** Lists the revisions that changed a folder. The newest is first, and each names the keys that it wrote and removed. */
  Revisions: {
    name: 'Revisions',
    path: '/kvstore.v1.KVStore/Revisions',
    routes: [{"method":"GET","path":"/api/v1/revisions","body":"","answer":""}],
    request: RevisionsRequest,
    reply: RevisionsResponse,
  } as Operation<messages.RevisionsRequest, messages.RevisionsResponse>,
  /** Lists the non-empty namespaces, with their sizes. */
  Namespaces: {
    name: 'Namespaces',
    path: '/kvstore.v1.KVStore/Namespaces',
    routes: [{"method":"GET","path":"/api/v1/namespaces","body":"","answer":""}],
    request: NamespacesRequest,
    reply: NamespacesResponse,
  } as Operation<messages.NamespacesRequest, messages.NamespacesResponse>,
  /**
   * Adds an index on JSON fields or tags. The build does not block writes. The call returns when the index is ready or
   * has failed, or after half of the timeout. Adding a failed index rebuilds it. Fails with CONDITION_FAILED if an
   * index of this name has different settings.
   */
  IndexAdd: {
    name: 'IndexAdd',
    path: '/kvstore.v1.KVStore/IndexAdd',
    routes: [{"method":"PUT","path":"/api/v1/admin/indexes/{name}","body":"*","answer":"index"}],
    request: IndexAddRequest,
    reply: IndexAddResponse,
  } as Operation<messages.IndexAddRequest, messages.IndexAddResponse>,
  /**
   * Finds keys by an index. Keys are returned in index order, one page at a time, all at the same revision. Fails with
   * KEY_NOT_FOUND if the index does not exist, and with CONDITION_FAILED if it is not ready.
   */
  IndexQuery: {
    name: 'IndexQuery',
    path: '/kvstore.v1.KVStore/IndexQuery',
    routes: [{"method":"GET","path":"/api/v1/indexes/{name}","body":"","answer":""}],
    request: IndexQueryRequest,
    reply: IndexQueryResponse,
  } as Operation<messages.IndexQueryRequest, messages.IndexQueryResponse>,
  /**
   * Lists the nodes that can be reached over the edges of an index. It searches breadth first, at one revision. Each
   * indexed key is an edge: the first index field holds its source node, and the `follow` field its target node.
   */
  Traverse: {
    name: 'Traverse',
    path: '/kvstore.v1.KVStore/Traverse',
    routes: [{"method":"POST","path":"/api/v1/traverse","body":"*","answer":""}],
    request: TraverseRequest,
    reply: TraverseResponse,
  } as Operation<messages.TraverseRequest, messages.TraverseResponse>,
  /** Shows an index and its state. Fails with KEY_NOT_FOUND if the index does not exist. */
  IndexGet: {
    name: 'IndexGet',
    path: '/kvstore.v1.KVStore/IndexGet',
    routes: [{"method":"GET","path":"/api/v1/admin/indexes/{name}","body":"","answer":"index"}],
    request: IndexGetRequest,
    reply: IndexGetResponse,
  } as Operation<messages.IndexGetRequest, messages.IndexGetResponse>,
  /** Lists the indexes of all namespaces, with their state. */
  IndexList: {
    name: 'IndexList',
    path: '/kvstore.v1.KVStore/IndexList',
    routes: [{"method":"GET","path":"/api/v1/admin/indexes","body":"","answer":""}],
    request: IndexListRequest,
    reply: IndexListResponse,
  } as Operation<messages.IndexListRequest, messages.IndexListResponse>,
  /** Removes an index, but not its keys. Succeeds even if the index does not exist. */
  IndexRemove: {
    name: 'IndexRemove',
    path: '/kvstore.v1.KVStore/IndexRemove',
    routes: [{"method":"DELETE","path":"/api/v1/admin/indexes/{name}","body":"","answer":""}],
    request: IndexRemoveRequest,
    reply: IndexRemoveResponse,
  } as Operation<messages.IndexRemoveRequest, messages.IndexRemoveResponse>,
  /** Shows the number and the size of keys, with the largest folders. It visits every key with the prefix, at one revision. */
  Usage: {
    name: 'Usage',
    path: '/kvstore.v1.KVStore/Usage',
    routes: [{"method":"GET","path":"/api/v1/usage","body":"","answer":""}],
    request: UsageRequest,
    reply: UsageResponse,
  } as Operation<messages.UsageRequest, messages.UsageResponse>,
  /**
   * Counts and adds up a field of JSON values. It reads every value with the prefix, at one revision, and reports the keys
   * that it has skipped.
   */
  Aggregate: {
    name: 'Aggregate',
    path: '/kvstore.v1.KVStore/Aggregate',
    routes: [{"method":"GET","path":"/api/v1/aggregate","body":"","answer":""}],
    request: AggregateRequest,
    reply: AggregateResponse,
  } as Operation<messages.AggregateRequest, messages.AggregateResponse>,
  /**
   * Shows the keys that were read and written most in the last minute. Only requests to the responding gateway are
   * counted.
   */
  HotKeys: {
    name: 'HotKeys',
    path: '/kvstore.v1.KVStore/HotKeys',
    routes: [{"method":"GET","path":"/api/v1/admin/hot-keys","body":"","answer":""}],
    request: HotKeysRequest,
    reply: HotKeysResponse,
  } as Operation<messages.HotKeysRequest, messages.HotKeysResponse>,
  /**
   * Appends samples to a time series. An append is atomic, and takes up to 10,000 samples from up to 500 distinct
   * hours.
   */
  SeriesAppend: {
    name: 'SeriesAppend',
    path: '/kvstore.v1.KVStore/SeriesAppend',
    routes: [{"method":"POST","path":"/api/v1/series/{name=**}","body":"*","answer":""}],
    request: SeriesAppendRequest,
    reply: SeriesAppendResponse,
  } as Operation<messages.SeriesAppendRequest, messages.SeriesAppendResponse>,
  /**
   * Reads the samples of a time series, or buckets of them. Every page shows the same revision. Fails with
   * CONDITION_FAILED, naming the key, if a key of the series holds a value that was not written by an append.
   */
  SeriesGet: {
    name: 'SeriesGet',
    path: '/kvstore.v1.KVStore/SeriesGet',
    routes: [{"method":"GET","path":"/api/v1/series/{name=**}","body":"","answer":""}],
    request: SeriesGetRequest,
    reply: SeriesGetResponse,
  } as Operation<messages.SeriesGetRequest, messages.SeriesGetResponse>,
  /**
   * Deletes the samples of a time series in a range of time. A large range is deleted in several revisions. After
   * COMMIT_UNKNOWN, send the request again.
   */
  SeriesDelete: {
    name: 'SeriesDelete',
    path: '/kvstore.v1.KVStore/SeriesDelete',
    routes: [{"method":"DELETE","path":"/api/v1/series/{name=**}","body":"","answer":""}],
    request: SeriesDeleteRequest,
    reply: SeriesDeleteResponse,
  } as Operation<messages.SeriesDeleteRequest, messages.SeriesDeleteResponse>,
  /**
   * Reads a page of the changes after a cursor, of one namespace or of all. Fails with REVISION_COMPACTED if some of
   * the changes were compacted, and with CURSOR_INVALID if the cursor is from another cluster.
   */
  Changes: {
    name: 'Changes',
    path: '/kvstore.v1.KVStore/Changes',
    routes: [{"method":"GET","path":"/api/v1/changes","body":"","answer":""}],
    request: ChangesRequest,
    reply: ChangesResponse,
  } as Operation<messages.ChangesRequest, messages.ChangesResponse>,
  /**
   * Changes when a key expires, and detaches the key from its lease. The value is kept. Fails with KEY_NOT_FOUND if the
   * key does not exist.
   */
  SetTtl: {
    name: 'SetTtl',
    path: '/kvstore.v1.KVStore/SetTtl',
    routes: [{"method":"PATCH","path":"/api/v1/keys/{key=**}","body":"","answer":""}],
    request: SetTtlRequest,
    reply: SetTtlResponse,
  } as Operation<messages.SetTtlRequest, messages.SetTtlResponse>,
  /**
   * Changes members of a JSON value. It applies a merge patch (RFC 7396) atomically, and numbers keep their full
   * precision. The key keeps its content type and tags. Fails with KEY_NOT_FOUND if the key does not exist, and with
   * CONDITION_FAILED if its value is not JSON.
   */
  Patch: {
    name: 'Patch',
    path: '/kvstore.v1.KVStore/Patch',
    routes: [{"method":"PATCH","path":"/api/v1/keys/{key=**}","body":"patch","answer":""},{"method":"PATCH","path":"/api/v1/patch/{key=**}","body":"patch","answer":""}],
    request: PatchRequest,
    reply: PatchResponse,
  } as Operation<messages.PatchRequest, messages.PatchResponse>,
  /**
   * Deletes a range of keys. Only keys that exist when the request starts are deleted. A large range is deleted in
   * several steps, each in one revision. A step deletes at most 1,000 keys, and fewer if they exceed the work limit.
   */
  DeleteRange: {
    name: 'DeleteRange',
    path: '/kvstore.v1.KVStore/DeleteRange',
    routes: [{"method":"DELETE","path":"/api/v1/keys","body":"","answer":""}],
    request: DeleteRangeRequest,
    reply: DeleteRangeResponse,
  } as Operation<messages.DeleteRangeRequest, messages.DeleteRangeResponse>,
  /** Writes up to 1,000 keys. Each key succeeds or fails independently, and has its own result. */
  BatchPut: {
    name: 'BatchPut',
    path: '/kvstore.v1.KVStore/BatchPut',
    routes: [{"method":"POST","path":"/api/v1/batch/put","body":"*","answer":""}],
    request: BatchPutRequest,
    reply: BatchPutResponse,
  } as Operation<messages.BatchPutRequest, messages.BatchPutResponse>,
  /** Reads up to 1,000 keys. Each key succeeds or fails independently, and has its own result. */
  BatchGet: {
    name: 'BatchGet',
    path: '/kvstore.v1.KVStore/BatchGet',
    routes: [{"method":"POST","path":"/api/v1/batch/get","body":"*","answer":""}],
    request: BatchGetRequest,
    reply: BatchGetResponse,
  } as Operation<messages.BatchGetRequest, messages.BatchGetResponse>,
  /** Deletes up to 1,000 keys. Each key succeeds or fails independently, and has its own result. */
  BatchDelete: {
    name: 'BatchDelete',
    path: '/kvstore.v1.KVStore/BatchDelete',
    routes: [{"method":"POST","path":"/api/v1/batch/delete","body":"*","answer":""}],
    request: BatchDeleteRequest,
    reply: BatchDeleteResponse,
  } as Operation<messages.BatchDeleteRequest, messages.BatchDeleteResponse>,
  /**
   * Runs several operations atomically, in one revision. With `operations`, an unmet condition
   * fails the whole transaction with CONDITION_FAILED. With `compare` instead, the `success`
   * operations run if all comparisons are true, and the `failure` operations otherwise.
   */
  Transaction: {
    name: 'Transaction',
    path: '/kvstore.v1.KVStore/Transaction',
    routes: [{"method":"POST","path":"/api/v1/transaction","body":"*","answer":""}],
    request: TransactionRequest,
    reply: TransactionResponse,
  } as Operation<messages.TransactionRequest, messages.TransactionResponse>,
  /**
   * Grants a lease. Keys that are attached to it are deleted when it is revoked, or when it expires because its client
   * stops renewing it.
   */
  LeaseGrant: {
    name: 'LeaseGrant',
    path: '/kvstore.v1.KVStore/LeaseGrant',
    routes: [{"method":"POST","path":"/api/v1/leases","body":"*","answer":""}],
    request: LeaseGrantRequest,
    reply: LeaseGrantResponse,
  } as Operation<messages.LeaseGrantRequest, messages.LeaseGrantResponse>,
  /**
   * Renews a lease for its full time to live. Call it three times per time to live. Fails with LEASE_NOT_FOUND if the
   * lease has expired or was revoked.
   */
  LeaseKeepAlive: {
    name: 'LeaseKeepAlive',
    path: '/kvstore.v1.KVStore/LeaseKeepAlive',
    routes: [{"method":"POST","path":"/api/v1/leases/{lease}/keep-alive","body":"","answer":""}],
    request: LeaseKeepAliveRequest,
    reply: LeaseKeepAliveResponse,
  } as Operation<messages.LeaseKeepAliveRequest, messages.LeaseKeepAliveResponse>,
  /** Shows a lease and the keys attached to it. */
  LeaseGet: {
    name: 'LeaseGet',
    path: '/kvstore.v1.KVStore/LeaseGet',
    routes: [{"method":"GET","path":"/api/v1/leases/{lease}","body":"","answer":""}],
    request: LeaseGetRequest,
    reply: LeaseGetResponse,
  } as Operation<messages.LeaseGetRequest, messages.LeaseGetResponse>,
  /**
   * Takes a lock. It is held until it is released or its lease expires. Fails with CONDITION_FAILED if another lease
   * holds it. A retry by the holder returns the same response.
   */
  LockAcquire: {
    name: 'LockAcquire',
    path: '/kvstore.v1.KVStore/LockAcquire',
    routes: [{"method":"POST","path":"/api/v1/locks/{name=**}","body":"*","answer":""}],
    request: LockAcquireRequest,
    reply: LockAcquireResponse,
  } as Operation<messages.LockAcquireRequest, messages.LockAcquireResponse>,
  /** Shows who holds a lock. Fails with KEY_NOT_FOUND if the lock is free. */
  LockGet: {
    name: 'LockGet',
    path: '/kvstore.v1.KVStore/LockGet',
    routes: [{"method":"GET","path":"/api/v1/locks/{name=**}","body":"","answer":""}],
    request: LockGetRequest,
    reply: LockGetResponse,
  } as Operation<messages.LockGetRequest, messages.LockGetResponse>,
  /** Releases a lock. Fails with CONDITION_FAILED if another lease holds it. */
  LockRelease: {
    name: 'LockRelease',
    path: '/kvstore.v1.KVStore/LockRelease',
    routes: [{"method":"DELETE","path":"/api/v1/locks/{name=**}","body":"","answer":""}],
    request: LockReleaseRequest,
    reply: LockReleaseResponse,
  } as Operation<messages.LockReleaseRequest, messages.LockReleaseResponse>,
  /** Revokes a lease. Its keys are deleted in one revision, and its locks are released. */
  LeaseRevoke: {
    name: 'LeaseRevoke',
    path: '/kvstore.v1.KVStore/LeaseRevoke',
    routes: [{"method":"DELETE","path":"/api/v1/leases/{lease}","body":"","answer":""}],
    request: LeaseRevokeRequest,
    reply: LeaseRevokeResponse,
  } as Operation<messages.LeaseRevokeRequest, messages.LeaseRevokeResponse>,
  /** Shows the state of the cluster: members, leader, revision and sizes. */
  Status: {
    name: 'Status',
    path: '/kvstore.v1.KVStore/Status',
    routes: [{"method":"GET","path":"/api/v1/admin/status","body":"","answer":""}],
    request: StatusRequest,
    reply: StatusResponse,
  } as Operation<messages.StatusRequest, messages.StatusResponse>,
  /**
   * Shows the metrics of the last minute. They cover the requests to the responding gateway, and the activity of each
   * node.
   */
  Metrics: {
    name: 'Metrics',
    path: '/kvstore.v1.KVStore/Metrics',
    routes: [{"method":"GET","path":"/api/v1/admin/metrics","body":"","answer":""}],
    request: MetricsRequest,
    reply: MetricsResponse,
  } as Operation<messages.MetricsRequest, messages.MetricsResponse>,
  /** Recommends changes of the configuration, each with its evidence. Most rules look at the last minute. */
  Advice: {
    name: 'Advice',
    path: '/kvstore.v1.KVStore/Advice',
    routes: [{"method":"GET","path":"/api/v1/admin/advice","body":"","answer":""}],
    request: AdviceRequest,
    reply: AdviceResponse,
  } as Operation<messages.AdviceRequest, messages.AdviceResponse>,
  /** Shows how much history is kept, and the oldest readable revision. */
  Retention: {
    name: 'Retention',
    path: '/kvstore.v1.KVStore/Retention',
    routes: [{"method":"GET","path":"/api/v1/admin/retention","body":"","answer":""}],
    request: RetentionRequest,
    reply: RetentionResponse,
  } as Operation<messages.RetentionRequest, messages.RetentionResponse>,
  /** Sets how much history is kept. The cluster automatically compacts history beyond these limits. */
  SetRetention: {
    name: 'SetRetention',
    path: '/kvstore.v1.KVStore/SetRetention',
    routes: [{"method":"PUT","path":"/api/v1/admin/retention","body":"*","answer":""}],
    request: SetRetentionRequest,
    reply: SetRetentionResponse,
  } as Operation<messages.SetRetentionRequest, messages.SetRetentionResponse>,
  /**
   * Shows the work limit. The limit bounds what one transaction, or the expiry or revocation of one lease, may write,
   * including index rows.
   */
  WorkLimitGet: {
    name: 'WorkLimitGet',
    path: '/kvstore.v1.KVStore/WorkLimitGet',
    routes: [{"method":"GET","path":"/api/v1/admin/work-limit","body":"","answer":""}],
    request: WorkLimitGetRequest,
    reply: WorkLimitGetResponse,
  } as Operation<messages.WorkLimitGetRequest, messages.WorkLimitGetResponse>,
  /** Sets the work limit. A member with too little memory for the limit can be killed by one write. */
  WorkLimitSet: {
    name: 'WorkLimitSet',
    path: '/kvstore.v1.KVStore/WorkLimitSet',
    routes: [{"method":"PUT","path":"/api/v1/admin/work-limit","body":"*","answer":""}],
    request: WorkLimitSetRequest,
    reply: WorkLimitSetResponse,
  } as Operation<messages.WorkLimitSetRequest, messages.WorkLimitSetResponse>,
  /**
   * Drops the history before a revision now. This affects all namespaces. The last two minutes are always kept, and
   * `oldest` in the response is the oldest readable revision.
   */
  Compact: {
    name: 'Compact',
    path: '/kvstore.v1.KVStore/Compact',
    routes: [{"method":"POST","path":"/api/v1/admin/compact","body":"*","answer":""}],
    request: CompactRequest,
    reply: CompactResponse,
  } as Operation<messages.CompactRequest, messages.CompactResponse>,
  /**
   * Lists the anchors of the audit log. An anchor identifies the latest record of an audit chain that a gateway has
   * checkpointed in the store.
   */
  AuditAnchors: {
    name: 'AuditAnchors',
    path: '/kvstore.v1.KVStore/AuditAnchors',
    routes: [{"method":"GET","path":"/api/v1/admin/audit/anchors","body":"","answer":""}],
    request: AuditAnchorsRequest,
    reply: AuditAnchorsResponse,
  } as Operation<messages.AuditAnchorsRequest, messages.AuditAnchorsResponse>,
  /**
   * Limits how many keys and bytes a namespace may hold. A write that would grow the namespace beyond a limit fails
   * with QUOTA_EXCEEDED. A limit that the request does not name is kept. A quota below the present usage is accepted,
   * and deletes nothing.
   */
  QuotaSet: {
    name: 'QuotaSet',
    path: '/kvstore.v1.KVStore/QuotaSet',
    routes: [{"method":"PUT","path":"/api/v1/admin/quotas/{namespace}","body":"*","answer":"quota"}],
    request: QuotaSetRequest,
    reply: QuotaSetResponse,
  } as Operation<messages.QuotaSetRequest, messages.QuotaSetResponse>,
  /** Shows the quota of a namespace, and its usage. Fails with KEY_NOT_FOUND if the namespace has no quota. */
  QuotaGet: {
    name: 'QuotaGet',
    path: '/kvstore.v1.KVStore/QuotaGet',
    routes: [{"method":"GET","path":"/api/v1/admin/quotas/{namespace}","body":"","answer":"quota"}],
    request: QuotaGetRequest,
    reply: QuotaGetResponse,
  } as Operation<messages.QuotaGetRequest, messages.QuotaGetResponse>,
  /** Lists all quotas, and their usage. */
  QuotaList: {
    name: 'QuotaList',
    path: '/kvstore.v1.KVStore/QuotaList',
    routes: [{"method":"GET","path":"/api/v1/admin/quotas","body":"","answer":""}],
    request: QuotaListRequest,
    reply: QuotaListResponse,
  } as Operation<messages.QuotaListRequest, messages.QuotaListResponse>,
  /** Removes the quota of a namespace. Succeeds even if none exists. */
  QuotaDelete: {
    name: 'QuotaDelete',
    path: '/kvstore.v1.KVStore/QuotaDelete',
    routes: [{"method":"DELETE","path":"/api/v1/admin/quotas/{namespace}","body":"","answer":""}],
    request: QuotaDeleteRequest,
    reply: QuotaDeleteResponse,
  } as Operation<messages.QuotaDeleteRequest, messages.QuotaDeleteResponse>,
  /**
   * Limits how many keys and bytes each folder below a prefix may hold. With the prefix "users/", the keys below
   * "users/ann/" are one folder. A write that would grow a folder beyond a limit fails with QUOTA_EXCEEDED. The call
   * keeps a limit that it does not name, and deletes no keys.
   */
  FolderQuotaSet: {
    name: 'FolderQuotaSet',
    path: '/kvstore.v1.KVStore/FolderQuotaSet',
    routes: [{"method":"PUT","path":"/api/v1/admin/folder-quotas/{namespace}","body":"*","answer":"quota"}],
    request: FolderQuotaSetRequest,
    reply: FolderQuotaSetResponse,
  } as Operation<messages.FolderQuotaSetRequest, messages.FolderQuotaSetResponse>,
  /** Shows a quota for folders, and the usage of one folder. Fails with KEY_NOT_FOUND if the prefix has no such quota. */
  FolderQuotaGet: {
    name: 'FolderQuotaGet',
    path: '/kvstore.v1.KVStore/FolderQuotaGet',
    routes: [{"method":"GET","path":"/api/v1/admin/folder-quotas/{namespace}","body":"","answer":"quota"}],
    request: FolderQuotaGetRequest,
    reply: FolderQuotaGetResponse,
  } as Operation<messages.FolderQuotaGetRequest, messages.FolderQuotaGetResponse>,
  /** Lists all quotas for folders. */
  FolderQuotaList: {
    name: 'FolderQuotaList',
    path: '/kvstore.v1.KVStore/FolderQuotaList',
    routes: [{"method":"GET","path":"/api/v1/admin/folder-quotas","body":"","answer":""}],
    request: FolderQuotaListRequest,
    reply: FolderQuotaListResponse,
  } as Operation<messages.FolderQuotaListRequest, messages.FolderQuotaListResponse>,
  /** Removes a quota for folders. Succeeds even if none exists. */
  FolderQuotaDelete: {
    name: 'FolderQuotaDelete',
    path: '/kvstore.v1.KVStore/FolderQuotaDelete',
    routes: [{"method":"DELETE","path":"/api/v1/admin/folder-quotas/{namespace}","body":"","answer":""}],
    request: FolderQuotaDeleteRequest,
    reply: FolderQuotaDeleteResponse,
  } as Operation<messages.FolderQuotaDeleteRequest, messages.FolderQuotaDeleteResponse>,
  /**
   * Sets the JSON Schema that values under a prefix must match. Writes of invalid values then fail with
   * SCHEMA_VIOLATION; existing values are not changed. Fails with CONDITION_FAILED if the schema is incompatible with
   * the previous version. Setting the same schema again creates no new version.
   */
  SchemaSet: {
    name: 'SchemaSet',
    path: '/kvstore.v1.KVStore/SchemaSet',
    routes: [{"method":"PUT","path":"/api/v1/admin/schema","body":"*","answer":"schema"}],
    request: SchemaSetRequest,
    reply: SchemaSetResponse,
  } as Operation<messages.SchemaSetRequest, messages.SchemaSetResponse>,
  /** Shows the schema of a prefix, or one of its last versions. Fails with KEY_NOT_FOUND if it does not exist. */
  SchemaGet: {
    name: 'SchemaGet',
    path: '/kvstore.v1.KVStore/SchemaGet',
    routes: [{"method":"GET","path":"/api/v1/admin/schema","body":"","answer":"schema"}],
    request: SchemaGetRequest,
    reply: SchemaGetResponse,
  } as Operation<messages.SchemaGetRequest, messages.SchemaGetResponse>,
  /** Lists the schemas of a namespace. */
  SchemaList: {
    name: 'SchemaList',
    path: '/kvstore.v1.KVStore/SchemaList',
    routes: [{"method":"GET","path":"/api/v1/admin/schemas","body":"","answer":""}],
    request: SchemaListRequest,
    reply: SchemaListResponse,
  } as Operation<messages.SchemaListRequest, messages.SchemaListResponse>,
  /** Lists the stored values of a prefix that do not match its schema, or a proposed one. It changes nothing. */
  SchemaCheck: {
    name: 'SchemaCheck',
    path: '/kvstore.v1.KVStore/SchemaCheck',
    routes: [{"method":"POST","path":"/api/v1/admin/schema-check","body":"*","answer":""}],
    request: SchemaCheckRequest,
    reply: SchemaCheckResponse,
  } as Operation<messages.SchemaCheckRequest, messages.SchemaCheckResponse>,
  /** Validates a value against the schemas of a key, without writing it. It needs the permission to write the key. */
  SchemaValidate: {
    name: 'SchemaValidate',
    path: '/kvstore.v1.KVStore/SchemaValidate',
    routes: [{"method":"POST","path":"/api/v1/validate","body":"*","answer":""}],
    request: SchemaValidateRequest,
    reply: SchemaValidateResponse,
  } as Operation<messages.SchemaValidateRequest, messages.SchemaValidateResponse>,
  /**
   * Validates up to 4,096 values, as many as one transaction writes. It needs the permission to read all the keys, or to
   * write them all.
   */
  SchemaValidateBatch: {
    name: 'SchemaValidateBatch',
    path: '/kvstore.v1.KVStore/SchemaValidateBatch',
    routes: [{"method":"POST","path":"/api/v1/batch/validate","body":"*","answer":""}],
    request: SchemaValidateBatchRequest,
    reply: SchemaValidateBatchResponse,
  } as Operation<messages.SchemaValidateBatchRequest, messages.SchemaValidateBatchResponse>,
  /** Deletes the schema of a prefix, with all its versions. Succeeds even if none exists. */
  SchemaDelete: {
    name: 'SchemaDelete',
    path: '/kvstore.v1.KVStore/SchemaDelete',
    routes: [{"method":"DELETE","path":"/api/v1/admin/schema","body":"","answer":""}],
    request: SchemaDeleteRequest,
    reply: SchemaDeleteResponse,
  } as Operation<messages.SchemaDeleteRequest, messages.SchemaDeleteResponse>,
  /**
   * Adds a sink, which delivers changes to a destination at least once. Its cursor delays the compaction of history by
   * up to 24 hours or 10 million revisions. The sink delivers only keys that the caller may read. Fails with
   * CONDITION_FAILED if a sink of this name has different settings.
   */
  SinkAdd: {
    name: 'SinkAdd',
    path: '/kvstore.v1.KVStore/SinkAdd',
    routes: [{"method":"PUT","path":"/api/v1/admin/sinks/{name}","body":"*","answer":"sink"}],
    request: SinkAddRequest,
    reply: SinkAddResponse,
  } as Operation<messages.SinkAddRequest, messages.SinkAddResponse>,
  /** Shows a sink, its state and its lag. Fails with KEY_NOT_FOUND if it does not exist. */
  SinkGet: {
    name: 'SinkGet',
    path: '/kvstore.v1.KVStore/SinkGet',
    routes: [{"method":"GET","path":"/api/v1/admin/sinks/{name}","body":"","answer":"sink"}],
    request: SinkGetRequest,
    reply: SinkGetResponse,
  } as Operation<messages.SinkGetRequest, messages.SinkGetResponse>,
  /** Lists all sinks, with their state and their lag. */
  SinkList: {
    name: 'SinkList',
    path: '/kvstore.v1.KVStore/SinkList',
    routes: [{"method":"GET","path":"/api/v1/admin/sinks","body":"","answer":""}],
    request: SinkListRequest,
    reply: SinkListResponse,
  } as Operation<messages.SinkListRequest, messages.SinkListResponse>,
  /** Pauses a sink. Delivery stops within about a second, and the history after its cursor is still retained. */
  SinkPause: {
    name: 'SinkPause',
    path: '/kvstore.v1.KVStore/SinkPause',
    routes: [{"method":"POST","path":"/api/v1/admin/sinks/{name}/pause","body":"*","answer":"sink"}],
    request: SinkPauseRequest,
    reply: SinkPauseResponse,
  } as Operation<messages.SinkPauseRequest, messages.SinkPauseResponse>,
  /**
   * Resumes a sink, with the permissions of the caller from then on. Fails with REVISION_COMPACTED if changes after its
   * cursor were compacted, unless `resync` is set.
   */
  SinkResume: {
    name: 'SinkResume',
    path: '/kvstore.v1.KVStore/SinkResume',
    routes: [{"method":"POST","path":"/api/v1/admin/sinks/{name}/resume","body":"*","answer":"sink"}],
    request: SinkResumeRequest,
    reply: SinkResumeResponse,
  } as Operation<messages.SinkResumeRequest, messages.SinkResumeResponse>,
  /** Removes a sink, which frees the history that it holds. Succeeds even if none exists. */
  SinkRemove: {
    name: 'SinkRemove',
    path: '/kvstore.v1.KVStore/SinkRemove',
    routes: [{"method":"DELETE","path":"/api/v1/admin/sinks/{name}","body":"","answer":""}],
    request: SinkRemoveRequest,
    reply: SinkRemoveResponse,
  } as Operation<messages.SinkRemoveRequest, messages.SinkRemoveResponse>,
  /** Shows the role of this store, and how far a mirror is behind its source. */
  MirrorStatus: {
    name: 'MirrorStatus',
    path: '/kvstore.v1.KVStore/MirrorStatus',
    routes: [{"method":"GET","path":"/api/v1/admin/mirror","body":"","answer":"mirror"}],
    request: MirrorStatusRequest,
    reply: MirrorStatusResponse,
  } as Operation<messages.MirrorStatusRequest, messages.MirrorStatusResponse>,
  /**
   * Makes this store a standby of `mirror.peer`. The call returns immediately, and data is copied in the background.
   * Fails with CONDITION_FAILED if this store has writes that the peer lacks, or if the peer is this store or a mirror.
   */
  MirrorFollow: {
    name: 'MirrorFollow',
    path: '/kvstore.v1.KVStore/MirrorFollow',
    routes: [{"method":"POST","path":"/api/v1/admin/mirror/follow","body":"*","answer":"mirror"}],
    request: MirrorFollowRequest,
    reply: MirrorFollowResponse,
  } as Operation<messages.MirrorFollowRequest, messages.MirrorFollowResponse>,
  /** Makes a primary refuse writes and default reads with NOT_PRIMARY. It still replicates to its standby. */
  MirrorDemote: {
    name: 'MirrorDemote',
    path: '/kvstore.v1.KVStore/MirrorDemote',
    routes: [{"method":"POST","path":"/api/v1/admin/mirror/demote","body":"*","answer":"mirror"}],
    request: MirrorDemoteRequest,
    reply: MirrorDemoteResponse,
  } as Operation<messages.MirrorDemoteRequest, messages.MirrorDemoteResponse>,
  /**
   * Makes a standby the primary. It demotes its source first, and waits until all writes are copied. Before that it
   * waits for index builds and sinks, and fails with CONDITION_FAILED if they take longer than half of the timeout.
   */
  MirrorPromote: {
    name: 'MirrorPromote',
    path: '/kvstore.v1.KVStore/MirrorPromote',
    routes: [{"method":"POST","path":"/api/v1/admin/mirror/promote","body":"*","answer":"mirror"}],
    request: MirrorPromoteRequest,
    reply: MirrorPromoteResponse,
  } as Operation<messages.MirrorPromoteRequest, messages.MirrorPromoteResponse>,
  /** Shows whether this gateway serves as the primary, and whether the other region and the witness answer. */
  FailoverStatus: {
    name: 'FailoverStatus',
    path: '/kvstore.v1.KVStore/FailoverStatus',
    routes: [{"method":"GET","path":"/api/v1/admin/failover","body":"","answer":""}],
    request: FailoverStatusRequest,
    reply: FailoverStatusResponse,
  } as Operation<messages.FailoverStatusRequest, messages.FailoverStatusResponse>,
  /** Reads the next page for a mirror. This method is for replication between stores; applications use `Changes`. */
  MirrorRead: {
    name: 'MirrorRead',
    path: '/kvstore.v1.KVStore/MirrorRead',
    routes: [{"method":"GET","path":"/api/v1/mirror/page","body":"","answer":""}],
    request: MirrorReadRequest,
    reply: MirrorReadResponse,
  } as Operation<messages.MirrorReadRequest, messages.MirrorReadResponse>,
  /**
   * Makes a namespace active-active with `mirror.peer`: both regions take writes, and the last writer wins. Call it in
   * both regions. Fails with CONDITION_FAILED if the namespace has keys in both, or if it has leases or a unique index.
   */
  ActiveAdd: {
    name: 'ActiveAdd',
    path: '/kvstore.v1.KVStore/ActiveAdd',
    routes: [{"method":"PUT","path":"/api/v1/admin/active/{namespace}","body":"*","answer":"active"}],
    request: ActiveAddRequest,
    reply: ActiveAddResponse,
  } as Operation<messages.ActiveAddRequest, messages.ActiveAddResponse>,
  /** Lists the active-active namespaces, with their state and conflicts. */
  ActiveList: {
    name: 'ActiveList',
    path: '/kvstore.v1.KVStore/ActiveList',
    routes: [{"method":"GET","path":"/api/v1/admin/active","body":"","answer":""}],
    request: ActiveListRequest,
    reply: ActiveListResponse,
  } as Operation<messages.ActiveListRequest, messages.ActiveListResponse>,
  /**
   * Turns off active-active replication of a namespace. Its keys are kept. Waits until the other region has all
   * writes of this one, and fails with CONDITION_FAILED if it does not get them. Succeeds even if the namespace is not active-active.
   */
  ActiveRemove: {
    name: 'ActiveRemove',
    path: '/kvstore.v1.KVStore/ActiveRemove',
    routes: [{"method":"DELETE","path":"/api/v1/admin/active/{namespace}","body":"","answer":""}],
    request: ActiveRemoveRequest,
    reply: ActiveRemoveResponse,
  } as Operation<messages.ActiveRemoveRequest, messages.ActiveRemoveResponse>,
  /**
   * Reads the next writes of an active-active namespace. This method is for replication between stores; applications
   * use `Changes`.
   */
  ActiveRead: {
    name: 'ActiveRead',
    path: '/kvstore.v1.KVStore/ActiveRead',
    routes: [{"method":"GET","path":"/api/v1/active/page","body":"","answer":""}],
    request: ActiveReadRequest,
    reply: ActiveReadResponse,
  } as Operation<messages.ActiveReadRequest, messages.ActiveReadResponse>,
  /** Lists the members of the cluster. */
  MemberList: {
    name: 'MemberList',
    path: '/kvstore.v1.KVStore/MemberList',
    routes: [{"method":"GET","path":"/api/v1/admin/members","body":"","answer":"members"}],
    request: MemberListRequest,
    reply: MemberListResponse,
  } as Operation<messages.MemberListRequest, messages.MemberListResponse>,
  /**
   * Says whether a node may be stopped now. The other voters have to form a majority whose disks work and whose logs and storages
   * have caught up. The answer reserves nothing, so stop one node at a time.
   */
  MemberCanStop: {
    name: 'MemberCanStop',
    path: '/kvstore.v1.KVStore/MemberCanStop',
    routes: [{"method":"GET","path":"/api/v1/admin/members/{node}/can-stop","body":"","answer":""}],
    request: MemberCanStopRequest,
    reply: MemberCanStopResponse,
  } as Operation<messages.MemberCanStopRequest, messages.MemberCanStopResponse>,
  /**
   * Adds a member. It joins as a learner, and becomes a voter automatically once it has caught up. Its processes must
   * already be running.
   */
  MemberAdd: {
    name: 'MemberAdd',
    path: '/kvstore.v1.KVStore/MemberAdd',
    routes: [{"method":"POST","path":"/api/v1/admin/members","body":"*","answer":"members"}],
    request: MemberAddRequest,
    reply: MemberAddResponse,
  } as Operation<messages.MemberAddRequest, messages.MemberAddResponse>,
  /**
   * Founds a new store on nodes that have `wait_for_init`. Every known node must first confirm that it has no data. It
   * is safe to repeat: if a store exists, nothing changes. Fails with UNAVAILABLE, naming the nodes, if some do not
   * respond.
   */
  Init: {
    name: 'Init',
    path: '/kvstore.v1.KVStore/Init',
    routes: [{"method":"POST","path":"/api/v1/admin/init","body":"*","answer":""}],
    request: InitRequest,
    reply: InitResponse,
  } as Operation<messages.InitRequest, messages.InitResponse>,
  /**
   * Invites a new node: returns a name for it, and what it needs to connect. `kvstore start --join` calls this. A
   * standalone node first converts itself into a cluster member: it returns UNAVAILABLE, and is unavailable for some
   * seconds. Fails with CONDITION_FAILED if the cluster uses NATS servers.
   */
  Invite: {
    name: 'Invite',
    path: '/kvstore.v1.KVStore/Invite',
    routes: [{"method":"POST","path":"/api/v1/admin/invitations","body":"*","answer":""}],
    request: InviteRequest,
    reply: InviteResponse,
  } as Operation<messages.InviteRequest, messages.InviteResponse>,
  /** Removes a member. This also works for the leader and for a dead node. The member's name is never reused. */
  MemberRemove: {
    name: 'MemberRemove',
    path: '/kvstore.v1.KVStore/MemberRemove',
    routes: [{"method":"DELETE","path":"/api/v1/admin/members/{node}","body":"","answer":"members"}],
    request: MemberRemoveRequest,
    reply: MemberRemoveResponse,
  } as Operation<messages.MemberRemoveRequest, messages.MemberRemoveResponse>,
  /** Makes a learner a voter now. Fails with CONDITION_FAILED, giving the reason, if the learner is not ready. */
  MemberPromote: {
    name: 'MemberPromote',
    path: '/kvstore.v1.KVStore/MemberPromote',
    routes: [{"method":"POST","path":"/api/v1/admin/members/{node}/promote","body":"","answer":"members"}],
    request: MemberPromoteRequest,
    reply: MemberPromoteResponse,
  } as Operation<messages.MemberPromoteRequest, messages.MemberPromoteResponse>,
  /**
   * Sets the priority of a member. Leadership moves to the voter of the highest priority once it has kept up for 30 s.
   * In the response, `leads_in_seconds` is the time until the transfer, and `held_back` is what prevents it.
   */
  MemberPriority: {
    name: 'MemberPriority',
    path: '/kvstore.v1.KVStore/MemberPriority',
    routes: [{"method":"PUT","path":"/api/v1/admin/members/{node}/priority","body":"*","answer":"members"}],
    request: MemberPriorityRequest,
    reply: MemberPriorityResponse,
  } as Operation<messages.MemberPriorityRequest, messages.MemberPriorityResponse>,
  /**
   * Moves leadership to a voter. The call returns once that voter is the leader. A member with a higher priority takes
   * leadership back after `leads_in_seconds`.
   */
  LeaderTransfer: {
    name: 'LeaderTransfer',
    path: '/kvstore.v1.KVStore/LeaderTransfer',
    routes: [{"method":"POST","path":"/api/v1/admin/leader","body":"*","answer":"members"}],
    request: LeaderTransferRequest,
    reply: LeaderTransferResponse,
  } as Operation<messages.LeaderTransferRequest, messages.LeaderTransferResponse>,
  /** Shows how much data each member stores in plain text, and under each master key. */
  EncryptionStatus: {
    name: 'EncryptionStatus',
    path: '/kvstore.v1.KVStore/EncryptionStatus',
    routes: [{"method":"GET","path":"/api/v1/admin/encryption","body":"","answer":"encryption"}],
    request: EncryptionStatusRequest,
    reply: EncryptionStatusResponse,
  } as Operation<messages.EncryptionStatusRequest, messages.EncryptionStatusResponse>,
  /**
   * Begins to encrypt all stored data with the current master key. The status shows when it has finished. Fails with
   * CONDITION_FAILED if the members have no master key, or different ones.
   */
  EncryptionReseal: {
    name: 'EncryptionReseal',
    path: '/kvstore.v1.KVStore/EncryptionReseal',
    routes: [{"method":"POST","path":"/api/v1/admin/encryption/reseal","body":"","answer":"encryption"}],
    request: EncryptionResealRequest,
    reply: EncryptionResealResponse,
  } as Operation<messages.EncryptionResealRequest, messages.EncryptionResealResponse>,
  /** Lists the backups of the cluster. */
  BackupList: {
    name: 'BackupList',
    path: '/kvstore.v1.KVStore/BackupList',
    routes: [{"method":"GET","path":"/api/v1/admin/backups","body":"","answer":"backups"}],
    request: BackupListRequest,
    reply: BackupListResponse,
  } as Operation<messages.BackupListRequest, messages.BackupListResponse>,
  /** Starts a backup, unless one is running. The backup is complete when it appears in the list of backups. */
  Backup: {
    name: 'Backup',
    path: '/kvstore.v1.KVStore/Backup',
    routes: [{"method":"POST","path":"/api/v1/admin/backup","body":"","answer":"backups"}],
    request: BackupRequest,
    reply: BackupResponse,
  } as Operation<messages.BackupRequest, messages.BackupResponse>,
  /** Restores a backup into a folder of the backup service, and compares its keys with the cluster. */
  BackupVerify: {
    name: 'BackupVerify',
    path: '/kvstore.v1.KVStore/BackupVerify',
    routes: [{"method":"POST","path":"/api/v1/admin/backups/{id}/verify","body":"","answer":"backups"}],
    request: BackupVerifyRequest,
    reply: BackupVerifyResponse,
  } as Operation<messages.BackupVerifyRequest, messages.BackupVerifyResponse>,
  /**
   * Proves that the latest state can be restored from each destination, and repairs damage. The list of backups has the result in
   * `health` once `verifying_all` is false.
   */
  BackupVerifyAll: {
    name: 'BackupVerifyAll',
    path: '/kvstore.v1.KVStore/BackupVerifyAll',
    routes: [{"method":"POST","path":"/api/v1/admin/backups/verify","body":"","answer":"backups"}],
    request: BackupVerifyAllRequest,
    reply: BackupVerifyAllResponse,
  } as Operation<messages.BackupVerifyAllRequest, messages.BackupVerifyAllResponse>,
  /**
   * Restores all keys, or some, to an earlier state. Only keys that differ are changed.
   * The restore point is the latest archived state, a time, a
   * revision, or a backup. The restore runs in the background, and the list of backups shows its progress. If the call
   * fails with CONDITION_FAILED or INVALID_ARGUMENT, nothing was changed.
   */
  Restore: {
    name: 'Restore',
    path: '/kvstore.v1.KVStore/Restore',
    routes: [{"method":"POST","path":"/api/v1/admin/restore","body":"*","answer":"restore"}],
    request: RestoreRequest,
    reply: RestoreResponse,
  } as Operation<messages.RestoreRequest, messages.RestoreResponse>,
  /**
   * Counts what a restore would write and delete, and changes nothing. It is refused whenever that restore would be. The
   * dry run continues in the background, and the list of backups has its progress and result in `restore_preview`.
   */
  RestorePreview: {
    name: 'RestorePreview',
    path: '/kvstore.v1.KVStore/RestorePreview',
    routes: [{"method":"POST","path":"/api/v1/admin/restore/preview","body":"*","answer":"restore"}],
    request: RestoreRequest,
    reply: RestoreResponse,
  } as Operation<messages.RestoreRequest, messages.RestoreResponse>,
  /** Stops the running restore. Each key keeps its old or its restored value, and the same restore can finish it later. */
  RestoreCancel: {
    name: 'RestoreCancel',
    path: '/kvstore.v1.KVStore/RestoreCancel',
    routes: [{"method":"POST","path":"/api/v1/admin/restore/cancel","body":"*","answer":"backups"}],
    request: RestoreCancelRequest,
    reply: RestoreCancelResponse,
  } as Operation<messages.RestoreCancelRequest, messages.RestoreCancelResponse>,
  /** Shows the caller's identity, and what its roles allow. */
  WhoAmI: {
    name: 'WhoAmI',
    path: '/kvstore.v1.KVStore/WhoAmI',
    routes: [{"method":"GET","path":"/api/v1/whoami","body":"","answer":""}],
    request: WhoAmIRequest,
    reply: WhoAmIResponse,
  } as Operation<messages.WhoAmIRequest, messages.WhoAmIResponse>,
  /** Lists the roles. */
  RoleList: {
    name: 'RoleList',
    path: '/kvstore.v1.KVStore/RoleList',
    routes: [{"method":"GET","path":"/api/v1/admin/roles","body":"","answer":""}],
    request: RoleListRequest,
    reply: RoleListResponse,
  } as Operation<messages.RoleListRequest, messages.RoleListResponse>,
  /** Creates a role, or replaces its permissions. */
  RoleSet: {
    name: 'RoleSet',
    path: '/kvstore.v1.KVStore/RoleSet',
    routes: [{"method":"PUT","path":"/api/v1/admin/roles/{role}","body":"*","answer":""}],
    request: RoleSetRequest,
    reply: RoleSetResponse,
  } as Operation<messages.RoleSetRequest, messages.RoleSetResponse>,
  /**
   * Removes a role that no user has. Succeeds even if the role does not exist. Fails with CONDITION_FAILED, naming
   * users, if the role is still assigned.
   */
  RoleDelete: {
    name: 'RoleDelete',
    path: '/kvstore.v1.KVStore/RoleDelete',
    routes: [{"method":"DELETE","path":"/api/v1/admin/roles/{role}","body":"","answer":""}],
    request: RoleDeleteRequest,
    reply: RoleDeleteResponse,
  } as Operation<messages.RoleDeleteRequest, messages.RoleDeleteResponse>,
  /** Lists the users, without their passwords. */
  UserList: {
    name: 'UserList',
    path: '/kvstore.v1.KVStore/UserList',
    routes: [{"method":"GET","path":"/api/v1/admin/users","body":"","answer":""}],
    request: UserListRequest,
    reply: UserListResponse,
  } as Operation<messages.UserListRequest, messages.UserListResponse>,
  /**
   * Removes a user. Succeeds even if the user does not exist. The user's watches are closed. The last administrator can
   * be removed only with the token of the store.
   */
  UserDelete: {
    name: 'UserDelete',
    path: '/kvstore.v1.KVStore/UserDelete',
    routes: [{"method":"DELETE","path":"/api/v1/admin/users/{username}","body":"","answer":""}],
    request: UserDeleteRequest,
    reply: UserDeleteResponse,
  } as Operation<messages.UserDeleteRequest, messages.UserDeleteResponse>,
  /** Lists the namespaces that have rate limits. */
  LimitList: {
    name: 'LimitList',
    path: '/kvstore.v1.KVStore/LimitList',
    routes: [{"method":"GET","path":"/api/v1/admin/limits","body":"","answer":""}],
    request: LimitListRequest,
    reply: LimitListResponse,
  } as Operation<messages.LimitListRequest, messages.LimitListResponse>,
  /**
   * Sets the rate limits of a namespace. They apply per gateway, to all clients together. A limit that the request
   * does not name is kept.
   */
  LimitSet: {
    name: 'LimitSet',
    path: '/kvstore.v1.KVStore/LimitSet',
    routes: [{"method":"PUT","path":"/api/v1/admin/limits/{namespace}","body":"*","answer":""}],
    request: LimitSetRequest,
    reply: LimitSetResponse,
  } as Operation<messages.LimitSetRequest, messages.LimitSetResponse>,
  /**
   * Creates a user, or changes the fields that the request names. Once a user exists, every request needs credentials,
   * so the first user must be an administrator: it needs the permission cluster:access.
   */
  UserSet: {
    name: 'UserSet',
    path: '/kvstore.v1.KVStore/UserSet',
    routes: [{"method":"PUT","path":"/api/v1/admin/users/{username}","body":"*","answer":""}],
    request: UserSetRequest,
    reply: UserSetResponse,
  } as Operation<messages.UserSetRequest, messages.UserSetResponse>,
} as const;

/** Methods that answer a stream. */
export const streams = {
  /**
   * Watches a key, a prefix, a range, or an index query. Each change is delivered once and in order, with one message
   * per revision. To resume, watch from the last revision received. Fails with REVISION_COMPACTED if that revision is
   * no longer in history: list the keys, then watch from the revision of the listing.
   */
  Watch: {
    name: 'Watch',
    path: '/kvstore.v1.KVStore/Watch',
    routes: [{"method":"GET","path":"/api/v1/watch/{prefix=**}","body":"","answer":""}],
    request: WatchRequest,
    reply: WatchResponse,
  } as Operation<messages.WatchRequest, messages.WatchResponse>,
} as const;
