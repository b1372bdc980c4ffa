/**
 * The messages between replicas, as the core sees them: no codec, no network addresses. Every
 * message carries the sender's term, except a pre-vote request and its grant. Those carry the term
 * in which the requester would campaign.
 *
 * "Thesis" refers to Diego Ongaro's dissertation on Raft.
 */
import type { Chain, LogIndex, NodeId, Term } from '@kvstore/std';
import type { Entry } from './entry.ts';
import type { LogBase } from './membership/configuration.ts';

interface Addressed {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: Term;
}

/**
 * Asks whether the receiver would vote for the sender in `term`. Does not change the receiver's
 * state (thesis 9.6).
 */
export interface PreVoteRequest extends Addressed {
  readonly kind: 'pre-vote-request';
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
}

/** `term` is the request's if granted, else the voter's own. */
export interface PreVoteResponse extends Addressed {
  readonly kind: 'pre-vote-response';
  readonly granted: boolean;
}

export interface VoteRequest extends Addressed {
  readonly kind: 'vote-request';
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  /**
   * The leader itself requested this election, so voters must not ignore it as disruptive (thesis
   * 3.10, 4.2.3).
   */
  readonly forced: boolean;
}

export interface VoteResponse extends Addressed {
  readonly kind: 'vote-response';
  readonly granted: boolean;
}

export interface AppendRequest extends Addressed {
  readonly kind: 'append-request';
  readonly previousIndex: LogIndex;
  readonly previousTerm: Term;
  /**
   * Chain of the entry at `previousIndex`. If the follower has an entry with that index and term
   * but another chain, the logs have diverged.
   */
  readonly previousChain: Chain;
  /** Contiguous from `previousIndex + 1`; empty for a probe. */
  readonly entries: readonly Entry[];
  readonly commitIndex: LogIndex;
}

export interface AppendResponse extends Addressed {
  readonly kind: 'append-response';
  /**
   * Accepted: everything up to `matchIndex` is durable on the follower and equal to the leader's log.
   * Rejected: `rejectedIndex` is the refused `previousIndex`. `hintIndex` is the highest index at which the logs
   * may still agree, and `hintTerm` the follower's term there (thesis 4.2.3 and etcd).
   */
  readonly result:
    | { readonly kind: 'accepted'; readonly matchIndex: LogIndex }
    | {
        readonly kind: 'rejected';
        readonly rejectedIndex: LogIndex;
        readonly hintIndex: LogIndex;
        readonly hintTerm: Term;
      };
}

/**
 * Sent when the leader's log no longer has the entries that the follower needs. `base` is the point
 * up to which the leader's log is compacted. The follower replies with an `AppendResponse`, as if
 * it had been sent all entries up to the base.
 */
export interface BaseRequest extends Addressed {
  readonly kind: 'base-request';
  readonly base: LogBase;
}

/** Tells a follower that has all of the leader's log to campaign now, in the next term. */
export interface TimeoutNow extends Addressed {
  readonly kind: 'timeout-now';
}

/**
 * Sent every heartbeat interval, and at once when linearizable reads need a majority to confirm the
 * leader.
 */
export interface HeartbeatRequest extends Addressed {
  readonly kind: 'heartbeat-request';
  /** The lower of the leader's commit index and this follower's match index. */
  readonly commitIndex: LogIndex;
  /** Number of this round of heartbeats in this term, from 1. Never reused (etcd#20418). */
  readonly round: number;
}

export interface HeartbeatResponse extends Addressed {
  readonly kind: 'heartbeat-response';
  /** The round of the request; 0 if the request was of an older term. */
  readonly round: number;
}

export type Message =
  | PreVoteRequest
  | PreVoteResponse
  | VoteRequest
  | VoteResponse
  | AppendRequest
  | AppendResponse
  | BaseRequest
  | TimeoutNow
  | HeartbeatRequest
  | HeartbeatResponse;
