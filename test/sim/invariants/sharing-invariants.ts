/**
 * Checks that busy gateways share read rounds (S16, ADR 33), although each may have several requests
 * in flight. From outside, a release of the leader's barrier shows as a rise in its count of groups
 * between two arrivals. So its time is known only within bounds, and the check takes the lenient ones.
 */
import type { BarrierRequest } from '@kvstore/contract';
import type { SimProcess } from '../world/sim-process.ts';
import type { Ledger } from './ledger.ts';

/** The figures of ADR 33. Timers may fire a millisecond early. */
const HELD_MS = 8 - 1;
const BUSY_MS = 50;
const BUSY_GATEWAYS_MIN = 3;
const AWAITED_SHARE = 0.75;

interface Barrier {
  groupCount: number;
  arrivedAtMs: number;
  /** The last release was at this time or later. */
  releasedFromMs: number;
  readonly askedAtMs: Map<string, number>;
  readonly askedSinceRelease: Set<string>;
}

export class SharingInvariants {
  readonly #ledger: Ledger;
  readonly #barriers = new WeakMap<SimProcess, Barrier>();

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
  }

  /** Called before a consensus gets a request. `groupCount` is its counter. */
  arrives(to: SimProcess, { gateway, isBusy }: BarrierRequest, groupCount: number): void {
    const nowMs = to.clock.monotonicMs();
    const barrier = this.#barriers.get(to) ?? {
      groupCount,
      arrivedAtMs: nowMs,
      releasedFromMs: Number.NEGATIVE_INFINITY,
      askedAtMs: new Map<string, number>(),
      askedSinceRelease: new Set<string>(),
    };
    this.#barriers.set(to, barrier);
    if (groupCount > barrier.groupCount) {
      this.#checkRelease(to, barrier, nowMs);
      barrier.releasedFromMs = barrier.arrivedAtMs;
      barrier.askedSinceRelease.clear();
    }
    barrier.groupCount = groupCount;
    barrier.arrivedAtMs = nowMs;
    if (isBusy) barrier.askedAtMs.set(gateway, nowMs);
    barrier.askedSinceRelease.add(gateway);
  }

  #checkRelease(leader: SimProcess, barrier: Barrier, nowMs: number): void {
    const busy = [...barrier.askedAtMs.values()].filter((atMs) => nowMs - atMs < BUSY_MS).length;
    if (busy < BUSY_GATEWAYS_MIN || nowMs - barrier.releasedFromMs >= HELD_MS) return;
    const asked = barrier.askedSinceRelease.size;
    this.#ledger.expect('S16', asked >= Math.floor(AWAITED_SHARE * busy), () => {
      return `${leader.machine} starts an early round for ${asked} of ${busy} busy gateways`;
    });
  }
}
