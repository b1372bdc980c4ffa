/** The groups of `/docs`, one for each task. */
import type { OperationName } from '@kvstore/api';

/** In the order of the page: what programs do, then what operators do. */
export const TAGS = {
  Keys: 'Read, write and list keys, and read their history.',
  Batches: 'Many keys in one request: each by itself, or all in one transaction.',
  Changes: 'Follow changes as they happen, or read them page by page.',
  Leases: 'Keys that expire with the client that wrote them, and locks.',
  Indexes: 'Find keys by the fields of their values, and traverse graphs.',
  Schemas: 'Validate the values under a prefix with a JSON Schema.',
  Series: 'Append, read and delete samples of time series.',
  Analytics: 'Add up sizes and values, and find the busiest keys.',
  Sinks: 'Deliver changes to webhooks, brokers and consumers.',
  Access: 'Manage users and roles.',
  Limits: 'Set quotas and rate limits, and how much history is kept.',
  Backups: 'Take, verify and restore backups.',
  Security: 'Check encryption at rest and the audit log.',
  Monitoring: 'Read the status, the metrics and advice on the configuration.',
  Cluster:
    'Add and remove members. A change waits until it is committed, and answers with the members as they are ' +
    'then; asking again is harmless.',
  Regions: 'Run standbys, edges and active-active regions, and fail over.',
  Health: 'For load balancers and supervisors.',
} as const;

/** There is no default: the build fails until a new operation is listed here. */
export const TAG_OF: Readonly<Record<OperationName | 'Watch', keyof typeof TAGS>> = {
  Put: 'Keys',
  Get: 'Keys',
  Patch: 'Keys',
  SetTtl: 'Keys',
  Delete: 'Keys',
  List: 'Keys',
  DeleteRange: 'Keys',
  History: 'Keys',
  Namespaces: 'Keys',

  BatchPut: 'Batches',
  BatchGet: 'Batches',
  BatchDelete: 'Batches',
  Transaction: 'Batches',

  Watch: 'Changes',
  Changes: 'Changes',

  LeaseGrant: 'Leases',
  LeaseKeepAlive: 'Leases',
  LeaseGet: 'Leases',
  LeaseRevoke: 'Leases',
  LockAcquire: 'Leases',
  LockGet: 'Leases',
  LockRelease: 'Leases',

  IndexAdd: 'Indexes',
  IndexQuery: 'Indexes',
  Traverse: 'Indexes',
  IndexGet: 'Indexes',
  IndexList: 'Indexes',
  IndexRemove: 'Indexes',

  SchemaSet: 'Schemas',
  SchemaGet: 'Schemas',
  SchemaList: 'Schemas',
  SchemaCheck: 'Schemas',
  SchemaValidate: 'Schemas',
  SchemaDelete: 'Schemas',

  SeriesAppend: 'Series',
  SeriesGet: 'Series',
  SeriesDelete: 'Series',

  Usage: 'Analytics',
  Aggregate: 'Analytics',
  HotKeys: 'Analytics',

  SinkAdd: 'Sinks',
  SinkGet: 'Sinks',
  SinkList: 'Sinks',
  SinkPause: 'Sinks',
  SinkResume: 'Sinks',
  SinkRemove: 'Sinks',

  WhoAmI: 'Access',
  UserSet: 'Access',
  UserList: 'Access',
  UserDelete: 'Access',
  RoleSet: 'Access',
  RoleList: 'Access',
  RoleDelete: 'Access',

  QuotaSet: 'Limits',
  QuotaGet: 'Limits',
  QuotaList: 'Limits',
  QuotaDelete: 'Limits',
  LimitSet: 'Limits',
  LimitList: 'Limits',
  Retention: 'Limits',
  SetRetention: 'Limits',
  Compact: 'Limits',

  Backup: 'Backups',
  BackupList: 'Backups',
  BackupVerify: 'Backups',
  BackupVerifyAll: 'Backups',
  Restore: 'Backups',

  EncryptionStatus: 'Security',
  EncryptionReseal: 'Security',
  AuditAnchors: 'Security',

  Status: 'Monitoring',
  Metrics: 'Monitoring',
  Advice: 'Monitoring',

  Init: 'Cluster',
  Invite: 'Cluster',
  MemberList: 'Cluster',
  MemberAdd: 'Cluster',
  MemberRemove: 'Cluster',
  MemberPromote: 'Cluster',
  MemberPriority: 'Cluster',
  LeaderTransfer: 'Cluster',

  MirrorStatus: 'Regions',
  MirrorFollow: 'Regions',
  MirrorDemote: 'Regions',
  MirrorPromote: 'Regions',
  MirrorRead: 'Regions',
  FailoverStatus: 'Regions',
  ActiveAdd: 'Regions',
  ActiveList: 'Regions',
  ActiveRemove: 'Regions',
  ActiveRead: 'Regions',
};
