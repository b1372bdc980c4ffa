/**
 * Counts the work of the entry that is being applied (`prices.ts`), and says when to stop.
 * Entries are applied one at a time, so an expensive one would delay all that follow it.
 *
 * Work that can be divided stops at `STEP_WORK_BUDGET`. One atomic change cannot be divided, and
 * has a larger bound, the work limit (`work-limit.ts`). The meter only stores that limit. An atomic
 * change can still be abandoned before its first write, if its lookups have to remove too many
 * expired keys (`runInterruptibly`).
 *
 * Invariants
 *   1. The count depends only on data that every replica has, so all stop at the same point.
 *   2. Below the feature level `WORK_LIMIT_LEVEL` the count is not enforced.
 *   3. The count begins at 0 in every entry, so a restart loses nothing.
 */
import { WORK_LIMIT_LEVEL } from '../feature-level.ts';
import type { OrderedStore } from '../keys/ordered-store.ts';
import { deferred, type Rejected } from '../outcomes/outcome.ts';
import type { SystemState } from '../system-state.ts';
import { loadWorkLimit, saveWorkLimit, type WorkLimit } from './work-limit.ts';

/**
 * The work budget of one step. A log entry is applied in steps, each with its own budget. The first
 * step covers the work before the entry's commands, such as expiries, and the next covers the
 * commands. Divisible work, such as a series of expiries or commands, stops at this amount and
 * continues in a later entry.
 */
export const STEP_WORK_BUDGET = 4 * 1024 ** 2;
/** More than the largest plain put. A gateway slows the caller of such a command (ADR 58). */
export const HEAVY_COMMAND_WORK = 512 * 1024;

/** An observer is notified of heavy entries while they are applied. It must not change the state. */
export interface WorkObserver {
  readonly threshold: number;
  /** Called when the work of an entry reaches the threshold, and whenever it has doubled. */
  onHeavyWork(work: number): void;
}

/** Thrown by `recordExpiryWork`, and caught by `runInterruptibly`. */
class Interruption extends Error {}

export class WorkMeter {
  readonly #store: OrderedStore;
  readonly #state: SystemState;
  #limit: WorkLimit;
  #spent = 0;
  #spentBeforeStep = 0;
  #hasDeferredInStep = false;
  /** The work of removing expired keys within `runInterruptibly`. Undefined outside of it. */
  #expiryWork: number | undefined;
  #observer: WorkObserver | undefined;
  #nextReportThreshold = Infinity;

  /** Throws `DecodeError`. */
  constructor(store: OrderedStore, state: SystemState) {
    this.#store = store;
    this.#state = state;
    this.#limit = loadWorkLimit(store);
  }

  get isEnforced(): boolean {
    return this.#state.featureLevel >= WORK_LIMIT_LEVEL;
  }

  get limit(): WorkLimit {
    return this.#limit;
  }

  /** The work of the entry so far. */
  get spent(): number {
    return this.#spent;
  }

  /**
   * Whether further work has to wait for another entry, because the current step has used up its
   * budget or has deferred a command.
   */
  get mustDeferFurtherWork(): boolean {
    const stepWork = this.#spent - this.#spentBeforeStep;
    return (this.#hasDeferredInStep || stepWork >= STEP_WORK_BUDGET) && this.isEnforced;
  }

  setLimit(limit: WorkLimit): void {
    this.#limit = limit;
    saveWorkLimit(this.#store, limit);
  }

  beginEntry(observer?: WorkObserver): void {
    this.#spent = 0;
    this.#spentBeforeStep = 0;
    this.#hasDeferredInStep = false;
    this.#observer = observer;
    this.#nextReportThreshold = observer?.threshold ?? Infinity;
  }

  /**
   * Starts a new step with a full budget. Called before an entry's commands, so that expiries
   * cannot starve them.
   */
  beginStep(): void {
    this.#spentBeforeStep = this.#spent;
    this.#hasDeferredInStep = false;
  }

  spend(work: number): void {
    this.#spent += work;
    if (this.#spent < this.#nextReportThreshold) return;
    this.#nextReportThreshold = 2 * this.#spent;
    this.#observer?.onHeavyWork(this.#spent);
  }

  /**
   * Defers the current command, which must not have had any effect. Returns the outcome that makes
   * its gateway send it again. Further work in this step is deferred too, so that no later command
   * overtakes this one.
   */
  defer(): Rejected {
    this.#hasDeferredInStep = true;
    return deferred(this.#state.revision);
  }

  /**
   * Runs code that looks up many keys before its first write. Each lookup may remove an expired
   * key. Once these removals have cost `STEP_WORK_BUDGET`, the code is abandoned, and the result is a
   * deferral. The removals stay, so the next attempt gets further.
   */
  runInterruptibly<Result>(run: () => Result): Result | Rejected {
    const isNestedCall = this.#expiryWork !== undefined;
    if (isNestedCall || !this.isEnforced) return run();
    this.#expiryWork = 0;
    try {
      return run();
    } catch (error) {
      if (error instanceof Interruption) return this.defer();
      throw error;
    } finally {
      this.#expiryWork = undefined;
    }
  }

  /**
   * Records the work that a lookup spent on an expired key. This is a separate count, which does
   * not add to `spent`. Within `runInterruptibly`, this may throw to abandon the run.
   */
  recordExpiryWork(work: number): void {
    if (this.#expiryWork === undefined) return;
    this.#expiryWork += work;
    if (this.#expiryWork >= STEP_WORK_BUDGET) throw new Interruption();
  }
}
