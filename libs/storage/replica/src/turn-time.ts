/**
 * Limits one kind of work to a time slice (`SLICE_MS`) in each turn of the event loop. Everything
 * else on the thread waits until the turn ends, so work that may be long is split into pieces, such
 * as answering one request or applying one entry.
 *
 * Invariant: once the pieces of a turn have taken `SLICE_MS` in total, no further piece begins in
 * that turn.
 *
 * The used time is not reset in every turn, because each reset needs an end-of-turn callback.
 * Instead the used time accumulates across turns, and a reset is scheduled once it reaches half of
 * `SLICE_MS`. So a short piece usually costs two clock reads and no callback.
 */
import type { Clock, Timers } from '@kvstore/std';

export const SLICE_MS = 2;

export interface TurnTimeOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  /** How many turns the work pauses after using up its time slice. At least 1. */
  readonly restingTurns: number;
  /** Called when the time slice is renewed and the work may continue. */
  readonly onRenewed: () => void;
}

export class TurnTime {
  readonly #options: TurnTimeOptions;
  #usedMs = 0;
  #isRenewalScheduled = false;

  constructor(options: TurnTimeOptions) {
    this.#options = options;
  }

  /** Whether the time slice is used up. If so, no piece may begin until `onRenewed` is called. */
  get isUsedUp(): boolean {
    return this.#usedMs >= SLICE_MS;
  }

  /** Runs and times one piece of work, passing it the start time. */
  runTimed<Result>(piece: (startMs: number) => Result): Result {
    const { clock } = this.#options;
    const startMs = clock.monotonicMs();
    try {
      return piece(startMs);
    } finally {
      this.#usedMs += clock.monotonicMs() - startMs;
      if (this.#usedMs >= SLICE_MS / 2) this.scheduleRenewal();
    }
  }

  /**
   * Schedules the reset of the used time, and the call of `onRenewed`. Both happen at the end of
   * this turn, or after `restingTurns` turns if the time slice is used up.
   */
  scheduleRenewal(): void {
    if (this.#isRenewalScheduled) return;
    this.#isRenewalScheduled = true;
    this.#awaitEndOfTurn(1);
  }

  #awaitEndOfTurn(turns: number): void {
    const { timers, restingTurns, onRenewed } = this.#options;
    timers.endOfTurn(() => {
      if (this.isUsedUp && turns < restingTurns) {
        this.#awaitEndOfTurn(turns + 1);
        return;
      }
      this.#isRenewalScheduled = false;
      this.#usedMs = 0;
      onRenewed();
    });
  }
}
