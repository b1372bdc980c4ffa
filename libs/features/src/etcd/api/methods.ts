/** The methods of etcd's API that we serve, with their paths in gRPC and in JSON. */
import * as m from './messages.ts';
import type { MessageOf, Schema } from './schema.ts';

export interface Method<Request = unknown, Response = unknown> {
  readonly service: string;
  /** The JSON paths, relative to `/v3/`. */
  readonly routes: readonly string[];
  readonly request: Schema<Request>;
  readonly response: Schema<Response>;
}

export type MethodName = keyof typeof methods;
export type RequestOf<Name extends MethodName> = MessageOf<(typeof methods)[Name]['request']>;
export type ResponseOf<Name extends MethodName> = MessageOf<(typeof methods)[Name]['response']>;

/** `routes` holds one or more JSON paths, separated by spaces. */
function method<Request, Response>(
  service: string,
  routes: string,
  request: Schema<Request>,
  response: Schema<Response>,
): Method<Request, Response> {
  return { service, routes: routes.split(' '), request, response };
}

const KV = 'etcdserverpb.KV';
const WATCH = 'etcdserverpb.Watch';
const LEASE = 'etcdserverpb.Lease';
const CLUSTER = 'etcdserverpb.Cluster';
const MAINTENANCE = 'etcdserverpb.Maintenance';
const AUTH = 'etcdserverpb.Auth';
const LOCK = 'v3lockpb.Lock';
const ELECTION = 'v3electionpb.Election';
/** KVStore's own service for moving data from etcd. It is not part of etcd's API. */
const MIGRATION = 'kvstore.etcd.Migration';

export const methods = {
  Range: method(KV, 'kv/range', m.RangeRequest, m.RangeResponse),
  Put: method(KV, 'kv/put', m.PutRequest, m.PutResponse),
  DeleteRange: method(KV, 'kv/deleterange', m.DeleteRangeRequest, m.DeleteRangeResponse),
  Txn: method(KV, 'kv/txn', m.TxnRequest, m.TxnResponse),
  Compact: method(KV, 'kv/compaction', m.CompactionRequest, m.HeaderOnly),
  Watch: method(WATCH, 'watch', m.WatchRequest, m.WatchResponse),
  LeaseGrant: method(LEASE, 'lease/grant', m.LeaseGrantRequest, m.LeaseResponse),
  LeaseRevoke: method(LEASE, 'lease/revoke kv/lease/revoke', m.LeaseId, m.HeaderOnly),
  LeaseKeepAlive: method(LEASE, 'lease/keepalive', m.LeaseId, m.LeaseResponse),
  LeaseTimeToLive: method(
    LEASE,
    'lease/timetolive kv/lease/timetolive',
    m.LeaseTimeToLiveRequest,
    m.LeaseTimeToLiveResponse,
  ),
  LeaseLeases: method(LEASE, 'lease/leases kv/lease/leases', m.Empty, m.LeaseLeasesResponse),
  MemberList: method(CLUSTER, 'cluster/member/list', m.Empty, m.MemberListResponse),
  Alarm: method(MAINTENANCE, 'maintenance/alarm', m.AlarmRequest, m.AlarmResponse),
  Defragment: method(MAINTENANCE, 'maintenance/defragment', m.Empty, m.HeaderOnly),
  Status: method(MAINTENANCE, 'maintenance/status', m.Empty, m.StatusResponse),
  Authenticate: method(AUTH, 'auth/authenticate', m.AuthenticateRequest, m.AuthenticateResponse),
  AuthStatus: method(AUTH, 'auth/status', m.Empty, m.AuthStatusResponse),
  Lock: method(LOCK, 'lock/lock', m.LockRequest, m.LockResponse),
  Unlock: method(LOCK, 'lock/unlock', m.UnlockRequest, m.HeaderOnly),
  Campaign: method(ELECTION, 'election/campaign', m.CampaignRequest, m.CampaignResponse),
  Proclaim: method(ELECTION, 'election/proclaim', m.ProclaimRequest, m.HeaderOnly),
  Leader: method(ELECTION, 'election/leader', m.LeaderRequest, m.LeaderResponse),
  Observe: method(ELECTION, 'election/observe', m.LeaderRequest, m.LeaderResponse),
  Resign: method(ELECTION, 'election/resign', m.ResignRequest, m.HeaderOnly),
  CheckImport: method(MIGRATION, 'migration/check', m.CheckImportRequest, m.HeaderOnly),
  AdvanceRevision: method(MIGRATION, 'migration/revision', m.AdvanceRevisionRequest, m.HeaderOnly),
  LeaseImport: method(MIGRATION, 'migration/lease', m.LeaseImportRequest, m.HeaderOnly),
};
