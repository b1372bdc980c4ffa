/**
 * The batches for which the leader had no room, and when each is proposed again.
 *
 * Invariant: refused batches are retried one at a time and in order, because a later one may write
 * the same keys.
 */
import { backoffMs } from '@kvstore/std';
import type { OutstandingBatch } from './outstanding-batch.ts';
import { mayShareKey } from './deferrals/flows.ts';

const RETRY_BACKOFF = { pauseMsMin: 10, pauseMsMax: 250 };

export class RefusedBatches {
  /** All batches of the writer that are in flight, in order. */
  readonly #outstanding: ReadonlyMap<number, OutstandingBatch>;
  readonly #refused = new Set<OutstandingBatch>();

  constructor(outstanding: ReadonlyMap<number, OutstandingBatch>) {
    this.#outstanding = outstanding;
  }

  get isEmpty(): boolean {
    return this.#refused.size === 0;
  }

  /**
   * Records a refusal, and schedules the retry. Close to the deadline there is no retry: its answer
   * might come too late, which would turn a definite refusal into an unknown outcome.
   */
  add(batch: OutstandingBatch, nowMs: number): void {
    const pauseMs = backoffMs(RETRY_BACKOFF, batch.refusals);
    batch.refusals += 1;
    const nextMs = nowMs + pauseMs;
    this.#refused.add(batch);
    // Reset the writer's separate backoff for unanswered proposals, because the leader has
    // answered.
    batch.attempts = 0;
    // Retry only if the answer would then have more than `pauseMs` to arrive before the deadline.
    batch.nextActionMs = nextMs + pauseMs < batch.earliestDeadlineMs ? nextMs : Infinity;
  }

  /**
   * Whether to retry the batch now. Its pause must be over, and it must be the oldest outstanding
   * batch. All later batches must have been refused too, because one that is still on its way could
   * reach the log before the retry.
   */
  isDue(batch: OutstandingBatch, nowMs: number): boolean {
    if (nowMs < batch.nextActionMs) return false;
    return [...this.#outstanding.values()].every(
      (other) => other.batchNo >= batch.batchNo && waitsForRoom(other),
    );
  }

  /**
   * Called when a batch ends, to keep the writes of each key in order. If this batch may have
   * reached the log, a retry of an earlier batch would land after it. So earlier, uncommitted
   * batches that may share a key with this one are marked `hasLaterConflict`, and are not retried
   * if the leader refuses them.
   *
   * Keys rarely have to be compared, because batches nearly always end in order.
   */
  onFinished(batch: OutstandingBatch): void {
    this.#refused.delete(batch);
    if (batch.possibleLogCopies === 0) return;
    for (const earlier of this.#outstanding.values()) {
      if (earlier.batchNo > batch.batchNo) return;
      if (earlier.committedIndex === undefined) {
        earlier.hasLaterConflict ||= mayShareKey(earlier.waiting, batch.waiting);
      }
    }
  }

  clear(): void {
    this.#refused.clear();
  }
}

/** Whether the batch was refused and is certainly not in the log. */
export function waitsForRoom({ refusals, possibleLogCopies }: OutstandingBatch): boolean {
  return refusals > 0 && possibleLogCopies === 0;
}
