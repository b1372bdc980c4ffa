/**
 * The session of one run of a gateway: its id, its batch numbers, and the window of outstanding
 * batches.
 *
 * Invariants
 *   1. A batch number is used once, for one sequence of bytes.
 *   2. `doneBelow` is at or below every outstanding number. So the state machine keeps the outcome
 *      of every batch that may be sent again.
 *   3. At most `sessionBatchesMax` numbers lie between `doneBelow` and the next number.
 */
import { Limits } from '@kvstore/contract';
import { assert } from '@kvstore/std';

export class Session {
  readonly id: number;
  readonly #outstanding = new Set<number>();
  #next = 1;
  #doneBelow = 1;

  constructor(id: number) {
    assert(id > 0, 'a session id must be positive');
    this.id = id;
  }

  /** All batches with a lower number have ended, so the state machine may drop their outcomes. */
  get doneBelow(): number {
    return this.#doneBelow;
  }

  get isFull(): boolean {
    // Subtract one, because the state machine also counts the batch that it is about to apply.
    return this.#next - this.#doneBelow >= Limits.sessionBatchesMax - 1;
  }

  begin(): number {
    assert(!this.isFull, "a batch must not begin while the session's window is full");
    const batchNo = this.#next++;
    this.#outstanding.add(batchNo);
    return batchNo;
  }

  /** Call when the outcome is known, or this batch will never be sent again. */
  end(batchNo: number): void {
    assert(this.#outstanding.delete(batchNo), 'ended a batch that is not outstanding');
    while (this.#doneBelow < this.#next && !this.#outstanding.has(this.#doneBelow)) {
      this.#doneBelow += 1;
    }
  }
}
