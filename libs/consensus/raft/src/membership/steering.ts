/**
 * Carries out membership changes on the leader (thesis chapter 4). A change is either requested
 * (`proposeChanges`), or is the automatic promotion of a learner that has caught up (`tick`). A
 * change of voters takes two entries: a joint configuration of old and new voters, then the final
 * one.
 *
 * Invariants
 *   1. Nothing changes before this leader has committed an entry of its own term.
 *   2. One change at a time: the next waits until the newest configuration is committed and not
 *      joint.
 *   3. The leader leaves a joint configuration as soon as it is committed, even if an earlier
 *      leader proposed it.
 *   4. Voters change only if a majority of the new voters' storages holds everything up to the
 *      change point (see `membership.ts`); otherwise the change is refused.
 */
import { logIndex, type Term } from '@kvstore/std';
import { EntryKind } from '../entry.ts';
import type { MemberChangeResult } from '../raft-status.ts';
import type { ReplicaState } from '../replica-state.ts';
import type { Tracker } from '../tracker/tracker.ts';
import { withChanges, leaveJoint, promoteLearners, type Change } from './change.ts';
import { isJoint, type Configuration } from './configuration.ts';
import { Promotion } from './promotion.ts';

export class Steering {
  readonly #state: ReplicaState;
  readonly #tracker: Tracker;
  readonly #term: Term;
  readonly #promotion: Promotion;
  #tick = 0;

  constructor(state: ReplicaState, tracker: Tracker) {
    this.#state = state;
    this.#tracker = tracker;
    this.#term = state.hardState.term;
    this.#promotion = new Promotion(state, tracker);
  }

  /**
   * Proposes to promote the joining learners that have caught up. A refusal is ignored, because a
   * later tick tries again. `tick` is the current tick count.
   */
  tick(tick: number): void {
    this.#tick = tick;
    const ready = this.#promotion.findPromotable(tick);
    if (ready.length === 0) return;
    this.#propose(promoteLearners(this.#state.membership.configuration, ready));
  }

  proposeChanges(changes: readonly Change[]): MemberChangeResult {
    const { configuration } = this.#state.membership;
    const next = withChanges(configuration, changes);
    // `next` is undefined if the changes are invalid, which `#propose` reports.
    const promotions = next === undefined ? [] : changes.filter(({ kind }) => kind === 'promote');
    for (const { node } of promotions) {
      const reason = this.#promotion.whyNotReady(node);
      if (reason !== undefined) return { kind: 'refused', reason };
    }
    return this.#propose(next);
  }

  /** Called when the commit index advances. */
  onCommit(): void {
    const { membership, log } = this.#state;
    const { index, configuration } = membership.latest;
    if (isJoint(configuration) && index <= log.commitIndex && this.hasCommittedInTerm) {
      this.#append(leaveJoint(configuration));
    }
  }

  /** Whether the configuration will change by itself: it is joint, or has learners awaiting promotion. */
  get isInProgress(): boolean {
    const { configuration } = this.#state.membership;
    return isJoint(configuration) || configuration.joining.length > 0;
  }

  /**
   * Whether an entry of this leader's term is committed. Until then, the leader's commit index may
   * be out of date.
   */
  get hasCommittedInTerm(): boolean {
    const { log } = this.#state;
    return log.termAt(log.commitIndex) === this.#term;
  }

  /**
   * Appends the configuration `next` to the log, unless an invariant forbids that now. `next` is
   * undefined if the requested changes are invalid.
   */
  #propose(next: Configuration | undefined): MemberChangeResult {
    const { membership, log } = this.#state;
    const { index, configuration } = membership.latest;
    if (!this.hasCommittedInTerm) return { kind: 'refused', reason: 'not-ready' };
    if (index > log.commitIndex || isJoint(configuration)) {
      return { kind: 'refused', reason: 'pending' };
    }
    if (next === undefined) return { kind: 'refused', reason: 'invalid' };
    // Check invariant 4 for both the joint configuration and the final one. If `next` is not joint,
    // the voters are unchanged and need no check.
    const stages = isJoint(next) ? [next, leaveJoint(next)] : [];
    if (!stages.every((stage) => membership.holdsChangePoint(stage, log))) {
      return { kind: 'refused', reason: 'storages-behind' };
    }
    return { kind: 'appended', ...this.#append(next) };
  }

  #append(configuration: Configuration) {
    const { config, log, membership } = this.#state;
    const body = config.configurationCodec.encode(configuration);
    const { index, term } = log.appendNew(this.#term, EntryKind.configuration, body);
    // A configuration takes effect when it is appended, so `membership.configuration` is already
    // the new one. Replication to a new member starts by probing at the next index.
    this.#tracker.applyConfiguration(membership.configuration, logIndex(index + 1), this.#tick);
    return { index, term };
  }
}
