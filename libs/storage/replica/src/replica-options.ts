/** The parts that a replica is built from, and the counters and notices that its process gets. */
import type { FrameSecret, Lanes } from '@kvstore/contract';
import type { ApplyFeature } from '@kvstore/state-machine';
import type { ApplyProgress, Clock, LogIndex, NodeId, Timers } from '@kvstore/std';
import type { EntryArchive } from './entry-archive.ts';
import type { EntryMonitor } from './entry-monitor.ts';
import type { ReplicaStore } from './replica-store.ts';

export interface ReplicaOptions {
  readonly node: NodeId;
  readonly cluster: string;
  readonly group: string;
  readonly incarnation: number;
  readonly secret: FrameSecret;
  /**
   * A random value that replaces the MAC of a frame as long as the frame stays within this process.
   * See `FrameIdentity`.
   */
  readonly localTag?: Uint8Array | undefined;
  /** A number that identifies the founded cluster to which the data belongs. Undefined if not known yet. */
  readonly clusterTag: number | undefined;
  /**
   * Nodes from which entries can be pulled before the first commit announcement
   * arrives, the local one first.
   */
  readonly consensusNodes: readonly NodeId[];
  /**
   * The log archive, from which the replica pulls entries that all consensus processes have
   * compacted away.
   */
  readonly archive?: EntryArchive;
  readonly lanes: Lanes;
  readonly store: ReplicaStore;
  /** The features of the state machine. Every replica must have the same list. */
  readonly features: readonly ApplyFeature[];
  /**
   * The size limit of the buffer for entries that cannot be applied yet, because an earlier one is
   * missing or the store is busy. Entries that do not fit are dropped, and pulled later.
   */
  readonly aheadBytesMax?: number;
  /**
   * The pause between two full comparisons of this storage's data with that of the other storages.
   * `Infinity` disables them.
   */
  readonly comparisonRestMs?: number;
  /** Observes each entry that is applied, so that the process can identify an entry that crashes it. */
  readonly entryMonitor?: EntryMonitor;
  /** Records the entry that is being applied, and counts its commands. */
  readonly progress?: ApplyProgress | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly onFatal: (error: unknown) => void;
  /** Events for an operator, once per cause. */
  readonly onNotice?: (notice: ReplicaNotice) => void;
}

export type ReplicaNotice =
  /** The first announcement has identified this storage's cluster. The process must persist the tag. */
  | { readonly kind: 'cluster-learned'; readonly clusterTag: number }
  /** The local data belongs to a different cluster from the one that `leader` leads. */
  | { readonly kind: 'foreign-data'; readonly leader: string }
  /**
   * The local data is damaged or has diverged from the leader's. The storage serves nothing until
   * it is rebuilt.
   */
  | { readonly kind: 'fenced'; readonly reason: string }
  /**
   * The storages differ, and no majority of them has the same data. None serves until an operator
   * has chosen which data to keep.
   */
  | { readonly kind: 'no-majority'; readonly reason: string }
  /** Another storage's data differs from this one's. All storages now check which one is wrong. */
  | { readonly kind: 'differing' }
  /** A snapshot of another storage has replaced the data here. */
  | { readonly kind: 'snapshot-installed'; readonly source: NodeId; readonly index: LogIndex }
  /** The snapshot of `source` cannot be decrypted here. The data here is unchanged. */
  | {
      readonly kind: 'missing-key';
      readonly source: NodeId;
      readonly reason: string;
      readonly remedy: string;
    }
  /** The data has reached a feature level that older builds cannot read. `isEmpty`: nothing was written yet. */
  | { readonly kind: 'level-raised'; readonly level: number; readonly isEmpty: boolean }
  /** An entry has been applied, but has blocked the thread for seconds. */
  | { readonly kind: 'slow-entry'; readonly index: LogIndex; readonly applyMs: number }
  /** One read or query has failed with an unexpected error. */
  | { readonly kind: 'read-failed'; readonly error: unknown }
  /** The storage serves again after a fence. */
  | { readonly kind: 'rebuilt'; readonly index: LogIndex };

export interface ReplicaCounters {
  entriesApplied: number;
  slowEntries: number;
  batchesApplied: number;
  /** Total work units of the applied entries. */
  work: number;
  /**
   * Commands applied within a minute of their timestamp. This measures the current load and
   * excludes replay.
   */
  recentCommands: number;
  /** Entries that were not applied because they did not continue the chain. */
  entriesRefused: number;
  /** Number of times this replica fenced itself. */
  fences: number;
}
