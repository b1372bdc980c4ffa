/** Runs the workers and scheduled jobs of one application, and ends them at its shutdown. */
import { Logger } from '@nestjs/common';
import type { Complete } from '../../coordination/completion.ts';
import { messageOf } from '../../coordination/error-message.ts';
import type { OnceOptions, OnceRun } from '../../coordination/once.ts';
import type { Job } from '../../coordination/queue/job.ts';
import type { Queue } from '../../coordination/queue/queue.ts';
import type { WorkOptions } from '../../coordination/queue/work-options.ts';
import type { QueueWorker } from '../../coordination/queue/worker.ts';
import type { KvClient } from '../../kv-client.ts';
import { describeValue } from '../../model/checks.ts';
import { KvError } from '../../model/errors.ts';
import { PendingCalls } from '../../runtime/pending-calls.ts';
import { rethrow } from '../../runtime/rethrow.ts';
import { extendRun } from './extend-run.ts';
import { TickNotResumed, type TickPlace, UnfinishedTick } from './unfinished-tick.ts';

/** One tick of a method with `@Once`. */
export interface ScheduledTick extends TickPlace {
  readonly kv: KvClient;
  readonly name: string;
  readonly options: OnceOptions;
  readonly job: (run: OnceRun) => unknown;
}

/** The time in which an aborted job can clean up, while its providers still work. */
const CLEANUP_MS = 1_000;

export class JobRunner {
  readonly #logger = new Logger('KvJobs');
  readonly #stopping = new AbortController();
  readonly #workers: QueueWorker[] = [];
  readonly #running = new Set<AbortController>();
  readonly #pending = new PendingCalls();

  async work(queue: Queue, handler: (job: Job) => unknown, options: WorkOptions): Promise<void> {
    const log = (error: unknown, job?: Job): void => {
      const subject = job ? `Attempt ${job.attempt} of job ${describeValue(job.id)}` : 'A request';
      this.#logFailure(`${subject} in ${queue.folder}`, error);
    };
    const { onError = log } = options;
    const worker = await queue.work((job) => this.#run(job, handler), { ...options, onError });
    if (this.#stopping.signal.aborted) await worker.stop();
    else this.#workers.push(worker);
  }

  once(scheduled: ScheduledTick): Promise<void> {
    const record = this.#recordOf(scheduled);
    return this.#runTick(scheduled, (run) => record.run(run, scheduled.job));
  }

  /** If the tick has begun, waits for it in the background, and takes over if it is abandoned. */
  resume(scheduled: ScheduledTick): void {
    const { signal } = this.#stopping;
    const record = this.#recordOf(scheduled);
    const takeOver = async (): Promise<void> => {
      if (await record.hasBegun(signal))
        await this.#runTick(scheduled, (run) => record.resume(run, scheduled.job));
    };
    takeOver().catch((thrown: unknown) => {
      if (thrown instanceof TickNotResumed || (signal.aborted && thrown === signal.reason)) return;
      this.#logFailure(`The takeover of ${describeTick(scheduled)}`, thrown);
    });
  }

  /** Begins no more jobs, and waits for the running ones. Aborts those that take longer than `limitMs`. */
  async stop(limitMs: number): Promise<void> {
    this.#stopping.abort();
    for (const worker of this.#workers.splice(0)) this.#pending.track(worker.stop()).catch(rethrow);
    await this.#pending.settled(limitMs);
    if (this.#running.size === 0) return;
    this.#logger.warn(
      `Aborting ${this.#running.size} job(s) after the shutdownTimeout of ${limitMs} ms`,
    );
    const reason = new KvError('UNAVAILABLE', 'the application has shut down');
    for (const controller of this.#running) controller.abort(reason);
    await this.#pending.settled(CLEANUP_MS);
  }

  #recordOf(scheduled: ScheduledTick): UnfinishedTick {
    return new UnfinishedTick(scheduled.kv, scheduled, (error) =>
      this.#logFailure(`Recording ${describeTick(scheduled)}`, error),
    );
  }

  /** During a shutdown, a job that has not begun is left to the other replicas. */
  async #runTick({ kv, name, tick, options }: ScheduledTick, job: (run: OnceRun) => unknown) {
    const { signal } = this.#stopping;
    const begin = (run: OnceRun): Promise<void> => {
      signal.throwIfAborted();
      return this.#run(run, job);
    };
    try {
      signal.throwIfAborted();
      await this.#pending.track(kv.once(name, tick, begin, { ...options, signal }));
    } catch (thrown) {
      if (!signal.aborted || thrown !== signal.reason) throw thrown;
    }
  }

  /** Gives the job a signal that `stop` can abort, too. As in the client, it counts only if the job reads it. */
  async #run<Run extends Job | OnceRun>(run: Run, job: (run: Run) => unknown): Promise<void> {
    const controller = new AbortController();
    let hasReadSignal = false;
    let hasCalledComplete = false;
    const complete: Complete = (work, options) => {
      hasCalledComplete = true;
      return run.complete(work, options);
    };
    const members = {
      complete,
      get signal() {
        if (!hasReadSignal) follow(run.signal, controller);
        hasReadSignal = true;
        return controller.signal;
      },
    };
    this.#running.add(controller);
    try {
      await job(extendRun(run, members));
      if (hasReadSignal && !hasCalledComplete) controller.signal.throwIfAborted();
    } finally {
      this.#running.delete(controller);
    }
  }

  #logFailure(subject: string, error: unknown): void {
    this.#logger.error(`${subject} failed: ${messageOf(error)}`, stackOf(error));
  }
}

/** The signal belongs to one job, so its listener ends with that. */
function follow(signal: AbortSignal, controller: AbortController): void {
  if (signal.aborted) controller.abort(signal.reason);
  else signal.addEventListener('abort', () => controller.abort(signal.reason));
}

function describeTick({ name, tick }: ScheduledTick): string {
  return `the tick ${tick} of ${describeValue(name)}`;
}

function stackOf(error: unknown): string | undefined {
  try {
    return (error as Partial<Error> | undefined)?.stack;
  } catch {
    return undefined;
  }
}
