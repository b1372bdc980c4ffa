/** The parts that a sequencer is built from, and its limits. */
import {
  type DiskFault,
  type FrameSecret,
  type Lanes,
  type LeaseBoard,
  Limits,
  LONG_ROUND_TRIP_MS,
  type SpaceLevel,
  type StorageLanes,
} from '@kvstore/contract';
import type { Clock, NodeId, Random, Timers } from '@kvstore/std';
import type { BackupHoldStore } from './log/backup-needs.ts';
import type { HardStateStore, LogStore } from './log/log-store.ts';
import type { SequencerNotice } from './sequencer-report.ts';

export interface SequencerOptions {
  readonly node: NodeId;
  readonly cluster: string;
  readonly group: string;
  readonly incarnation: number;
  readonly secret: FrameSecret;
  /** A value that frames carry instead of a MAC while they stay within this process. See `FrameIdentity`. */
  readonly localTag?: Uint8Array | undefined;
  /**
   * The members that founded the cluster. Empty if this node joined later: it then learns the
   * configuration from the log.
   */
  readonly voters: readonly NodeId[];
  readonly lanes: Lanes;
  readonly log: LogStore;
  readonly hardStates: HardStateStore;
  /**
   * Persists whether a backup service needs the log retained (a "hold"). Without this store, a
   * restart ends the hold.
   */
  readonly backupHold?: BackupHoldStore;
  /** The result of test writes to the log's disk. `fault` is the problem that they have found, if any. */
  readonly probe?: { readonly fault: DiskFault | undefined };
  /** How short of space the log's disk is, and its size. Default: never short. */
  readonly space?: { readonly level: SpaceLevel; readonly sizeBytes: number };
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly config?: Partial<SequencerConfig>;
  /** Where this node, while it leads, publishes its lease for gateways in the same process. */
  readonly leaseBoard?: LeaseBoard;
  /** Set if the process also has a storage. Otherwise all storages are reached through `lanes.data`. */
  readonly storageLanes?: StorageLanes;
  /** Returns the index of the entry that the storage of this process is slow to apply, if any. */
  readonly slowEntry?: () => number | undefined;
  /**
   * Called when the disk fails or an invariant is violated. Nothing more is acknowledged, and the
   * process must stop.
   */
  readonly onFatal: (error: unknown) => void;
  /**
   * Called for each frame from another store, which is a separately founded cluster with the same
   * name as ours.
   */
  readonly onOtherStore?: (sender: string) => void;
  /** Events for an operator, once per cause. */
  readonly onNotice?: (notice: SequencerNotice) => void;
}

export interface SequencerConfig {
  readonly tickMs: number;
  readonly heartbeatTicks: number;
  readonly electionTicks: number;
  /** The maximum bytes of batches that wait to be put into an entry. Further batches are refused. */
  readonly queueBytesMax: number;
  readonly uncommittedBytesMax: number;
  /** Bytes of entries in one message to a follower. One entry is always sent, however large. */
  readonly appendBytesMax: number;
  /** The maximum bytes of entries that are sent to one follower and not yet acknowledged. */
  readonly inflightBytesMax: number;
  readonly inflightAppendsMax: number;
  /** How long a voter of higher priority has to keep up with the leader before leadership moves to it. */
  readonly yieldTicks: number;
  /**
   * The maximum bytes of durable, committed entries that stay in memory. The limit is small so that
   * entry bodies are freed early. A body that survives two garbage collections is freed only by a
   * collection of the whole heap.
   */
  readonly tailBytesMax: number;
  /**
   * Proposals are refused while the voters' storages lag behind the commit index by more than this
   * many entries. The lag is the median over those storages.
   */
  readonly unappliedEntriesMax: number;
  /**
   * The maximum bytes of entries in the answer to a pull, which is a reader's request for committed
   * entries.
   */
  readonly pullBytesMax: number;
  /** Bytes of log files that are always kept, for readers that lag a little. */
  readonly logReserveBytes: number;
  /**
   * Bytes of log files that are kept for lagging followers, storages and archives. Readers that lag
   * further are overtaken: a follower is sent the base of the log, a storage fetches a snapshot,
   * and an archive begins a new epoch.
   */
  readonly logLagBytesMax: number;
  /**
   * If true, the log is retained for a backup service from startup on, even if `backupHold` has no
   * record of a hold. Earlier versions did not write such records.
   */
  readonly expectsBackups: boolean;
  /**
   * The maximum size of all log files. Above it, proposals are refused. The log grows this large
   * when a majority of storages lags, and so prevents compaction.
   */
  readonly logBytesMax: number;
  /** How often to check whether the log can be compacted. */
  readonly cutPeriodMs: number;
  /** The shortest round trip at which read rounds overlap. */
  readonly longRoundTripMs: number;
}

/**
 * Heartbeat 100 ms, election timeout 300–600 ms. Ticks are this long so that an idle node uses
 * little CPU. A timeout is a whole number of ticks, so two nodes often draw the same one. They
 * still rarely campaign at the same time, because they tick at different moments.
 */
export const defaultSequencerConfig: SequencerConfig = {
  tickMs: 100,
  heartbeatTicks: 1,
  electionTicks: 3,
  queueBytesMax: 16 * 1024 * 1024,
  uncommittedBytesMax: 16 * 1024 * 1024,
  appendBytesMax: Limits.entryBytesMax,
  inflightBytesMax: 4 * 1024 * 1024,
  inflightAppendsMax: 256,
  yieldTicks: 300,
  tailBytesMax: 1024 * 1024,
  unappliedEntriesMax: 10_000,
  pullBytesMax: Limits.entryBytesMax,
  logReserveBytes: 256 * 1024 * 1024,
  logLagBytesMax: 1024 * 1024 * 1024,
  expectsBackups: false,
  logBytesMax: 8 * 1024 * 1024 * 1024,
  cutPeriodMs: 1_000,
  longRoundTripMs: LONG_ROUND_TRIP_MS,
};
