/**
 * The work that the core asks for, in the order in which the driver must do it. A `Ready` is handed
 * out once: the driver owns it and has to carry out all of it.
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

/** A linearizable read that may be served by a replica which has applied `index`. */
export interface ReadGrant {
  readonly context: number;
  readonly index: LogIndex;
}

/** Entries for a slow follower that are no longer in memory: load them, then call `loaded`. */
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
   * then call `persisted` with its index and term. The storage of this node needs a snapshot too.
   */
  readonly install: LogBase | undefined;
  /**
   * 3. Contiguous entries to make durable. If the first index is not above the log's last, cut the log there
   * first: the rest conflicts. Then call `persisted` with the last entry's index and term, once for every
   * `Ready` with entries, in order.
   */
  readonly append: readonly Entry[];
  /** 4. Send now. The core has held back every message that depends on a write above. */
  readonly messages: readonly Message[];
  /** 5. The new commit index, if it moved. */
  readonly commitIndex: LogIndex | undefined;
  /** Newly committed entries that are still in memory, in order, ending at `commitIndex`. */
  readonly committed: readonly Entry[];
  /** 6. Reads whose round is complete; and those that never will be, because leadership was lost. */
  readonly reads: readonly ReadGrant[];
  readonly abandonedReads: readonly number[];
  readonly loads: readonly LoadRequest[];
  /** The new configuration in effect, if it changed. It may not be committed yet. */
  readonly configuration: ConfigurationAt | undefined;
  /** Present if role, term or leader changed. */
  readonly softState: SoftState | undefined;
}
