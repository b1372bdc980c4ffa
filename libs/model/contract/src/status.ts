/**
 * The status that a node's consensus and storage report over the control plane.
 *
 * A status request also carries facts about its sender. Gateways do not know each other's names, so
 * each reports to consensus, and finds the reports of the others in the answer. A request can also
 * ask for an action, such as a flush (`flushTo`) or the founding of the cluster (`init`).
 *
 * Processes of feature level 1 neither send nor read the optional fields.
 */

import type { WorkLimit } from '@kvstore/state-machine';
import type { EncryptionRequest, EncryptionState } from './encryption.ts';
import type { DiskFault } from './member-faults.ts';
import type { OwnWork, WorkReport } from './own-work.ts';
import type { ConsensusSpace, DiskRoom, HistoryHold, ShortDisk } from './space.ts';
import type {
  ApplyTimes,
  Capacity,
  CommitTimes,
  ConsensusUsage,
  StorageMemory,
  StorageUsage,
} from './usage.ts';

/** The highest feature level that this build supports. */
export { FEATURE_LEVEL, LEVEL_FLOOR } from '@kvstore/state-machine';

/**
 * A gateway's report of the session in which it writes. `knows` is the highest feature level that
 * the gateway's build supports, or its `feature_level_limit`. So a gateway with that option keeps
 * all others, of any version, from raising the level.
 */
export interface GatewayClaim {
  readonly name: string;
  readonly session: number;
  readonly knows: number;
  /** Set if `knows` is the gateway's `feature_level_limit`. */
  readonly isHeld?: boolean;
  /** Other sessions that the same process has registered and no longer uses. */
  readonly formerSessions: readonly number[];
}

/** A gateway is protected if its configuration requires credentials, even without any users. */
export interface Protection {
  readonly gateway: string;
  readonly isProtected: boolean;
}

export interface ReportedProtection extends Protection {
  /** Time since the gateway's last report. */
  readonly ageMs: number;
}

/** The wall clock of a gateway or of the backup service. */
export interface ProcessClock {
  readonly name: string;
  readonly wallMs: number;
}

export interface ClusterTime {
  readonly logTimeMs: number;
  /** How far log time is ahead of the clocks of a majority, for example after those clocks were set back. */
  readonly aheadMs: number;
}

/** A member, gateway or backup service whose clock is more than a minute off from a majority's. */
export interface WrongClock {
  readonly name: string;
  readonly aheadMs: number;
}

export interface StatusRequest {
  /**
   * The clock of the process that asks. The leader's answer then reports log time, in
   * `ConsensusStatus.time`.
   */
  readonly clock?: ProcessClock;
  /** For a storage, which lists it in its status. */
  readonly work?: WorkReport;
  /** If set, the answer includes `encryption`. */
  readonly encryption?: EncryptionRequest;
  /** The requesting gateway's protection. If set, the answer includes `protections`. */
  readonly protection?: Protection;
  /** The requesting gateway's session and supported feature level. Set once the gateway has a session. */
  readonly gateway?: GatewayClaim | undefined;
  /**
   * The indexes of log entries whose timings the sender needs for a request trace. The answer has
   * them in `times`.
   */
  readonly timesOf?: readonly number[];
  /**
   * Asks the leader to have the storages flush up to this entry, so that the sender can compact its
   * log there.
   */
  readonly flushTo?: number;
  /** Asks consensus to stop keeping log for backup services, until one reports again. */
  readonly releasesBackupHold?: true;
  /**
   * The id of a running `kvstore init`. Allows a consensus process that is waiting for that command
   * to found (bootstrap) the cluster.
   */
  readonly init?: string;
}

/** A consensus process's view of the other nodes, before it belongs to a cluster. */
export interface FoundingStatus {
  /** The nodes that have not answered yet. */
  readonly missing: readonly string[];
  /** A node that belongs to a cluster already. */
  readonly clusterAt?: string;
  /** That cluster knows this node's name with another disk, or has removed it. */
  readonly isNameTaken?: boolean;
}

export interface ConsensusStatus {
  readonly node: string;
  /** The host name of the process's machine. */
  readonly host?: string;
  readonly diskFault?: DiskFault | undefined;
  /** The entry that the storage of this process is slow to apply. That storage cannot answer meanwhile. */
  readonly slowEntry?: number | undefined;
  /** The highest feature level that the process supports. */
  readonly knows?: number;
  /** The sessions and supported feature levels that gateways have reported recently. */
  readonly gateways?: readonly GatewayClaim[];
  readonly protections?: readonly ReportedProtection[];
  /** Undefined until the cluster is founded. */
  readonly clusterId: string | undefined;
  readonly founding?: FoundingStatus | undefined;
  /** The id of the `kvstore init` for which this process has founded the cluster. */
  readonly foundedBy?: string | undefined;
  /**
   * The nodes, including its own, with which the process founds a cluster without `kvstore init`.
   * That happens only if all their disks are empty. Absent if the process never founds a cluster by
   * itself, or is too old to report this.
   */
  readonly foundsWith?: readonly string[] | undefined;
  /**
   * Describes another running store with the same cluster name. Set as long as this process
   * receives messages from that store.
   */
  readonly otherStore?: string | undefined;
  readonly time?: ClusterTime | undefined;
  /** Reported only by the leader. */
  readonly wrongClocks?: readonly WrongClock[] | undefined;
  readonly term: number;
  readonly role: string;
  readonly leader: string | undefined;
  readonly commitIndex: number;
  readonly lastIndex: number;
  readonly durableIndex: number;
  readonly logBytes: number;
  readonly logFirstIndex: number;
  /** Set while the log cannot be extended for lack of disk space, file descriptors or memory. */
  readonly spaceError: string | undefined;
  readonly space?: ConsensusSpace;
  /** What the archived log takes on the nats-servers. Only the leader's value counts. */
  readonly archiveBytes?: number | undefined;
  /** The replication state of each member. Filled in only by the leader. */
  readonly progress: readonly {
    readonly node: string;
    /** False for a learner. */
    readonly votes: boolean;
    readonly matchIndex: number;
    readonly healthy: boolean;
    /** True if the disk has no more space for the member's log. */
    readonly isDiskFull?: boolean;
    /**
     * True if the member's log is missing committed entries and makes no progress. `isStorageStuck`
     * says the same of its storage.
     */
    readonly isStuck?: boolean;
    readonly isStorageStuck?: boolean;
  }[];
  readonly usage?: ConsensusUsage | undefined;
  readonly encryption?: EncryptionState;
  /** The traffic that the process sends over the network without encryption. */
  readonly plainTraffic?: readonly string[] | undefined;
  readonly warnings?: readonly ProcessWarning[];
  /** Timings of the entries requested in `timesOf`. */
  readonly times?: readonly CommitTimes[] | undefined;
}

export interface LiveSession {
  readonly id: number;
  /** The gateway whose batches use this session, if this storage has seen them. */
  readonly gateway?: string | undefined;
  /** The random number of the batch that registered the session. Set until `gateway` is known. */
  readonly registration?: number;
}

/**
 * How much history can be read, and the retention rule. `oldest` is the oldest readable revision,
 * and `ageMs` is the retention limit by age.
 */
export interface HistoryStatus {
  readonly oldest: number;
  /** Log time of the oldest revision; 0 while nothing was dropped. */
  readonly oldestAt: number;
  readonly ageMs: number;
  /** The retention limit in revisions. 0 means no limit. */
  readonly revisions: number;
}

export interface StorageStatus {
  readonly node: string;
  /** The host name of the process's machine. */
  readonly host?: string;
  readonly diskFault?: DiskFault | undefined;
  /** The highest feature level that the process supports. */
  readonly knows?: number;
  /** The feature level of the storage's state. */
  readonly featureLevel?: number;
  /**
   * The gateways' live sessions. The feature level may rise only if the gateway of every session
   * supports the new level. Omitted once the state has the highest level that this process
   * supports.
   */
  readonly sessions?: readonly LiveSession[];
  readonly appliedIndex: number;
  /** Hash chain of the log up to the applied index: equal on every storage at the same index. */
  readonly chain: number;
  readonly durableIndex: number;
  readonly revision: number;
  readonly history?: HistoryStatus;
  /** An estimate of the bytes that history takes in the storage's files. */
  readonly historyBytes?: number;
  readonly shortDisk?: ShortDisk | undefined;
  readonly disk?: DiskRoom | undefined;
  /** The work without a client that this storage does, or that other processes have reported. */
  readonly work?: readonly OwnWork[];
  readonly lacksRoomForSnapshot?: boolean;
  /** The sinks that hold the oldest history, oldest first. */
  readonly historyHolds?: readonly HistoryHold[];
  readonly workLimit?: WorkLimit | undefined;
  readonly keys: number;
  /** Total size of the live keys and their values. */
  readonly bytes: number;
  readonly segments: number;
  readonly segmentBytes: number;
  readonly memtableBytes: number;
  readonly healthy: boolean;
  /** Set while flushing or applying fails and is retried. */
  readonly flushError: string | undefined;
  readonly usage?: StorageUsage;
  readonly memory?: StorageMemory;
  readonly warnings?: readonly ProcessWarning[];
  readonly capacity?: readonly Capacity[];
  readonly encryption?: EncryptionState;
  /** The quotas closest to their limits, fullest first. */
  readonly quotas?: readonly QuotaReport[];
  /** Timings of the entries requested in `timesOf`. */
  readonly times?: readonly ApplyTimes[];
}

/** A fault that does not keep a process from serving yet. */
export interface ProcessWarning {
  readonly topic: 'master-key' | 'names' | 'nats-servers' | 'secrets' | 'tls';
  readonly text: string;
  /** Whether a file that the next start needs is unusable. */
  readonly blocksRestart?: boolean;
}

interface QuotaReport {
  readonly namespace: string;
  readonly limits: Readonly<Record<'keys' | 'bytes', number | undefined>>;
  readonly keys: number;
  readonly bytes: number;
  /** The bytes that uploads in progress will add. */
  readonly uploadBytes: number;
  /** True while existing keys are being counted. The quota is not enforced meanwhile. */
  readonly isCounting: boolean;
}
