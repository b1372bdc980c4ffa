/** The cases of every operation. A new operation adds a file to `cases/`. */
import type { OperationName } from '@kvstore/api';
import type { OperationCases } from './case.ts';
import { aggregate, usage } from './cases/analytics.ts';
import {
  backup,
  backupList,
  backupVerify,
  backupVerifyAll,
  restore,
  restoreCancel,
  restorePreview,
} from './cases/backups.ts';
import { batchDelete, batchGet, batchPut } from './cases/batch.ts';
import { deleteRange } from './cases/delete-range.ts';
import { history } from './cases/history.ts';
import { revisions } from './cases/revisions.ts';
import { indexAdd, indexGet, indexList, indexQuery, indexRemove } from './cases/indexes.ts';
import { leaseGet, leaseGrant, leaseKeepAlive, leaseRevoke } from './cases/leases.ts';
import { list } from './cases/list.ts';
import { lockAcquire, lockGet, lockRelease } from './cases/locks.ts';
import { namespaces } from './cases/namespaces.ts';
import {
  folderQuotaDelete,
  folderQuotaGet,
  folderQuotaList,
  folderQuotaSet,
} from './cases/folder-quotas.ts';
import { quotaDelete, quotaGet, quotaList, quotaSet } from './cases/quotas.ts';
import { compact, retention, setRetention } from './cases/retention.ts';
import * as schemas from './cases/schemas.ts';
import { seriesAppend, seriesDelete, seriesGet } from './cases/series.ts';
import { patch } from './cases/patch.ts';
import { setTtl } from './cases/set-ttl.ts';
import {
  changes,
  sinkAdd,
  sinkGet,
  sinkList,
  sinkPause,
  sinkRemove,
  sinkResume,
} from './cases/sinks.ts';
import { transaction } from './cases/transaction.ts';
import { traverse } from './cases/traverse.ts';

/**
 * Put, Get and Delete are tested in `one-key-scripts.test.ts`. The others are about the cluster and
 * its users, not about keys.
 */
type Elsewhere =
  | 'Put'
  | 'Get'
  | 'Delete'
  | 'Status'
  | 'Metrics'
  | 'Advice'
  | 'WorkLimitGet'
  | 'WorkLimitSet'
  | 'HotKeys'
  | 'LeaderTransfer'
  | 'AuditAnchors'
  | 'FailoverStatus'
  | 'Init'
  | 'Invite'
  | 'WhoAmI'
  | `${'Active' | 'Encryption' | 'Member' | 'Mirror' | 'Role' | 'User' | 'Limit'}${string}`;

/** If an operation has no cases, the code does not compile. */
const covered: Readonly<Record<Exclude<OperationName, Elsewhere>, OperationCases>> = {
  List: list,
  History: history,
  Revisions: revisions,
  IndexAdd: indexAdd,
  IndexQuery: indexQuery,
  IndexGet: indexGet,
  IndexList: indexList,
  IndexRemove: indexRemove,
  Namespaces: namespaces,
  Usage: usage,
  Aggregate: aggregate,
  SeriesAppend: seriesAppend,
  SeriesGet: seriesGet,
  SeriesDelete: seriesDelete,
  SetTtl: setTtl,
  Patch: patch,
  DeleteRange: deleteRange,
  BatchPut: batchPut,
  BatchGet: batchGet,
  BatchDelete: batchDelete,
  Transaction: transaction,
  LeaseGrant: leaseGrant,
  LeaseKeepAlive: leaseKeepAlive,
  LeaseGet: leaseGet,
  LeaseRevoke: leaseRevoke,
  LockAcquire: lockAcquire,
  LockGet: lockGet,
  LockRelease: lockRelease,
  Retention: retention,
  SetRetention: setRetention,
  Compact: compact,
  QuotaSet: quotaSet,
  QuotaGet: quotaGet,
  QuotaList: quotaList,
  QuotaDelete: quotaDelete,
  FolderQuotaSet: folderQuotaSet,
  FolderQuotaGet: folderQuotaGet,
  FolderQuotaList: folderQuotaList,
  FolderQuotaDelete: folderQuotaDelete,
  SchemaSet: schemas.set,
  SchemaGet: schemas.get,
  SchemaList: schemas.list,
  SchemaCheck: schemas.check,
  SchemaValidate: schemas.validate,
  SchemaValidateBatch: schemas.validateBatch,
  SchemaDelete: schemas.remove,
  Traverse: traverse,
  Changes: changes,
  SinkAdd: sinkAdd,
  SinkGet: sinkGet,
  SinkList: sinkList,
  SinkPause: sinkPause,
  SinkResume: sinkResume,
  SinkRemove: sinkRemove,
  BackupList: backupList,
  Backup: backup,
  BackupVerify: backupVerify,
  BackupVerifyAll: backupVerifyAll,
  Restore: restore,
  RestorePreview: restorePreview,
  RestoreCancel: restoreCancel,
};
export const coveredOperations = Object.values(covered);
