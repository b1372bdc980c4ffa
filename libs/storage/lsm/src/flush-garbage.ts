/**
 * Decides when to request a garbage collection to free flushed memtables.
 *
 * Memtables live in shared memory, which V8 ignores when it schedules collections. Their values are
 * usually reused (`SpareChunks`). A collection is requested in three cases:
 *   - After a burst of writes, nothing would free the last memtables. So the spare chunks are
 *     dropped and collected after `QUIET_MS` without a flush.
 *   - Small requests may fill memtables quickly, for example with index rows, while they leave
 *     little heap garbage. Then a collection is requested at once.
 *   - Otherwise V8 usually collects soon enough, because of the requests' garbage. Large values leave
 *     little of that, so `GARBAGE_BYTES_MAX` is a bound.
 */
import type { Timer, Timers } from '@kvstore/std';

const GARBAGE_BYTES_MIN = 16 * 1024 * 1024;
const GARBAGE_BYTES_MAX = 64 * 1024 * 1024;
/**
 * Requests leave garbage in proportion to their size in the log. Above this ratio of memtable to
 * log bytes, they cause too few collections.
 */
const MEMTABLE_PER_LOG_BYTES_MAX = 8;
const QUIET_MS = 10_000;

export interface MemtableMemory {
  dropSpares(): void;
  collect(): void;
}

export class FlushGarbage {
  readonly #timers: Timers;
  readonly #memory: MemtableMemory;
  /** The total size of the memtables flushed since `freeAll` last ran. */
  #flushedBytes = 0;
  /** What they have left to the garbage collector since the last request. */
  #garbageBytes = 0;
  #timer: Timer | undefined;

  constructor(timers: Timers, memory: MemtableMemory) {
    this.#timers = timers;
    this.#memory = memory;
  }

  recordFlush(
    { bytes, garbageBytes }: { readonly bytes: number; readonly garbageBytes: number },
    logBytes: number,
  ): void {
    this.#flushedBytes += bytes;
    this.#garbageBytes += garbageBytes;
    if (this.#flushedBytes < GARBAGE_BYTES_MIN) return;
    if (bytes > MEMTABLE_PER_LOG_BYTES_MAX * logBytes) return this.freeAll();
    if (this.#garbageBytes >= GARBAGE_BYTES_MAX) this.#collect();
    this.#timer?.cancel();
    this.#timer = this.#timers.after(QUIET_MS, () => this.freeAll());
  }

  freeAll(): void {
    this.#timer?.cancel();
    this.#flushedBytes = 0;
    this.#memory.dropSpares();
    this.#collect();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #collect(): void {
    this.#garbageBytes = 0;
    this.#memory.collect();
  }
}
