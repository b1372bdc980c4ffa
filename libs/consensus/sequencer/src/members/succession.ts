/**
 * Predicts the effect of priorities, from the leader's view: which member gets leadership and when,
 * or why a member of higher priority does not. A voter of higher priority takes over once it has
 * kept up with the log for `yieldTicks`. The decision itself is the core's (`preference.ts` of
 * `@kvstore/raft`).
 */
import type { HeldBack } from '@kvstore/contract';
import { type MemberStatus, priorityOf, type RaftStatus } from '@kvstore/raft';
import type { NodeId } from '@kvstore/std';
import type { SequencerConfig } from '../sequencer-options.ts';

/** Either the member becomes the leader in `inMs`, or `by` gives the reason why it does not. */
export type Prospect =
  | { readonly kind: 'leads'; readonly inMs: number }
  | { readonly kind: 'held-back'; readonly by: HeldBack };

export type YieldTime = Pick<SequencerConfig, 'yieldTicks' | 'tickMs'>;

interface Candidate {
  readonly node: NodeId;
  readonly priority: number;
  /** How much longer the member must keep up with the log before it takes over. */
  readonly remainingTicks: number;
}

/**
 * Returns predictions for the members with a higher priority than the leader: those that are held
 * back, the one that takes over next, and the eligible one with the highest priority. Empty on
 * followers.
 */
export function predictSuccession(
  { leader, progress, configuration: configurationAt }: RaftStatus,
  { yieldTicks, tickMs }: YieldTime,
): ReadonlyMap<NodeId, Prospect> {
  const { configuration } = configurationAt;
  const predictions = new Map<NodeId, Prospect>();
  if (leader === undefined || yieldTicks === 0 || configuration.priorities.length === 0) {
    return predictions;
  }
  const leaderPriority = priorityOf(configuration, leader);
  const eligible: Candidate[] = [];
  for (const member of progress) {
    const { node, keptUpTicks } = member;
    const priority = priorityOf(configuration, node);
    if (priority <= leaderPriority) continue;
    const by = findObstacle(member, configuration.voters);
    if (by !== undefined) predictions.set(node, { kind: 'held-back', by });
    else
      eligible.push({
        node,
        priority,
        remainingTicks: Math.max(yieldTicks - (keptUpTicks ?? 0), 0),
      });
  }
  const [next] = eligible.toSorted(
    (a, b) => a.remainingTicks - b.remainingTicks || b.priority - a.priority,
  );
  const [highest] = eligible.toSorted((a, b) => b.priority - a.priority);
  if (next === undefined || highest === undefined) return predictions;
  predictions.set(next.node, { kind: 'leads', inMs: next.remainingTicks * tickMs });
  if (highest.priority > next.priority) {
    // Leadership moves twice: `next` takes over first, and `highest` must then keep up with that
    // new leader for a full `yieldTicks`.
    const inMs = (next.remainingTicks + yieldTicks) * tickMs;
    predictions.set(highest.node, { kind: 'leads', inMs });
  }
  return predictions;
}

function findObstacle(member: MemberStatus, voters: readonly NodeId[]): HeldBack | undefined {
  if (!member.recentlyActive) return 'silent';
  if (!voters.includes(member.node)) return 'learner';
  // A reluctant member should lead only when no other can, as with a full disk.
  if (member.isReluctant) return 'disk-full';
  return member.keptUpTicks === undefined ? 'lags' : undefined;
}
