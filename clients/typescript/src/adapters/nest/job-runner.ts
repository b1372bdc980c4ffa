/** Runs the workers and scheduled jobs of one application, and ends them at its shutdown. */
import { Logger } from '@nestjs/common';
import type { Complete } from '../../coordination/completion.ts';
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
      const { message = describeValue(error), stack } = (error ?? {}) as Partial<Error>;
      this.#logger.error(`${subject} in ${queue.folder} failed: ${message}`, stack);
    };
    const { onError = log } = options;
    const worker = await queue.work((job) => this.#run(job, handler), { ...options, onError });
    if (this.#stopping.signal.aborted) await worker.stop();
    else this.#workers.push(worker);
  }

  /** During a shutdown, a job that has not begun is left to the other replicas. */
  async once(
    kv: KvClient,
    name: string,
    tick: string,
    job: (run: OnceRun) => unknown,
    options: OnceOptions,
  ): Promise<void> {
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

  /** Gives the job a signal that `stop` can abort, too. */
  async #run<Run extends Job | OnceRun>(run: Run, job: (run: Run) => unknown): Promise<void> {
    const { signal } = run;
    signal.throwIfAborted();
    const controller = new AbortController();
    const abort = (): void => controller.abort(signal.reason);
    signal.addEventListener('abort', abort);
    this.#running.add(controller);
    let hasCalledComplete = false;
    const complete: Complete = (work, options) => {
      hasCalledComplete = true;
      return run.complete(work, options);
    };
    try {
      await job({ ...run, signal: controller.signal, complete });
      if (!hasCalledComplete) controller.signal.throwIfAborted();
    } finally {
      this.#running.delete(controller);
      signal.removeEventListener('abort', abort);
    }
  }
}
