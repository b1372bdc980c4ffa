/**
 * What a node's two services say of themselves over the control plane, measured by them. What stands as optional here
 * is unknown to processes of feature level 1: they neither read nor say it.
 */

import type { WorkLimit } from '@kvstore/state-machine';
import type { EncryptionRequest, EncryptionState } from './encryption.ts';
import type { DiskFault } from './member-faults.ts';
import type {
  ApplyTimes,
  Capacity,
  CommitTimes,
  ConsensusUsage,
  StorageMemory,
  StorageUsage,
} from './usage.ts';

/** What a process of this build says that it knows. */
export { FEATURE_LEVEL } from '@kvstore/state-machine';

/** A session in which a gateway writes, and the highest feature level that its build knows. */
export interface GatewayClaim {
  readonly name: string;
  readonly session: number;
  readonly knows: number;
  /** Others that the same process has begun, and uses no more. */
  readonly formerSessions: readonly number[];
}

/** Whether a gateway's own configuration makes it ask for credentials, even in a store without users. */
export interface Protection {
  readonly gateway: string;
  readonly isProtected: boolean;
}

export interface ReportedProtection extends Protection {
  /** Since the gateway last reported it. */
  readonly ageMs: number;
}

/** The wall clock of a gateway or of the backup service. */
export interface ProcessClock {
  readonly name: string;
  readonly wallMs: number;
}

export interface ClusterTime {
  readonly logTimeMs: number;
  /** How far log time is ahead of the clocks of a majority, as after they were set back. */
  readonly aheadMs: number;
}

/** A member, gateway or backup service whose clock is more than a minute off from a majority's. */
export interface WrongClock {
  readonly name: string;
  readonly aheadMs: number;
}

export interface StatusRequest {
  /** The clock of the process that asks. The leader's answer then has `time`. */
  readonly clock?: ProcessClock;
  /** The answer then has `encryption`. */
  readonly encryption?: EncryptionRequest;
  /** Of the gateway that asks. The answer then has `protections`. */
  readonly protection?: Protection;
  /** Of the state, as far as the gateway that asks knows. */
  readonly featureLevel?: number;
  /** Of the gateway that asks, once it has a session. */
  readonly gateway?: GatewayClaim | undefined;
  /** Indexes of entries whose times a trace needs. */
  readonly timesOf?: readonly number[];
  /** To the leader: the storages should flush up to this entry, so that the sender can cut its log there. */
  readonly flushTo?: number;
  /** The id of a running `kvstore init`: a consensus that waits for it may found the cluster. */
  readonly init?: string;
}

/** What a consensus that belongs to no cluster yet has found out about the other nodes. */
export interface FoundingStatus {
  /** The nodes whose answer it waits for. */
  readonly missing: readonly string[];
  /** A node that belongs to a cluster already. */
  readonly clusterAt?: string;
}

export interface ConsensusStatus {
  readonly node: string;
  /** The host name of its machine. */
  readonly host?: string;
  readonly diskFault?: DiskFault | undefined;
  /** The highest feature level of its build. */
  readonly knows?: number;
  /** What gateways have reported of themselves lately. */
  readonly gateways?: readonly GatewayClaim[];
  readonly protections?: readonly ReportedProtection[];
  /** Undefined until the cluster is founded. */
  readonly clusterId: string | undefined;
  readonly founding?: FoundingStatus | undefined;
  /** The id of the `kvstore init` for which this process has founded the cluster. */
  readonly foundedBy?: string | undefined;
  /**
   * With an empty disk it would found a new cluster without `kvstore init`, if these nodes, itself
   * included, were empty too. Absent: it never would, or it is too old to say.
   */
  readonly foundsWith?: readonly string[] | undefined;
  /** Set while it hears another store with the same name: who was heard. */
  readonly otherStore?: string | undefined;
  readonly time?: ClusterTime | undefined;
  /** Only the leader knows them. */
  readonly wrongClocks?: readonly WrongClock[] | undefined;
  readonly term: number;
  readonly role: string;
  readonly leader: string | undefined;
  readonly commitIndex: number;
  readonly lastIndex: number;
  readonly durableIndex: number;
  readonly logBytes: number;
  readonly logFirstIndex: number;
  /** Set while the log cannot be extended for want of disk space. */
  readonly spaceError: string | undefined;
  readonly progress: readonly {
    readonly node: string;
    /** False for a learner. */
    readonly votes: boolean;
    readonly matchIndex: number;
    readonly healthy: boolean;
    /** Its disk gives its log no more space. */
    readonly isDiskFull?: boolean;
    /** The member's log, or its storage, lacks committed entries and makes no progress. */
    readonly isStuck?: boolean;
    readonly isStorageStuck?: boolean;
  }[];
  readonly usage?: ConsensusUsage | undefined;
  readonly encryption?: EncryptionState;
  /** What it sends over the network without encryption. */
  readonly plainTraffic?: readonly string[] | undefined;
  readonly warnings?: readonly ProcessWarning[];
  /** Of the entries that were asked for. */
  readonly times?: readonly CommitTimes[] | undefined;
}

export interface LiveSession {
  readonly id: number;
  /** Whose batches came in it, where that was seen. */
  readonly gateway?: string | undefined;
  /** Until then, the random number of the batch that registered it. */
  readonly registration?: number;
}

/** How much of the past can be read, and by which rule it goes. */
export interface HistoryStatus {
  readonly oldest: number;
  /** Log time at which that revision came; 0 while nothing was dropped. */
  readonly oldestAt: number;
  readonly ageMs: number;
  /** 0: any number. */
  readonly revisions: number;
}

export interface StorageStatus {
  readonly node: string;
  /** The host name of its machine. */
  readonly host?: string;
  readonly diskFault?: DiskFault | undefined;
  /** The highest feature level of its build. */
  readonly knows?: number;
  /** Of the state that it holds. */
  readonly featureLevel?: number;
  /** While the state's level is below the build's. */
  readonly sessions?: readonly LiveSession[];
  readonly appliedIndex: number;
  /** Chain of the log up to it: equal on every storage at the same index. */
  readonly chain: number;
  readonly durableIndex: number;
  readonly revision: number;
  readonly history?: HistoryStatus;
  readonly workLimit?: WorkLimit | undefined;
  readonly keys: number;
  /** Keys and values of live keys. */
  readonly bytes: number;
  readonly segments: number;
  readonly segmentBytes: number;
  readonly memtableBytes: number;
  readonly healthy: boolean;
  /** Set while flushing fails and is retried. */
  readonly flushError: string | undefined;
  readonly usage?: StorageUsage;
  readonly memory?: StorageMemory;
  readonly warnings?: readonly ProcessWarning[];
  readonly capacity?: readonly Capacity[];
  readonly encryption?: EncryptionState;
  /** The fullest ones, the fullest first. */
  readonly quotas?: readonly QuotaReport[];
  /** Of the entries that were asked for. */
  readonly times?: readonly ApplyTimes[];
}

/** A fault that does not keep a process from serving yet. */
export interface ProcessWarning {
  readonly topic: 'master-key' | 'names' | 'nats-servers' | 'secrets' | 'tls';
  readonly text: string;
}

interface QuotaReport {
  readonly namespace: string;
  readonly limits: Readonly<Record<'keys' | 'bytes', number | undefined>>;
  readonly keys: number;
  readonly bytes: number;
  readonly uploadBytes: number;
  readonly isCounting: boolean;
}
