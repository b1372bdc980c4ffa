/**
 * Decides when to request a garbage collection to free flushed memtables.
 *
 * Memtables live in shared memory, which V8 ignores when it schedules collections. During a burst
 * of writes, the heap garbage from requests usually triggers enough collections anyway. There are
 * two exceptions:
 *   - After the burst, nothing would free the last memtables. So a collection is requested after
 *     `QUIET_MS` without a flush.
 *   - Small requests may fill memtables quickly, for example with index rows, while they leave
 *     little heap garbage. Then a collection is requested at once.
 */
import type { Timer, Timers } from '@kvstore/std';

const GARBAGE_BYTES_MIN = 16 * 1024 * 1024;
/**
 * Requests leave garbage in proportion to their size in the log. Above this ratio of memtable to
 * log bytes, they cause too few collections.
 */
const MEMTABLE_PER_LOG_BYTES_MAX = 8;
const QUIET_MS = 10_000;

export class FlushGarbage {
  readonly #timers: Timers;
  readonly #onGarbage: () => void;
  /** The total size of the memtables flushed since `onGarbage` was last called. */
  #bytes = 0;
  #timer: Timer | undefined;

  constructor(timers: Timers, onGarbage: () => void) {
    this.#timers = timers;
    this.#onGarbage = onGarbage;
  }

  recordFlush(memtableBytes: number, logBytes: number): void {
    this.#bytes += memtableBytes;
    if (this.#bytes < GARBAGE_BYTES_MIN) return;
    if (memtableBytes > MEMTABLE_PER_LOG_BYTES_MAX * logBytes) return this.requestCollection();
    this.#timer?.cancel();
    this.#timer = this.#timers.after(QUIET_MS, () => this.requestCollection());
  }

  requestCollection(): void {
    this.#timer?.cancel();
    this.#bytes = 0;
    this.#onGarbage();
  }

  stop(): void {
    this.#timer?.cancel();
  }
}
