/**
 * Chooses a gateway's home: the storage that it reads from first, and that sends it the outcomes of
 * its writes. Only good storages qualify: those that are healthy, responsive and not far behind.
 *
 * A gateway prefers the storage of its own node. Gateways without a local storage are spread over
 * the members by gateway number. While the preferred storage is not good, its gateways are spread
 * over the rest.
 *
 * Invariants
 *   1. The gateway leaves its home as soon as the home stops being good.
 *   2. A move from a good home to a better one is a "return", as when the preferred storage has
 *      recovered. The better storage must first have been the best choice for a while, and have
 *      sent a beacon meanwhile.
 *   3. That wait doubles if the home fails soon after a return. So a storage that sends beacons
 *      but does not answer costs few requests.
 */
import { backoffMs, type Clock, type NodeId } from '@kvstore/std';

/**
 * The storage of the gateway's own node, or the gateway's zero-based number if it has no local
 * storage.
 */
export type PreferredHome = NodeId | number;

/** The wait before a return (invariants 2 and 3). */
const RETURN_BACKOFF = { pauseMsMin: 2_000, pauseMsMax: 60_000 };

export class HomeChoice {
  readonly #preferred: PreferredHome;
  readonly #clock: Clock;
  #home: NodeId | undefined;
  /**
   * The best choice at present: the preferred storage if it is good, or else another good one.
   * `#home` follows this choice, possibly after a wait.
   */
  #best: NodeId | undefined;
  #bestSinceMs = 0;
  #hasBeaconFromBest = false;
  /** When the gateway last left a good home for a better one. */
  #returnedAtMs = Number.NEGATIVE_INFINITY;
  #failedReturns = 0;
  /** How often the home has changed. */
  changes = 0;

  constructor(preferred: PreferredHome, clock: Clock) {
    this.#preferred = preferred;
    this.#clock = clock;
  }

  /**
   * Records a beacon from `storage`. Does not change the home, but lets the waiting period run
   * while there are no requests.
   */
  recordBeacon(storage: NodeId, members: readonly NodeId[], good: readonly NodeId[]): void {
    this.#updateBest(members, good);
    if (storage === this.#best) this.#hasBeaconFromBest = true;
  }

  /** Undefined if no storage is good. `good` is a subset of `members`. */
  choose(members: readonly NodeId[], good: readonly NodeId[]): NodeId | undefined {
    // Start with the home that the gateway would have if all members were good.
    this.#home ??= bestHome(this.#preferred, members, members);
    this.#updateBest(members, good);
    if (this.#best === undefined || this.#best === this.#home) return this.#best;
    const nowMs = this.#clock.monotonicMs();
    const isHomeGood = good.some((node) => node === this.#home);
    if (isHomeGood) {
      if (!this.#mayReturn(nowMs)) return this.#home;
      this.#returnedAtMs = nowMs;
    } else {
      const failedSoonAfterReturn = nowMs - this.#returnedAtMs < RETURN_BACKOFF.pauseMsMax;
      this.#failedReturns = failedSoonAfterReturn ? this.#failedReturns + 1 : 0;
    }
    this.#home = this.#best;
    this.changes += 1;
    return this.#home;
  }

  #mayReturn(nowMs: number): boolean {
    const waitMs = backoffMs(RETURN_BACKOFF, this.#failedReturns);
    return this.#hasBeaconFromBest && nowMs - this.#bestSinceMs >= waitMs;
  }

  #updateBest(members: readonly NodeId[], good: readonly NodeId[]): void {
    const best = bestHome(this.#preferred, members, good);
    if (best === this.#best) return;
    this.#best = best;
    this.#bestSinceMs = this.#clock.monotonicMs();
    this.#hasBeaconFromBest = false;
  }
}

function bestHome(
  preferred: PreferredHome,
  members: readonly NodeId[],
  good: readonly NodeId[],
): NodeId | undefined {
  if (typeof preferred !== 'number' && good.includes(preferred)) return preferred;
  const all = members.toSorted(byName);
  // A gateway whose own storage is not good takes its node's place in the list as its number.
  const gatewayNumber =
    typeof preferred === 'number' ? preferred : Math.max(0, all.indexOf(preferred));
  const index = gatewayNumber % all.length;
  const assigned = all[index];
  if (assigned !== undefined && good.includes(assigned)) return assigned;
  // The preferred storage is not good, so spread its gateways over the good storages. For example,
  // with 3 members, gateways 0, 3 and 6 all have `index` 0. They get the offsets 0, 1 and 2.
  const offset = Math.floor(gatewayNumber / all.length);
  return good.toSorted(byName)[(index + offset) % good.length];
}

/** node-2 comes before node-10. */
function byName(one: NodeId, other: NodeId): number {
  return one.length - other.length || (one < other ? -1 : 1);
}
