/**
 * Keeps uploads from slowing down small writes. A large value is uploaded in chunks, and this class
 * decides how many chunks may be in flight on average. That limit is called the width. A width
 * below 1 means one chunk at a time, with pauses.
 *
 * The mean and the worst latency of small writes are measured in windows of `WINDOW_MS`, and
 * compared with the baseline: their values without chunks. The width grows by 4 % after a window
 * that is fast enough, and shrinks by 30 % after a slow one. Nine increases make up for one
 * decrease, so the width settles where one window in ten is too slow.
 *
 * A small write can queue behind a chunk in any process and on any disk of the cluster. Only the
 * write's own latency reveals that delay, so the small writes are measured, not the chunks.
 *
 * Invariants
 *   1. Chunks may be in flight for at least a quarter of the time, so an upload always makes
 *      progress.
 *   2. Without small writes, the width is the `max` given to the constructor.
 *
 * Callers pass in all times, which must come from one monotonic clock.
 */
import type { KvCluster } from '@kvstore/cluster-client';
import type { WriteRequest } from '@kvstore/state-machine';
import { assert } from '@kvstore/std';

/** Small writes are measured in windows, because single latencies vary widely. */
const WINDOW_MS = 250;
/** Chunks may raise the mean latency of small writes by this factor. */
const MEAN_FACTOR_MAX = 2;
/** Chunks may raise the latency of a window's slowest write by this factor. */
const SLOWEST_FACTOR_MAX = 3;
const GROWTH = 1.04;
const BACK_OFF = 0.7;
/** One chunk at a time, followed by a pause three times as long (invariant 1). */
const WIDTH_MIN = 0.25;
/** Weight of the latest window without chunks in the baseline, which is a moving average. */
const SMOOTHING = 1 / 8;
/** The width is at its maximum after this time without small writes (invariant 2). */
const SILENCE_MS = 1_000;

interface Latency {
  meanMs: number;
  slowestMs: number;
}

export interface SmallWrites {
  writes: number;
  sumMs: number;
  slowestMs: number;
}

export class ChunkShare {
  /** `slots.ts` uses this callback to end a pause between chunks. */
  onSmallWrite: (() => void) | undefined;
  readonly #widthMax: number;
  #width: number;
  #inFlight = 0;
  /** The most chunks that were in flight at once during this window. */
  #peakInFlight = 0;
  #window = { fromMs: -Infinity, writes: 0, sumMs: 0, slowestMs: 0 };
  /**
   * The latency of small writes while no chunks are in flight. Its first estimate is the very first
   * window, with or without chunks.
   */
  #baseline: Latency | undefined;
  #lastWriteMs = -Infinity;

  constructor(max: number) {
    assert(max >= 1, 'at least one chunk must be allowed in flight');
    this.#widthMax = max;
    this.#width = max;
  }

  widthAt(nowMs: number): number {
    return nowMs - this.#lastWriteMs > SILENCE_MS ? this.#widthMax : this.#width;
  }

  recordChunkStart(): void {
    this.#inFlight += 1;
    this.#peakInFlight = Math.max(this.#peakInFlight, this.#inFlight);
  }

  recordChunkEnd(): void {
    this.#inFlight -= 1;
  }

  /** Records the latency of one small write. */
  recordWrite(sentMs: number, answeredMs: number): void {
    const tookMs = answeredMs - sentMs;
    this.recordWrites({ writes: 1, sumMs: tookMs, slowestMs: tookMs }, answeredMs);
  }

  /** Records the latencies of several small writes, the last of which was answered at `answeredMs`. */
  recordWrites({ writes, sumMs, slowestMs }: SmallWrites, answeredMs: number): void {
    if (answeredMs - this.#lastWriteMs > SILENCE_MS) this.#beginWindow(answeredMs);
    this.#lastWriteMs = answeredMs;
    const window = this.#window;
    window.writes += writes;
    window.sumMs += sumMs;
    window.slowestMs = Math.max(window.slowestMs, slowestMs);
    if (answeredMs - window.fromMs >= WINDOW_MS) {
      this.#evaluateWindow({ meanMs: window.sumMs / window.writes, slowestMs: window.slowestMs });
      this.#beginWindow(answeredMs);
    }
    this.onSmallWrite?.();
  }

  #beginWindow(fromMs: number): void {
    this.#window = { fromMs, writes: 0, sumMs: 0, slowestMs: 0 };
    this.#peakInFlight = this.#inFlight;
  }

  /** A window without chunks updates the baseline, and a window with chunks changes the width. */
  #evaluateWindow({ meanMs, slowestMs }: Latency): void {
    const baseline = this.#baseline;
    if (baseline === undefined) {
      this.#baseline = { meanMs, slowestMs };
      return;
    }
    if (this.#peakInFlight === 0) {
      baseline.meanMs += (meanMs - baseline.meanMs) * SMOOTHING;
      baseline.slowestMs += (slowestMs - baseline.slowestMs) * SMOOTHING;
      return;
    }
    const isFastEnough =
      meanMs <= MEAN_FACTOR_MAX * baseline.meanMs &&
      slowestMs <= SLOWEST_FACTOR_MAX * baseline.slowestMs;
    if (isFastEnough) {
      this.#width = Math.min(this.#widthMax, this.#width * GROWTH);
    } else {
      // Back off from what the uploads have really used, which may be less than the width.
      this.#width = Math.max(WIDTH_MIN, BACK_OFF * Math.min(this.#width, this.#peakInFlight));
    }
  }
}

/** Creates a `ChunkShare` that measures the small writes of `client`. */
export function createChunkShare(
  client: Pick<KvCluster, 'onWriteDecided'>,
  max: number,
): ChunkShare {
  const share = new ChunkShare(max);
  client.onWriteDecided = (request, sentMs, answeredMs) => {
    if (isSmallWrite(request)) share.recordWrite(sentMs, answeredMs);
  };
  return share;
}

const SMALL_BYTES_MAX = 16 * 1024;
/** These commands wait for the chunks of their own upload, so they are not measured. */
const UPLOAD_COMMANDS: ReadonlySet<WriteRequest['kind']> = new Set([
  'upload-begin',
  'upload-chunk',
  'put-upload',
  'upload-discard',
]);

export function isSmallWrite(request: WriteRequest): boolean {
  if (request.kind === 'put') return request.value.length <= SMALL_BYTES_MAX;
  return !UPLOAD_COMMANDS.has(request.kind);
}
