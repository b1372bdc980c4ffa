/**
 * The state that the gateway threads of a node share for their `AnswerBudget`, which limits the
 * memory of responses.
 *
 * Responses that grow could deadlock, each waiting for memory that the others hold. So one response
 * at a time has "priority", and may exceed its thread's share. The ledger records how much memory
 * each thread holds, and which threads wait for priority. This module is loaded only if there are
 * several threads.
 *
 * Invariants
 *   1. At most one thread has the priority.
 *   2. A thread that was refused the priority gets it before those that were refused later.
 */
import type { GatewayThread } from '@kvstore/lifecycle';

export class AnswerLedger {
  /**
   * The number of gateway threads, plus one for the main thread. The main thread delivers changes
   * to sinks, and needs memory for that too.
   */
  readonly threads: number;
  readonly #index: number;
  /**
   * The memory that each thread holds. This array and the next two have one cell per thread, which
   * only that thread writes.
   */
  readonly #heldBytes: BigInt64Array;
  /** The number of requests that wait for memory in each thread. */
  readonly #waiting: BigInt64Array;
  /**
   * Each thread's ticket in the queue for priority, or 0 if it is not queued. Tickets are numbered
   * from 1 by the counter `#lastTicket`, and the lowest goes first.
   */
  readonly #tickets: BigInt64Array;
  readonly #lastTicket: BigInt64Array;
  /** A single cell: 1 while a thread has the priority, and 0 otherwise. */
  readonly #priority: BigInt64Array;

  constructor(thread: GatewayThread) {
    const cells = (name: string, count: number) =>
      new BigInt64Array(thread.sharedMemory(`answers.${name}`, 8 * count));
    this.threads = thread.count + 1;
    this.#index = thread.index;
    this.#heldBytes = cells('held', this.threads);
    this.#waiting = cells('waiting', this.threads);
    this.#tickets = cells('tickets', this.threads);
    this.#lastTicket = cells('last-ticket', 1);
    this.#priority = cells('priority', 1);
  }

  get areOthersWaiting(): boolean {
    return this.#otherThreadValues(this.#waiting).some((count) => count > 0);
  }

  /**
   * The bytes held by the other threads. Each thread counts as at least `bytesMin`, because it
   * may reserve that much at any time.
   */
  bytesHeldByOthers(bytesMin: number): number {
    return this.#otherThreadValues(this.#heldBytes).reduce(
      (sum, bytes) => sum + Math.max(bytes, bytesMin),
      0,
    );
  }

  setHeldBytes(bytes: number): void {
    Atomics.store(this.#heldBytes, this.#index, BigInt(Math.ceil(bytes)));
  }

  setWaiterCount(count: number): void {
    Atomics.store(this.#waiting, this.#index, BigInt(count));
  }

  /**
   * Returns true if this thread has got the priority. Otherwise the thread is queued, and must ask
   * again or call `leaveQueue`.
   */
  claimPriority(): boolean {
    // Keep this thread's ticket, or draw the next one. `Atomics.add` returns the value before the
    // addition.
    let ticket = Atomics.load(this.#tickets, this.#index);
    if (ticket === 0n) ticket = Atomics.add(this.#lastTicket, 0, 1n) + 1n;
    const isFirst = this.#otherThreadValues(this.#tickets).every(
      (other) => other === 0 || other > ticket,
    );
    const isGranted = isFirst && Atomics.exchange(this.#priority, 0, 1n) === 0n;
    Atomics.store(this.#tickets, this.#index, isGranted ? 0n : ticket);
    return isGranted;
  }

  releasePriority(): void {
    Atomics.store(this.#priority, 0, 0n);
  }

  leaveQueue(): void {
    Atomics.store(this.#tickets, this.#index, 0n);
  }

  #otherThreadValues(cells: BigInt64Array): number[] {
    const others = [...cells.keys()].filter((index) => index !== this.#index);
    return others.map((index) => Number(Atomics.load(cells, index)));
  }
}
