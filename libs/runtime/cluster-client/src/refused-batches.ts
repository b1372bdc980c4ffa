/**
 * The batches for which the leader had no room, and when each is proposed again.
 *
 * Invariant: refused batches are retried one at a time and in order, because a later one may write
 * the same keys. If such a later batch may be in the log already, the refused one is not retried at
 * all, and the writer fails it.
 */
import { backoffMs } from '@kvstore/std';
import type { OutstandingBatch } from './outstanding-batch.ts';
import { mayShareKey } from './deferrals/flows.ts';

const RETRY_BACKOFF = { pauseMsMin: 10, pauseMsMax: 250 };
const NEVER = Infinity;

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
    const retryAtMs = nowMs + pauseMs;
    this.#refused.add(batch);
    // Reset the writer's separate backoff for unanswered proposals, because the leader has
    // answered.
    batch.attempts = 0;
    // Retry only if the answer would then have more than `pauseMs` to arrive before the deadline.
    const hasTimeToRetry = retryAtMs + pauseMs < batch.earliestDeadlineMs;
    batch.nextActionMs = hasTimeToRetry ? retryAtMs : NEVER;
  }

  /**
   * Whether to retry the batch now. Its pause must be over, and it must be the oldest outstanding
   * batch. All later batches must have been refused too, because one that is still on its way could
   * reach the log before the retry.
   */
  isDue(batch: OutstandingBatch, nowMs: number): boolean {
    if (nowMs < batch.nextActionMs) return false;
    return [...this.#outstanding.values()].every((other) => {
      const isEarlier = other.batchNo < batch.batchNo;
      return !isEarlier && waitsForRoom(other);
    });
  }

  /**
   * Called when any batch ends, refused or not, to keep the writes of each key in order.
   *
   * For example, batches 1 and 2 write the same key. Batch 2 reaches the log, and the leader's
   * refusal of batch 1 arrives afterwards. A retry of batch 1 would overwrite the newer value. So
   * batch 1 is marked `hasLaterConflict`, which rules out a retry after a refusal.
   *
   * Keys rarely have to be compared, because batches nearly always end in order.
   */
  onFinished(batch: OutstandingBatch): void {
    this.#refused.delete(batch);
    const mayBeInLog = batch.possibleLogCopies !== 0;
    if (!mayBeInLog) return;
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
