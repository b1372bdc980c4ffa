/**
 * The locks that a client waits for or holds, and the jobs of `withLock`.
 *
 * Invariant: `close` never releases a lock whose job is running, because another holder could then
 * start beside that job.
 */
import type { CallContext } from '../../calls/call-context.ts';
import { get } from '../../keys/reads.ts';
import { checkFunction, describeValue, invalid } from '../../model/checks.ts';
import type { Entry } from '../../model/entry.ts';
import type { ReadOptions } from '../../model/options.ts';
import { PendingCalls } from '../../runtime/pending-calls.ts';
import type { Borrower } from './borrower.ts';
import { releaseOrExpire, stopRenewing } from './lease.ts';
import { Lock, type LockClient, type LockOptions } from './lock.ts';

interface LockUse {
  /** Ends the wait, or aborts the signal of the lock. */
  readonly closing: AbortController;
  readonly hasValue: boolean;
  readonly hasJob: boolean;
  readonly borrower: Borrower | undefined;
  /** Absent during the wait. */
  lock?: Lock;
}

export class ClientLocks {
  readonly #uses = new Set<LockUse>();
  /** The held locks without a value, by `idOf`. */
  readonly #emptyLocks = new Map<string, Lock>();
  readonly #waitsAndJobs = new PendingCalls();

  async acquire(
    kv: LockClient,
    name: string,
    options?: LockOptions,
    borrower?: Borrower,
  ): Promise<Lock> {
    const use = this.#begin(options, { hasJob: false, borrower });
    const end = () => this.#uses.delete(use);
    try {
      const lock = await this.#track(use, Lock.acquire(kv, name, options, use.closing.signal));
      return this.#hold(use, lock);
    } finally {
      const signal = use.lock?.lease.signal;
      if (signal === undefined || signal.aborted) end();
      else signal.addEventListener('abort', end, { once: true });
    }
  }

  /** Settles as `job` does, even if the lock cannot be released afterwards. */
  async runJob<Result>(
    kv: LockClient,
    name: string,
    job: (lock: Lock) => Promise<Result> | Result,
    options?: LockOptions,
    borrower?: Borrower,
  ): Promise<Result> {
    checkFunction(job, 'job');
    const use = this.#begin(options, { hasJob: true, borrower });
    const run = async (): Promise<Result> => {
      try {
        // The job may only wait for its signal, which does not keep a process alive.
        const lock = await Lock.acquire(kv, name, options, use.closing.signal, {
          keepsProcessAlive: true,
        });
        return await job(this.#hold(use, lock));
      } finally {
        if (use.lock !== undefined) await releaseOrExpire(use.lock.lease);
        this.#uses.delete(use);
      }
    };
    return this.#track(use, run());
  }

  /**
   * Throws if the entry is a lock that this client holds without a value. An update keeps the lease,
   * so its data would be deleted with the lock. A value, in contrast, describes the holder.
   */
  checkUpdatable({ namespace, key, lease, size }: Entry): void {
    if (size === 0 && lease !== undefined && this.#emptyLockOf(namespace, key)?.lease.id === lease)
      throw dataInLockError(key, 'use update() alone, which is atomic');
  }

  /** The same for a put without a lease, which either keeps the lock's lease or replaces the lock. */
  checkPut(namespace: string, key: string): void {
    if (this.#emptyLockOf(namespace, key) !== undefined)
      throw dataInLockError(key, 'describe its holder with { lease: lock.lease }');
  }

  /**
   * Ends the waits with `reason`, aborts the signals of the locks, and waits for the jobs. The lock
   * of a job that takes longer than `limitMs` is left to expire. With `borrower`, this covers only
   * its locks.
   */
  async close(reason: unknown, limitMs: number, borrower?: Borrower): Promise<void> {
    const uses = () =>
      [...this.#uses].filter((use) => borrower === undefined || use.borrower === borrower);
    for (const { closing } of uses()) closing.abort(reason);
    await (borrower?.lockWaitsAndJobs ?? this.#waitsAndJobs).settled(limitMs);
    for (const { lock, hasJob } of uses()) {
      if (hasJob && lock !== undefined) stopRenewing(lock.lease);
    }
  }

  #emptyLockOf(namespace: string, key: string): Lock | undefined {
    // Most clients hold no lock, and their puts need no id.
    return this.#emptyLocks.size === 0 ? undefined : this.#emptyLocks.get(idOf(namespace, key));
  }

  /** Records a lock that was just acquired, until its lease ends. */
  #hold(use: LockUse, lock: Lock): Lock {
    use.lock = lock;
    const { signal } = lock.lease;
    if (use.hasValue || signal.aborted) return lock;
    const id = idOf(lock.namespaceName ?? '', lock.name);
    this.#emptyLocks.set(id, lock);
    const forget = () => this.#emptyLocks.get(id) === lock && this.#emptyLocks.delete(id);
    signal.addEventListener('abort', forget, { once: true });
    return lock;
  }

  #track<Result>({ borrower }: LockUse, call: Promise<Result>): Promise<Result> {
    return this.#waitsAndJobs.track(borrower?.lockWaitsAndJobs.track(call) ?? call);
  }

  #begin(
    options: LockOptions | undefined,
    { hasJob, borrower }: Pick<LockUse, 'hasJob' | 'borrower'>,
  ): LockUse {
    const use = {
      closing: new AbortController(),
      hasValue: options?.value !== undefined,
      hasJob,
      borrower,
    };
    this.#uses.add(use);
    return use;
  }
}

function idOf(namespace: string, name: string): string {
  return `${namespace}/${name}`;
}

function dataInLockError(key: string, alternative: string): Error {
  return invalid(
    `${describeValue(key)} is a lock that this client holds, so it cannot keep data: give the lock another name, or ${alternative}`,
  );
}

/** Returns what a lock needs of the client `kv`, which has this context. */
export function lockClientOf(kv: Pick<LockClient, 'lease'>, context: CallContext): LockClient {
  const callsOf = (each: CallContext) => ({
    call: each.call,
    get: (key: string, options?: ReadOptions) => get(each, key, options),
  });
  return {
    ...callsOf(context),
    namespaceName: context.namespace,
    lease: (ttl, options) => kv.lease(ttl, options),
    background: callsOf(context.withoutSpans()),
  };
}
