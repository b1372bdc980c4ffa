/**
 * Makes busy gateways share ReadIndex rounds, as group commit makes writers share an fsync (ADR
 * 33).
 *
 * A busy gateway sends its next ReadIndex request as soon as it has the answer, or earlier if the
 * leader is distant. If each request started a round, the leader would send heartbeats as fast
 * as it can, with only a few reads per round. So requests wait here until most of the busy gateways
 * have asked. The leader has one barrier for all gateways, and each node has another for its own
 * gateway threads.
 *
 * To Raft the barrier is just network delay, so safety depends neither on the barrier nor on its
 * clock.
 *
 * Invariants
 *   1. While fewer than `BUSY_GATEWAYS_MIN` gateways are busy, no request waits.
 *   2. Otherwise the waiting requests are released together as soon as one of these holds:
 *      - `AWAITED_SHARE` of the busy gateways have asked.
 *      - `READ_BARRIER_MS` have passed since the previous release.
 *      - `HELD_MAX` requests are waiting.
 *   3. Every request is released once, and in order.
 */
import { Alarm, type Clock, type Timers } from '@kvstore/std';
import type { ReadIndexRequest } from './read-index.ts';

/**
 * The fraction of busy gateways to wait for. Waiting for all would let a slow or distant gateway
 * set the pace.
 */
const AWAITED_SHARE = 0.75;
/** With only two gateways, the barrier would just make the faster wait for the slower. */
const BUSY_GATEWAYS_MIN = 3;
export const READ_BARRIER_MS = 8;
/**
 * A gateway sets `isBusy` in its request if it serves many concurrent reads. The gateway counts as
 * busy for this long after its last such request.
 */
export const BUSY_MS = 50;
export const HELD_MAX = 1024;

export interface BarrierRequest extends ReadIndexRequest {
  readonly gateway: string;
}

export class ReadBarrier<Request extends BarrierRequest> {
  readonly #clock: Clock;
  readonly #release: (requests: readonly Request[]) => void;
  readonly #releaseAlarm: Alarm;
  readonly #busyUntilMs = new Map<string, number>();
  /** The busy gateways that have a request in `#heldRequests`. */
  readonly #arrivedGateways = new Set<string>();
  #heldRequests: Request[] = [];
  #releasedAtMs = Number.NEGATIVE_INFINITY;

  /** `release` receives the requests that share a round. */
  constructor(clock: Clock, timers: Timers, release: (requests: readonly Request[]) => void) {
    this.#clock = clock;
    this.#release = release;
    this.#releaseAlarm = new Alarm(clock, timers, () => this.flush());
  }

  add(request: Request): void {
    const { gateway, isBusy } = request;
    const busy = this.#busyUntilMs;
    if (!isBusy && busy.size === 0) {
      this.#release([request]);
      return;
    }
    const nowMs = this.#clock.monotonicMs();
    if (this.#heldRequests.length === 0) this.#forgetIdle(nowMs);
    if (isBusy) busy.set(gateway, nowMs + BUSY_MS);
    if (busy.has(gateway)) this.#arrivedGateways.add(gateway);
    this.#heldRequests.push(request);
    const dueMs = this.#releasedAtMs + READ_BARRIER_MS;
    if (this.#hasEnoughRequests || dueMs <= nowMs) this.flush();
    else this.#releaseAlarm.set(dueMs);
  }

  /** Releases all requests that wait. */
  flush(): void {
    const held = this.#heldRequests;
    if (held.length === 0) return;
    this.#heldRequests = [];
    this.#arrivedGateways.clear();
    this.#releaseAlarm.cancel();
    this.#releasedAtMs = this.#clock.monotonicMs();
    this.#release(held);
  }

  get #hasEnoughRequests(): boolean {
    const busy = this.#busyUntilMs.size;
    if (busy < BUSY_GATEWAYS_MIN || this.#heldRequests.length >= HELD_MAX) return true;
    return this.#arrivedGateways.size >= Math.floor(AWAITED_SHARE * busy);
  }

  #forgetIdle(nowMs: number): void {
    for (const [gateway, untilMs] of this.#busyUntilMs) {
      if (untilMs <= nowMs) this.#busyUntilMs.delete(gateway);
    }
  }
}
