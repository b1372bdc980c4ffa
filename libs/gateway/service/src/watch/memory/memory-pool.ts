/**
 * Reserves memory for the changes that watches are sending to clients. The pool has its own limit,
 * and also counts against the gateway's memory budget for all answers (`AnswerBudget`). A `Hold` is
 * a handle on a reservation, and holds with the same key share one reservation, and the value that
 * is built in its memory.
 *
 * Invariants
 *   1. Reservations are granted in the order of their requests.
 *   2. A reservation waits until both the pool and the budget have room for it. But if the pool
 *      holds no memory, any size is granted, so that no reservation waits forever.
 *   3. Only new reservations wait. `Hold.resize` and `adjustHeldBytes` take effect at once, so they
 *      can overdraw the pool.
 */
import type { AnswerBudget } from '../../answers/answer-budget.ts';
import { AnswerMemory } from '../../answers/answer-memory.ts';

export interface Hold<Value = unknown> {
  readonly isGranted: boolean;
  /** Resolves when the reservation is granted, or when all holders have released it. */
  readonly granted: Promise<void>;
  /** Returns the shared value that the memory was reserved for. Only the first caller's `make` runs. */
  getOrCreateValue(make: () => Value): Value;
  /** Sets the size, even if that exceeds the pool. */
  resize(bytes: number): void;
  /** May be called more than once. */
  release(): void;
}

interface Reservation<Value> {
  readonly key: string | undefined;
  readonly grant: PromiseWithResolvers<void>;
  bytes: number;
  holders: number;
  isGranted: boolean;
  value: Value | undefined;
}

export class MemoryPool<Value = unknown> {
  readonly #bytesMax: number;
  readonly #memory: AnswerMemory;
  readonly #byKey = new Map<string, Reservation<Value>>();
  readonly #waiting = new Set<Reservation<Value>>();

  constructor(budget: AnswerBudget, bytesMax: number) {
    this.#memory = new AnswerMemory(budget);
    this.#bytesMax = bytesMax;
  }

  /** Whether the pool is overdrawn, or a reservation waits. */
  get isFull(): boolean {
    return this.hasWaiters || this.#memory.bytes > this.#bytesMax;
  }

  get hasWaiters(): boolean {
    return this.#waiting.size > 0;
  }

  hold(bytes: number, key?: string): Hold<Value> {
    const found = key === undefined ? undefined : this.#byKey.get(key);
    const reservation = found ?? this.#reserve(bytes, key);
    reservation.holders += 1;
    let isReleased = false;
    return {
      get isGranted() {
        return reservation.isGranted;
      },
      granted: reservation.grant.promise,
      getOrCreateValue: (make) => (reservation.value ??= make()),
      resize: (bytes) => this.#resize(reservation, bytes),
      release: () => {
        if (isReleased) return;
        reservation.holders -= 1;
        if (reservation.holders === 0) this.#remove(reservation);
        isReleased = true;
      },
    };
  }

  /**
   * Counts memory that is already allocated. A negative number releases memory. Unless `bytes` is
   * positive, the waiting reservations are checked again.
   */
  adjustHeldBytes(bytes: number): void {
    this.#memory.forceReserve(bytes);
    if (bytes <= 0) this.#grantWaiting();
  }

  #reserve(bytes: number, key: string | undefined): Reservation<Value> {
    const grant = Promise.withResolvers<void>();
    const reservation = { key, grant, bytes, holders: 0, isGranted: false, value: undefined };
    if (key !== undefined) this.#byKey.set(key, reservation);
    this.#waiting.add(reservation);
    this.#grantWaiting();
    return reservation;
  }

  #resize(reservation: Reservation<Value>, bytes: number): void {
    const growth = bytes - reservation.bytes;
    reservation.bytes = bytes;
    if (reservation.isGranted) this.adjustHeldBytes(growth);
  }

  #remove(reservation: Reservation<Value>): void {
    const { key, bytes, isGranted } = reservation;
    if (key !== undefined) this.#byKey.delete(key);
    this.#waiting.delete(reservation);
    reservation.isGranted = false;
    reservation.value = undefined;
    reservation.grant.resolve();
    // A reservation that was still waiting frees no memory, but may have blocked those behind it.
    // Adding 0 checks them again.
    this.adjustHeldBytes(isGranted ? -bytes : 0);
  }

  #grantWaiting(): void {
    for (const reservation of this.#waiting) {
      const { budget, bytes: heldBytes } = this.#memory;
      const freeBytes = Math.min(
        this.#bytesMax - heldBytes,
        budget.bytesPerThread - budget.heldBytes,
      );
      if (heldBytes > 0 && reservation.bytes > freeBytes) return;
      this.#waiting.delete(reservation);
      this.#memory.forceReserve(reservation.bytes);
      reservation.isGranted = true;
      reservation.grant.resolve();
    }
  }
}
