/**
 * For each operation of the API and each method of the client: the actions that use it, or the reason why none does.
 * The build fails until a new one is listed here.
 */
import type { KvClient, OperationName } from '@kvstore/client';
import type { Caller } from '../callers/caller.ts';
import type { Circumstances } from '../circumstances.ts';
import { READER } from '../people.ts';
import { aggregate, namespaces, traverse, usage } from './analytics.ts';
import { batchDelete, batchGet, batchPut, concurrentReads, concurrentWrites } from './batches.ts';
import { burstOfIncrements, burstOfPuts, burstOfWrites } from './bursts.ts';
import { getMany, getStream, iterate } from './client-reads.ts';
import { addJob, lead, runOnce, transfers } from './coordination.ts';
import { chainJobs, moveJob, removeJob } from './job-ids.ts';
import { checkedRange, revisions } from './folders.ts';
import { sendMessage, sharedSeries } from './inbox.ts';
import { foreignLease, lease } from './leases.ts';
import { feed, history, list, queryIndex } from './listings.ts';
import { lock, withLock } from './locks.ts';
import { mistakes } from './mistakes.ts';
import { deleteRange } from './range-deletes.ts';
import { script } from './scripts/catalogue.ts';
import { series, seriesQuery } from './series.ts';
import { compareAndSwap, get, largeValue, patch, put, remove, setTtl } from './single-keys.ts';
import { contendedTransactions, transactReads, transactWrites } from './transact.ts';
import {
  guardedTransaction,
  increment,
  largeTransaction,
  limitedAddition,
  readingTransaction,
  snapshotRead,
  transaction,
} from './transactions.ts';
import { update } from './update.ts';

/** Makes some calls, and records what their answers claim. */
export type Action = (caller: Caller) => Promise<void>;

type Coverage = readonly Action[] | string;

const WATCHERS = 'Each caller has watchers, which run beside its actions.';
const CIRCUMSTANCE = 'It sets up the circumstances, or is part of a fault.';
const ADMINISTRATION = 'It reads and changes no key.';
const OTHER_SYSTEM = 'It needs a receiver or a second store: see test/data and test/regions.';

const OPERATIONS: Readonly<Record<OperationName | 'Watch', Coverage>> = {
  Watch: WATCHERS,
  Put: [put, compareAndSwap, largeValue, concurrentWrites, sendMessage, burstOfWrites, burstOfPuts],
  Get: [get, concurrentReads],
  Delete: [remove],
  List: [list],
  History: [history],
  Revisions: [revisions],
  Namespaces: [namespaces],
  IndexQuery: [queryIndex],
  Traverse: [traverse],
  Usage: [usage],
  Aggregate: [aggregate],
  SeriesAppend: [series, sharedSeries],
  SeriesGet: [series, seriesQuery],
  SeriesDelete: [series],
  Changes: [feed],
  SetTtl: [setTtl],
  Patch: [patch],
  DeleteRange: [deleteRange],
  BatchPut: [batchPut],
  BatchGet: [batchGet],
  BatchDelete: [batchDelete],
  Transaction: [
    transaction,
    guardedTransaction,
    limitedAddition,
    checkedRange,
    largeTransaction,
    readingTransaction,
    snapshotRead,
    increment,
    burstOfIncrements,
    mistakes,
  ],
  LeaseGrant: [lease],
  LeaseKeepAlive: [lease],
  LeaseGet: [lease],
  LockAcquire: [lock],
  LockGet: [lock],
  LockRelease: [lock],
  LeaseRevoke: [lease, foreignLease],
  IndexAdd: CIRCUMSTANCE,
  IndexGet: ADMINISTRATION,
  IndexList: ADMINISTRATION,
  IndexRemove: ADMINISTRATION,
  HotKeys: 'Its counts are estimates of one gateway.',
  Status: ADMINISTRATION,
  Metrics: ADMINISTRATION,
  Advice: ADMINISTRATION,
  Retention: ADMINISTRATION,
  SetRetention: ADMINISTRATION,
  WorkLimitGet: ADMINISTRATION,
  WorkLimitSet: ADMINISTRATION,
  // `discard_unarchived` never reaches the state machine: it only ends the hold of backups on the
  // log, so no key, revision or answer depends on it. See test/safety/full-store.
  Compact: CIRCUMSTANCE,
  AuditAnchors: ADMINISTRATION,
  QuotaSet: CIRCUMSTANCE,
  QuotaGet: ADMINISTRATION,
  QuotaList: ADMINISTRATION,
  QuotaDelete: CIRCUMSTANCE,
  FolderQuotaSet: CIRCUMSTANCE,
  FolderQuotaGet: ADMINISTRATION,
  FolderQuotaList: ADMINISTRATION,
  FolderQuotaDelete: CIRCUMSTANCE,
  SchemaSet: ADMINISTRATION,
  SchemaGet: ADMINISTRATION,
  SchemaList: ADMINISTRATION,
  SchemaCheck: 'The model has no schemas.',
  SchemaValidate: ADMINISTRATION,
  SchemaValidateBatch: ADMINISTRATION,
  SchemaDelete: ADMINISTRATION,
  SinkAdd: OTHER_SYSTEM,
  SinkGet: OTHER_SYSTEM,
  SinkList: OTHER_SYSTEM,
  SinkPause: OTHER_SYSTEM,
  SinkResume: OTHER_SYSTEM,
  SinkRemove: OTHER_SYSTEM,
  MirrorStatus: OTHER_SYSTEM,
  MirrorFollow: OTHER_SYSTEM,
  MirrorDemote: OTHER_SYSTEM,
  MirrorPromote: OTHER_SYSTEM,
  FailoverStatus: OTHER_SYSTEM,
  MirrorRead: OTHER_SYSTEM,
  ActiveAdd: OTHER_SYSTEM,
  ActiveList: OTHER_SYSTEM,
  ActiveRemove: OTHER_SYSTEM,
  ActiveRead: OTHER_SYSTEM,
  MemberList: ADMINISTRATION,
  MemberCanStop: ADMINISTRATION,
  MemberAdd: CIRCUMSTANCE,
  Init: ADMINISTRATION,
  Invite: ADMINISTRATION,
  MemberRemove: CIRCUMSTANCE,
  MemberPromote: ADMINISTRATION,
  MemberPriority: ADMINISTRATION,
  LeaderTransfer: CIRCUMSTANCE,
  EncryptionStatus: ADMINISTRATION,
  EncryptionReseal: ADMINISTRATION,
  BackupList: CIRCUMSTANCE,
  Backup: CIRCUMSTANCE,
  BackupVerify: ADMINISTRATION,
  BackupVerifyAll: ADMINISTRATION,
  Restore: CIRCUMSTANCE,
  RestorePreview: ADMINISTRATION,
  RestoreCancel: ADMINISTRATION,
  WhoAmI: ADMINISTRATION,
  RoleList: ADMINISTRATION,
  RoleSet: CIRCUMSTANCE,
  RoleDelete: ADMINISTRATION,
  UserList: ADMINISTRATION,
  UserDelete: ADMINISTRATION,
  LimitList: ADMINISTRATION,
  LimitSet: CIRCUMSTANCE,
  UserSet: CIRCUMSTANCE,
};

const CLIENT_METHODS: Readonly<Record<keyof KvClient & string, Coverage>> = {
  get: [get],
  put: [put],
  putStream: [largeValue],
  patch: [patch],
  delete: [remove],
  increment: [increment],
  expire: [setTtl],
  update: [update],
  deleteRange: [deleteRange],
  atomic: [transaction],
  transact: [transactReads, transactWrites, contendedTransactions, transfers],
  queue: [addJob, transfers, removeJob, moveJob, chainJobs],
  once: [runOnce],
  elect: [lead],
  listPage: [list],
  keysPage: [list],
  count: [list],
  findPage: [queryIndex],
  countMatches: [queryIndex],
  history: [history],
  revisions: [revisions],
  usage: [usage],
  aggregate: [aggregate],
  traverse: [traverse],
  lease: [withLock],
  lock: [withLock],
  withLock: [withLock],
  call: [batchPut],
  watch: WATCHERS,
  view: WATCHERS,
  addIndex: CIRCUMSTANCE,
  close: CIRCUMSTANCE,
  withToken: CIRCUMSTANCE,
  namespaceName: ADMINISTRATION,
  namespace: [script],
  getMany: [getMany],
  getStream: [getStream],
  list: [iterate],
  keys: [iterate],
  find: [iterate],
  findOne: [iterate],
  counter: [script],
  config: [script],
  collection: [iterate, script],
  transaction: [script],
  series: [script],
  seriesNames: [script],
};

export const READING_ACTIONS: ReadonlySet<Action> = new Set([
  get,
  batchGet,
  concurrentReads,
  list,
  queryIndex,
  history,
  revisions,
  checkedRange,
  feed,
  namespaces,
  usage,
  aggregate,
  traverse,
  readingTransaction,
  snapshotRead,
  transactReads,
  iterate,
  getMany,
  getStream,
]);
/** These belong to the dense phase alone. Under faults, they would only repeat the requests of other actions. */
export const CALM_ACTIONS: ReadonlySet<Action> = new Set([
  iterate,
  getMany,
  getStream,
  script,
  seriesQuery,
  foreignLease,
]);
/** The reader also tries two writes. */
const ACTIONS_OF_READER: ReadonlySet<Action> = new Set([...READING_ACTIONS, setTtl, remove]);

/** The operations that actions use. */
export const MODELLED_OPERATIONS = Object.entries(OPERATIONS).flatMap(([name, coverage]) =>
  typeof coverage === 'string' ? [] : [name],
);

export function bulkAction(name: Circumstances['bulk']): Action {
  const actions = { batchPut, batchGet, batchDelete, concurrentReads, concurrentWrites };
  return (caller) => actions[caller.person === READER ? 'batchGet' : name](caller, true);
}

export function actionsOf(caller: Caller): readonly Action[] {
  const tables = caller.client ? [OPERATIONS, CLIENT_METHODS] : [OPERATIONS];
  const coverage = tables.flatMap((table) => Object.values(table));
  const all = [...new Set(coverage.filter((each) => typeof each !== 'string').flat())];
  return caller.person === READER ? all.filter((action) => ACTIONS_OF_READER.has(action)) : all;
}
