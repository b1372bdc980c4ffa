/**
 * Reads the files of all live segments repeatedly, one at a time, and compares them with their
 * checksums. So damage is found while other storages still have the data, even in segments that no
 * request reads.
 */
import { crash, type Timer, type Timers } from '@kvstore/std';
import type { SegmentMetadata } from './segment/segment-metadata.ts';

/** A large store is read at this rate. */
const BYTES_PER_MS = 4 * 1024;
/** The minimum duration of a pass, which paces small stores. */
const PASS_MS_MIN = 3_600_000;

export interface ScrubberOptions {
  readonly timers: Timers;
  /** The live segments, in the same order each time. */
  readonly liveSegments: () => readonly SegmentMetadata[];
  /** Rejects if the file is damaged. A segment that is removed concurrently does not count as damaged. */
  readonly verify: (segments: readonly SegmentMetadata[]) => Promise<void>;
  readonly onPassEnded: () => void;
  readonly onDamage: (error: Error) => void;
}

export class Scrubber {
  readonly #options: ScrubberOptions;
  /** Ids of the segments that were read in the current pass. */
  readonly #checkedIds = new Set<number>();
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: ScrubberOptions) {
    this.#options = options;
    this.#scheduleNext(0);
  }

  /** A check in progress runs to completion, but its result is not reported. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Schedules the next check, after a file of size `bytes` was read. */
  #scheduleNext(bytes: number): void {
    const { timers, liveSegments } = this.#options;
    // A pass has one pause for each segment, plus one for the step that ends the pass.
    const pauseMs = Math.max(bytes / BYTES_PER_MS, PASS_MS_MIN / (liveSegments().length + 1));
    this.#timer = timers.after(Math.ceil(pauseMs), () => void this.#scrub().catch(crash));
  }

  /**
   * Verifies the next unchecked segment, or ends the pass if none is left. Scrubbing stops for good
   * at the first damaged file.
   */
  async #scrub(): Promise<void> {
    // Choose the segment only after the pause, during which compactions may have deleted files.
    const segment = this.#options.liveSegments().find(({ id }) => !this.#checkedIds.has(id));
    if (segment === undefined) {
      if (this.#checkedIds.size > 0) this.#options.onPassEnded();
      this.#checkedIds.clear();
    } else {
      this.#checkedIds.add(segment.id);
      try {
        await this.#options.verify([segment]);
      } catch (error) {
        // A shortage, or a worker that cannot start, says nothing about the file. It is read again.
        if ((error as { retryable?: boolean }).retryable === true)
          this.#checkedIds.delete(segment.id);
        else {
          if (!this.#isStopped && error instanceof Error) this.#options.onDamage(error);
          return;
        }
      }
    }
    if (!this.#isStopped) this.#scheduleNext(segment?.bytes ?? 0);
  }
}
