/**
 * Decides, on each tick of the leader, whether a learner is ready to vote. A learner in the
 * configuration's `joining` list is promoted as soon as it is ready. Other learners are promoted
 * only on request. Both the learner's log and its storage must have caught up.
 *
 * The log's progress is measured in rounds (Raft thesis 4.2.1). A round ends when the learner has
 * acknowledged all entries that the leader had when the round began. The log has caught up if a
 * round is short: under one election timeout. The learner must also have answered recently.
 *
 * The storage has caught up when it durably holds everything up to the change point (see
 * `membership.ts`), the highest index up to which any member may have compacted its log. Without
 * this condition, a majority of storages could end up missing entries that the logs no longer hold.
 */
import type { LogIndex, NodeId } from '@kvstore/std';
import type { ReplicaState } from '../replica-state.ts';
import type { Tracker } from '../tracker/tracker.ts';

interface Round {
  /** The leader's last index when the round began. */
  readonly targetIndex: LogIndex;
  readonly beganAtTick: number;
  /** True if the previous round was short, and this one still is. */
  readonly isLogCaughtUp: boolean;
}

export class Promotion {
  readonly #state: ReplicaState;
  readonly #tracker: Tracker;
  readonly #rounds = new Map<NodeId, Round>();

  constructor(state: ReplicaState, tracker: Tracker) {
    this.#state = state;
    this.#tracker = tracker;
  }

  /** Advances the rounds, and returns the joining learners that may vote now. */
  findPromotable(tick: number): readonly NodeId[] {
    const { joining, learners } = this.#state.membership.configuration;
    const allLearners = [...joining, ...learners];
    for (const node of this.#rounds.keys())
      if (!allLearners.includes(node)) this.#rounds.delete(node);
    // `whyNotReady` needs the rounds of all learners, not only of the joining ones.
    for (const node of allLearners) this.#advanceRound(node, tick);
    return joining.filter((node) => this.whyNotReady(node) === undefined);
  }

  /** Why a learner was not ready at the last tick, or undefined if it may vote. */
  whyNotReady(node: NodeId): 'log-behind' | 'storage-behind' | undefined {
    if (this.#rounds.get(node)?.isLogCaughtUp !== true) return 'log-behind';
    return this.#isStorageCaughtUp(node) ? undefined : 'storage-behind';
  }

  /** Starts a new round if the current one is complete, and updates `isLogCaughtUp`. */
  #advanceRound(node: NodeId, tick: number): void {
    const { config, log } = this.#state;
    const matchIndex = this.#tracker.of(node)?.matchIndex ?? 0;
    const round = this.#rounds.get(node);
    const isShort = round !== undefined && tick - round.beganAtTick < config.electionTicks;
    const isInProgress = round !== undefined && matchIndex < round.targetIndex;
    if (isInProgress) {
      // The verdict of the previous round stands until this round has taken too long.
      if (!isShort) this.#rounds.set(node, { ...round, isLogCaughtUp: false });
      return;
    }
    // The learner must also have answered recently. While the log is idle, even a dead learner
    // would complete every round at once.
    const isLogCaughtUp = isShort && this.#tracker.isActive(node, tick);
    this.#rounds.set(node, { targetIndex: log.last.index, beganAtTick: tick, isLogCaughtUp });
  }

  #isStorageCaughtUp(node: NodeId): boolean {
    const { membership, log } = this.#state;
    return membership.storageDurableIndexOf(node) >= membership.changePoint(log);
  }
}
