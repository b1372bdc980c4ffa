/**
 * A gateway's interface to its cluster, used by `KvApi`. `ClusterClient` implements it over the
 * bus. Failures are returned as values; a promise rejects only on a bug.
 */
import type {
  BackupReport,
  BackupRequest,
  ConsensusStatus,
  EncryptionRequest,
  Failure,
  MemberList,
  MemberRequest,
  StorageStatus,
} from '@kvstore/contract';
import type { LogTimeMs, Revision } from '@kvstore/std';
import type {
  Chunks,
  DefinitionKinds,
  DeleteCommand,
  Outcome,
  PutCommand,
  Query,
  ResultOf,
  Tag,
  WriteRequest,
} from '@kvstore/state-machine';

import type { CallTracer } from './call-tracer.ts';
import type { Consistency } from './consistency.ts';
import type { Watch, WatchRequest, WatchSink } from './watch/watch.ts';

export type PutRequest = Omit<PutCommand, 'digest'>;
export type DeleteRequest = Omit<DeleteCommand, 'digest'>;
export type WriteResult = { readonly kind: 'decided'; readonly outcome: Outcome } | Failure;

/** One step (a command or a query) of an API request, which may need several. */
export interface RequestStep {
  /**
   * True if an earlier step of the request has passed the rate limits. Later steps are exempt, so
   * that a request is not stopped halfway.
   */
  readonly isFollowUp?: boolean | undefined;
  /** An object that all items of a batch share. The rate limits admit or refuse them together. */
  readonly partOf?: object | undefined;
  /** Counts the request apart from the other requests of its namespace. */
  readonly allowance?: 'lease renewals' | 'releases' | 'lock checks' | undefined;
  /** True for a transaction that a full store has found to remove as much as it stores. */
  readonly freesWhatItStores?: boolean | undefined;
  /** True for an upload that holds many small values of a transaction. */
  readonly isPack?: boolean | undefined;
  /** True for an append that only adds samples to a series, which `kvstore:create` allows. */
  readonly onlyAddsSamples?: boolean | undefined;
  /** True if an open watch reads a revision that it has reached, which its caller may see at any age. */
  readonly isWithinWatch?: boolean | undefined;
}

export interface GetRequest extends RequestStep {
  readonly namespace: string;
  readonly key: Uint8Array;
  readonly consistency: Consistency;
  /** Wait until the store has reached this revision, whatever the consistency. */
  readonly minRevision: Revision | undefined;
  /** Read the key as it was at this revision. */
  readonly atRevision: Revision | undefined;
  /** The read only learns the revision of the access rules, so it also works below the floor. */
  readonly isForRules?: true;
}

export interface KvEntry {
  /** The chunks of a large value, read with the `chunk` query. `value` is then empty. */
  readonly chunks?: Chunks;
  /** CRC-32C of a value that consists of chunks. */
  readonly checksum?: number;
  /** The encoding of the stored value. Absent if the value is not encoded. */
  readonly contentEncoding?: string;
  /** Id of the lease that the key expires with. */
  readonly lease?: number;
  /** The id that a client of etcd's API has chosen for that lease. */
  readonly leaseAlias?: bigint;
  readonly value: Uint8Array;
  readonly contentType: string;
  readonly tags: readonly Tag[];
  readonly version: number;
  readonly createRevision: Revision;
  readonly modRevision: Revision;
  readonly createdAt: LogTimeMs;
  readonly updatedAt: LogTimeMs;
  readonly expiresAt: LogTimeMs | undefined;
}

export type GetResult =
  | { readonly kind: 'found'; readonly entry: KvEntry; readonly revision: Revision }
  | { readonly kind: 'not-found'; readonly revision: Revision }
  | Failure;

export interface QueryOptions extends RequestStep {
  readonly consistency: Consistency;
  /** Wait until the store has reached this revision, whatever the consistency. */
  readonly minRevision: Revision | undefined;
  /** Set for a `keyAttributesQuery` that is to be authorized and limited like a get. */
  readonly replacesGet?: boolean;
}

/** Options for a follow-up read of a request that has seen this revision. Needs no ReadIndex round. */
export function followUpOptions(minRevision: Revision): QueryOptions {
  return { consistency: { kind: 'session', minRevision }, minRevision, isFollowUp: true };
}

/** Options for a read by an open watch, at or just before this revision of it. */
export function withinWatchOptions(revision: Revision): QueryOptions {
  return { ...followUpOptions(revision), isWithinWatch: true };
}

/** A read that sees every write which was acknowledged before. */
export const LINEARIZABLE: QueryOptions = {
  consistency: { kind: 'linearizable' },
  minRevision: undefined,
};

export type QueryAnswer<Asked extends Query> =
  | {
      readonly kind: 'answered';
      readonly result: ResultOf<Asked>;
      /** The store's revision at the time of the read. */
      readonly revision: Revision;
    }
  /** A `REVISION_COMPACTED` failure gives the oldest readable revision in `extra.oldest`. */
  | Failure;

export interface NodeStatus {
  readonly node: string;
  /** The host name last reported by the node's consensus process, even if it is not responding now. */
  readonly host?: string | undefined;
  readonly consensus: ConsensusStatus | undefined;
  readonly storage: StorageStatus | undefined;
}

/**
 * `founded` is false if a cluster existed before. `members` is the number of members that the new
 * cluster will have, and is set only if other nodes have yet to join.
 */
export type InitResult =
  | {
      readonly kind: 'initialized';
      readonly founded: boolean;
      readonly members?: number | undefined;
    }
  | Failure;

export interface KvCluster {
  /** The kinds of definition that the store's features declare. */
  readonly definitionKinds: DefinitionKinds;
  /** Called after each write that was decided, with its times by the client's monotonic clock. */
  onWriteDecided?: (request: WriteRequest, sentMs: number, answeredMs: number) => void;
  /** Set by a gateway that traces requests. */
  tracer?: CallTracer;
  /**
   * This `KvCluster` owns the request's buffers until the call resolves. `allowedBy` is the
   * revision of the access rules that authorized the write. The write is rejected if the rules have
   * changed since. Without `allowedBy`, the write comes from the cluster's own services, and
   * bypasses rules and schemas.
   */
  write(request: WriteRequest, timeoutMs: number, allowedBy?: number): Promise<WriteResult>;
  get(request: GetRequest, timeoutMs: number): Promise<GetResult>;
  /**
   * Runs one query, such as for a page of a range, a history or the namespace counts, or for a
   * chunk. A paged result says where the next page begins.
   */
  query<Asked extends Query>(
    query: Asked,
    options: QueryOptions,
    timeoutMs: number,
  ): Promise<QueryAnswer<Asked>>;
  /** Sends `sink` every change of a range, in order, from `request.after` on. */
  watch(request: WatchRequest, sink: WatchSink): Watch;
  readonly admin: KvAdmin;
  /** A one-line reason why writes and linearizable reads cannot be served, or undefined if they can. */
  readonly notReadyReason: string | undefined;
  /** Feature level of the cluster's state, as far as this gateway knows. */
  readonly featureLevel: number;
  /** Names of processes that are, or may be, too old for all features of this gateway, as last seen. */
  readonly upgradePending: readonly string[];
  /**
   * The current log time (the cluster's clock), for comparison with stored times. Falls back to
   * this machine's clock until a leader has answered.
   */
  readonly logTimeMs: number;
}

/** What a gateway needs to stop without delay. */
export interface RevisionWaits {
  /** After a short time, fails the reads that still wait for a future revision, as retryable. */
  endRevisionWaits(): void;
}

export interface KvAdmin {
  /**
   * Returns the status of each known node. `consensus` or `storage` is undefined if that process
   * does not answer in time.
   */
  status(timeoutMs: number): Promise<readonly NodeStatus[] | Failure>;
  /**
   * Like `status`, with the state of encryption at rest. The request may also start a reseal
   * (re-encryption of the stored data), which needs the whole cluster upgraded.
   */
  encryption(
    request: EncryptionRequest,
    timeoutMs: number,
  ): Promise<readonly NodeStatus[] | Failure>;
  /** Like `status`, but the members first stop keeping log for backup services. */
  releaseBackupHold(timeoutMs: number): Promise<readonly NodeStatus[] | Failure>;
  /**
   * Tells the nodes that wait for `kvstore init` to create their cluster, provided that all their
   * disks are empty.
   */
  init(timeoutMs: number): Promise<InitResult>;
  /** Applies the requested membership change, if any, and returns the resulting members. */
  members(request: MemberRequest, timeoutMs: number): Promise<MemberList | Failure>;
  /**
   * Sends a request to the backup service, which replies immediately and does long-running work in
   * the background.
   */
  backups(request: BackupRequest, timeoutMs: number): Promise<BackupReport | Failure>;
}
