/** A queue of jobs, which are ordinary keys (`layout.ts`). Each job is delivered at least once. */
import { checkOptions, checkText } from '../../model/checks.ts';
import type { CallOptions } from '../../model/options.ts';
import type { Host } from '../host.ts';
import { load } from '../load.ts';
import { folderOf } from '../names.ts';
import { copyOfData } from './job-data.ts';
import type { Job } from './job.ts';
import type { DeadJob } from './jobs.ts';
import type { FoundJob } from './lookup.ts';
import type { AddedJob, AddOptions } from './new-job.ts';
import type { JobCounts, QueueStats } from './stats.ts';
import type { WorkOptions } from './work-options.ts';
import type { QueueWorker } from './worker.ts';

export interface QueueOptions {
  /** The keys begin with this and the name. Default: `queues/`. */
  readonly prefix?: string;
}

export class Queue<Data = unknown> {
  /** The prefix of all its keys. */
  readonly folder: string;
  readonly namespaceName: string;
  readonly #host: Host;

  constructor(host: Host, name: string, options: QueueOptions) {
    checkOptions(options, { prefix: checkText });
    this.folder = folderOf(options.prefix ?? 'queues/', name);
    this.namespaceName = host.kv.namespaceName;
    this.#host = host;
  }

  /** `data` is anything that JSON can hold. In a transaction, use `tx.enqueue`. */
  add(data: Data, options: AddOptions & CallOptions = {}): Promise<AddedJob> {
    return this.#host.track(async () => {
      const copy = copyOfData(data);
      return (await load()).addJob(this.#host, this.folder, copy, options);
    });
  }

  /** The state and the data of a job. Undefined if the id is unknown. In a transaction, use `tx.getJob`. */
  get(id: string, options?: CallOptions): Promise<FoundJob<Data> | undefined> {
    return this.#host.track(async () => (await load()).getJob(this.#host, this, id, options));
  }

  /**
   * Deletes a job that is waiting or delayed, and frees its id. Returns false for any other job. In a
   * transaction, use `tx.removeJob`.
   */
  remove(id: string, options?: CallOptions): Promise<boolean> {
    return this.#host.track(async () => (await load()).removeJob(this.#host, this, id, options));
  }

  /** Starts a worker. A job is done when `handler` returns, and is retried if it throws. */
  async work(
    handler: (job: Job<Data>) => unknown,
    options: WorkOptions<Data> = {},
  ): Promise<QueueWorker> {
    return (await load()).QueueWorker.start(this.#host, this.folder, handler, options);
  }

  /** The numbers of jobs, at one revision. */
  async counts(options?: CallOptions): Promise<JobCounts> {
    return (await load()).countJobs(this.#host, this.folder, options);
  }

  /** Like `counts`, with the number of workers and the age of the oldest job that is due. */
  async stats(options?: CallOptions): Promise<QueueStats> {
    return (await load()).readStats(this.#host, this.folder, options);
  }

  /** Yields the jobs that have used up their attempts, in the order of their ids. */
  async *dead(options?: CallOptions): AsyncGenerator<DeadJob<Data>, void> {
    yield* (await load()).listDeadJobs<Data>(this.#host, this.folder, options);
  }

  /** Gives a dead job all its attempts again. Returns false if there is no such job. */
  async retry(id: string, options?: CallOptions): Promise<boolean> {
    return (await load()).retryDeadJob(this.#host, this.folder, id, options);
  }

  /** Deletes a dead job, and frees its id. Returns false if there is no such job. */
  async discard(id: string, options?: CallOptions): Promise<boolean> {
    return (await load()).discardDeadJob(this.#host, this.folder, id, options);
  }
}
