/**
 * One answer's share of the `AnswerBudget`, which limits the memory of all answers together. The
 * code that builds the answer reserves memory as the answer grows. Memory that exists already is
 * counted even beyond the limit.
 *
 * Once the shared part of the budget is used up, only one answer at a time may keep growing. So the
 * code calls `finishGrowing` before it waits for the client. It calls `close` when the answer has
 * been written to the socket.
 */
import { type Failure, isFailure } from '@kvstore/contract';
import type { Account, AnswerBudget, Recipient } from './answer-budget.ts';

/**
 * A read without side effects. `isRepeat` is true if an earlier attempt has already passed the rate
 * limits.
 */
type Read<Result> = (timeoutMs: number, isRepeat: boolean) => Promise<Result | Failure>;

export class AnswerMemory {
  readonly budget: AnswerBudget;
  readonly #account: Account;

  /**
   * `recipient` is the client that the answer is for. Small answers to a client are exempt from the
   * budget. Without a recipient, every byte counts.
   */
  constructor(budget: AnswerBudget, recipient?: Recipient) {
    this.budget = budget;
    this.#account = {
      recipient,
      bytes: 0,
      isCounted: false,
      isClosed: false,
      holder: undefined,
      share: undefined,
    };
  }

  get bytes(): number {
    return this.#account.bytes;
  }

  /** False while the answer is too small to count against the budget. */
  get isCounted(): boolean {
    return this.#account.isCounted;
  }

  /** How much all answers of the caller may hold. Infinite for a caller without a share. */
  get shareBytes(): number {
    return this.budget.bytesPerThread * (this.#account.holder?.share?.fraction ?? Infinity);
  }

  /** Counts the answer toward the share of its caller, if that has one. */
  assignTo(holder: Account['holder']): void {
    this.#account.holder = holder;
  }

  /** Reserves more memory if that is possible without waiting. */
  tryReserve(bytes: number): boolean {
    return this.budget.tryGrant(this.#account, bytes);
  }

  /** Waits for more memory. Returns OVERLOADED after `timeoutMs`, or VALUE_TOO_LARGE if it can never fit. */
  reserve(bytes: number, timeoutMs: number): Promise<Failure | undefined> {
    return this.budget.grant(this.#account, bytes, timeoutMs);
  }

  /**
   * Runs a read and reserves memory for its result, whose size is not known in advance. A result
   * that does not fit is dropped, and read again when there is memory for it.
   */
  async read<Result extends object>(
    read: Read<Result>,
    bytesOf: (result: Result) => number,
    timeoutMs: number,
  ): Promise<Result | Failure> {
    const endMs = performance.now() + timeoutMs;
    const result = await read(timeoutMs, false);
    if (isFailure(result)) return result;
    const bytes = bytesOf(result);
    // Do not await `readAgain`: this suspended function would keep the dropped result in memory.
    return this.tryReserve(bytes)
      ? result
      : this.readAgain(bytes, read, bytesOf, endMs - performance.now());
  }

  /**
   * Continues `read` after a result of `bytes` was dropped: waits for that much memory, then
   * repeats the read. The new result may have another size. Any surplus memory is released. If the
   * result has grown and no longer fits, the method drops it and starts over with the new size.
   */
  async readAgain<Result extends object>(
    bytes: number,
    read: Read<Result>,
    bytesOf: (result: Result) => number,
    timeoutMs: number,
  ): Promise<Result | Failure> {
    const endMs = performance.now() + timeoutMs;
    const refusal = await this.reserve(bytes, timeoutMs);
    if (refusal !== undefined) return refusal;
    const result = await read(Math.max(1, Math.floor(endMs - performance.now())), true);
    const newBytes = isFailure(result) ? 0 : bytesOf(result);
    if (newBytes <= bytes) {
      this.release(bytes - newBytes);
      return result;
    }
    if (this.tryReserve(newBytes - bytes)) return result;
    this.release(bytes);
    return this.readAgain(newBytes, read, bytesOf, endMs - performance.now());
  }

  /** Counts memory that exists already and cannot be refused, even beyond the budget. */
  forceReserve(bytes: number): void {
    this.budget.resize(this.#account, this.bytes + bytes);
  }

  /**
   * Raises the counted total to at least `bytes`. Call it with the size of the encoded answer,
   * which replaces the data that was read.
   */
  growTo(bytes: number): void {
    if (bytes > this.bytes) this.forceReserve(bytes - this.bytes);
  }

  release(bytes: number): void {
    this.forceReserve(-bytes);
  }

  /**
   * Declares that the answer has stopped growing. If it was the one answer that may keep growing,
   * another answer takes its place.
   */
  finishGrowing(): void {
    this.budget.yieldPriority(this.#account);
  }

  /** Releases everything. Later reservations fail, and other calls have no effect. */
  close(): void {
    this.budget.close(this.#account);
  }
}
