/**
 * `kv.transact`: runs a function until it commits without a conflict.
 *
 * The first run waits for nobody. Its commit waits for a turn on the keys that it writes, and is not
 * sent if an earlier turn has changed what it has read. Later runs have a turn on all their keys.
 *
 * Invariant: the function runs again only if the store has said that nothing was changed, or if no
 * commit was sent.
 */
import { type UnfinishedWrites, unfinishedWrites } from '../calls/unfinished-writes.ts';
import { awaitUserFunction } from '../calls/user-function.ts';
import { needsText } from '../keys/misread-text.ts';
import { checkFunction, checkOptions } from '../model/checks.ts';
import { ConflictBackoff } from '../model/conflicts.ts';
import { millisecondsOf } from '../model/duration.ts';
import type { Entry } from '../model/entry.ts';
import { KvError } from '../model/errors.ts';
import {
  type CallOptions,
  callOptionsOf,
  type MessageOptions,
  PLAIN_WRITE_RULES,
} from '../model/options.ts';
import { nowMs } from '../runtime/clock.ts';
import { sleep } from '../runtime/timer.ts';
import type { Host } from './host.ts';
import { type Footprint, KeyTurns } from './key-turns.ts';
import { Snapshot } from './snapshot.ts';
import { BufferedTransaction } from './transaction.ts';

type Work<Result> = (tx: BufferedTransaction) => Result | Promise<Result>;

/** The job that a transaction completes. */
interface CompletedJob {
  /** Until this aborts, conflicts do not use up the client's default timeout. */
  readonly held: AbortSignal;
  /** Called if the function throws an error of its own, rather than that of a read. */
  readonly onWorkFailed: () => void;
}

type RunOutcome<Result> =
  | { readonly kind: 'committed'; readonly result: Result }
  | { readonly kind: 'conflict'; readonly footprint: Footprint; readonly wasSent: boolean }
  | { readonly kind: 'interrupted'; readonly error: KvError };

export async function transact<Result>(
  host: Host,
  work: Work<Result>,
  options: MessageOptions = {},
  job?: CompletedJob,
): Promise<Result> {
  checkFunction(work, 'the function of a transaction');
  checkOptions(options, PLAIN_WRITE_RULES);
  return new TransactCall(host, work, options, job).run();
}

class TransactCall<Result> {
  readonly #host: Host;
  readonly #work: Work<Result>;
  readonly #options: CallOptions;
  readonly #message: string | undefined;
  readonly #job: CompletedJob | undefined;
  readonly #turns: KeyTurns;
  readonly #backoff = new ConflictBackoff();
  #deadlineMs: number;
  #earlierWrites: UnfinishedWrites | undefined;
  #runs = 0;

  constructor(host: Host, work: Work<Result>, options: MessageOptions, job?: CompletedJob) {
    this.#host = host;
    this.#work = work;
    this.#options = callOptionsOf(options);
    this.#message = options.message ?? undefined;
    this.#job = job;
    this.#turns = new KeyTurns(host.context);
    const { timeout } = options;
    this.#deadlineMs = nowMs() + (timeout === undefined ? host.timeoutMs : millisecondsOf(timeout));
    this.#earlierWrites = unfinishedWrites(host.context.pipeline, host.context.namespace);
  }

  async run(): Promise<Result> {
    try {
      for (;;) {
        const outcome = await this.#runOnce();
        if (outcome.kind === 'committed') return outcome.result;
        if (outcome.kind === 'interrupted') await this.#recoverFrom(outcome.error);
        else await this.#recoverFromConflict(outcome.footprint, outcome.wasSent);
      }
    } finally {
      this.#turns.end();
    }
  }

  async #runOnce(): Promise<RunOutcome<Result>> {
    this.#options.signal?.throwIfAborted();
    this.#runs++;
    const { kv } = this.#host;
    const snapshot = new Snapshot(kv, this.#options, this.#earlierWrites);
    const tx = new BufferedTransaction(kv, snapshot);
    let hasWorkReturned = false;
    try {
      const result = await this.#runWork(tx, snapshot);
      hasWorkReturned = true;
      tx.end();
      const misread = tx.misreadEntries();
      if (misread.size > 0) await this.#compareWithJson(tx, snapshot, misread);
      return await this.#commit(tx, snapshot, result);
    } catch (thrown) {
      tx.end();
      if (snapshot.interruption) return { kind: 'interrupted', error: snapshot.interruption };
      if (this.#job && !hasWorkReturned && !(await hasFailedRead(snapshot)))
        this.#job.onWorkFailed();
      throw thrown;
    }
  }

  #runWork(tx: BufferedTransaction, snapshot: Snapshot): Promise<Result> {
    const work = this.#work;
    return this.#turns.holdDuring(() =>
      awaitUserFunction(work(tx), this.#options, () => snapshot.checks()),
    );
  }

  /** Runs the function with `misread` in place of the stored entries, and commits nothing of it. */
  async #compareWithJson(
    tx: BufferedTransaction,
    snapshot: Snapshot,
    misread: ReadonlyMap<string, Entry>,
  ): Promise<void> {
    const trial = new BufferedTransaction(this.#host.kv, snapshot, misread);
    try {
      await this.#runWork(trial, snapshot);
    } catch (thrown) {
      if (needsText(thrown)) return;
      throw thrown;
    } finally {
      trial.end();
    }
    tx.refuseMisreadings(trial);
  }

  async #commit(
    tx: BufferedTransaction,
    snapshot: Snapshot,
    result: Result,
  ): Promise<RunOutcome<Result>> {
    const footprint = await tx.footprint();
    // Reads alone took effect at their snapshot.
    if (footprint === undefined) return { kind: 'committed', result };
    if (!this.#turns.hasQueued && this.#options.retry !== false) {
      await this.#takeTurn({ reads: [], writes: footprint.writes });
      if (this.#turns.areChanged(footprint.reads, snapshot.revision))
        return { kind: 'conflict', footprint, wasSent: false };
    }
    const revision = await tx.commit(this.#options, this.#message);
    if (revision === undefined) return { kind: 'conflict', footprint, wasSent: true };
    this.#turns.recordCommit(footprint, revision);
    return { kind: 'committed', result };
  }

  async #recoverFrom(interruption: KvError): Promise<void> {
    const pauseMs = this.#backoff.nextMs();
    if (!this.#mayRunAgainIn(pauseMs)) throw interruption;
    this.#turns.end();
    await this.#earlierWrites?.finished(this.#options);
    this.#earlierWrites = undefined;
    await sleep(pauseMs, this.#options.signal);
  }

  async #recoverFromConflict(footprint: Footprint, wasSent: boolean): Promise<void> {
    const { timeout, signal } = this.#options;
    const pauseMs = wasSent ? this.#backoff.nextMs() : 0;
    // Giving up would repeat the whole job, with its effects outside the store.
    if (timeout === undefined && this.#job?.held.aborted === false)
      this.#deadlineMs = nowMs() + pauseMs + this.#host.timeoutMs;
    if (!this.#mayRunAgainIn(pauseMs)) throw conflictError(this.#runs);
    // The turn is kept, because the next in line would lose to the same rival.
    if (wasSent) await sleep(pauseMs, signal);
    if (this.#turns.mayKeep(footprint)) return;
    if (!(await this.#takeTurn(footprint))) throw conflictError(this.#runs);
  }

  #mayRunAgainIn(pauseMs: number): boolean {
    return this.#options.retry !== false && nowMs() + pauseMs <= this.#deadlineMs;
  }

  /**
   * Returns false if the call's own timeout has passed first. The wait does not count for the default
   * timeout, because a long queue is not a failure.
   */
  async #takeTurn(footprint: Footprint): Promise<boolean> {
    const options = this.#options;
    const beganMs = nowMs();
    if (options.timeout === undefined) {
      await this.#turns.take(footprint, options);
      this.#deadlineMs += nowMs() - beganMs;
      return true;
    }
    const leftMs = Math.max(Math.ceil(this.#deadlineMs - beganMs), 1);
    try {
      await this.#turns.take(footprint, { ...options, timeout: `${leftMs}ms` });
      return true;
    } catch {
      options.signal?.throwIfAborted();
      return false;
    }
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
