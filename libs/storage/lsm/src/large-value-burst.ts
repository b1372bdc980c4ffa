/**
 * Detects the end of a burst of large values, so that the engine can flush right away. Otherwise
 * the last large values would stay in the memtable for minutes, until small writes fill it. No
 * timer runs unless large values are written.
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

  recordWrite(valueBytes: number): void {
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
