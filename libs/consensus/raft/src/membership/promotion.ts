/**
 * Decides when a learner is ready to vote, once per tick of the leader. Joining learners are promoted by the leader
 * then; other learners only on request.
 *
 * The log of a learner has caught up when a round was short (thesis 4.2.1): within one election
 * timeout it acknowledged everything that the leader had at the start of the round. Its storage has
 * caught up when it durably holds the change point (see `membership.ts`). Otherwise a majority of
 * storages could end up missing entries that the logs no longer hold.
 */
import type { LogIndex, NodeId } from '@kvstore/std';
import type { ReplicaState } from '../replica-state.ts';
import type { Tracker } from '../tracker/tracker.ts';

interface Round {
  readonly target: LogIndex;
  readonly beganAtTick: number;
  /** Whether the previous round finished within one election timeout. */
  readonly followsShort: boolean;
}

export class Promotion {
  readonly #state: ReplicaState;
  readonly #tracker: Tracker;
  readonly #rounds = new Map<NodeId, Round>();

  constructor(state: ReplicaState, tracker: Tracker) {
    this.#state = state;
    this.#tracker = tracker;
  }

  /** Joining learners that may vote now. */
  ready(tick: number): readonly NodeId[] {
    const { joining, learners } = this.#state.membership.configuration;
    const all = [...joining, ...learners];
    for (const node of this.#rounds.keys()) if (!all.includes(node)) this.#rounds.delete(node);
    const caughtUp = all.filter((node) => this.#advanceRound(node, tick));
    return caughtUp.filter((node) => joining.includes(node) && this.#isStorageCaughtUp(node));
  }

  /** Why a learner was not ready at the last tick, or undefined if it may vote. */
  whyNotReady(node: NodeId): 'log-behind' | 'storage-behind' | undefined {
    if (this.#rounds.get(node)?.followsShort !== true) return 'log-behind';
    return this.#isStorageCaughtUp(node) ? undefined : 'storage-behind';
  }

  #advanceRound(node: NodeId, tick: number): boolean {
    const { config, log } = this.#state;
    const match = this.#tracker.of(node)?.matchIndex ?? 0;
    const round = this.#rounds.get(node);
    const isShort = round !== undefined && tick - round.beganAtTick < config.electionTicks;
    if (round === undefined || match >= round.target) {
      const followsShort = isShort && this.#tracker.isActive(node, tick);
      this.#rounds.set(node, { target: log.last.index, beganAtTick: tick, followsShort });
      return followsShort;
    }
    if (!isShort) this.#rounds.set(node, { ...round, followsShort: false });
    return round.followsShort && isShort;
  }

  #isStorageCaughtUp(node: NodeId): boolean {
    const { membership, log } = this.#state;
    return membership.storageOf(node) >= membership.changePoint(log);
  }
}
