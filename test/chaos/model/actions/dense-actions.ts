/** The actions of the dense phase, each with its weight. Those that change much, or take long, are rare. */
import type { Caller } from '../callers/caller.ts';
import { aggregate, traverse, usage } from './analytics.ts';
import { batchDelete, batchGet, batchPut, concurrentReads, concurrentWrites } from './batches.ts';
import { burstOfIncrements, burstOfPuts, burstOfWrites } from './bursts.ts';
import { type Action, actionsOf } from './catalogue.ts';
import { getMany, getStream, iterate } from './client-reads.ts';
import { addJob, lead, runOnce, transfers } from './coordination.ts';
import { checkedRange, revisions } from './folders.ts';
import { chainJobs, moveJob, removeJob } from './job-ids.ts';
import { sendMessage, sharedSeries } from './inbox.ts';
import { foreignLease, lease } from './leases.ts';
import { feed, history, list, queryIndex } from './listings.ts';
import { lock, withLock } from './locks.ts';
import { deleteRange } from './range-deletes.ts';
import { script } from './scripts/catalogue.ts';
import { seriesQuery } from './series.ts';
import { compareAndSwap, get, patch, put, remove, setTtl } from './single-keys.ts';
import { contendedTransactions, transactReads, transactWrites } from './transact.ts';
import { guardedTransaction, increment, readingTransaction, transaction } from './transactions.ts';
import { update } from './update.ts';

const ACTIONS_BY_WEIGHT: readonly (readonly [number, readonly Action[]])[] = [
  [12, [list, put, transaction]],
  [8, [get, queryIndex, readingTransaction, transactReads, transactWrites]],
  [4, [remove, compareAndSwap, batchGet, batchPut, batchDelete, sharedSeries, checkedRange]],
  [3, [iterate, script]],
  [
    2,
    [
      guardedTransaction,
      patch,
      setTtl,
      update,
      increment,
      burstOfIncrements,
      burstOfWrites,
      deleteRange,
    ],
  ],
  [2, [history, revisions, feed, usage, aggregate, concurrentReads, burstOfPuts]],
  [1, [traverse, concurrentWrites, sendMessage, lease, lock, withLock]],
  [1, [addJob, runOnce, transfers, lead, contendedTransactions]],
  [1, [removeJob, moveJob, chainJobs, getMany, getStream, seriesQuery, foreignLease]],
];

/** A list to draw from, in which each action of the caller appears as often as its weight says. */
export function denseActionsOf(caller: Caller): readonly Action[] {
  const own = new Set(actionsOf(caller));
  return ACTIONS_BY_WEIGHT.flatMap(([weight, actions]) =>
    actions.filter((action) => own.has(action)).flatMap((it) => Array<Action>(weight).fill(it)),
  );
}
