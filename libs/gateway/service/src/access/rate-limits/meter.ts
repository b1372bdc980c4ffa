/**
 * Tracks how much of its limits one user or namespace has used: two rates, and an amount that it
 * holds, such as its open watches.
 *
 * Each rate is a leaky bucket: usage adds to a "debt", which drains at the allowed rate. A meter
 * keeps its state in a few elements ("cells") of a `Float64Array`.
 */
export type Rate = 'requests_per_second' | 'bytes_per_second';

export interface Meter {
  /**
   * Charges `count` requests or bytes against the limit `perSecond`, and returns 0. If the limit is
   * exceeded, charges nothing and returns the milliseconds to wait before a retry.
   * `cannotBeRefused` charges even then, and is for a later step of a request that is already
   * running.
   */
  charge(rate: Rate, perSecond: number, count: number, cannotBeRefused: boolean): number;
  /** The milliseconds until `charge` would admit `count`. Charges nothing. */
  waitMs(rate: Rate, perSecond: number, count: number): number;
  /** Holds `amount` more, unless the total would exceed `max`. */
  tryHold(max: number, amount: number): boolean;
  release(amount: number): void;
  clear(): void;
  /** Whether this meter can be dropped without losing state. */
  isIdle(nowMs: number): boolean;
}

export type OpenMeter = (kind: 'user' | 'namespace' | 'share', name: string) => Meter;

export const METER_CELLS = 6;
const HELD_CELL = 0;
/** The cell that holds the time at which the debts of both rates will have drained to 0. */
const PAID_OFF_AT_CELL = 1;
/**
 * The cell offset of each rate's debt. The cell after each debt holds the time at which that debt
 * last changed. A debt is stored in requests or bytes, not as a duration, because the limit may
 * change.
 */
const DEBT_CELLS = { requests_per_second: 2, bytes_per_second: 4 } as const;
const SECOND_MS = 1_000;

/** A meter stored in `METER_CELLS` array elements starting at `offset`. The array may be in shared memory. */
export class CellMeter implements Meter {
  readonly #cells: Float64Array;
  readonly #offset: number;

  constructor(cells: Float64Array = new Float64Array(METER_CELLS), offset = 0) {
    this.#cells = cells;
    this.#offset = offset;
  }

  charge(rate: Rate, perSecond: number, count: number, cannotBeRefused: boolean): number {
    const nowMs = performance.now();
    const debtCell = DEBT_CELLS[rate];
    const changedAtCell = debtCell + 1;
    const debt = this.#debtAt(nowMs, rate, perSecond);
    const waitMs = cannotBeRefused ? 0 : waitMsFor(debt, perSecond, count);
    if (waitMs > 0) return waitMs;
    this.#set(debtCell, debt + count);
    this.#set(changedAtCell, nowMs);
    const paidOffAtMs = nowMs + ((debt + count) / perSecond) * SECOND_MS;
    this.#set(PAID_OFF_AT_CELL, Math.max(this.#get(PAID_OFF_AT_CELL), paidOffAtMs));
    return 0;
  }

  waitMs(rate: Rate, perSecond: number, count: number): number {
    return waitMsFor(this.#debtAt(performance.now(), rate, perSecond), perSecond, count);
  }

  tryHold(max: number, amount: number): boolean {
    const held = this.#get(HELD_CELL) + amount;
    if (held <= max) this.#set(HELD_CELL, held);
    return held <= max;
  }

  release(amount: number): void {
    this.#set(HELD_CELL, Math.max(this.#get(HELD_CELL) - amount, 0));
  }

  clear(): void {
    this.#cells.fill(0, this.#offset, this.#offset + METER_CELLS);
  }

  isIdle(nowMs: number): boolean {
    return this.#get(HELD_CELL) === 0 && nowMs >= this.#get(PAID_OFF_AT_CELL);
  }

  #debtAt(nowMs: number, rate: Rate, perSecond: number): number {
    const debtCell = DEBT_CELLS[rate];
    const changedAtMs = this.#get(debtCell + 1);
    const drained = ((nowMs - changedAtMs) * perSecond) / SECOND_MS;
    return Math.max(this.#get(debtCell) - drained, 0);
  }

  #get(cell: number): number {
    return this.#cells[this.#offset + cell] as number;
  }

  #set(cell: number, value: number): void {
    this.#cells[this.#offset + cell] = value;
  }
}

/**
 * The debt plus `count` must fit one second's allowance: at 100 a second, a count of 30 is admitted
 * up to a debt of 70. A count of 500 would never fit, so it is admitted at debt 0.
 */
function waitMsFor(debt: number, perSecond: number, count: number): number {
  const excess = debt - Math.max(perSecond - count, 0);
  return excess > 0 ? Math.ceil((excess / perSecond) * SECOND_MS) : 0;
}
