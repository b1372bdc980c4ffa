/** Runs jobs on a repository one at a time: a backup must not run during pruning. */
import type { Clock } from '@kvstore/std';

export type JobKind = 'backup' | 'retention' | 'verification' | 'restore';

export interface Job {
  readonly kind: JobKind;
  /** Start of the job, in log time. */
  readonly sinceMs: number;
}

export class Jobs {
  readonly #clock: Pick<Clock, 'wallMs'>;
  #queueTail: Promise<unknown> = Promise.resolve();
  #pendingCount = 0;
  running: Job | undefined;

  /** `clock` is the cluster's log clock, whose `wallMs` returns log time. */
  constructor(clock: Pick<Clock, 'wallMs'>) {
    this.#clock = clock;
  }

  /** Whether no job is running or queued. */
  get isIdle(): boolean {
    return this.#pendingCount === 0;
  }

  /** Resolves when all currently running and queued jobs have finished. */
  get allFinished(): Promise<unknown> {
    return this.#queueTail;
  }

  run<Result>(kind: JobKind, work: () => Promise<Result>): Promise<Result> {
    this.#pendingCount += 1;
    const done = this.#queueTail.then(async () => {
      this.running = { kind, sinceMs: this.#clock.wallMs() };
      try {
        return await work();
      } finally {
        this.running = undefined;
        this.#pendingCount -= 1;
      }
    });
    this.#queueTail = done.catch(() => undefined);
    return done;
  }
}
