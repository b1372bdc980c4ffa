/**
 * Asks the members not to compact the log entries that are not archived yet. A member keeps those
 * entries until its log reaches the size limit for lagging readers. The hold remains when the
 * requests stop, so a restarted backup service can continue where it left off.
 */
import type { ConsensusPulls } from '@kvstore/replica';
import type { LogIndex, Timer, Timers } from '@kvstore/std';

const RENEW_MS = 5_000;

export class LogHold {
  readonly #pulls: ConsensusPulls;
  readonly #timers: Timers;
  /** The first entry to retain. Undefined while it is not known. */
  #firstNeeded: LogIndex | undefined;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(pulls: ConsensusPulls, timers: Timers) {
    this.#pulls = pulls;
    this.#timers = timers;
  }

  /** Sets the first entry that the members must retain. */
  holdFrom(firstNeeded: LogIndex | undefined): void {
    const wasKnown = this.#firstNeeded !== undefined;
    this.#firstNeeded = firstNeeded;
    // The first known position is sent at once. Later ones are sent by the timer.
    if (wasKnown || this.#isStopped) return;
    this.#timer ??= this.#timers.every(RENEW_MS, () => this.#renew());
    this.#renew();
  }

  /** Holds the log even if the first entry to retain is not known yet. */
  ensureHeld(): void {
    this.holdFrom(this.#firstNeeded);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #renew(): void {
    const hold = { kind: 'log-hold', from: this.#firstNeeded } as const;
    for (const node of this.#pulls.nodes) this.#pulls.report(node, hold);
  }
}
