/** The restart backoff of a process: 100 ms, doubling up to 5 s, and reset after 10 s of uptime. */
import { backoffMs } from '@kvstore/std';

const RESTART = { pauseMsMin: 100, pauseMsMax: 5_000 };
const STABLE_MS = 10_000;

export class Backoff {
  #restarts = 0;

  /** Returns the delay before a restart, given the uptime of the last run. */
  nextDelayMs(uptimeMs: number): number {
    if (uptimeMs >= STABLE_MS) this.#restarts = 0;
    return backoffMs(RESTART, this.#restarts++);
  }

  reset(): void {
    this.#restarts = 0;
  }
}
