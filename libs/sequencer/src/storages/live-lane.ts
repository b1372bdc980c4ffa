/**
 * Committed entries on their way to storages. The storage in this process gets each entry at once. The storages of other
 * nodes get the entries of some milliseconds together: every message wakes two threads there, which takes longer than
 * applying one entry. The pause is short while one of them has readers (`Readers` of `replica`), and longer otherwise.
 *
 * Invariant: an entry waits only while nothing beyond this process waits for it. That is a gateway which gets its outcome from
 * another storage, or which asked how far it has to read.
 */
import type { OutcomeRoute, StorageLanes } from '@kvstore/contract';
import type { Clock, NodeId, Timer, Timers } from '@kvstore/std';

/** Shorter than the time after which a storage would pull the missing entry. */
const PAUSE_MS = 4;
const UNREAD_PAUSE_MS = 25;
/** Several times the period in which a storage reports its readers. */
const READERS_MS = 10_000;
const HELD_BYTES_MAX = 64 * 1024;

export interface LiveLaneOptions {
  readonly node: NodeId;
  readonly lanes: StorageLanes;
  readonly subject: string;
  readonly clock: Clock;
  readonly timers: Timers;
}

export class LiveLane {
  readonly #options: LiveLaneOptions;
  #held: Uint8Array[] = [];
  #heldBytes = 0;
  #sentAtMs = Number.NEGATIVE_INFINITY;
  #readUntilMs = Number.NEGATIVE_INFINITY;
  #timer: Timer | undefined;

  constructor(options: LiveLaneOptions) {
    this.#options = options;
  }

  publish(frame: Uint8Array, routes: readonly OutcomeRoute[]): void {
    const { node, lanes, subject, clock, timers } = this.#options;
    lanes.near.publish(subject, frame);
    this.#held.push(frame);
    this.#heldBytes += frame.length;
    const nowMs = clock.monotonicMs();
    const pauseMs = nowMs < this.#readUntilMs ? PAUSE_MS : UNREAD_PAUSE_MS;
    const restMs = this.#sentAtMs + pauseMs - nowMs;
    const isAwaited = routes.some(({ home }) => home !== node);
    if (restMs <= 0 || isAwaited || this.#heldBytes > HELD_BYTES_MAX) this.flush();
    else this.#timer ??= timers.after(restMs, () => this.flush());
  }

  /** A process has requested a read index. */
  asked(process: string): void {
    if (process !== this.#options.lanes.gateway) this.flush();
  }

  /** The storage of `node` serves reads or watches. */
  hasReaders(node: string): void {
    if (node === this.#options.node) return;
    this.#readUntilMs = this.#options.clock.monotonicMs() + READERS_MS;
    this.flush();
  }

  flush(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (this.#held.length === 0) return;
    const { lanes, subject, clock } = this.#options;
    for (const frame of this.#held) lanes.far.publish(subject, frame);
    this.#held = [];
    this.#heldBytes = 0;
    this.#sentAtMs = clock.monotonicMs();
  }
}
