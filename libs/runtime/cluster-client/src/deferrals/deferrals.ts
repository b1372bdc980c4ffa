/**
 * Throttles a gateway after the state machine has deferred its writes, which happens when a log
 * entry reaches its work limit. A deferred write was not applied, and must be sent again. Each
 * attempt takes space in the log. The "window" is the number of batches that may be in flight.
 *
 * Invariants
 *   1. After a deferral nothing is sent until all outstanding batches have finished. The state
 *      machine defers those batches too, so the writes are requeued in their original order. Then
 *      one flow (group of related writes, see `flows.ts`) moves to the end of the queue: the flow
 *      that probably used up the work limit.
 *   2. Sending resumes with a window of one batch, which doubles after each fully applied batch. So
 *      deferred writes add little to the log.
 */
import { Limits } from '@kvstore/contract';
import { type Outcome, RejectCode } from '@kvstore/state-machine';
import type { OutstandingBatch, PendingWrite } from '../outstanding-batch.ts';
import { type Flow, flowOf, splitOffFlow } from './flows.ts';

const NONE: readonly PendingWrite[] = [];

export class Deferrals {
  /** The number of writes deferred so far. */
  count = 0;
  /** The batch number of each write deferred since the last `resume`, to restore their order. */
  readonly #batchOf = new Map<PendingWrite, number>();
  #window: number = Limits.sessionBatchesMax;
  /**
   * The flow of the last applied write. That write
   * probably exhausted its entry's work limit, so `resume` moves its flow to the end of the queue.
   */
  #lastFlow: Flow | undefined;

  /**
   * Removes the deferred writes from an applied batch. The caller queues them again. `waiting` and
   * `outcomes` have one element per command of the batch, and a write that is already answered is
   * undefined in `waiting`.
   */
  extractDeferred(
    { batchNo, waiting }: OutstandingBatch,
    outcomes: readonly Outcome[],
  ): readonly PendingWrite[] {
    const firstDeferred = outcomes.findIndex(isDeferred);
    const isFullyApplied = firstDeferred === -1;
    const appliedCount = isFullyApplied ? outcomes.length : firstDeferred;
    const lastApplied = waiting[appliedCount - 1];
    const flow = lastApplied && flowOf(lastApplied.command);
    if (flow !== undefined) this.#lastFlow = flow;
    if (isFullyApplied) {
      this.#window = Math.min(2 * this.#window, Limits.sessionBatchesMax);
      return NONE;
    }
    const deferred: PendingWrite[] = [];
    for (const [index, write] of waiting.entries()) {
      if (write === undefined || !isDeferred(outcomes[index] as Outcome)) continue;
      waiting[index] = undefined;
      this.#batchOf.set(write, batchNo);
      deferred.push(write);
    }
    this.count += deferred.length;
    return deferred;
  }

  /** Whether deferred writes wait for the outstanding batches to end. */
  get isDraining(): boolean {
    return this.#batchOf.size > 0;
  }

  /** Whether writes were deferred lately, so that fewer batches are sent at a time. */
  get isThrottling(): boolean {
    return this.isDraining || this.#window < Limits.sessionBatchesMax;
  }

  /** Whether another batch may be sent while `outstanding` batches are in flight. */
  allowsBatch(outstanding: number): boolean {
    return !this.isDraining && outstanding < this.#window;
  }

  /** Called while no batch is outstanding. Returns the queue in the order for sending. */
  resume(queue: PendingWrite[]): PendingWrite[] {
    if (!this.isDraining) return queue;
    // Deferred writes come first, in the order of their original batches. All other writes sort
    // after them.
    const batchOf = (write: PendingWrite) => this.#batchOf.get(write) ?? Number.MAX_SAFE_INTEGER;
    const ordered = queue.toSorted((a, b) => batchOf(a) - batchOf(b));
    this.#batchOf.clear();
    this.#window = 1;
    return this.#lastFlow === undefined ? ordered : splitOffFlow(ordered, this.#lastFlow).flat();
  }
}

function isDeferred(outcome: Outcome): boolean {
  return outcome.kind === 'rejected' && outcome.code === RejectCode.deferred;
}
