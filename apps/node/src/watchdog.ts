/**
 * Kills the process when its main thread hangs. Otherwise a leader would continue without its
 * storage and gateway, and nothing would replace it.
 *
 * The watchdog counts pings, not time: pausing the machine stops both threads, which is not a hang.
 */
import type { Timer, Timers } from '@kvstore/std';

export interface MainThreadWatchdogOptions {
  readonly timers: Timers;
  readonly ping: () => void;
  /** Called once, when too many consecutive pings were not answered. */
  readonly onHang: (afterMs: number) => void;
}

/** Pings are rare, like the liveness checks of connections, so that an idle process seldom wakes up. */
const PERIOD_MS = 5_000;
const UNANSWERED_MAX = 4;

export class MainThreadWatchdog {
  readonly #timer: Timer;
  #unanswered = 0;

  constructor({ timers, ping, onHang }: MainThreadWatchdogOptions) {
    this.#timer = timers.every(PERIOD_MS, () => {
      if (this.#unanswered === UNANSWERED_MAX) {
        this.stop();
        onHang(UNANSWERED_MAX * PERIOD_MS);
        return;
      }
      this.#unanswered += 1;
      ping();
    });
  }

  recordPong(): void {
    this.#unanswered = 0;
  }

  stop(): void {
    this.#timer.cancel();
  }
}
