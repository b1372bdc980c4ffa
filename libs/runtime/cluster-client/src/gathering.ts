/**
 * Coalesces requests by briefly delaying work that they can share. Requests arrive on many sockets,
 * a few in each turn of the event loop. As long as each turn brings more requests, the work waits
 * for another turn.
 */
import type { Timers } from '@kvstore/std';

/**
 * Maximum number of event loop turns for which a request is delayed. Each turn costs a poll of the
 * sockets.
 */
const TURNS_MAX = 4;

export class Gathering {
  readonly #timers: Timers;
  readonly #countQueued: () => number;
  readonly #onGathered: () => void;
  #isInProgress = false;

  /** `queued` returns the number of waiting requests. */
  constructor(timers: Timers, queued: () => number, onGathered: () => void) {
    this.#timers = timers;
    this.#countQueued = queued;
    this.#onGathered = onGathered;
  }

  /** Call after queuing a request. Cheap if gathering is already in progress. */
  begin(): void {
    if (this.#isInProgress) return;
    this.#isInProgress = true;
    this.#wait(TURNS_MAX, 0);
  }

  #wait(turnsLeft: number, queuedBefore: number): void {
    const queued = this.#countQueued();
    if (turnsLeft > 0 && queued > queuedBefore) {
      this.#timers.endOfTurn(() => this.#wait(turnsLeft - 1, queued));
      return;
    }
    this.#isInProgress = false;
    this.#onGathered();
  }
}
