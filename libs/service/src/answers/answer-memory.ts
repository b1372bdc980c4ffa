/**
 * The part of the `AnswerBudget` that one answer holds. Its owner reserves memory as the answer grows, calls
 * `settle` before it waits for the client, and `close` when the socket has taken the answer.
 */
import type { Failure } from '@kvstore/contract';
import type { Account, AnswerBudget, Recipient } from './answer-budget.ts';

export class AnswerMemory {
  readonly budget: AnswerBudget;
  readonly #account: Account;

  /** Without a recipient, small amounts are counted too. */
  constructor(budget: AnswerBudget, recipient?: Recipient) {
    this.budget = budget;
    this.#account = { recipient, bytes: 0, isCounted: false, isClosed: false };
  }

  get bytes(): number {
    return this.#account.bytes;
  }

  /** False while the answer is too small to count against the budget. */
  get isCounted(): boolean {
    return this.#account.isCounted;
  }

  /** Reserves more memory if that is possible without waiting. */
  tryReserve(bytes: number): boolean {
    return this.budget.tryGrant(this.#account, bytes);
  }

  /** Waits for more memory. Returns OVERLOADED after `timeoutMs`, or VALUE_TOO_LARGE if it can never fit. */
  reserve(bytes: number, timeoutMs: number): Promise<Failure | undefined> {
    return this.budget.grant(this.#account, bytes, timeoutMs);
  }

  /** Counts memory that exists already and cannot be refused, even beyond the budget. */
  add(bytes: number): void {
    this.budget.resize(this.#account, this.bytes + bytes);
  }

  release(bytes: number): void {
    this.add(-bytes);
  }

  /** Declares that the answer has stopped growing, so that another one can get priority. */
  settle(): void {
    this.budget.yieldPriority(this.#account);
  }

  /** Releases everything. Later reservations fail, and other calls have no effect. */
  close(): void {
    this.budget.close(this.#account);
  }
}
