/** The transaction that marks a job as done, together with the writes of its function. */
import { checkFunction, invalid } from '../model/checks.ts';
import { isStoreFull } from '../model/errors.ts';
import type { MessageOptions } from '../model/options.ts';
import { sleep } from '../runtime/timer.ts';
import type { Host } from './host.ts';
import type { JobSignal } from './job-signal.ts';
import { transact } from './transact.ts';
import type { BufferedTransaction, Transaction } from './transaction.ts';

/**
 * Like `kv.transact`, and completes the job with the same commit, so these writes happen once.
 * After a conflict `work` runs again while the job is held, or until a `timeout` of this call.
 * Rejects with `LEASE_NOT_FOUND` if the job was lost.
 */
export type Complete = <Result>(
  work: (tx: Transaction) => Result | Promise<Result>,
  options?: MessageOptions,
) => Promise<Result>;

const SPACE_POLL_MS = 1_000;

export class Completion {
  /** Whether the last commit of `complete` was refused by a full store. */
  isWaitingForSpace = false;
  readonly #mayWaitForSpace: () => boolean;
  readonly #host: Host;
  readonly #held: AbortSignal;
  readonly #markDone: (tx: BufferedTransaction) => void;
  #commit: Promise<unknown> | undefined;
  #hasReturned = false;
  #storeError: unknown;

  /** `held` aborts when the job is lost. On a full store, `complete` waits while `mayWaitForSpace`. */
  constructor(
    host: Host,
    held: AbortSignal,
    markDone: (tx: BufferedTransaction) => void,
    mayWaitForSpace = (): boolean => false,
  ) {
    this.#mayWaitForSpace = mayWaitForSpace;
    this.#host = host;
    this.#held = held;
    this.#markDone = markDone;
  }

  /**
   * Runs the job's function, and returns whether it has completed the job. A failed `complete` fails
   * the job, even if the function has caught the error or has not waited for it. Detaches `signal`.
   */
  async run(job: () => unknown, signal: JobSignal): Promise<boolean> {
    try {
      await job();
      if (this.#commit === undefined) signal.throwIfGivenUp();
    } finally {
      signal.detach();
      this.#hasReturned = true;
      await this.#commit?.catch(() => undefined);
    }
    await this.#commit;
    return this.#commit !== undefined;
  }

  /** Whether `complete` has failed with this error in a read or in its commit, and not in its function. */
  isStoreError(error: unknown): boolean {
    return error !== undefined && error === this.#storeError;
  }

  readonly complete: Complete = (work, options) => {
    checkFunction(work, 'the argument of complete');
    if (this.#hasReturned || this.#commit !== undefined)
      throw invalid('complete can be called once, before the function of the job returns');
    const workAndMarkDone = (tx: BufferedTransaction) => {
      this.#markDone(tx);
      return work(tx);
    };
    let hasWorkFailed = false;
    const job = { held: this.#held, onWorkFailed: () => (hasWorkFailed = true) };
    const run = () => transact(this.#host, workAndMarkDone, options, job);
    const commit = options?.timeout === undefined ? this.#untilThereIsSpace(run) : run();
    this.#commit = commit;
    // `run` reports the error.
    commit.catch((error: unknown) => {
      if (!hasWorkFailed) this.#storeError = error;
    });
    return commit;
  };

  /** Giving up would repeat the whole job, with its effects outside the store. */
  async #untilThereIsSpace<Result>(run: () => Promise<Result>): Promise<Result> {
    for (;;) {
      try {
        const result = await run();
        this.isWaitingForSpace = false;
        return result;
      } catch (error) {
        this.isWaitingForSpace = isStoreFull(error);
        if (!this.isWaitingForSpace || !this.#mayWaitForSpace()) throw error;
        await sleep(SPACE_POLL_MS);
        if (this.#held.aborted || !this.#mayWaitForSpace()) throw error;
      }
    }
  }
}
