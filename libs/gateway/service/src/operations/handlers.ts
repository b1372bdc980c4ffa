/** The handlers that belong to no feature. The build fails until a declared method is registered here or by a feature. */
import { auditAnchors } from '../audit/anchor-store.ts';
import { accessHandlers } from './admin/access.ts';
import { backupHandlers } from './admin/backups.ts';
import { batchDelete, batchGet, batchPut } from './keys/batch.ts';
import { deleteRange } from './keys/delete-range.ts';
import { encryptionHandlers } from './admin/encryption.ts';
import { history } from './listings/history.ts';
import { revisions } from './listings/revisions.ts';
import { init } from './admin/init.ts';
import { invite } from './admin/invite.ts';
import { deleteKey, get, put } from './keys/key.ts';
import { leaseHandlers } from './coordination/leases.ts';
import { listAll } from './listings/list-all.ts';
import { list } from './listings/list.ts';
import { lockHandlers } from './coordination/locks.ts';
import { memberHandlers } from './admin/members.ts';
import { metrics } from './admin/metrics.ts';
import { namespaces } from './listings/namespaces.ts';
import type { Handlers } from './operation.ts';
import { patch } from './keys/patch.ts';
import { compact, retention, setRetention } from './admin/retention.ts';
import { setTtl } from './keys/set-ttl.ts';
import { status } from './admin/status.ts';
import { workLimitHandlers } from './admin/work-limit.ts';
import { transaction } from './transactions/transaction.ts';

export const coreHandlers = {
  Put: put,
  Get: get,
  Delete: deleteKey,
  List: list,
  ListAll: listAll,
  History: history,
  Revisions: revisions,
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
  ...workLimitHandlers,
  Compact: compact,
  AuditAnchors: auditAnchors,
  ...memberHandlers,
  Init: init,
  Invite: invite,
  ...encryptionHandlers,
  ...backupHandlers,
  ...accessHandlers,
} satisfies Partial<Handlers>;
