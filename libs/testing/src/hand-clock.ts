import type { Clock } from '@kvstore/std';

/** A monotonic clock and a wall clock that a test moves, together or apart. */
export class HandClock implements Clock {
  monotonic: number;
  wall: number;

  constructor(monotonic = 0, wall = 1_000_000) {
    this.monotonic = monotonic;
    this.wall = wall;
  }

  monotonicMs(): number {
    return this.monotonic;
  }

  wallMs(): number {
    return this.wall;
  }

  pass(ms: number, wallMs = ms): void {
    this.monotonic += ms;
    this.wall += wallMs;
  }
}
