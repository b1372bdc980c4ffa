/**
 * Chooses the voter to which the leader should transfer leadership. Priorities do not affect
 * elections: any up-to-date voter may be elected, and leadership then moves to a voter of higher
 * priority. So a preferred voter that is down, slow or half connected cannot block an election.
 *
 * A voter is "reluctant" if it should lead only as a last resort, for example because its disk is
 * full. A voter "keeps up" if it responds, is not reluctant, and has everything that was committed
 * at the previous tick. The preferred voter must keep up for `yieldTicks` ticks in a row. The count
 * restarts after each transfer attempt and under each new leader, so leadership cannot bounce.
 *
 * A reluctant leader does not wait that long: it transfers leadership to any voter that responds,
 * is not reluctant, and has everything that is committed now. Such a transfer is called a handover
 * here, and happens even if no priorities are set. If all voters are reluctant, the leader keeps
 * leading.
 */
import { logIndex, type NodeId } from '@kvstore/std';
import type { ReplicaState } from '../replica-state.ts';
import type { Tracker } from '../tracker/tracker.ts';
import { priorityOf } from './configuration.ts';

/** Election timeouts between two attempts of a reluctant leader to hand over. */
const HANDOVER_PAUSE_TIMEOUTS = 10;

export class LeaderPreference {
  readonly #state: ReplicaState;
  readonly #tracker: Tracker;
  readonly #keepsUpSinceTick = new Map<NodeId, number>();
  #previousCommitIndex = logIndex(0);
  /** The last attempt of a reluctant leader to hand over. */
  #lastHandover: { readonly to: NodeId; readonly atTick: number } | undefined;

  constructor(state: ReplicaState, tracker: Tracker) {
    this.#state = state;
    this.#tracker = tracker;
  }

  /**
   * Updates how long each voter has kept up. Returns the voter that should lead instead, once it
   * has kept up for long enough.
   */
  tick(tick: number): NodeId | undefined {
    const { config, membership, log } = this.#state;
    const { configuration } = membership;
    if (config.yieldTicks === 0 || configuration.priorities.length === 0) {
      // Nothing is measured while priorities are off. Drop the old measurements, which would be
      // stale when priorities are set again.
      this.#keepsUpSinceTick.clear();
      return undefined;
    }
    let best: NodeId | undefined;
    let bestPriority = priorityOf(configuration, config.id);
    for (const node of configuration.voters) {
      const priority = priorityOf(configuration, node);
      this.#updateKeepUp(node, tick);
      if (!this.#hasKeptUpLongEnough(node, tick) || priority <= bestPriority) continue;
      best = node;
      bestPriority = priority;
    }
    this.#previousCommitIndex = log.commitIndex;
    return best;
  }

  /** Returns the voter that a reluctant leader should hand over to now, if any, and records the attempt. */
  chooseHandoverTarget(tick: number): NodeId | undefined {
    const { config, membership, reluctant, log } = this.#state;
    if (!reluctant.has(config.id)) return undefined;
    // Pause between attempts, because a failed transfer blocks proposals for a whole election
    // timeout.
    const pauseTicks = HANDOVER_PAUSE_TIMEOUTS * config.electionTicks;
    if (this.#lastHandover !== undefined && tick - this.#lastHandover.atTick < pauseTicks)
      return undefined;
    const eligible = membership.configuration.voters.filter((node) => {
      const progress = this.#tracker.of(node);
      // Require an answered heartbeat (`confirmedRound` above 0), because the response says whether
      // the voter is reluctant.
      if (progress === undefined || progress.confirmedRound === 0 || reluctant.has(node))
        return false;
      return progress.matchIndex >= log.commitIndex && this.#tracker.isActive(node, tick);
    });
    const to = eligible.sort((a, b) => this.#handoverRank(b) - this.#handoverRank(a))[0];
    if (to !== undefined) this.#lastHandover = { to, atTick: tick };
    return to;
  }

  /** Ranks by priority, except that the target of the last failed handover comes last. */
  #handoverRank(node: NodeId): number {
    return node === this.#lastHandover?.to
      ? -1
      : priorityOf(this.#state.membership.configuration, node);
  }

  /** Whether a higher-priority voter is keeping up, but has not yet done so for `yieldTicks`. */
  get hasPendingCandidate(): boolean {
    const { config, membership } = this.#state;
    const { configuration } = membership;
    const ownPriority = priorityOf(configuration, config.id);
    return [...this.#keepsUpSinceTick.keys()].some(
      (node) => priorityOf(configuration, node) > ownPriority,
    );
  }

  /** For how many ticks a voter has kept up; undefined when it does not. */
  keptUpTicks(node: NodeId, tick: number): number | undefined {
    const { config, membership } = this.#state;
    if (config.yieldTicks === 0 || node === config.id) return undefined;
    if (!membership.configuration.voters.includes(node)) return undefined;
    const since = this.#keepsUpSinceTick.get(node);
    if (since !== undefined) return tick - since;
    // No count is running for this voter. If the voter keeps up, its count would start now, at 0.
    return this.#failsToKeepUp(node, tick) ? undefined : 0;
  }

  /**
   * Called when a transfer begins. Whatever its outcome, voters have to keep up for `yieldTicks`
   * again before the next transfer by priority.
   */
  resetKeepUpCounts(): void {
    this.#keepsUpSinceTick.clear();
  }

  #failsToKeepUp(node: NodeId, tick: number): boolean {
    const progress = this.#tracker.of(node);
    const isBehind = progress === undefined || progress.matchIndex < this.#previousCommitIndex;
    return isBehind || this.#state.reluctant.has(node) || !this.#tracker.isActive(node, tick);
  }

  /** Updates the tick since which the voter has kept up. */
  #updateKeepUp(node: NodeId, tick: number): void {
    if (this.#failsToKeepUp(node, tick)) this.#keepsUpSinceTick.delete(node);
    else if (!this.#keepsUpSinceTick.has(node)) this.#keepsUpSinceTick.set(node, tick);
  }

  #hasKeptUpLongEnough(node: NodeId, tick: number): boolean {
    const since = this.#keepsUpSinceTick.get(node);
    if (since === undefined) return false;
    return tick - since >= this.#state.config.yieldTicks;
  }
}
