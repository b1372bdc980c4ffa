/**
 * Limits how many chunks are on their way to the store. Others wait, in the order in which they came.
 *
 * Small writes wait behind the chunks on the same way. So there is more than one chunk only while that
 * makes none of them slower: the way has room then, and otherwise they would only queue (as in TCP
 * Vegas, Brakmo and Peterson 1995). A `ChunkShare` limits them further, down to one with pauses.
 * After a pause, the next chunk starts when a small write has just been answered: it then competes with
 * none that is under way, and a client that writes at intervals is furthest from its next one.
 *
 * Invariant: the share delays no upload beyond one chunk in `TURN_MS`, on average.
 */
import { systemClock, systemTimers } from '@kvstore/lifecycle';
import type { Clock, Timers } from '@kvstore/std';
import type { ChunkShare } from './chunk-share.ts';

export interface SlotsOptions {
  readonly share?: ChunkShare;
  readonly clock?: Pick<Clock, 'monotonicMs'>;
  readonly timers?: Timers;
}

export class Slots {
  readonly #max: number;
  readonly #share: ChunkShare | undefined;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #timers: Timers;
  readonly #waiting: (() => void)[] = [];
  /** Also by those that pause after their end. */
  #taken = 0;
  /** How many may run now, from 1 to `max`. */
  #width = 1;
  /** Time of a chunk that waits for no other. */
  #aloneMs = Infinity;
  /** Time of recent chunks. */
  #meanMs = 0;

  constructor(max: number, { share, clock, timers }: SlotsOptions = {}) {
    this.#max = max;
    this.#share = share;
    this.#clock = clock ?? systemClock;
    this.#timers = timers ?? systemTimers;
  }

  get taken(): number {
    return this.#taken;
  }

  async run<Result>(work: () => Promise<Result>): Promise<Result> {
    if (this.#taken < this.#room) this.#taken += 1;
    // The one that lets it go on has taken its place.
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    const startMs = this.#clock.monotonicMs();
    this.#share?.began();
    try {
      return await work();
    } finally {
      this.#share?.ended();
      const tookMs = this.#clock.monotonicMs() - startMs;
      this.#learn(tookMs);
      this.#giveWay(tookMs);
    }
  }

  get #room(): number {
    const needed = Math.ceil((this.#waiting.length * this.#meanMs) / TURN_MS);
    return Math.floor(Math.min(this.#width, Math.max(1, needed, this.#shared)));
  }

  get #shared(): number {
    return this.#share?.widthAt(this.#clock.monotonicMs()) ?? Infinity;
  }

  /** Keeps the place free for a while, if less than one chunk at a time may be under way. */
  #giveWay(tookMs: number): void {
    const share = this.#share;
    const shared = this.#shared;
    const spareMs = TURN_MS / (this.#waiting.length + 1) - this.#meanMs;
    if (share === undefined || shared >= 1 || spareMs <= 0 || this.#taken > 1) {
      this.#leave();
      return;
    }
    const pauseMs = Math.min(tookMs / shared - tookMs, spareMs);
    // The pause ends with the first small write of this period around its end.
    const periodMs = Math.min(pauseMs, FOLLOW_MS);
    const latestMs = Math.min(pauseMs + periodMs / 2, spareMs);
    const end = (): void => {
      share.onWrite = undefined;
      for (const timer of timers) timer.cancel();
      // Why not at once: the answers to the small writes are sent first.
      this.#timers.endOfTurn(() => this.#leave());
    };
    const timers = [
      this.#timers.after(latestMs - periodMs, () => (share.onWrite = end)),
      this.#timers.after(latestMs, end),
    ];
  }

  #leave(): void {
    this.#taken -= 1;
    while (this.#taken < this.#room) {
      const next = this.#waiting.shift();
      if (next === undefined) break;
      this.#taken += 1;
      next();
    }
  }

  #learn(tookMs: number): void {
    this.#meanMs += (tookMs - this.#meanMs) * NEWS;
    // Why it grows: the way may have become slower for good.
    this.#aloneMs = Math.min(tookMs, this.#aloneMs * FORGETTING);
    const queued = this.#taken * (1 - this.#aloneMs / tookMs);
    if (queued > QUEUED_MAX) this.#width = Math.max(1, this.#width - STEP);
    else if (queued < QUEUED_MAX / 2) this.#width = Math.min(this.#max, this.#width + STEP);
  }
}

const FORGETTING = 1.02;
/** Weight of a chunk in the mean. */
const NEWS = 1 / 16;
/** Of the chunks on their way, how many wait for others. */
const QUEUED_MAX = 0.6;
const STEP = 0.25;
const FOLLOW_MS = 25;
/**
 * An upload has its turn at least this often. 64 chunks, as many as a value can have, are then
 * sent within the five minutes that the body of a request may take.
 */
const TURN_MS = 3_500;
