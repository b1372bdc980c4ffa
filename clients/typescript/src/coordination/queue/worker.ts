/**
 * A worker is alive while it holds a lock in `workers/`. When it loses that, its jobs return to the
 * queue, and it goes on under a new name.
 */
import { checkFunction } from '../../model/checks.ts';
import { randomId } from '../../runtime/random-id.ts';
import type { Host } from '../host.ts';
import type { Lock } from '../locks/lock.ts';
import { isOutage, OutageBackoff } from '../outages.ts';
import { Alarm } from './alarm.ts';
import { Dispatcher, type WorkerState } from './dispatcher.ts';
import type { Job } from './job.ts';
import { Layout } from './layout.ts';
import { RunningJobs } from './running-jobs.ts';
import { settingsOf, type WorkOptions } from './work-options.ts';

/** A job's key in `running/` is then as long as its shortest one in `waiting/`, so no quota refuses a move. */
const NAME_BYTES = 8;

export class QueueWorker implements AsyncDisposable {
  readonly #stop = new AbortController();
  readonly #started = Promise.withResolvers<void>();
  readonly #stopped: Promise<void>;

  /** Rejects if the store refuses the worker. If the store is down, the worker keeps trying. */
  static async start<Data>(
    host: Host,
    folder: string,
    handler: (job: Job<Data>) => unknown,
    options: WorkOptions<Data>,
  ): Promise<QueueWorker> {
    checkFunction(handler, 'the handler');
    for (const signal of host.closing) signal.throwIfAborted();
    const worker = new QueueWorker(
      host,
      folder,
      handler as (job: Job) => unknown,
      options as WorkOptions,
    );
    await worker.#started.promise;
    return worker;
  }

  private constructor(
    host: Host,
    folder: string,
    handler: (job: Job) => unknown,
    options: WorkOptions,
  ) {
    const stopping = AbortSignal.any([...host.closing, this.#stop.signal]);
    const context = {
      host,
      layout: new Layout(folder),
      settings: settingsOf(folder, options),
      stopping,
    };
    const alarm = new Alarm();
    stopping.addEventListener('abort', alarm.ring, { once: true });
    const jobs = new RunningJobs(context, handler, alarm.ring);
    this.#stopped = host.tracing.withoutSpans(() => this.#run({ ...context, alarm, jobs }));
  }

  /** Takes no more jobs, and resolves when the running ones have ended. */
  stop(): Promise<void> {
    this.#stop.abort();
    return this.#stopped;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #run(state: WorkerState): Promise<void> {
    const { host, layout, settings, stopping, jobs } = state;
    const backoff = new OutageBackoff();
    let hasStarted = false;
    const markStarted = (): void => {
      hasStarted = true;
      this.#started.resolve();
    };
    const dispatch = async (lock: Lock): Promise<void> => {
      const dispatcher = new Dispatcher(state, lock);
      await dispatcher.start();
      markStarted();
      backoff.reset();
      await dispatcher.run();
    };
    while (!stopping.aborted) {
      try {
        const options = { ttl: settings.ttl, wait: 0, signal: stopping };
        await host.kv.withLock(layout.workers + randomId(NAME_BYTES), dispatch, options);
      } catch (error) {
        if (stopping.aborted) break;
        if (!hasStarted && !isOutage(error)) return this.#started.reject(error);
        markStarted();
        settings.onError(error);
      }
      await backoff.pause(stopping);
    }
    markStarted();
    await Promise.all(jobs.active.values());
  }
}
