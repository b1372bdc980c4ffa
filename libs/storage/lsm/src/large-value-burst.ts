/**
 * Notices the end of a burst of large values. Small writes would take minutes to fill the memtable that
 * holds the last of them, so the engine flushes it then. Sets no timer without large values.
 */
import type { Timer, Timers } from '@kvstore/std';

const LARGE_VALUE_BYTES = 128 * 1024;
/** A smaller burst is not worth a flush. */
const BURST_BYTES_MIN = 16 * 1024 * 1024;
const QUIET_MS = 3_000;

export class LargeValueBurst {
  readonly #timers: Timers;
  readonly #onEnd: () => void;
  /** The total size of the large values written since the last burst. */
  #bytes = 0;
  #timer: Timer | undefined;

  constructor(timers: Timers, onEnd: () => void) {
    this.#timers = timers;
    this.#onEnd = onEnd;
  }

  wrote(valueBytes: number): void {
    if (valueBytes < LARGE_VALUE_BYTES) return;
    this.#bytes += valueBytes;
    if (this.#bytes < BURST_BYTES_MIN) return;
    this.#timer?.cancel();
    this.#timer = this.#timers.after(QUIET_MS, () => {
      this.#bytes = 0;
      this.#onEnd();
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }
}
