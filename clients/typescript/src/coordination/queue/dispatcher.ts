/**
 * Claims jobs and stores their outcomes while a worker holds its lock. One transaction does both, for
 * all jobs that are ready, and only one is in flight.
 */
import { putOperation } from '../../keys/atomic.ts';
import { millisecondsOf } from '../../model/duration.ts';
import { KvError } from '../../model/errors.ts';
import { addAbortListener, removeAbortListener } from '../../runtime/abort.ts';
import { nowMs } from '../../runtime/clock.ts';
import { checkOnlyOnRequest, type Lock } from '../locks/lock.ts';
import { OutageBackoff } from '../outages.ts';
import type { Alarm } from './alarm.ts';
import { Backlog } from './backlog.ts';
import type { Move, StoredJob } from './layout.ts';
import { BATCH_JOBS_MAX, batchOf, commitMoves, staleKeysOf } from './moves.ts';
import { recoverJobs } from './recovery.ts';
import { Roster } from './roster.ts';
import type { RunningJobs, WorkContext } from './running-jobs.ts';
import { Share } from './share.ts';
import { WaitingKeys } from './waiting-keys.ts';

interface Claim extends Move {
  /** The job after the move, without its new revision. */
  readonly claimed: StoredJob;
}

export interface WorkerState extends WorkContext {
  readonly jobs: RunningJobs;
  readonly alarm: Alarm;
}

/** Also the longest sleep, after which a changed wall clock is noticed. */
const RECHECK_MS = 5_000;
/** A restore can put jobs into `running/` at any time, so a worker looks there this often in its `ttl`. */
const RECOVERIES_PER_TTL = 2;
const RECOVERED_MS = 1_000;
/** How often a stopping worker tries to store its outcomes. Those jobs then run again. */
const FAILURES_AT_STOP_MAX = 3;

export class Dispatcher {
  readonly #worker: WorkerState;
  readonly #lock: Lock;
  readonly #ownFolder: string;
  readonly #share: Share;
  readonly #backlog: Backlog;
  readonly #roster = new Roster();
  #recoverAtMs = 0;
  /** Set once a claim had an unknown outcome. It may still be applied at any later time. */
  #mayHaveUnknownJobs = false;
  /** After a failure or a lost lock outcomes go alone, so that nothing else holds them up. */
  #hasFailed = true;
  /** The last claimed job that may have killed a worker. */
  #suspectKey = '';

  constructor(worker: WorkerState, lock: Lock) {
    const { host, layout, alarm } = worker;
    const { signal } = lock.lease;
    this.#worker = worker;
    this.#lock = lock;
    this.#ownFolder = layout.runningOf(lock.name.slice(layout.workers.length));
    this.#share = new Share(() => this.#roster.placeOf(lock.name));
    this.#backlog = new Backlog(new WaitingKeys(host.kv, layout, signal), this.#share, alarm.ring);
    signal.addEventListener('abort', alarm.ring, { once: true });
  }

  /** Rejects if the worker cannot watch the queue. A worker that stops does not wait for its watch. */
  async start(): Promise<void> {
    const { host, layout, alarm, settings, stopping } = this.#worker;
    const checkLock = checkOnlyOnRequest(this.#lock);
    const onChange = (hasDeparture: boolean): void => {
      checkLock();
      if (hasDeparture) this.#recoverAtMs = 0;
      alarm.ring();
    };
    const onError = (error: unknown): void => {
      checkLock();
      settings.onError(error);
    };
    const listener = { onChange, onError };
    const { promise: started, resolve, reject } = Promise.withResolvers<void>();
    this.#roster.start(host.kv, layout.workers, this.#lock.signal, listener).then(resolve, reject);
    if (stopping.aborted) return;
    addAbortListener(stopping, resolve);
    await started.finally(() => removeAbortListener(stopping, resolve));
  }

  /** Resolves when the lock is lost, or the worker has stopped. */
  async run(): Promise<void> {
    const { jobs, alarm, stopping, settings } = this.#worker;
    const { signal: lost } = this.#lock.lease;
    const backoff = new OutageBackoff();
    let failuresAtStop = 0;
    let resumedAtMs = 0;
    while (!lost.aborted) {
      const isStored = jobs.outcomes.size === 0 || failuresAtStop >= FAILURES_AT_STOP_MAX;
      const hasOnlyOutcomes = stopping.aborted && jobs.active.size === 0;
      if (hasOnlyOutcomes && isStored) return;
      try {
        const unstored = jobs.outcomes.size;
        const waitMs = await this.#step();
        if (hasOnlyOutcomes && jobs.outcomes.size >= unstored) failuresAtStop++;
        await alarm.wait(Math.min(waitMs, RECHECK_MS));
      } catch (error) {
        if (lost.aborted) return;
        if (stopping.aborted && jobs.active.size === 0) failuresAtStop++;
        settings.onError(error);
        // A refused watch fails only the step after the next, so one good step proves nothing.
        if (nowMs() - resumedAtMs > RECOVERED_MS) backoff.reset();
        await backoff.pause(lost);
        resumedAtMs = nowMs();
      }
    }
  }

  /** Returns how long there is nothing to do, unless the alarm rings. */
  async #step(): Promise<number> {
    const { jobs, settings, stopping, alarm } = this.#worker;
    const hasOthers = this.#roster.size > 1;
    if (stopping.aborted || (hasOthers && jobs.reserveLeftMs <= 0)) jobs.returnReserve();
    const outcomesGoAlone = this.#hasFailed && jobs.outcomes.size > 0;
    const takesJobs = !stopping.aborted && !outcomesGoAlone;
    this.#hasFailed = true;
    if (takesJobs) await this.#recoverIfDue();
    const room = takesJobs ? settings.concurrency - jobs.active.size : 0;
    if (room === 0 && jobs.wantedReserve === 0) this.#backlog.onBusy();
    const claims = room > 0 ? await this.#chooseClaims(room) : [];
    const outcomes = batchOf(jobs.outcomes.values());
    if (claims.length + outcomes.length === 0) {
      this.#hasFailed = false;
      const recoveryMs = takesJobs ? this.#recoverAtMs - nowMs() : Infinity;
      if (room > 0) return Math.min(recoveryMs, this.#backlog.waitMs);
      return Math.min(recoveryMs, hasOthers ? jobs.reserveLeftMs : Infinity);
    }
    this.#hasFailed = !(await this.#commit(outcomes, claims));
    alarm.ring();
    return 0;
  }

  /** A failure is only reported, so that it does not hold up the other jobs. */
  async #recoverIfDue(): Promise<void> {
    if (nowMs() < this.#recoverAtMs) return;
    const intervalMs = millisecondsOf(this.#worker.settings.ttl) / RECOVERIES_PER_TTL;
    const soonMs = Math.min(intervalMs, RECHECK_MS);
    this.#recoverAtMs = nowMs() + (this.#mayHaveUnknownJobs ? soonMs : intervalMs);
    try {
      const found = await recoverJobs(this.#worker, this.#lock, this.#worker.jobs.keys);
      if (found > 0) this.#backlog.forget();
    } catch (error) {
      this.#lock.lease.signal.throwIfAborted();
      this.#recoverAtMs = nowMs() + soonMs;
      this.#worker.settings.onError(error);
    }
  }

  async #chooseClaims(room: number): Promise<Claim[]> {
    const { jobs, settings } = this.#worker;
    const taken = jobs.keys;
    // An id can return before the handler that has completed its last job ends.
    const mayClaim = (job: StoredJob): boolean =>
      !taken.has(this.#ownFolder + job.id) &&
      !(taken.has(this.#suspectKey) && this.#isSuspect(job));
    const wantedJobs = Math.min(room + jobs.wantedReserve, BATCH_JOBS_MAX);
    const due = await this.#backlog.dueJobs(wantedJobs, mayClaim);
    const claims: Claim[] = [];
    for (const job of due) {
      // A crash costs the jobs of the reserve an attempt. That happens once, and never to the last one.
      const mayBeReserved = job.record.attempts === 0 && settings.attempts > 1;
      const wanted = mayBeReserved ? room + jobs.wantedReserve : room;
      if (claims.length >= Math.min(wanted, BATCH_JOBS_MAX)) break;
      if (!mayClaim(job)) continue;
      const key = this.#ownFolder + job.id;
      if (this.#isSuspect(job)) this.#suspectKey = key;
      taken.add(key);
      const record = { ...job.record, attempts: job.record.attempts + 1, delayed: undefined };
      claims.push({ job, writes: [putOperation(key, record)], claimed: { ...job, key, record } });
    }
    return batchOf(claims);
  }

  /** Such jobs run one at a time. Together, all of them would use up their attempts with the guilty one. */
  #isSuspect({ cause, record: { attempts } }: StoredJob): boolean {
    return (
      cause === 'worker-died' && (attempts > 1 || attempts + 1 >= this.#worker.settings.attempts)
    );
  }

  /** Returns false if others have moved some of the jobs first. */
  async #commit(outcomes: readonly Move[], claims: readonly Claim[]): Promise<boolean> {
    const { host, jobs } = this.#worker;
    const moves = [...outcomes, ...claims];
    const beganMs = nowMs();
    const revision = await commitMoves(host.kv, this.#lock, moves).catch((error: unknown) => {
      if (claims.length > 0 && KvError.is(error, 'COMMIT_UNKNOWN')) {
        this.#mayHaveUnknownJobs = true;
        this.#recoverAtMs = 0;
      }
      throw error;
    });
    this.#share.recordCommit(nowMs() - beganMs);
    if (revision === undefined) {
      await this.#dropStale(outcomes, claims);
      return false;
    }
    for (const { job } of outcomes) jobs.outcomes.delete(job.key);
    this.#backlog.remove(claims.map(({ job }) => job));
    for (const { claimed } of claims) jobs.add({ ...claimed, revision }, this.#lock.signal);
    return true;
  }

  /** Claims are the likely cause of a failed commit. The outcomes go alone next time, which settles it. */
  async #dropStale(outcomes: readonly Move[], claims: readonly Claim[]): Promise<void> {
    const { host, jobs } = this.#worker;
    if (claims.length === 0) {
      for (const key of await staleKeysOf(host.kv, this.#lock, outcomes)) jobs.outcomes.delete(key);
    } else if (claims.length === 1 && outcomes.length === 0) {
      this.#backlog.onCollision(claims.map(({ job }) => job));
    } else {
      this.#backlog.forget();
    }
  }
}
