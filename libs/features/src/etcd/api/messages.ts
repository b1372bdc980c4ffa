/**
 * The etcd v3 API messages that we serve, declared by field number. Field names match etcd's JSON.
 * Messages of the same shape share a declaration.
 *
 * In a `message`, missing fields get their defaults. In a `reply`, all fields are optional. A
 * `union` is a oneof, `choice` an enum, and `id` a 64-bit integer held as a bigint.
 */
import {
  bool,
  bytes,
  choice,
  id,
  int,
  list,
  message,
  type MessageOf,
  nested,
  reply,
  type Schema,
  text,
  union,
} from './schema.ts';

export const SortOrder = { NONE: 0, ASCEND: 1, DESCEND: 2 } as const;
export const SortTarget = { KEY: 0, VERSION: 1, CREATE: 2, MOD: 3, VALUE: 4 } as const;
export const CompareResult = { EQUAL: 0, GREATER: 1, LESS: 2, NOT_EQUAL: 3 } as const;
export const CompareTarget = { VERSION: 0, CREATE: 1, MOD: 2, VALUE: 3, LEASE: 4 } as const;
export const WatchFilter = { NOPUT: 0, NODELETE: 1 } as const;
export const EventType = { PUT: 0, DELETE: 1 } as const;
export const AlarmAction = { GET: 0, ACTIVATE: 1, DEACTIVATE: 2 } as const;
export const AlarmType = { NONE: 0, NOSPACE: 1, CORRUPT: 2 } as const;

const header = nested(1, () => ResponseHeader);

export const ResponseHeader = reply({
  cluster_id: int(1),
  member_id: int(2),
  revision: int(3),
  raft_term: int(4),
});
export type ResponseHeader = MessageOf<typeof ResponseHeader>;

export const KeyValue = message({
  key: bytes(1),
  create_revision: int(2),
  mod_revision: int(3),
  version: int(4),
  value: bytes(5),
  lease: id(6),
});
export type KeyValue = MessageOf<typeof KeyValue>;

export const Empty = message({});

export const HeaderOnly = reply({ header });
export type HeaderOnly = MessageOf<typeof HeaderOnly>;

// KV

export const RangeRequest = message({
  key: bytes(1),
  range_end: bytes(2),
  limit: int(3),
  revision: int(4),
  sort_order: choice(5, SortOrder),
  sort_target: choice(6, SortTarget),
  serializable: bool(7),
  keys_only: bool(8),
  count_only: bool(9),
  min_mod_revision: int(10),
  max_mod_revision: int(11),
  min_create_revision: int(12),
  max_create_revision: int(13),
});
export type RangeRequest = MessageOf<typeof RangeRequest>;

export const RangeResponse = reply({
  header,
  kvs: list(nested(2, () => KeyValue)),
  more: bool(3),
  count: int(4),
});
export type RangeResponse = MessageOf<typeof RangeResponse>;

export const PutRequest = message({
  key: bytes(1),
  value: bytes(2),
  lease: id(3),
  prev_kv: bool(4),
  ignore_value: bool(5),
  ignore_lease: bool(6),
});
export type PutRequest = MessageOf<typeof PutRequest>;

export const PutResponse = reply({ header, prev_kv: nested(2, () => KeyValue) });
export type PutResponse = MessageOf<typeof PutResponse>;

export const DeleteRangeRequest = message({ key: bytes(1), range_end: bytes(2), prev_kv: bool(3) });
export type DeleteRangeRequest = MessageOf<typeof DeleteRangeRequest>;

export const DeleteRangeResponse = reply({
  header,
  deleted: int(2),
  prev_kvs: list(nested(3, () => KeyValue)),
});
export type DeleteRangeResponse = MessageOf<typeof DeleteRangeResponse>;

export const Compare = message({
  result: choice(1, CompareResult),
  target: choice(2, CompareTarget),
  key: bytes(3),
  version: int(4),
  create_revision: int(5),
  mod_revision: int(6),
  value: bytes(7),
  lease: id(8),
  range_end: bytes(64),
});
export type Compare = MessageOf<typeof Compare>;

export const RequestOp = union({
  request_range: nested(1, () => RangeRequest),
  request_put: nested(2, () => PutRequest),
  request_delete_range: nested(3, () => DeleteRangeRequest),
  request_txn: nested(4, () => TxnRequest),
});
export type RequestOp = MessageOf<typeof RequestOp>;

export const ResponseOp = union({
  response_range: nested(1, () => RangeResponse),
  response_put: nested(2, () => PutResponse),
  response_delete_range: nested(3, () => DeleteRangeResponse),
  response_txn: nested(4, () => TxnResponse),
});
export type ResponseOp = MessageOf<typeof ResponseOp>;

/**
 * The types of `TxnRequest` and `TxnResponse` are written out, because recursive types cannot be
 * inferred.
 */
export interface TxnRequest {
  readonly compare: readonly Compare[];
  readonly success: readonly RequestOp[];
  readonly failure: readonly RequestOp[];
}
export const TxnRequest: Schema<TxnRequest> = message({
  compare: list(nested(1, () => Compare)),
  success: list(nested(2, () => RequestOp)),
  failure: list(nested(3, () => RequestOp)),
});

export interface TxnResponse {
  readonly header?: ResponseHeader | undefined;
  readonly succeeded?: boolean | undefined;
  readonly responses?: readonly ResponseOp[] | undefined;
}
export const TxnResponse: Schema<TxnResponse> = reply({
  header,
  succeeded: bool(2),
  responses: list(nested(3, () => ResponseOp)),
});

export const CompactionRequest = message({ revision: int(1), physical: bool(2) });
export type CompactionRequest = MessageOf<typeof CompactionRequest>;

// Watch

export const WatchCreateRequest = message({
  key: bytes(1),
  range_end: bytes(2),
  start_revision: int(3),
  progress_notify: bool(4),
  filters: list(choice(5, WatchFilter)),
  prev_kv: bool(6),
  watch_id: id(7),
  fragment: bool(8),
});
export type WatchCreateRequest = MessageOf<typeof WatchCreateRequest>;

export const WatchCancelRequest = message({ watch_id: id(1) });
export type WatchCancelRequest = MessageOf<typeof WatchCancelRequest>;

export const WatchRequest = union({
  create_request: nested(1, () => WatchCreateRequest),
  cancel_request: nested(2, () => WatchCancelRequest),
  progress_request: nested(3, () => Empty),
});
export type WatchRequest = MessageOf<typeof WatchRequest>;

export const WatchEvent = reply({
  type: choice(1, EventType),
  kv: nested(2, () => KeyValue),
  prev_kv: nested(3, () => KeyValue),
});
export type WatchEvent = MessageOf<typeof WatchEvent>;

export const WatchResponse = reply({
  header,
  watch_id: id(2),
  created: bool(3),
  canceled: bool(4),
  compact_revision: int(5),
  cancel_reason: text(6),
  fragment: bool(7),
  events: list(nested(11, () => WatchEvent)),
});
export type WatchResponse = MessageOf<typeof WatchResponse>;

// Lease

export const LeaseId = message({ ID: id(1) });
export type LeaseId = MessageOf<typeof LeaseId>;

export const LeaseGrantRequest = message({ TTL: int(1), ID: id(2) });
export type LeaseGrantRequest = MessageOf<typeof LeaseGrantRequest>;

export const LeaseResponse = reply({ header, ID: id(2), TTL: int(3) });
export type LeaseResponse = MessageOf<typeof LeaseResponse>;

export const LeaseTimeToLiveRequest = message({ ID: id(1), keys: bool(2) });
export type LeaseTimeToLiveRequest = MessageOf<typeof LeaseTimeToLiveRequest>;

export const LeaseTimeToLiveResponse = reply({
  header,
  ID: id(2),
  TTL: int(3),
  grantedTTL: int(4),
  keys: list(bytes(5)),
});
export type LeaseTimeToLiveResponse = MessageOf<typeof LeaseTimeToLiveResponse>;

export const LeaseLeasesResponse = reply({ header, leases: list(nested(2, () => LeaseId)) });
export type LeaseLeasesResponse = MessageOf<typeof LeaseLeasesResponse>;

// Cluster, Maintenance and Auth

export const Member = reply({
  ID: int(1),
  name: text(2),
  peerURLs: list(text(3)),
  clientURLs: list(text(4)),
});
export type Member = MessageOf<typeof Member>;

export const MemberListResponse = reply({ header, members: list(nested(2, () => Member)) });
export type MemberListResponse = MessageOf<typeof MemberListResponse>;

export const AlarmRequest = message({
  action: choice(1, AlarmAction),
  alarm: choice(3, AlarmType),
});
export type AlarmRequest = MessageOf<typeof AlarmRequest>;

const AlarmMember = reply({ memberID: int(1), alarm: choice(2, AlarmType) });

export const AlarmResponse = reply({ header, alarms: list(nested(2, () => AlarmMember)) });

export const StatusResponse = reply({
  header,
  version: text(2),
  dbSize: int(3),
  leader: int(4),
  raftIndex: int(5),
  raftTerm: int(6),
  raftAppliedIndex: int(7),
  errors: list(text(8)),
  dbSizeInUse: int(9),
});
export type StatusResponse = MessageOf<typeof StatusResponse>;

export const AuthenticateRequest = message({ name: text(1), password: text(2) });
export type AuthenticateRequest = MessageOf<typeof AuthenticateRequest>;

export const AuthenticateResponse = reply({ header, token: text(2) });
export type AuthenticateResponse = MessageOf<typeof AuthenticateResponse>;

export const AuthStatusResponse = reply({ header, enabled: bool(2), authRevision: int(3) });
export type AuthStatusResponse = MessageOf<typeof AuthStatusResponse>;

// Lock and Election

export const LockRequest = message({ name: bytes(1), lease: id(2) });
export type LockRequest = MessageOf<typeof LockRequest>;

export const LockResponse = reply({ header, key: bytes(2) });
export type LockResponse = MessageOf<typeof LockResponse>;

export const UnlockRequest = message({ key: bytes(1) });
export type UnlockRequest = MessageOf<typeof UnlockRequest>;

export const LeaderKey = message({ name: bytes(1), key: bytes(2), rev: int(3), lease: id(4) });
export type LeaderKey = MessageOf<typeof LeaderKey>;

export const CampaignRequest = message({ name: bytes(1), lease: id(2), value: bytes(3) });
export type CampaignRequest = MessageOf<typeof CampaignRequest>;

export const CampaignResponse = reply({ header, leader: nested(2, () => LeaderKey) });
export type CampaignResponse = MessageOf<typeof CampaignResponse>;

export const ProclaimRequest = message({ leader: nested(1, () => LeaderKey), value: bytes(2) });
export type ProclaimRequest = MessageOf<typeof ProclaimRequest>;

export const LeaderRequest = message({ name: bytes(1) });
export type LeaderRequest = MessageOf<typeof LeaderRequest>;

export const LeaderResponse = reply({ header, kv: nested(2, () => KeyValue) });
export type LeaderResponse = MessageOf<typeof LeaderResponse>;

export const ResignRequest = message({ leader: nested(1, () => LeaderKey) });
export type ResignRequest = MessageOf<typeof ResignRequest>;

// Migration, which is our own service

export const AdvanceRevisionRequest = message({ revision: int(1), drop_history: bool(2) });

export const LeaseImportRequest = message({ ID: id(1), TTL: int(2), grantedTTL: int(3) });

/** `keys` and `bytes` are what the namespace will hold after the import. */
export const CheckImportRequest = message({
  revision: int(1),
  drop_history: bool(2),
  keys: int(3),
  bytes: int(4),
});
