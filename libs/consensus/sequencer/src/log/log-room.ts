/**
 * Decides whether the log has space for new proposals. On a full disk they are refused up front, so
 * an accepted entry can always be written.
 *
 * The log knows how many bytes certainly fit. Some of them are reserved, so that the entries that
 * open a term or advance the clock always fit. While the next log segment is still being created,
 * queued proposals wait for that segment instead of being refused, within limits of size and time.
 * A log at `logBytesMax` refuses proposals until it is compacted.
 */
import { RefusalReason } from '@kvstore/contract';
import type { Clock } from '@kvstore/std';
import type { LogStore } from './log-store.ts';

const RESERVED_BYTES = 64 * 1024;
export const RECORD_OVERHEAD_BYTES = 256;
/**
 * If the queued proposals need this much room or more, they do not wait for the next segment. They
 * are proposed or refused entry by entry.
 */
const WAITING_BYTES_MAX = 4 * 1024 * 1024;
const WAIT_MS_MAX = 1_000;

export class LogRoom {
  readonly #log: LogStore;
  readonly #clock: Clock;
  readonly #logBytesMax: number;
  #waitingSinceMs: number | undefined;

  constructor(log: LogStore, clock: Clock, logBytesMax: number) {
    this.#log = log;
    this.#clock = clock;
    this.#logBytesMax = logBytesMax;
  }

  /**
   * Whether the queued proposals, `queueBytes` in all, should wait for the next segment. A log that
   * lacks room but has no `spaceError` is still creating that segment.
   */
  shouldWaitForSpace(queueBytes: number): boolean {
    const needed = queueBytes + RECORD_OVERHEAD_BYTES + RESERVED_BYTES;
    const mayWait = this.#log.spaceError === undefined && needed < WAITING_BYTES_MAX;
    if (this.#log.roomBytes >= needed || !mayWait) {
      this.#waitingSinceMs = undefined;
      return false;
    }
    const nowMs = this.#clock.monotonicMs();
    this.#waitingSinceMs ??= nowMs;
    return nowMs - this.#waitingSinceMs < WAIT_MS_MAX;
  }

  /**
   * Returns the reason why `bytes` of proposals cannot be appended, or undefined if they are
   * certain to fit.
   */
  refusalReasonFor(bytes: number): RefusalReason | undefined {
    if (this.#log.sizeBytes >= this.#logBytesMax) return RefusalReason.overloaded;
    if (this.#log.roomBytes >= bytes + RESERVED_BYTES) return undefined;
    return this.#log.spaceError === undefined ? RefusalReason.overloaded : RefusalReason.diskFull;
  }

  /** Whether an entry without batches fits into the reserved room. */
  get hasRoomForEmptyEntry(): boolean {
    return this.#log.roomBytes >= RECORD_OVERHEAD_BYTES;
  }
}
