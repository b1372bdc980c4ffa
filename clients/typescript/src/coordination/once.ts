/**
 * `kv.once`: one of several callers runs a scheduled job. `running/TICK` is its lock, and `done/TICK`
 * is written only while that lock is held.
 */
import {
  checkFunction,
  checkText,
  givenOptions,
  invalid,
  rule,
  type Rules,
  type WithoutNulls,
} from '../model/checks.ts';
import { checkDuration, type Duration, wholeSeconds } from '../model/duration.ts';
import { KvError } from '../model/errors.ts';
import { checkSignal } from '../model/options.ts';
import { withAnySignal } from '../runtime/abort.ts';
import { type Complete, Completion } from './completion.ts';
import type { Host } from './host.ts';
import { JobSignal } from './job-signal.ts';
import type { Lock } from './locks/lock.ts';
import { folderOf } from './names.ts';
import { isFencedOff, isOutage, type JobFailure, OutageBackoff } from './outages.ts';
import { transact } from './transact.ts';
import type { Transaction } from './transaction.ts';

export interface OnceOptions {
  /** How soon another caller takes over from one that has died. Default: 15 seconds. */
  readonly ttl?: Duration | null;
  /** How long a finished tick is known. Default: 7 days. */
  readonly remember?: Duration;
  /** The keys begin with this and the name. Default: `once/`. */
  readonly prefix?: string;
  /** Ends the wait for another caller or for the store, but not a running job. */
  readonly signal?: AbortSignal;
}

export interface OnceRun {
  /** Aborts when another caller may have taken over, and when the client closes. Then only `complete` finishes the tick. */
  readonly signal: AbortSignal;
  readonly complete: Complete;
}

export const ONCE_PREFIX = 'once/';

const RULES: Rules = {
  ttl: checkDuration,
  remember: checkDuration,
  prefix: checkText,
  signal: checkSignal,
};
const checkTick = rule(
  "a text or an integer that is equal in all replicas, such as '2030-01-31'",
  (tick) => (typeof tick === 'string' && tick !== '') || Number.isSafeInteger(tick),
);
/** How often a call begins again after an outage or a lost lock. */
const ATTEMPTS_MAX = 10;

export async function once(
  host: Host,
  name: string,
  tick: string | number,
  job: (run: OnceRun) => unknown,
  options: OnceOptions,
): Promise<boolean> {
  checkTick(tick, 'the tick');
  checkFunction(job, 'the job');
  const given = givenOptions(options, RULES);
  return withAnySignal([...host.closing, given.signal], (signal) =>
    runOnce(host, name, tick, job, { ...given, signal }),
  );
}

async function runOnce(
  host: Host,
  name: string,
  tick: string | number,
  job: (run: OnceRun) => unknown,
  options: WithoutNulls<OnceOptions> & { readonly signal: AbortSignal },
): Promise<boolean> {
  const { ttl = '15s', remember = '7d', prefix = ONCE_PREFIX, signal } = options;
  if (wholeSeconds(remember) === 0) throw invalid('remember must be at least 1 second');
  const { kv } = host;
  const folder = folderOf(prefix, name);
  const doneKey = `${folder}done/${tick}`;
  const ownLocks: Lock[] = [];

  /** Whether this call has finished the job. Undefined if nobody has. */
  const readOutcome = async (): Promise<boolean | undefined> => {
    const done = await kv.get(doneKey, { signal });
    return done && ownLocks.some(({ revision }) => revision === done.value);
  };
  const run = async (lock: Lock): Promise<true | JobFailure> => {
    ownLocks.push(lock);
    const markDone = (tx: Transaction): void => {
      tx.holding(lock);
      tx.put(doneKey, lock.revision, { ttl: remember });
    };
    const completion = new Completion(host, lock.signal, markDone);
    const jobSignal = new JobSignal(lock.signal);
    const onceRun: OnceRun = {
      get signal() {
        return jobSignal.get();
      },
      complete: completion.complete,
    };
    let hasCompleted: boolean | undefined;
    try {
      hasCompleted = await completion.run(() => job(onceRun), jobSignal);
      if (!hasCompleted) await transact(host, markDone);
      return true;
    } catch (error) {
      // A job may stop with any error when its signal aborts.
      lock.signal.throwIfAborted();
      const hasJobReturned = hasCompleted !== undefined;
      if (hasJobReturned) throw error;
      if (!completion.isStoreError(error)) return { kind: 'job-failed', error };
      // A commit can also fail for a lease or a lock of the job's own choice.
      if (!KvError.is(error, 'LEASE_NOT_FOUND') || (await isFencedOff(kv, lock, error, signal)))
        throw error;
      return { kind: 'job-failed', error };
    }
  };
  const runUnlessDone = async (lock: Lock) => (await readOutcome()) ?? run(lock);

  const backoff = new OutageBackoff();
  for (let attempt = 1; ; attempt++) {
    let outcome: boolean | JobFailure;
    try {
      outcome =
        (await readOutcome()) ??
        (await kv.withLock(`${folder}running/${tick}`, runUnlessDone, { ttl, signal }));
    } catch (thrown) {
      if (!isOutage(thrown) || signal.aborted || attempt === ATTEMPTS_MAX) throw thrown;
      await backoff.pause(signal);
      continue;
    }
    if (typeof outcome === 'boolean') return outcome;
    throw outcome.error;
  }
}
