/**
 * How many chunks of large values may be on their way while small writes go on: as many as leave these
 * about as fast as without chunks, on average and at their slowest. The number grows slowly and shrinks
 * quickly, so it settles where one window in ten is too slow.
 *
 * Why the small writes are measured, and not the chunks: in every process and on every disk of the
 * cluster a small write waits behind the chunk before it, and only its own time shows how long.
 *
 * Invariants
 *   1. Chunks have at least a quarter of the time, so an upload always goes on.
 *   2. Without small writes there is no limit but `max`.
 *
 * Has no clock: all times come from its callers, by one monotonic clock.
 */
import type { KvClient } from '@kvstore/cluster-client';
import type { WriteRequest } from '@kvstore/state-machine';
import { assert } from '@kvstore/std';

/** Small writes are judged together, because single ones differ much. */
const WINDOW_MS = 250;
/** What chunks may make of the usual mean time. */
const MEAN_FACTOR_MAX = 2;
/** … and of the usual time of a window's slowest write. */
const SLOWEST_FACTOR_MAX = 3;
const GROWTH = 1.04;
const BACK_OFF = 0.7;
const WIDTH_MIN = 0.25;
/** Weight of a window without chunks in the usual time. */
const NEWS = 1 / 8;
/** After so long without small writes there are none. */
const SILENCE_MS = 1_000;

interface Latency {
  meanMs: number;
  slowestMs: number;
}

export class ChunkShare {
  /** Called after each small write. */
  onWrite: (() => void) | undefined;
  readonly #max: number;
  #width: number;
  #underWay = 0;
  /** The most chunks that were under way at a time in this window. */
  #most = 0;
  #window = { fromMs: -Infinity, writes: 0, sumMs: 0, slowestMs: 0 };
  /** Of small writes without chunks. */
  #usual: Latency | undefined;
  #heardMs = -Infinity;

  constructor(max: number) {
    assert(max >= 1, 'an upload goes on');
    this.#max = max;
    this.#width = max;
  }

  /** Average number of chunks that may be under way. Below 1: one at a time, with pauses. */
  widthAt(nowMs: number): number {
    return nowMs - this.#heardMs > SILENCE_MS ? this.#max : this.#width;
  }

  began(): void {
    this.#underWay += 1;
    this.#most = Math.max(this.#most, this.#underWay);
  }

  ended(): void {
    this.#underWay -= 1;
  }

  /** A small write was sent and answered at these times. */
  wrote(sentMs: number, answeredMs: number): void {
    if (answeredMs - this.#heardMs > SILENCE_MS) this.#begin(answeredMs);
    this.#heardMs = answeredMs;
    const window = this.#window;
    window.writes += 1;
    window.sumMs += answeredMs - sentMs;
    window.slowestMs = Math.max(window.slowestMs, answeredMs - sentMs);
    if (answeredMs - window.fromMs >= WINDOW_MS) {
      this.#judge({ meanMs: window.sumMs / window.writes, slowestMs: window.slowestMs });
      this.#begin(answeredMs);
    }
    this.onWrite?.();
  }

  #begin(fromMs: number): void {
    this.#window = { fromMs, writes: 0, sumMs: 0, slowestMs: 0 };
    this.#most = this.#underWay;
  }

  #judge({ meanMs, slowestMs }: Latency): void {
    const usual = this.#usual;
    if (usual === undefined) this.#usual = { meanMs, slowestMs };
    else if (this.#most === 0) {
      usual.meanMs += (meanMs - usual.meanMs) * NEWS;
      usual.slowestMs += (slowestMs - usual.slowestMs) * NEWS;
    } else if (
      meanMs <= MEAN_FACTOR_MAX * usual.meanMs &&
      slowestMs <= SLOWEST_FACTOR_MAX * usual.slowestMs
    ) {
      this.#width = Math.min(this.#max, this.#width * GROWTH);
    } else {
      // Why not of the width alone: it may be more than the uploads have used.
      this.#width = Math.max(WIDTH_MIN, BACK_OFF * Math.min(this.#width, this.#most));
    }
  }
}

/** A share that hears of the small writes of a client. */
export function shareBeside(client: Pick<KvClient, 'onDecided'>, max: number): ChunkShare {
  const share = new ChunkShare(max);
  client.onDecided = (request, sentMs, answeredMs) => {
    if (isSmall(request)) share.wrote(sentMs, answeredMs);
  };
  return share;
}

const SMALL_BYTES_MAX = 16 * 1024;
/** They wait for the chunks of their own upload. */
const OF_UPLOADS: ReadonlySet<WriteRequest['kind']> = new Set([
  'upload-begin',
  'upload-chunk',
  'put-upload',
  'upload-discard',
]);

function isSmall(request: WriteRequest): boolean {
  if (request.kind === 'put') return request.value.length <= SMALL_BYTES_MAX;
  return !OF_UPLOADS.has(request.kind);
}
