/**
 * `kv.transact`: runs a function until it commits without a conflict.
 *
 * Invariant: the function runs again only if the store has said that nothing was changed, or if no
 * commit was sent.
 */
import type { UnfinishedWrites } from '../calls/call-order.ts';
import { checkFunction, checkOptions } from '../model/checks.ts';
import { ConflictBackoff } from '../model/conflicts.ts';
import { millisecondsOf } from '../model/duration.ts';
import { KvError } from '../model/errors.ts';
import { type CallOptions, callOptionsOf, PLAIN_WRITE_RULES } from '../model/options.ts';
import { nowMs } from '../runtime/clock.ts';
import { sleep } from '../runtime/timer.ts';
import type { Host } from './host.ts';
import { Snapshot } from './snapshot.ts';
import { BufferedTransaction } from './transaction.ts';

/** `onWorkFailed` is called if `work` throws an error of its own, rather than that of a read. */
export async function transact<Result>(
  { kv, timeoutMs, unfinishedWrites }: Host,
  work: (tx: BufferedTransaction) => Result | Promise<Result>,
  given: CallOptions = {},
  onWorkFailed?: () => void,
): Promise<Result> {
  checkFunction(work, 'the function of a transaction');
  checkOptions(given, PLAIN_WRITE_RULES);
  const options = callOptionsOf(given);
  const limitMs = options.timeout === undefined ? timeoutMs : millisecondsOf(options.timeout);
  const deadline = nowMs() + limitMs;
  const backoff = new ConflictBackoff();
  let earlierWrites: UnfinishedWrites | undefined = unfinishedWrites();
  let passedTimeMs = 0;
  for (let runs = 1; ; runs++) {
    options.signal?.throwIfAborted();
    const snapshot = new Snapshot(kv, options, earlierWrites, passedTimeMs);
    const tx = new BufferedTransaction(kv, snapshot);
    let hasWorkReturned = false;
    try {
      const result = await work(tx);
      hasWorkReturned = true;
      tx.end();
      if (await tx.commit(options)) return result;
    } catch (thrown) {
      tx.end();
      if (snapshot.interruption === undefined) {
        if (onWorkFailed && !hasWorkReturned && !(await hasFailedRead(snapshot))) onWorkFailed();
        throw thrown;
      }
    }
    const pauseMs = backoff.nextMs();
    if (options.retry === false || nowMs() + pauseMs > deadline)
      throw snapshot.interruption ?? conflictError(runs);
    if (snapshot.interruption !== undefined) {
      await earlierWrites?.finished(options);
      earlierWrites = undefined;
      ({ passedTimeMs } = snapshot);
    }
    await sleep(pauseMs, options.signal);
  }
}

function hasFailedRead(snapshot: Snapshot): Promise<boolean> {
  return snapshot.checks().then(
    () => false,
    () => true,
  );
}

function conflictError(runs: number): KvError {
  return new KvError(
    'CONDITION_FAILED',
    `nothing was changed: others changed what the transaction had read, in ${runs} of ${runs} runs. Give it a longer timeout, or read fewer keys`,
    { retryable: true, problem: { reason: 'mismatch' } },
  );
}
