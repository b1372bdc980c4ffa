/** The handler of each operation. The build fails until a declared method is registered here. */
import { auditAnchors } from '../audit/anchor-store.ts';
import { accessHandlers } from './access.ts';
import { activeHandlers } from './active.ts';
import { analyticsHandlers } from './analytics.ts';
import { backupHandlers } from './backups.ts';
import { batchDelete, batchGet, batchPut } from './batch.ts';
import { deleteRange } from './delete-range.ts';
import { encryptionHandlers } from './encryption.ts';
import { failoverStatus } from './failover.ts';
import { history } from './history.ts';
import { indexHandlers } from './indexes.ts';
import { init } from './init.ts';
import { invite } from './invite.ts';
import { deleteKey, get, put } from './key.ts';
import { leaseHandlers } from './leases.ts';
import { listAll } from './list-all.ts';
import { list } from './list.ts';
import { lockHandlers } from './locks.ts';
import { memberHandlers } from './members.ts';
import { metrics } from './metrics.ts';
import { mirrorHandlers } from './mirrors.ts';
import { namespaces } from './namespaces.ts';
import type { Handlers } from './operation.ts';
import { quotaHandlers } from '../../../features/src/quotas/api/handlers.ts';
import { compact, retention, setRetention } from './retention.ts';
import { schemaHandlers } from './schemas.ts';
import { seriesHandlers } from './series.ts';
import { patch } from './patch.ts';
import { setTtl } from './set-ttl.ts';
import { sinkHandlers } from './sinks.ts';
import { status } from './status.ts';
import { transaction } from './transaction.ts';

export const handlers: Handlers = {
  Put: put,
  Get: get,
  Delete: deleteKey,
  List: list,
  ListAll: listAll,
  History: history,
  ...indexHandlers,
  Namespaces: namespaces,
  ...analyticsHandlers,
  ...seriesHandlers,
  Status: status,
  Metrics: metrics,
  Advice: async (...call) => (await import('../advice/advice.ts')).advice(...call),
  SetTtl: setTtl,
  Patch: patch,
  DeleteRange: deleteRange,
  BatchPut: batchPut,
  BatchGet: batchGet,
  BatchDelete: batchDelete,
  Transaction: transaction,
  ...leaseHandlers,
  ...lockHandlers,
  Retention: retention,
  SetRetention: setRetention,
  Compact: compact,
  AuditAnchors: auditAnchors,
  ...quotaHandlers,
  ...schemaHandlers,
  Traverse: async (...call) => (await import('../graphs/traverse.ts')).traverse(...call),
  ...sinkHandlers,
  ...mirrorHandlers,
  FailoverStatus: failoverStatus,
  ...activeHandlers,
  ...memberHandlers,
  Init: init,
  Invite: invite,
  ...encryptionHandlers,
  ...backupHandlers,
  ...accessHandlers,
};
