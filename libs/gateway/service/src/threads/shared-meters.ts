/**
 * Keeps the rate-limit meters of users and namespaces in shared memory, so that a limit holds for
 * all threads together without messages between them. A meter tracks the rates and the open watches
 * of one user or namespace. Its timestamps can be shared, because `performance.now()` has the same
 * origin in all threads.
 *
 * The table is set-associative: the hash of a name selects a set, and the name takes any slot in
 * that set. The hash is salted, so a client cannot force hash collisions.
 *
 * Invariants
 *   1. A set is read and written only under its lock, and no thread blocks while holding a lock.
 *   2. A name has at most one slot, and loses it only while its meter is idle, which means that
 *      dropping the meter loses no state.
 *   3. A name that finds no slot is refused, so a full table never lifts a limit. Only a charge
 *      that no limit could refuse (`cannotBeRefused`) passes, uncounted.
 */
import { hash, randomFillSync } from 'node:crypto';
import type { GatewayThread } from '@kvstore/lifecycle';
import {
  CellMeter,
  type Meter,
  METER_CELLS,
  type OpenMeter,
  type Rate,
} from '../access/rate-limits/meter.ts';

const SETS = 4_096;
const SLOTS_PER_SET = 32;
/** A cell is one 64-bit float. A slot has a tag (part of the name's hash), and then a meter. */
const SLOT_CELLS = 1 + METER_CELLS;
/** The tag of a slot that no name has taken yet. The tags of names begin at 1. */
const NEVER_USED = 0;
const SALT_BYTES = 16;
const NO_SLOT_RETRY_MS = 1_000;
/**
 * `contended` means that the lock is held and another thread may be waiting, so the holder must
 * wake a waiter when it unlocks.
 */
const Lock = { free: 0, held: 1, contended: 2 } as const;

export function shareMeters(
  thread: Pick<GatewayThread, 'index' | 'sharedMemory'>,
  sets = SETS,
): OpenMeter {
  const salt = Buffer.from(thread.sharedMemory('meter salt', SALT_BYTES));
  // The main thread generates the salt, before the other threads start.
  if (thread.index === 0) randomFillSync(salt);
  const cellBytes = sets * SLOTS_PER_SET * SLOT_CELLS * Float64Array.BYTES_PER_ELEMENT;
  const table = {
    locks: new Int32Array(thread.sharedMemory('meter locks', sets * Int32Array.BYTES_PER_ELEMENT)),
    cells: new Float64Array(thread.sharedMemory('meters', cellBytes)),
  };
  return (kind, name) => {
    const digest = hash('sha256', `${salt.toString('hex')} ${kind} ${name}`, 'buffer');
    const set = digest.readUInt32BE(0) % sets;
    // The next six bytes fit into a cell without rounding. Adding 1 avoids `NEVER_USED`.
    const tag = 1 + digest.readUIntBE(4, 6);
    return new SharedMeter(table, set, tag);
  };
}

interface Table {
  /** One lock for each set. */
  readonly locks: Int32Array;
  /**
   * Ordered by slot number: slot 0 of every set, then slot 1 of every set, and so on. So memory
   * pages become resident only as the table fills.
   */
  readonly cells: Float64Array;
}

/** A stateless handle for one name. The meter itself is a `CellMeter` in the name's slot. */
class SharedMeter implements Meter {
  readonly #table: Table;
  readonly #set: number;
  readonly #tag: number;

  constructor(table: Table, set: number, tag: number) {
    this.#table = table;
    this.#set = set;
    this.#tag = tag;
  }

  /**
   * Returns the milliseconds to wait before a retry, or 0 if the request may proceed. With
   * `cannotBeRefused`, the request proceeds even if the name has no slot.
   */
  charge(rate: Rate, perSecond: number, count: number, cannotBeRefused: boolean): number {
    const waitMs = this.#withLockedMeter((meter) =>
      meter.charge(rate, perSecond, count, cannotBeRefused),
    );
    return waitMs ?? (cannotBeRefused ? 0 : NO_SLOT_RETRY_MS);
  }

  waitMs(rate: Rate, perSecond: number, count: number): number {
    return (
      this.#withLockedMeter((meter) => meter.waitMs(rate, perSecond, count)) ?? NO_SLOT_RETRY_MS
    );
  }

  tryHold(max: number, amount: number): boolean {
    return this.#withLockedMeter((meter) => meter.tryHold(max, amount)) ?? false;
  }

  release(amount: number): void {
    this.#withLockedMeter((meter) => meter.release(amount));
  }

  clear(): void {
    this.#withLockedMeter((meter) => meter.clear());
  }

  /**
   * Always true, because the handle can be dropped at any time. The meter in the slot (invariant 2)
   * has its own `isIdle`.
   */
  isIdle(): boolean {
    return true;
  }

  /**
   * Locks the set, and calls `use` with this name's meter, claiming a slot if the name has none.
   * Returns undefined if the set is full.
   */
  #withLockedMeter<Result>(use: (meter: Meter) => Result): Result | undefined {
    const { locks } = this.#table;
    lock(locks, this.#set);
    try {
      const meter = this.#findSlot() ?? this.#claimSlot();
      return meter && use(meter);
    } finally {
      unlock(locks, this.#set);
    }
  }

  #findSlot(): Meter | undefined {
    const { cells } = this.#table;
    for (let slot = 0; slot < SLOTS_PER_SET; slot++) {
      const offset = this.#offsetOf(slot);
      if (cells[offset] === this.#tag) return new CellMeter(cells, offset + 1);
      // Slots are claimed in order and always keep a tag, so no used slot follows one that was
      // never used.
      if (cells[offset] === NEVER_USED) break;
    }
    return undefined;
  }

  /**
   * Takes the first slot whose meter is idle. A slot that was never used is idle too.
   */
  #claimSlot(): Meter | undefined {
    const { cells } = this.#table;
    const nowMs = performance.now();
    for (let slot = 0; slot < SLOTS_PER_SET; slot++) {
      const offset = this.#offsetOf(slot);
      const meter = new CellMeter(cells, offset + 1);
      if (!meter.isIdle(nowMs)) continue;
      cells[offset] = this.#tag;
      meter.clear();
      return meter;
    }
    return undefined;
  }

  #offsetOf(slot: number): number {
    const setCount = this.#table.locks.length;
    return (slot * setCount + this.#set) * SLOT_CELLS;
  }
}

function lock(locks: Int32Array, set: number): void {
  let previous = Atomics.compareExchange(locks, set, Lock.free, Lock.held);
  while (previous !== Lock.free) {
    // Ask the holder for a wake-up. If the lock has become free, the same write acquires it.
    previous = Atomics.exchange(locks, set, Lock.contended);
    if (previous !== Lock.free) Atomics.wait(locks, set, Lock.contended);
  }
}

function unlock(locks: Int32Array, set: number): void {
  const previous = Atomics.exchange(locks, set, Lock.free);
  if (previous === Lock.contended) Atomics.notify(locks, set, 1);
}
