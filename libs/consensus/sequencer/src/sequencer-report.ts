/** What a sequencer reports: counters for metrics, and notices for operators. */
import type { HeldBack } from '@kvstore/contract';
import type { LogIndex, NodeId, Term } from '@kvstore/std';

export interface SequencerCounters {
  electionsWon: number;
  entriesCommitted: number;
  batchesProposed: number;
  proposalsRefused: number;
  readIndexRequests: number;
  pullsServed: number;
  /** Times that this leader reconnected because commits stalled. */
  reconnects: number;
  /** Times that this leader stepped down because commits or its own disk stalled. */
  resignations: number;
  /** Compactions of the log. */
  logCuts: number;
  /** Followers, storages and archives that still needed entries which were compacted away. */
  readersOvertaken: number;
  /**
   * Times that this member fell behind the start (base) of the leader's log, and had to replace its
   * whole log.
   */
  basesInstalled: number;
  /** Number of startups that found the log damaged or rolled back to an older copy. */
  logRepairs: number;
  /** Times that the clocks of a majority were found to be off by more than a minute. */
  clockJumps: number;
}

/**
 * Notices that a leader emits when wall clocks are off by more than a minute. Log time is the clock
 * that timestamps entries.
 */
export type ClockNotice =
  /**
   * A majority's clocks are ahead of log time. If `isFollowed`, log time jumps forward to match
   * them. Otherwise there were too many jumps recently, and log time catches up slowly.
   */
  | { readonly kind: 'clocks-ahead'; readonly aheadMs: number; readonly isFollowed: boolean }
  /** A majority's clocks were set back. Log time runs slower until they have caught up. */
  | { readonly kind: 'clocks-behind'; readonly behindMs: number }
  /** One member's clock is ahead of the majority's (negative: behind). This has no effect. */
  | { readonly kind: 'clock-skew'; readonly node: string; readonly aheadMs: number };

/** The processes of a member. */
export type MemberPart = 'consensus' | 'storage';

export interface MemberChange {
  readonly node: NodeId;
  /**
   * 'joins' means that the member was added but does not vote yet. 'votes' means that it has become
   * a voter.
   */
  readonly change: 'joins' | 'votes' | 'removed' | { readonly priority: number };
}

export type SequencerNotice =
  | ClockNotice
  /** This node was elected. */
  | { readonly kind: 'leads'; readonly term: Term }
  /** The leader has changed. */
  | {
      readonly kind: 'leader-changed';
      readonly leader: NodeId;
      readonly before: NodeId | undefined;
      readonly term: Term;
    }
  /** A change of members, voters or priorities was committed. */
  | {
      readonly kind: 'members-changed';
      readonly changes: readonly MemberChange[];
      readonly voters: readonly NodeId[];
    }
  /** This member has no leader, and these voters do not answer: without them there is no majority. */
  | { readonly kind: 'majority-lost'; readonly silent: readonly NodeId[] }
  /** There is a leader again. `back` lists the silent members that have responded since. */
  | {
      readonly kind: 'majority-back';
      readonly back: readonly NodeId[];
      readonly leader: NodeId;
      readonly lostMs: number;
    }
  /** A member's process has been silent for `silentMs`. Reported once, by the leader. */
  | {
      readonly kind: 'silent';
      readonly node: NodeId;
      readonly part: MemberPart;
      readonly silentMs: number;
    }
  /** A silent process has responded again. */
  | {
      readonly kind: 'heard-again';
      readonly node: NodeId;
      readonly part: MemberPart;
      readonly silentMs: number;
    }
  /** A member's process answers, but stays at entry `index` although more is committed. Reported once, by the leader. */
  | {
      readonly kind: 'stuck';
      readonly node: NodeId;
      readonly part: MemberPart;
      readonly index: number;
    }
  | { readonly kind: 'advances-again'; readonly node: NodeId; readonly part: MemberPart }
  /** A process that uses the name of the member `node` belongs to a cluster that was founded separately. */
  | { readonly kind: 'foreign-member'; readonly node: string }
  /** Entries did not reach the followers although heartbeats did. `action` is how this leader reacts. */
  | { readonly kind: 'commit-stalled'; readonly action: 'reconnect' | 'resign' }
  /** This leader has stepped down, because its disk made no progress for two election timeouts. */
  | { readonly kind: 'disk-stalled' }
  /** This leader's disk is full, so it hands leadership over to `to`, whose disk is not known to be full. */
  | { readonly kind: 'disk-full-hands-over'; readonly to: NodeId }
  /** This leader's storage is slow to apply an entry that the storage of `to` has applied. */
  | { readonly kind: 'slow-hands-over'; readonly to: NodeId }
  /**
   * This leader has priority `own`. The voter `to` has the higher `priority`, is keeping up with
   * the log, and takes over after `inMs`.
   */
  | {
      readonly kind: 'leadership-goes';
      readonly to: NodeId;
      readonly inMs: number;
      readonly priority: number;
      readonly own: number;
    }
  /**
   * A member's `priority` is above this leader's (`own`), but the member does not take over. `by`
   * is the reason.
   */
  | {
      readonly kind: 'held-back';
      readonly node: NodeId;
      readonly by: HeldBack;
      readonly priority: number;
      readonly own: number;
    }
  /**
   * A reader of the log lags so far that the entries it needs next were compacted away. The reader
   * needs entry `needs`, but the log begins at `beginsAt`.
   */
  | {
      readonly kind: 'overtaken';
      /** 'snapshot' means a storage that is receiving a snapshot. */
      readonly reader: 'archive' | 'backup' | 'consensus' | 'storage' | 'snapshot';
      readonly node: NodeId | undefined;
      readonly needs: LogIndex;
      readonly beginsAt: LogIndex;
    }
  /**
   * The log has reached its limit and cannot be compacted, because a majority of storages has not
   * flushed enough entries yet.
   */
  | { readonly kind: 'log-full'; readonly bytes: number; readonly cutPoint: LogIndex }
  /** The entries that a damaged log may have lost have been recovered. This member votes as before. */
  | { readonly kind: 'log-repaired' }
  /**
   * The leader had compacted away the entries that this member needed next. So this member has
   * discarded its log, and continues from the leader's base at `index`.
   */
  | { readonly kind: 'base-installed'; readonly index: LogIndex };

export function newCounters(): SequencerCounters {
  return {
    electionsWon: 0,
    entriesCommitted: 0,
    batchesProposed: 0,
    proposalsRefused: 0,
    readIndexRequests: 0,
    pullsServed: 0,
    reconnects: 0,
    resignations: 0,
    logCuts: 0,
    readersOvertaken: 0,
    basesInstalled: 0,
    logRepairs: 0,
    clockJumps: 0,
  };
}
