/** The parts of a replica that all its roles share and that outlive them. */
import type { NodeId, Term } from '@kvstore/std';
import type { ElectionTimer } from './election-timer.ts';
import type { HardStateCell } from './hard-state-cell.ts';
import type { RaftLog } from './log/raft-log.ts';
import type { Membership } from './membership/membership.ts';
import type { Outbox } from './outbox.ts';
import type { RaftConfig } from './raft-config.ts';
import type { TornTail } from './torn-tail.ts';

export interface ReplicaState {
  readonly config: RaftConfig;
  readonly log: RaftLog;
  readonly tornTail: TornTail;
  readonly membership: Membership;
  readonly hardState: HardStateCell;
  readonly timer: ElectionTimer;
  readonly outbox: Outbox;
  /**
   * The nodes that should lead only if no other replica can. The set may include this replica, and
   * non-members are harmless.
   */
  readonly reluctant: Set<NodeId>;
}

export function otherVotersOf({ config, membership }: ReplicaState): readonly NodeId[] {
  return membership.quorum.voters.filter((voter) => voter !== config.id);
}

/** Common fields of a message from this replica in its term. */
export function addressTo(
  { config, hardState }: ReplicaState,
  to: NodeId,
): { readonly from: NodeId; readonly to: NodeId; readonly term: Term } {
  return { from: config.id, to, term: hardState.term };
}
