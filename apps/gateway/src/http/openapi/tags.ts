/**
 * The OpenAPI tags, which group the operations on `/docs` by task. A feature declares its group in
 * `ApiFeature.docs`.
 */
import type { OperationName } from '@kvstore/api';
import { API_FEATURES } from '@kvstore/features/api';
import type { CoreHandlerName } from '@kvstore/service';
import { assert } from '@kvstore/std';

/** The groups in page order: application tasks first, then operator tasks. */
const CORE_TAGS = {
  Keys: 'Read, write and list keys, and read their history.',
  Batches: 'Read and write many keys in one request, independently or in a transaction.',
  Changes: 'Follow changes as they happen, or read them page by page.',
  Leases: 'Keys that expire with the client that wrote them, and locks.',
  Access: 'Manage users and roles.',
  Limits: 'Set rate limits, and how much history is kept.',
  Backups: 'Take, verify and restore backups.',
  Security: 'Check encryption at rest and the audit log.',
  Monitoring: 'Read the status, the metrics and advice on the configuration.',
  Cluster:
    'Add and remove members. A change waits until it is committed, and returns the resulting ' +
    'members. Retries are safe.',
  Health: 'Liveness and readiness checks for load balancers and supervisors.',
} as const;

/**
 * The operations whose group is set in this file: those of the core, and one exception. `Changes`
 * belongs to a feature, but is listed here so that it appears next to `Watch`.
 */
type TaggedOperationName = Extract<OperationName, CoreHandlerName> | 'Watch' | 'Changes';

/** There is no default: the build fails until a new operation of the core is listed here. */
const TAG_OF: Readonly<Record<TaggedOperationName, keyof typeof CORE_TAGS>> = {
  Put: 'Keys',
  Get: 'Keys',
  Patch: 'Keys',
  SetTtl: 'Keys',
  Delete: 'Keys',
  List: 'Keys',
  DeleteRange: 'Keys',
  History: 'Keys',
  Revisions: 'Keys',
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

  WhoAmI: 'Access',
  UserSet: 'Access',
  UserList: 'Access',
  UserDelete: 'Access',
  RoleSet: 'Access',
  RoleList: 'Access',
  RoleDelete: 'Access',

  LimitSet: 'Limits',
  LimitList: 'Limits',
  Retention: 'Limits',
  SetRetention: 'Limits',
  WorkLimitGet: 'Limits',
  WorkLimitSet: 'Limits',
  Compact: 'Limits',

  Backup: 'Backups',
  BackupList: 'Backups',
  BackupVerify: 'Backups',
  BackupVerifyAll: 'Backups',
  Restore: 'Backups',
  RestorePreview: 'Backups',
  RestoreCancel: 'Backups',

  EncryptionStatus: 'Security',
  EncryptionReseal: 'Security',
  AuditAnchors: 'Security',

  Status: 'Monitoring',
  Metrics: 'Monitoring',
  Advice: 'Monitoring',

  Init: 'Cluster',
  Invite: 'Cluster',
  MemberList: 'Cluster',
  MemberCanStop: 'Cluster',
  MemberAdd: 'Cluster',
  MemberRemove: 'Cluster',
  MemberPromote: 'Cluster',
  MemberPriority: 'Cluster',
  LeaderTransfer: 'Cluster',
};

export function allTags(): readonly { readonly name: string; readonly description: string }[] {
  // A feature either names an existing group, or defines a new one that follows the core group
  // `after`.
  const added = API_FEATURES.map(({ docs }) => docs.group).filter(
    (group) => typeof group !== 'string',
  );
  return Object.entries(CORE_TAGS)
    .flatMap(([name, description]) => [
      { name, description },
      ...added.filter(({ after }) => after === name),
    ])
    .map(({ name, description }) => ({ name, description }));
}

export function tagOf(operation: OperationName | 'Watch'): string {
  if (operation in TAG_OF) return TAG_OF[operation as TaggedOperationName];
  const feature = API_FEATURES.find(({ handlers }) => operation in handlers);
  assert(feature !== undefined, `no feature handles ${operation}`);
  const { group } = feature.docs;
  return typeof group === 'string' ? group : group.name;
}
