/**
 * Decides when an answer with several reads has run out of time. A cached read costs little more
 * than reading the clock, so the clock is checked only every few reads. After a slow read, it is
 * checked every time.
 */
import type { Clock } from '@kvstore/std';
import { SLICE_MS } from './turn-time.ts';

const READS_PER_CHECK_MAX = 4;
/**
 * If the reads since the last clock check took less than this, they came from the cache: a single
 * disk read takes longer.
 */
const FAST_MS = 0.1;

export class AnswerTime {
  readonly #clock: Clock;
  readonly #startMs: number;
  #checkedAtMs: number;
  #readsPerCheck = 1;
  #readsUntilCheck = 1;

  constructor(clock: Clock, startMs: number) {
    this.#clock = clock;
    this.#startMs = startMs;
    this.#checkedAtMs = startMs;
  }

  /** Returns whether the answer has used up its time slice. Call it after each read but the last. */
  isUsedUp(): boolean {
    this.#readsUntilCheck -= 1;
    if (this.#readsUntilCheck > 0) return false;
    const nowMs = this.#clock.monotonicMs();
    const isFast = nowMs - this.#checkedAtMs < FAST_MS;
    this.#readsPerCheck = isFast ? Math.min(this.#readsPerCheck * 2, READS_PER_CHECK_MAX) : 1;
    this.#readsUntilCheck = this.#readsPerCheck;
    this.#checkedAtMs = nowMs;
    return nowMs - this.#startMs >= SLICE_MS;
  }
}
