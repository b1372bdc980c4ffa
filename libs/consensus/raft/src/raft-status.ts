/**
 * The return types of calls to the Raft core. The work that the core asks its caller to do is in
 * `ready.ts`.
 */
import type { LogIndex, NodeId, Term } from '@kvstore/std';
import type { Configuration, ConfigurationAt } from './membership/configuration.ts';
import type { Role } from './ready.ts';

export interface NotLeader {
  readonly kind: 'not-leader';
  readonly leader: NodeId | undefined;
}

interface Appended {
  readonly kind: 'appended';
  readonly index: LogIndex;
  readonly term: Term;
}

export type ProposeResult =
  | Appended
  | NotLeader
  | { readonly kind: 'overloaded' }
  /** Leadership is being handed over. Proposals are refused until that is over. */
  | { readonly kind: 'transferring'; readonly to: NodeId };

export type MemberChangeResult = Appended | NotLeader | ChangeRefused;

export interface ChangeRefused {
  readonly kind: 'refused';
  readonly reason: ChangeRefusal;
}

export type ChangeRefusal =
  /** This leader has not committed an entry of its own term yet. */
  | 'not-ready'
  /** The newest configuration is not committed yet, or is a joint configuration of old and new voters. */
  | 'pending'
  /** The change does not fit the configuration, changes nothing, or brings back an id that was removed. */
  | 'invalid'
  /**
   * Too few of the voters' storages have reached `RaftStatus.changePoint` to form a quorum after
   * the change.
   */
  | 'storages-behind'
  /**
   * A learner cannot be promoted yet, because its log ('log-behind') or its own storage
   * ('storage-behind') has not caught up.
   */
  | 'log-behind'
  | 'storage-behind'
  | 'transferring';

export type TransferResult = 'started' | 'not-leader' | 'not-a-voter' | 'transferring';

/** A leader's commit index, and the voters of which a quorum has to confirm its term. */
export interface UnconfirmedIndex extends Pick<Configuration, 'voters' | 'outgoing'> {
  readonly index: LogIndex;
}

/** What a leader knows about one member. */
export interface MemberStatus {
  readonly node: NodeId;
  /** False for learners. */
  readonly votes: boolean;
  /** The member's log is durable and equal to the leader's up to here. */
  readonly matchIndex: LogIndex;
  /** Whether the member has responded within the last minimum election timeout. */
  readonly recentlyActive: boolean;
  /**
   * True if the member should lead only when no other can, as with a full disk. See
   * `RaftNode.setReluctant`.
   */
  readonly isReluctant: boolean;
  /**
   * For how many ticks the voter has kept up with this leader. After `yieldTicks`, leadership may
   * move to the voter if its priority is higher than the leader's. Undefined for a lagging voter,
   * for learners and for the leader.
   */
  readonly keptUpTicks: number | undefined;
}

/** Messages that were dropped since the start, by reason. */
export interface DroppedMessages {
  /** Includes appends with damaged entries or with a configuration that cannot be read. */
  readonly malformed: number;
  /** Messages addressed to another replica, or that name this replica as their sender. */
  readonly misaddressed: number;
  /** Responses from nodes that are not members. */
  readonly strangers: number;
  /** Messages from members whose removal is committed. */
  readonly removed: number;
}

export interface RaftStatus {
  readonly role: Role;
  readonly term: Term;
  readonly leader: NodeId | undefined;
  /** Index before the first entry of the log. */
  readonly baseIndex: LogIndex;
  readonly commitIndex: LogIndex;
  readonly lastIndex: LogIndex;
  /** Highest index known durable on this replica. */
  readonly durableIndex: LogIndex;
  /** The log was damaged, and entries that this replica may have acknowledged are not back yet. */
  readonly isUnderRepair: boolean;
  /** The size of the entries in memory that are not yet committed or not yet durable on this replica. */
  readonly uncommittedBytes: number;
  /**
   * The configuration in effect on this replica. The configuration is committed once `commitIndex`
   * reaches its index.
   */
  readonly configuration: ConfigurationAt;
  /**
   * Logs may be compacted up to this index, because a quorum of storages has everything up to it on
   * disk, as reported with `reportStorageDurable`. Never above the commit index. A leader publishes its
   * cut point in its commit announcements.
   */
  readonly cutPoint: LogIndex;
  /**
   * Meaningful only on a leader. The voters may change only when a quorum of storages holds
   * everything up to this index. A learner may become a voter only when its own storage does too.
   * This index is at or above the cut point of every leader so far.
   */
  readonly changePoint: LogIndex;
  readonly transferringTo: NodeId | undefined;
  readonly dropped: DroppedMessages;
  /** On a leader: the status of every member, itself included. */
  readonly progress: readonly MemberStatus[];
}
