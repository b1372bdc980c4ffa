/**
 * Kills the process when its main thread hangs. The watchdog runs on the consensus thread, and
 * pings the main thread, which runs the storage and the gateway. Without the watchdog, a node whose
 * main thread hangs could remain the leader, because its consensus thread still sends heartbeats.
 *
 * The watchdog counts unanswered pings, not elapsed time. If the whole machine is paused, no pings
 * are sent either, so the pause is not mistaken for a hang.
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
