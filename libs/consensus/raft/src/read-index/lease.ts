/**
 * The leader's lease (thesis 6.4.1). While it is valid, no majority can have helped to elect
 * another leader, so this leader's commit index is the newest there is.
 *
 * A follower that answered heartbeats sent at time t ignores vote requests for one minimum election
 * timeout after t. The follower counts that timeout in whole ticks, and the first may come right
 * after the heartbeat, so the timeout may end almost a tick early. The lease therefore lasts 0.9 ×
 * (that timeout − one tick). The factor tolerates a 10% difference in clock rates.
 *
 * Invariants
 *   1. The lease is measured on the leader's monotonic clock, starting no later than when the
 *      heartbeats were sent.
 *   2. The lease is given up before the leader asks another replica to take over. It is not renewed
 *      for the rest of this leadership, because the request to take over may still be in flight.
 */
import type { LogIndex } from '@kvstore/std';

const LEASE_SHARE = 0.9;
/**
 * The number of unconfirmed heartbeat rounds whose send time is remembered. Dropping the oldest is
 * safe: it can only shorten the lease.
 */
const ROUNDS_MAX = 256;

interface SentRound {
  readonly number: number;
  readonly atMs: number;
}

/** The start and duration of a lease, on the clock of `RaftNode.tick`. */
export interface LeaseTime {
  /** A time at or before the sending of the heartbeats that a majority has answered. */
  readonly sentAtMs: number;
  readonly durationMs: number;
}

export interface HeldLease extends LeaseTime {
  /** The leader's commit index, which may grow while the lease lasts. */
  readonly index: LogIndex;
}

export class Lease {
  readonly #durationMs: number;
  #sentRounds: SentRound[] = [];
  #time: LeaseTime | undefined;
  #isGivenUp = false;

  constructor(electionTicks: number, tickMs: number) {
    this.#durationMs = LEASE_SHARE * (electionTicks - 1) * tickMs;
  }

  /** Records that heartbeat round `number` is sent at `atMs` or later. */
  recordSent(number: number, atMs: number): void {
    this.#sentRounds.push({ number, atMs });
    if (this.#sentRounds.length > ROUNDS_MAX) this.#sentRounds.shift();
  }

  /** Records that a majority has answered heartbeat round `number` or a later one. */
  confirm(number: number): void {
    let confirmedCount = 0;
    while (
      confirmedCount < this.#sentRounds.length &&
      (this.#sentRounds[confirmedCount] as SentRound).number <= number
    ) {
      confirmedCount++;
    }
    const newest = this.#sentRounds[confirmedCount - 1];
    if (newest === undefined) return;
    this.#time = { sentAtMs: newest.atMs, durationMs: this.#durationMs };
    this.#sentRounds.splice(0, confirmedCount);
  }

  giveUp(): void {
    this.#isGivenUp = true;
  }

  /**
   * The lease, which may have expired. Undefined until a majority has answered, and after the lease
   * was given up.
   */
  get time(): LeaseTime | undefined {
    return this.#isGivenUp ? undefined : this.#time;
  }
}
