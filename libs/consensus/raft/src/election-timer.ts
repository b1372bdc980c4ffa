/**
 * The election timer, in ticks (Ongaro's Raft thesis, sections 3.4, 4.2.3 and 6.4).
 *
 * `#ticksSinceReset` decides when to campaign. It counts ticks since the last leader message, granted vote
 * or change of role.
 *
 * `#ticksSinceLeader` counts ticks since the last message from a leader. Until that count reaches the
 * minimum election timeout, this replica ignores candidates. Startup counts as such a message,
 * because one may have arrived just before a restart.
 */
import type { Random } from '@kvstore/std';

export class ElectionTimer {
  readonly #ticksMin: number;
  readonly #random: Random;
  #ticksSinceReset = 0;
  #ticksSinceLeader = 0;
  #timeout: number;
  /**
   * Set if this replica should lead only as a last resort, as with a full disk. Its timeout is then
   * extended, so that all other replicas campaign first.
   */
  isReluctant = false;

  constructor(electionTicks: number, random: Random) {
    this.#ticksMin = electionTicks;
    this.#random = random;
    this.#timeout = this.#randomTimeout();
  }

  tick(): void {
    this.#ticksSinceReset++;
    this.#ticksSinceLeader++;
  }

  /** Starts again with a fresh timeout from [electionTicks, 2 × electionTicks). */
  reset(): void {
    this.#ticksSinceReset = 0;
    this.#timeout = this.#randomTimeout();
  }

  /** Restarts with a timeout above the normal range, so that other replicas campaign first. */
  deferCampaign(): void {
    this.#ticksSinceReset = 0;
    this.#timeout = 2 * this.#ticksMin + this.#randomTimeout();
  }

  /** Called when a message arrives from the leader of this term. */
  onLeaderMessage(): void {
    this.#ticksSinceReset = 0;
    this.#ticksSinceLeader = 0;
  }

  get isExpired(): boolean {
    return this.#ticksSinceReset >= this.#effectiveTimeout;
  }

  /** True for one minimum election timeout after a message from a leader, and after startup. */
  get hasRecentLeader(): boolean {
    return this.#ticksSinceLeader < this.#ticksMin;
  }

  /**
   * Returns the state for diagnosis and model checking. Counters are capped where further ticks
   * make no difference, so that equivalent states compare equal.
   */
  inspect(): readonly number[] {
    const elapsed = Math.min(this.#ticksSinceReset, this.#effectiveTimeout);
    return [elapsed, Math.min(this.#ticksSinceLeader, this.#ticksMin), this.#effectiveTimeout];
  }

  get #effectiveTimeout(): number {
    return this.isReluctant ? this.#timeout + 2 * this.#ticksMin : this.#timeout;
  }

  #randomTimeout(): number {
    return this.#ticksMin + this.#random.below(this.#ticksMin);
  }
}
