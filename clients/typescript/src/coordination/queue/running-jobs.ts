/**
 * The jobs that a worker has claimed, until their outcome is stored. They outlast a lost lock, because
 * a handler that is still running counts for the concurrency.
 */
import { millisecondsOf } from '../../model/duration.ts';
import { isStoreFull, KvError } from '../../model/errors.ts';
import { backoffMs } from '../../runtime/backoff.ts';
import { clearTimeout, nowMs, setTimeout, wallClockMs } from '../../runtime/clock.ts';
import { sleep } from '../../runtime/timer.ts';
import { Completion } from '../completion.ts';
import { messageOf } from '../error-message.ts';
import type { Host } from '../host.ts';
import { JobSignal } from '../job-signal.ts';
import { copyOfData } from './job-data.ts';
import type { Job } from './job.ts';
import type { Layout, Move, StoredJob } from './layout.ts';
import { operationsOf } from './moves.ts';
import type { WorkSettings } from './work-options.ts';

export interface WorkContext {
  readonly host: Host;
  readonly layout: Layout;
  readonly settings: WorkSettings;
  /** No job is claimed or started once this aborts. */
  readonly stopping: AbortSignal;
}

interface ReservedJob {
  readonly job: StoredJob;
  readonly signal: AbortSignal;
  readonly claimedAtMs: number;
}

const RESERVE_WORK_MS = 10;
const RESERVE_MS_MAX = 100;
const NEWEST_JOB_WEIGHT = 0.5;
const BACKOFF_MS_MAX = 3_600_000;
const ERROR_LENGTH_MAX = 500;
const FULL_STORE_PAUSE_MS = 5_000;

export class RunningJobs {
  /** The handlers in progress, by the keys of their jobs. */
  readonly active = new Map<string, Promise<void>>();
  /** The outcomes that have yet to be stored, by the keys of their jobs. */
  readonly outcomes = new Map<string, Move>();
  readonly #context: WorkContext;
  readonly #handler: (job: Job) => unknown;
  readonly #onEnd: () => void;
  /** The jobs that wait for a handler to end. */
  readonly #reserve: ReservedJob[] = [];
  #typicalJobMs: number | undefined;

  constructor(context: WorkContext, handler: (job: Job) => unknown, onEnd: () => void) {
    this.#context = context;
    this.#handler = handler;
    this.#onEnd = onEnd;
  }

  get keys(): Set<string> {
    const reserved = this.#reserve.map(({ job }) => job.key);
    return new Set([...reserved, ...this.active.keys(), ...this.outcomes.keys()]);
  }

  /** How many jobs to claim beyond the concurrency. Without them, quick handlers would mostly wait for the store. */
  get wantedReserve(): number {
    return (
      Math.floor(RESERVE_WORK_MS / (this.#typicalJobMs ?? Infinity)) *
      this.#context.settings.concurrency
    );
  }

  /** The time until the reserve should go to other workers, because a handler was slow after all. */
  get reserveLeftMs(): number {
    return (this.#reserve[0]?.claimedAtMs ?? Infinity) + RESERVE_MS_MAX - nowMs();
  }

  add(job: StoredJob, signal: AbortSignal): void {
    this.#reserve.push({ job, signal, claimedAtMs: nowMs() });
    this.#startNext();
  }

  returnReserve(): void {
    for (const { job } of this.#reserve.splice(0)) {
      this.outcomes.set(job.key, this.#context.layout.unclaim(job));
      this.#typicalJobMs = RESERVE_MS_MAX;
    }
  }

  #startNext(): void {
    const { settings, stopping } = this.#context;
    if (this.active.size === settings.concurrency) return;
    if (stopping.aborted || this.#reserve[0]?.signal.aborted === true) this.returnReserve();
    const next = this.#reserve.shift();
    if (next === undefined) return;
    const { job, signal } = next;
    const beganMs = nowMs();
    const running = this.#run(job, signal).then((outcome) => {
      const jobMs = nowMs() - beganMs;
      const typicalMs = this.#typicalJobMs ?? jobMs;
      this.#typicalJobMs = typicalMs + (jobMs - typicalMs) * NEWEST_JOB_WEIGHT;
      this.active.delete(job.key);
      if (outcome !== undefined) this.outcomes.set(job.key, outcome);
      this.#startNext();
      this.#onEnd();
    });
    this.active.set(job.key, running);
  }

  /** Returns undefined if the handler has completed the job in a transaction. */
  async #run(stored: StoredJob, lockSignal: AbortSignal): Promise<Move | undefined> {
    const { host, layout, settings, stopping } = this.#context;
    const { id, key, revision, record, cause } = stored;
    if (cause === 'not-a-job') return layout.failure(stored, { cause }, undefined);
    const done = layout.completion(stored);
    const jobSignal = new JobSignal(lockSignal);
    let hasEnded = false;
    const mayWaitForSpace = (): boolean => !stopping.aborted && !hasEnded;
    const completion = new Completion(
      host,
      lockSignal,
      (tx) => {
        tx.fence({ key, target: 'create_revision', number: revision });
        for (const operation of operationsOf(done)) tx.write(operation);
      },
      mayWaitForSpace,
    );
    const job: Job = {
      id,
      // A retry gets the data as it was added, whatever the handler does to it.
      data: copyOfData(record.data),
      attempt: record.attempts,
      get signal() {
        return jobSignal.get();
      },
      complete: completion.complete,
    };
    try {
      const handle = () => host.tracing.outsideOfTrace(() => this.#handler(job));
      const hasCompleted = await this.#withTimeLimit(completion.run(handle, jobSignal), jobSignal);
      return hasCompleted ? undefined : done;
    } catch (error) {
      hasEnded = true;
      settings.onError(error, job);
      if (isStoreFull(error) || completion.isWaitingForSpace) {
        // The pause keeps the job's place taken. Each move adds history to the full disk.
        await sleep(FULL_STORE_PAUSE_MS, stopping).catch(() => undefined);
        return layout.unclaim(stored, wallClockMs());
      }
      const message = messageOf(error).slice(0, ERROR_LENGTH_MAX);
      const why = { cause: 'handler-failed', message } as const;
      return layout.failure(stored, why, this.#nextAttemptAtMs(record.attempts));
    }
  }

  /** A handler that goes on after its time is abandoned. Once its failure is stored, its `complete` is fenced off. */
  #withTimeLimit(run: Promise<boolean>, signal: JobSignal): Promise<boolean> {
    const { timeout } = this.#context.settings;
    if (timeout === undefined) return run;
    const limitMs = millisecondsOf(timeout);
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        const error = new KvError(
          'DEADLINE_EXCEEDED',
          `the job has exceeded its timeout of ${limitMs} ms`,
        );
        reject(error);
        signal.abort(error);
      }, limitMs);
      run.finally(() => clearTimeout(timer)).then(resolve, reject);
    });
  }

  #nextAttemptAtMs(attempt: number): number | undefined {
    const { attempts, backoff } = this.#context.settings;
    if (attempt >= attempts) return undefined;
    const pauseMsMin = Math.max(millisecondsOf(backoff), 1);
    const pauseMsMax = Math.max(pauseMsMin, BACKOFF_MS_MAX);
    return wallClockMs() + backoffMs({ pauseMsMin, pauseMsMax }, attempt - 1);
  }
}
