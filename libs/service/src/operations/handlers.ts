/** The handlers that belong to no feature. The build fails until a declared method is registered here or by a feature. */
import { auditAnchors } from '../audit/anchor-store.ts';
import { accessHandlers } from './access.ts';
import { backupHandlers } from './backups.ts';
import { batchDelete, batchGet, batchPut } from './batch.ts';
import { deleteRange } from './delete-range.ts';
import { encryptionHandlers } from './encryption.ts';
import { history } from './history.ts';
import { init } from './init.ts';
import { invite } from './invite.ts';
import { deleteKey, get, put } from './key.ts';
import { leaseHandlers } from './leases.ts';
import { listAll } from './list-all.ts';
import { list } from './list.ts';
import { lockHandlers } from './locks.ts';
import { memberHandlers } from './members.ts';
import { metrics } from './metrics.ts';
import { namespaces } from './namespaces.ts';
import type { Handlers } from './operation.ts';
import { patch } from './patch.ts';
import { compact, retention, setRetention } from './retention.ts';
import { setTtl } from './set-ttl.ts';
import { status } from './status.ts';
import { transaction } from './transaction.ts';

export const coreHandlers = {
  Put: put,
  Get: get,
  Delete: deleteKey,
  List: list,
  ListAll: listAll,
  History: history,
  Namespaces: namespaces,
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
  ...memberHandlers,
  Init: init,
  Invite: invite,
  ...encryptionHandlers,
  ...backupHandlers,
  ...accessHandlers,
} satisfies Partial<Handlers>;
