/**
 * The permissions that a user would expect each operation to need. They are listed independently,
 * and compared with those that the gateway derives. If an operation is missing here, the code does
 * not compile.
 */
import type { OperationName } from '@kvstore/api';

export interface Row {
  readonly request: Readonly<Record<string, unknown>>;
  /** The required permissions. Empty if every user may call the operation. */
  readonly needs: readonly string[];
  /** A permission that suffices in place of `needs`. */
  readonly orNeeds?: string;
  /** The operation targets no particular key, so a permission on any key of the namespace is enough. */
  readonly ofAnyKey?: true;
  /** The operation affects the whole namespace, so a permission on a prefix is not enough. */
  readonly ofAllKeys?: true;
}

const key = 'own/a';
const ofMembers = (needs: string): Row => ({ request: { node: 'node-1' }, needs: [needs] });
const compare = [{ key, target: 'VERSION', op: 'EQUAL', number: 1 }];

export const rows: Readonly<Record<OperationName, Row>> = {
  Put: { request: { key, value: 'v' }, needs: ['kvstore:write'] },
  Get: { request: { key }, needs: ['kvstore:read'] },
  Delete: { request: { key }, needs: ['kvstore:write'] },
  List: { request: { prefix: 'own/' }, needs: ['kvstore:list', 'kvstore:read'] },
  History: { request: { key }, needs: ['kvstore:read'] },
  Revisions: { request: { prefix: 'own/' }, needs: ['kvstore:list', 'kvstore:read'] },
  IndexAdd: {
    request: { name: 'own', prefix: 'own/', fields: ['tag:team'] },
    needs: ['cluster:write', 'cluster:read', 'kvstore:list', 'kvstore:read'],
  },
  // Queries the index that the row above has added.
  IndexQuery: { request: { name: 'own', eq: ['v'] }, needs: ['kvstore:list', 'kvstore:read'] },
  Traverse: {
    request: { index: 'own', start: ['a'], follow: '/to' },
    needs: ['kvstore:list', 'kvstore:read'],
  },
  IndexGet: { request: { name: 'own' }, needs: ['cluster:read'] },
  IndexList: { request: {}, needs: ['cluster:read'] },
  IndexRemove: { request: { name: 'none' }, needs: ['cluster:write'] },
  Namespaces: { request: {}, needs: [] },
  Usage: { request: { prefix: 'own/' }, needs: ['kvstore:list'] },
  Aggregate: { request: { prefix: 'own/' }, needs: ['kvstore:list', 'kvstore:read'] },
  HotKeys: { request: {}, needs: ['cluster:read'] },
  SeriesAppend: {
    request: { name: key, samples: [{ time_ms: 1, value: 1 }] },
    needs: ['kvstore:write'],
  },
  SeriesGet: { request: { name: key, from: '0' }, needs: ['kvstore:list', 'kvstore:read'] },
  SeriesDelete: {
    request: { name: key, from: '0' },
    needs: ['kvstore:write', 'kvstore:list', 'kvstore:read'],
  },
  Patch: { request: { key, patch: '{}' }, needs: ['kvstore:write', 'kvstore:read'] },
  SetTtl: { request: { key, ttl_seconds: 60 }, needs: ['kvstore:write'] },
  DeleteRange: { request: { prefix: 'own/' }, needs: ['kvstore:write'] },
  BatchPut: { request: { entries: [{ key, value: 'v' }] }, needs: ['kvstore:write'] },
  BatchGet: { request: { keys: [key] }, needs: ['kvstore:read'] },
  BatchDelete: { request: { keys: [key] }, needs: ['kvstore:write'] },
  Transaction: {
    request: { compare, success: [{ type: 'PUT', key, value: 'v' }] },
    needs: ['kvstore:read', 'kvstore:write'],
  },
  LeaseGrant: { request: { ttl_seconds: 60 }, needs: ['kvstore:write'], ofAnyKey: true },
  LeaseKeepAlive: { request: { lease: 9 }, needs: ['kvstore:write'], ofAnyKey: true },
  LeaseGet: { request: { lease: 9 }, needs: ['kvstore:write'], ofAnyKey: true },
  LeaseRevoke: { request: { lease: 9 }, needs: ['kvstore:write'], ofAnyKey: true },
  LockAcquire: { request: { name: key, lease: 9 }, needs: ['kvstore:read', 'kvstore:write'] },
  LockGet: { request: { name: key }, needs: ['kvstore:read'] },
  LockRelease: { request: { name: key, lease: 9 }, needs: ['kvstore:read', 'kvstore:write'] },
  Status: { request: {}, needs: ['cluster:read'] },
  Advice: { request: {}, needs: ['cluster:read'] },
  Metrics: { request: {}, needs: ['cluster:read'] },
  Retention: { request: {}, needs: ['cluster:read'] },
  SetRetention: { request: { age_seconds: 600, revisions: 1_000_000 }, needs: ['cluster:write'] },
  WorkLimitGet: { request: {}, needs: ['cluster:read'] },
  WorkLimitSet: { request: { bytes: 2 ** 25 }, needs: ['cluster:write', 'cluster:read'] },
  Compact: { request: { revision: 1 }, needs: ['cluster:write'] },
  AuditAnchors: { request: {}, needs: ['cluster:read'] },
  QuotaSet: { request: { namespace: 'spare', keys: 1 }, needs: ['cluster:write'] },
  QuotaGet: { request: { namespace: 'spare' }, needs: ['cluster:read'] },
  QuotaList: { request: {}, needs: ['cluster:read'] },
  QuotaDelete: { request: { namespace: 'none' }, needs: ['cluster:write'] },
  FolderQuotaSet: {
    request: { namespace: 'spare', prefix: 'a/', keys: 1 },
    needs: ['cluster:write'],
  },
  FolderQuotaGet: { request: { namespace: 'spare', prefix: 'a/' }, needs: ['cluster:read'] },
  FolderQuotaList: { request: {}, needs: ['cluster:read'] },
  FolderQuotaDelete: { request: { namespace: 'none', prefix: 'a/' }, needs: ['cluster:write'] },
  SchemaSet: { request: { prefix: 'spare/', schema: '{}' }, needs: ['cluster:write'] },
  SchemaGet: { request: { prefix: 'spare/' }, needs: ['cluster:read'] },
  SchemaList: { request: {}, needs: ['cluster:read'] },
  SchemaCheck: {
    request: { prefix: 'own/' },
    needs: ['cluster:read', 'kvstore:list', 'kvstore:read'],
  },
  SchemaValidate: {
    request: { key, value: 'v' },
    needs: ['kvstore:write'],
    orNeeds: 'kvstore:read',
  },
  SchemaValidateBatch: {
    request: { entries: [{ key, value: 'v' }] },
    needs: ['kvstore:write'],
    orNeeds: 'kvstore:read',
  },
  SchemaDelete: { request: { prefix: 'none' }, needs: ['cluster:write'] },
  Changes: { request: { prefix: 'own/' }, needs: ['kvstore:list', 'kvstore:read'] },
  SinkAdd: {
    request: { name: 'spare', destination: 'pull', prefix: 'own/' },
    needs: ['cluster:write', 'kvstore:list', 'kvstore:read'],
  },
  SinkGet: { request: { name: 'none' }, needs: ['cluster:read'] },
  SinkList: { request: {}, needs: ['cluster:read'] },
  SinkPause: { request: { name: 'none' }, needs: ['cluster:write'] },
  SinkResume: { request: { name: 'none' }, needs: ['cluster:write'] },
  SinkRemove: { request: { name: 'none' }, needs: ['cluster:write'] },
  FailoverStatus: { request: {}, needs: ['cluster:read'] },
  MirrorStatus: { request: {}, needs: ['cluster:read'] },
  MirrorFollow: { request: {}, needs: ['cluster:write', 'cluster:access'] },
  MirrorPromote: { request: { force: true }, needs: ['cluster:write'] },
  MirrorDemote: { request: { if_cluster: 'another' }, needs: ['cluster:write'] },
  MirrorRead: {
    request: { mirror: '0123456789abc', prefix: 'own/' },
    needs: ['kvstore:list', 'kvstore:read'],
  },
  ActiveAdd: { request: { namespace: 'default' }, needs: ['cluster:write'] },
  ActiveList: { request: {}, needs: ['cluster:read'] },
  ActiveRemove: { request: { namespace: 'default' }, needs: ['cluster:write'] },
  ActiveRead: {
    request: { cluster: '0123456789abc' },
    needs: ['kvstore:list', 'kvstore:read'],
    ofAllKeys: true,
  },
  MemberList: { request: {}, needs: ['cluster:read'] },
  MemberCanStop: ofMembers('cluster:read'),
  MemberAdd: ofMembers('cluster:write'),
  Init: { request: {}, needs: ['cluster:write'] },
  Invite: { request: { public_key: 'none' }, needs: ['cluster:access'] },
  MemberRemove: ofMembers('cluster:write'),
  MemberPromote: ofMembers('cluster:write'),
  MemberPriority: { request: { node: 'node-1', priority: 1 }, needs: ['cluster:write'] },
  LeaderTransfer: ofMembers('cluster:write'),
  EncryptionStatus: { request: {}, needs: ['cluster:read'] },
  EncryptionReseal: { request: {}, needs: ['cluster:write'] },
  BackupList: { request: {}, needs: ['backup:read'] },
  Backup: { request: {}, needs: ['backup:write'] },
  BackupVerifyAll: { request: {}, needs: ['backup:write'] },
  BackupVerify: { request: { id: '20261223T020000Z-1042' }, needs: ['backup:write'] },
  RestorePreview: { request: { prefix: 'own/' }, needs: ['backup:write', 'kvstore:write'] },
  RestoreCancel: { request: {}, needs: ['backup:write'] },
  Restore: { request: { prefix: 'own/' }, needs: ['backup:write', 'kvstore:write'] },
  WhoAmI: { request: {}, needs: [] },
  RoleList: { request: {}, needs: ['cluster:access'] },
  RoleSet: { request: { role: 'spare', permissions: [] }, needs: ['cluster:access'] },
  RoleDelete: { request: { role: 'none' }, needs: ['cluster:access'] },
  LimitList: { request: {}, needs: ['cluster:access'] },
  LimitSet: {
    request: { namespace: 'spare', clear: ['bytes_per_second'] },
    needs: ['cluster:access'],
  },
  UserList: { request: {}, needs: ['cluster:access'] },
  UserSet: { request: { username: 'spare', auth_method: 'jwt' }, needs: ['cluster:access'] },
  UserDelete: { request: { username: 'none' }, needs: ['cluster:access'] },
};

/** Maps each GraphQL field to its operation and a sample call. */
export const fields: Readonly<Record<string, readonly [OperationName, string]>> = {
  key: ['Get', 'key(key: "own/a") { text }'],
  node: ['Get', 'node(id: "default/own/a") { id }'],
  keys: ['List', 'keys(prefix: "own/") { nodes { text } }'],
  index: ['IndexQuery', 'index(name: "own") { nodes { text } }'],
  revisions: ['Revisions', 'revisions(prefix: "own/") { revision }'],
  history: ['History', 'history(key: "own/a") { nodes { text } }'],
  batchGet: ['BatchGet', 'batchGet(keys: ["own/a"]) { text }'],
  namespaces: ['Namespaces', 'namespaces { name }'],
  usage: ['Usage', 'usage(prefix: "own/") { keys }'],
  aggregate: ['Aggregate', 'aggregate(prefix: "own/") { count }'],
  hotKeys: ['HotKeys', 'hotKeys { keys { key } }'],
  series: ['SeriesGet', 'series(name: "own/a") { revision }'],
  seriesDelete: ['SeriesDelete', 'seriesDelete(input: {name: "own/a", from: "0"}) { deleted }'],
  seriesAppend: [
    'SeriesAppend',
    'seriesAppend(input: {name: "own/a", samples: [{timeMs: 1, value: 1}]}) { revision }',
  ],
  lease: ['LeaseGet', 'lease(lease: 9) { lease }'],
  lock: ['LockGet', 'lock(name: "own/a") { name }'],
  retention: ['Retention', 'retention { revisions }'],
  schema: ['SchemaGet', 'schema(prefix: "spare/") { version }'],
  schemas: ['SchemaList', 'schemas { version }'],
  schemaCheck: ['SchemaCheck', 'schemaCheck(prefix: "own/") { checked }'],
  schemaValidate: ['SchemaValidate', 'schemaValidate(key: "own/a", text: "v") { hasSchema }'],
  schemaSet: ['SchemaSet', 'schemaSet(input: {prefix: "spare/", schema: "{}"}) { version }'],
  schemaDelete: ['SchemaDelete', 'schemaDelete(input: {prefix: "none"}) { existed }'],
  findOne: ['IndexQuery', 'findOne(index: "own", eq: "v") { text }'],
  findLease: ['LeaseGet', 'findLease(lease: 9) { lease }'],
  findLock: ['LockGet', 'findLock(name: "own/a") { name }'],
  findSchema: ['SchemaGet', 'findSchema(prefix: "spare/") { version }'],
  traverse: ['Traverse', 'traverse(index: "own", start: ["a"], follow: "/to") { truncated }'],
  whoami: ['WhoAmI', 'whoami { principal sub guest permissions warnings }'],
  status: ['Status', 'status { cluster }'],
  put: ['Put', 'put(input: {key: "own/a", text: "v"}) { revision }'],
  delete: ['Delete', 'delete(input: {key: "own/a"}) { revision }'],
  batchPut: [
    'BatchPut',
    'batchPut(input: {entries: [{key: "own/a", text: "v"}]}) { results { error { code } } }',
  ],
  batchDelete: [
    'BatchDelete',
    'batchDelete(input: {keys: ["own/a"]}) { results { error { code } } }',
  ],
  deleteRange: ['DeleteRange', 'deleteRange(input: {prefix: "own/"}) { deleted }'],
  patch: ['Patch', 'patch(input: {key: "own/a", patch: {}}) { revision }'],
  setTtl: ['SetTtl', 'setTtl(input: {key: "own/a", ttlSeconds: 60}) { revision }'],
  transaction: [
    'Transaction',
    'transaction(input: {compare: [{key: "own/a", target: VERSION, op: EQUAL, number: 1}], success: [{type: PUT, key: "own/a", text: "v"}]}) { succeeded }',
  ],
  leaseGrant: ['LeaseGrant', 'leaseGrant(input: {ttlSeconds: 60}) { lease }'],
  leaseKeepAlive: ['LeaseKeepAlive', 'leaseKeepAlive(input: {lease: 9}) { lease }'],
  leaseRevoke: ['LeaseRevoke', 'leaseRevoke(input: {lease: 9}) { deleted }'],
  lockAcquire: ['LockAcquire', 'lockAcquire(input: {name: "own/a", lease: 9}) { revision }'],
  lockRelease: ['LockRelease', 'lockRelease(input: {name: "own/a", lease: 9}) { revision }'],
  setRetention: [
    'SetRetention',
    'setRetention(input: {ageSeconds: 600, revisions: 0}) { revisions }',
  ],
  compact: ['Compact', 'compact(input: {revision: 1}) { revision }'],
};

export function grpcRequest(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(grpcRequest);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, each]) => [
      name,
      name === 'value' && typeof each === 'string' ? Buffer.from(each) : grpcRequest(each),
    ]),
  );
}

/** The error code of a reply, or of the first key in the reply that has one. */
export function codeIn(reply: unknown): string {
  return /"code":\s*"(\w+)"/.exec(JSON.stringify(reply) ?? '')?.[1] ?? 'OK';
}
