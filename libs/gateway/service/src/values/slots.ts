/**
 * Limits how many chunks of large values are in flight to the store, because small writes queue
 * behind them. Further chunks wait in order of arrival.
 *
 * Each chunk in flight takes a slot. The number of slots is the lower of two limits, called widths:
 *   - `#latencyWidth` keeps the queue of chunks short. This width grows while their
 *     latency stays near its minimum (as in TCP Vegas, Brakmo and Peterson 1995).
 *   - `#shareWidth` protects the small writes, whose latency a `ChunkShare` measures. This width
 *     can fall below 1, which means one chunk at a time, with pauses. A pause is made by releasing
 *     the slot late.
 *
 * If possible, a pause ends when a small write has just been answered. At that moment no
 * write is in flight, and a client that writes periodically has the most time until its next write.
 *
 * Invariant: on average, the `ChunkShare` never slows an upload to less than one chunk per
 * `CHUNK_INTERVAL_MS_MAX`. This takes precedence over `#shareWidth`: when many chunks wait, pauses
 * are shortened, and more slots are allowed.
 */
import { systemClock, systemTimers } from '@kvstore/lifecycle';
import type { Clock, Timers } from '@kvstore/std';
import type { ChunkShare } from './chunk-share.ts';

export interface SlotsOptions {
  readonly share?: ChunkShare;
  readonly clock?: Pick<Clock, 'monotonicMs'>;
  readonly timers?: Timers;
}

/** The factor by which the estimate of the minimum latency may rise with each lone chunk. */
const BASE_LATENCY_DRIFT = 1.02;
/** Weight of a chunk in the mean latency. */
const SMOOTHING = 1 / 16;
/**
 * `#latencyWidth` grows while fewer chunks than this are estimated to be queueing. One has to queue,
 * or the narrowest link idles while a chunk passes the other links and the disks.
 */
const QUEUED_MIN = 0.95;
/**
 * `#latencyWidth` shrinks above this estimate. On a full link it is too high by about one, because
 * the news that a chunk is committed travels behind the next chunk.
 */
const QUEUED_MAX = 2.4;
const WIDTH_STEP = 0.25;
/** The longest window in which the end of a pause waits for a small write. */
const ALIGNMENT_MS_MAX = 25;
/**
 * An upload may send a chunk at least this often. The largest value (64 chunks) is then sent within
 * five minutes, if the store is fast enough.
 */
const CHUNK_INTERVAL_MS_MAX = 3_500;

export class Slots {
  readonly #slotsMax: number;
  readonly #share: ChunkShare | undefined;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #timers: Timers;
  readonly #waiting: (() => void)[] = [];
  /** Slots in use, including those that are held during a pause. */
  #takenSlots = 0;
  /** How many chunks the path can carry with a short queue, from 1 to `#slotsMax`. May be fractional. */
  #latencyWidth = 1;
  /** The latency of a chunk that does not queue. */
  #baseLatencyMs = Infinity;
  /** The moving average of the latency of chunks. */
  #meanLatencyMs = 0;

  constructor(max: number, { share, clock, timers }: SlotsOptions = {}) {
    this.#slotsMax = max;
    this.#share = share;
    this.#clock = clock ?? systemClock;
    this.#timers = timers ?? systemTimers;
  }

  get taken(): number {
    return this.#takenSlots;
  }

  /** Waits for a slot, and runs `work`, which sends one chunk. */
  async run<Result>(work: () => Promise<Result>): Promise<Result> {
    if (this.#takenSlots < this.#slotLimit) this.#takenSlots += 1;
    // `#release` takes the slot on behalf of the waiter that it wakes.
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    const startMs = this.#clock.monotonicMs();
    this.#share?.recordChunkStart();
    try {
      return await work();
    } finally {
      this.#share?.recordChunkEnd();
      const tookMs = this.#clock.monotonicMs() - startMs;
      this.#adjustLatencyWidth(tookMs);
      this.#releaseAfterPause(tookMs);
    }
  }

  /** How many chunks may be in flight now. */
  get #slotLimit(): number {
    // Uploads keep a minimum speed, whatever the share says. If the waiting chunks would take twice
    // `CHUNK_INTERVAL_MS_MAX` one after another, they need two slots.
    const backlogMs = this.#waiting.length * this.#meanLatencyMs;
    const slotsMin = Math.max(1, Math.ceil(backlogMs / CHUNK_INTERVAL_MS_MAX));
    const shareLimit = Math.max(slotsMin, this.#shareWidth);
    return Math.floor(Math.min(this.#latencyWidth, shareLimit));
  }

  get #shareWidth(): number {
    return this.#share?.widthAt(this.#clock.monotonicMs()) ?? Infinity;
  }

  /**
   * Releases a slot. A `#shareWidth` below 1 is the fraction of the time during which a chunk may
   * be in flight, so the slot is then held for a pause first. For example, at 0.25 a chunk that
   * took 10 ms is followed by a pause of 30 ms.
   */
  #releaseAfterPause(tookMs: number): void {
    const share = this.#share;
    const shareWidth = this.#shareWidth;
    // The longest pause that still lets all waiting chunks be sent within `CHUNK_INTERVAL_MS_MAX`.
    const pauseMsMax = CHUNK_INTERVAL_MS_MAX / (this.#waiting.length + 1) - this.#meanLatencyMs;
    const isLastInFlight = this.#takenSlots <= 1;
    const shouldPause = shareWidth < 1 && pauseMsMax > 0 && isLastInFlight;
    if (share === undefined || !shouldPause) {
      this.#release();
      return;
    }
    const pauseMs = Math.min(tookMs / shareWidth - tookMs, pauseMsMax);
    this.#releaseAtSmallWrite(share, pauseMs, pauseMsMax);
  }

  /**
   * Releases a slot after about `pauseMs`, if possible just after a small write. For a pause of
   * 20 ms, the first small write that is answered in the window from 10 to 30 ms ends the pause.
   * Without one, the pause ends at 30 ms. The window never extends beyond `pauseMsMax`.
   */
  #releaseAtSmallWrite(share: ChunkShare, pauseMs: number, pauseMsMax: number): void {
    const windowMs = Math.min(pauseMs, ALIGNMENT_MS_MAX);
    const latestEndMs = Math.min(pauseMs + windowMs / 2, pauseMsMax);
    const endPause = (): void => {
      share.onSmallWrite = undefined;
      for (const timer of timers) timer.cancel();
      // Wait for the end of the event-loop turn, so that the small writes are answered first.
      this.#timers.endOfTurn(() => this.#release());
    };
    // The first timer opens the window, and the second closes it.
    const timers = [
      this.#timers.after(latestEndMs - windowMs, () => (share.onSmallWrite = endPause)),
      this.#timers.after(latestEndMs, endPause),
    ];
  }

  #release(): void {
    this.#takenSlots -= 1;
    while (this.#takenSlots < this.#slotLimit) {
      const next = this.#waiting.shift();
      if (next === undefined) break;
      this.#takenSlots += 1;
      next();
    }
  }

  #adjustLatencyWidth(tookMs: number): void {
    this.#meanLatencyMs += (tookMs - this.#meanLatencyMs) * SMOOTHING;
    // The estimate drifts upward, because the path may have become permanently slower. It must not
    // do so while chunks queue, or the queue would come to count as a part of the path.
    const drift = this.#takenSlots <= 1 ? BASE_LATENCY_DRIFT : 1;
    this.#baseLatencyMs = Math.min(tookMs, this.#baseLatencyMs * drift);
    // Estimates how many of the chunks in flight are in a queue. Latency above the base is time
    // spent queueing. For example, if a chunk took twice the base latency, half of the chunks count
    // as queued.
    const queuedChunks = this.#takenSlots * (1 - this.#baseLatencyMs / tookMs);
    if (queuedChunks > QUEUED_MAX)
      this.#latencyWidth = Math.max(1, this.#latencyWidth - WIDTH_STEP);
    else if (queuedChunks < QUEUED_MIN)
      this.#latencyWidth = Math.min(this.#slotsMax, this.#latencyWidth + WIDTH_STEP);
  }
}
