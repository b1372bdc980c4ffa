/** Count, sum and extremes of numbers, in constant memory. */
import { failure, FailureException } from '@kvstore/contract';

export class Statistics {
  count = 0;
  min = Infinity;
  max = -Infinity;
  #sum = 0;
  /** What rounding has taken from the sum (Neumaier's summation). */
  #lost = 0;

  add(value: number): void {
    this.count += 1;
    if (value < this.min) this.min = value;
    if (value > this.max) this.max = value;
    const before = this.#sum;
    const sum = before + value;
    this.#lost += Math.abs(before) >= Math.abs(value) ? before - sum + value : value - sum + before;
    this.#sum = sum;
  }

  /** Throws `FailureException` after an overflow. */
  get sum(): number {
    const sum = this.#sum + this.#lost;
    if (Number.isFinite(sum)) return sum;
    const detail = 'The sum is beyond the range of a 64-bit float: ask for fewer values.';
    throw new FailureException(failure('CONDITION_FAILED', detail));
  }
}
