/**
 * A `Ready` is the work that the Raft core asks of its driver, the code that does the IO. The
 * numbers on its fields give the order in which the steps begin. Steps 1 to 3 are disk writes,
 * which step 4 does not wait for. Each `Ready` is returned only once, so the driver has to carry
 * out all of it.
 */
import type { LogIndex, NodeId, Term } from '@kvstore/std';
import type { Entry } from './entry.ts';
import type { ConfigurationAt, LogBase } from './membership/configuration.ts';
import type { Message } from './message.ts';

/** Term and vote: must survive every crash. */
export interface HardState {
  readonly term: Term;
  readonly vote: NodeId | undefined;
}

export const Role = {
  follower: 'follower',
  preCandidate: 'pre-candidate',
  candidate: 'candidate',
  leader: 'leader',
} as const;
export type Role = (typeof Role)[keyof typeof Role];

export interface SoftState {
  readonly role: Role;
  readonly term: Term;
  readonly leader: NodeId | undefined;
}

/**
 * A linearizable read that may be served by a replica which has applied `index`. `context` is the
 * id that the driver passed to `requestRead`.
 */
export interface ReadGrant {
  readonly context: number;
  readonly index: LogIndex;
}

/** Entries for a slow follower that are no longer in memory: load them, then call `provideLoadedEntries`. */
export interface LoadRequest {
  readonly to: NodeId;
  /** First index wanted; the entry before it is needed too, for its term and chain. */
  readonly from: LogIndex;
  readonly maxBytes: number;
}

export interface Ready {
  /** 1. Make durable before `install` and `append` begin; then call `reportHardStatePersisted`. */
  readonly hardState: HardState | undefined;
  /**
   * 2. This replica is behind the base of its leader's log. Make this base durable in place of the whole log,
   * then call `reportLogPersisted` with its index and term. The storage of this node needs a
   * snapshot too.
   */
  readonly install: LogBase | undefined;
  /**
   * 3. Contiguous entries to make durable. If the log already has the first entry's index, first
   *    remove the stored entries from that index on, because they conflict. Then call
   *    `reportLogPersisted` with the last entry's index and term, once for every `Ready` with
   *    entries, in order.
   */
  readonly append: readonly Entry[];
  /**
   * 4. Messages to send now, without waiting for steps 1 to 3. The core holds back every message
   *    that depends on those writes.
   */
  readonly messages: readonly Message[];
  /** 5a. The new commit index, if it moved. */
  readonly commitIndex: LogIndex | undefined;
  /** 5b. Newly committed entries that are still in memory, in order, ending at `commitIndex`. */
  readonly committed: readonly Entry[];
  /** 6a. Reads for which a majority has confirmed this leader. */
  readonly reads: readonly ReadGrant[];
  /** 6b. The contexts of reads that will never be confirmed, because leadership was lost. */
  readonly abandonedReads: readonly number[];
  /** 7. Entries to read from the log for slow followers. */
  readonly loads: readonly LoadRequest[];
  /**
   * Not an ordered step. The new configuration in effect, if it changed. It may not be committed
   * yet.
   */
  readonly configuration: ConfigurationAt | undefined;
  /** Not an ordered step. Present if role, term or leader changed. */
  readonly softState: SoftState | undefined;
}
