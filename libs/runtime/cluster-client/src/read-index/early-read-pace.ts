/**
 * Decides which rounds ask the storage early, before their index is known. Beside writes, the
 * storage has often not applied that index yet, and is asked twice. So each such miss doubles the
 * number of rounds that are left out before the next try, and each hit halves it.
 */
export const SKIPPED_ROUNDS_MAX = 63;

export class EarlyReadPace {
  #pause = 0;
  #skipsLeft = 0;

  /** Called once for each round that could ask early. */
  takeTurn(): boolean {
    if (this.#skipsLeft === 0) return true;
    this.#skipsLeft -= 1;
    return false;
  }

  recordHit(): void {
    this.#pause = Math.floor(this.#pause / 2);
  }

  recordMiss(): void {
    this.#pause = Math.min(2 * this.#pause + 1, SKIPPED_ROUNDS_MAX);
    this.#skipsLeft = this.#pause;
  }
}
