/**
 * The status of the cluster, built from the answers of its nodes and from what this gateway knows
 * about itself. Fields that a node did not report are null.
 */
import { holdsLevel, type KvCluster, type NodeStatus } from '@kvstore/cluster-client';
import {
  type DestinationTrouble,
  type ClusterStatus,
  type Failure,
  type GroupStatus,
  type MemberFault,
  type MemberStatus,
  type NatsAnswer,
  type ProcessWarning,
  SpaceLevel,
} from '@kvstore/contract';
import { lacksDescriptors, type NodeId } from '@kvstore/std';
import { capacityStatus } from './capacity-status.ts';

/**
 * What the hosting process provides to the gateway. The optional members are not used in this file,
 * but by the handlers of administrative operations.
 */
export interface GatewayIdentity {
  readonly cluster: string;
  readonly group: string;
  readonly gateway: string;
  readonly version: string;
  /** This gateway's `feature_level_limit`. */
  readonly levelLimit?: number | undefined;
  /** The NATS server that this gateway currently uses, or null if there is none. */
  readonly nats: () => NatsAnswer | null;
  /** The traffic that this process sends or receives over the network without encryption. It has no remedy if it is harmless. */
  readonly plainTraffic?: readonly { readonly what: string; readonly remedy: string | undefined }[];
  /** Whether `isolated_network` declares that only trusted clients reach the processes. */
  readonly isIsolated?: boolean;
  readonly warnings?: () => readonly ProcessWarning[];
  /**
   * Finds the gateways that need no credentials (see `OpenGateways.exchangeAndFindOpen`). Absent if the store has
   * no other gateways.
   */
  readonly openGateways?: (timeoutMs: number) => Promise<readonly string[]>;
  /** Returns a warning while an import from etcd is not finished. Absent if there is no etcd port. */
  readonly unfinishedImport?: (timeoutMs: number) => Promise<string | undefined>;
  /** Returns the link addresses of the nodes. Absent unless the nodes connect to each other directly. */
  readonly addresses?: () => Promise<NodeAddresses>;
  /** Creates an invitation for a new node. Absent if this process cannot admit new nodes. */
  readonly invite?: () => Promise<Invitation | Failure>;
  /**
   * Reports which nodes make backups. Absent if the backup service does not run within the nodes of
   * this cluster.
   */
  readonly backups?: () => Promise<BackupDuties>;
}

/** Which of the responding nodes make backups. */
export interface BackupDuties {
  readonly isRunning: boolean;
  /** The node that runs the backup service. Undefined if there is none, or if that node has version 0.1. */
  readonly node: string | undefined;
  /**
   * The nodes that are ready to take over the backup service, excluding those that cannot use their
   * backup destination.
   */
  readonly standby: readonly string[];
  /** The problems that nodes have with their backup destinations. */
  readonly troubles?: readonly (DestinationTrouble & { readonly node: string })[];
}

/** The address on which each node accepts links from the others, as `host:port`. */
export type NodeAddresses = ReadonlyMap<string, string>;

/** The settings that a new node needs to join the cluster. */
export interface Invitation {
  readonly node: NodeId;
  readonly inviter: NodeId;
  readonly peers: readonly string[];
  readonly secret: Uint8Array;
}

type Consensus = NonNullable<NodeStatus['consensus']>;

export function clusterStatus(
  identity: GatewayIdentity,
  nodes: readonly NodeStatus[],
  { notReadyReason, upgradePending }: Pick<KvCluster, 'notReadyReason' | 'upgradePending'>,
  addresses?: NodeAddresses,
): ClusterStatus {
  const nats = identity.nats();
  return {
    cluster_id: clusterId(nodes) ?? null,
    cluster: identity.cluster,
    revision: highest(nodes.map((node) => node.storage?.revision)),
    groups: [groupStatus(identity.group, nodes, addresses)],
    gateways: [{ name: identity.gateway, healthy: notReadyReason === undefined }],
    nats: nats && { version: nats.version, jetstream: nats.jetstream, connected: nats.connected },
    // The features for which the NATS server is too old. Without a server, NATS as a whole is
    // listed as off.
    features_off: nats?.features_off ?? ['nats'],
    version: identity.version,
    feature_level: highest(nodes.map(({ storage }) => storage && (storage.featureLevel ?? 1))),
    // A gateway that only holds the level is upgraded already.
    upgrade_pending: upgradePending.filter((name) => !holdsLevel(name)),
    history: historyStatus(nodes),
    capacity: capacityStatus(nodes),
  };
}

/** Uses the report of the storage with the highest applied index. */
function historyStatus(nodes: readonly NodeStatus[]): ClusterStatus['history'] {
  const storages = nodes.flatMap(({ storage }) => (storage?.history ? [storage] : []));
  const [newest] = storages.sort((a, b) => b.appliedIndex - a.appliedIndex);
  if (newest?.history === undefined) return null;
  // `oldestAt` is 0 as long as no history has been dropped.
  const { oldest, oldestAt, ageMs, revisions } = newest.history;
  return { oldest, oldest_at: oldestAt || null, age_seconds: ageMs / 1_000, revisions };
}

/** Uses the report of the member with the highest term. */
function clusterId(nodes: readonly NodeStatus[]): string | undefined {
  const known = nodes.flatMap(({ consensus }) => (consensus?.clusterId ? [consensus] : []));
  known.sort((a, b) => b.term - a.term);
  return known[0]?.clusterId;
}

function groupStatus(
  group: string,
  nodes: readonly NodeStatus[],
  addresses: NodeAddresses | undefined,
): GroupStatus {
  const term = highest(nodes.map((node) => node.consensus?.term));
  const nodesInTerm = nodes.filter((node) => node.consensus?.term === term);
  const nodeThatKnowsLeader = nodesInTerm.find((node) => node.consensus?.leader !== undefined);
  const leader = nodeThatKnowsLeader?.consensus?.leader;
  const leaderConsensus = nodes.find((node) => node.node === leader)?.consensus;
  // A member that is cut off from the majority stays in its old term, and keeps reporting that
  // term's leader, although the majority may have elected another. So a leader that did not answer
  // itself is shown only if at least half of the nodes report `term`.
  const isLeaderStale = leaderConsensus === undefined && 2 * nodesInTerm.length < nodes.length;
  return {
    group,
    term,
    leader: isLeaderStale ? null : (leader ?? null),
    commit_index: highest(nodes.map((node) => node.consensus?.commitIndex)),
    members: nodes.map((node) => ({
      ...memberStatus(node, leaderConsensus),
      address: addresses?.get(node.node) ?? null,
    })),
  };
}

/**
 * The match index and health of a follower come from the leader's `progress`. For the leader
 * itself, the durable index serves as the match index.
 */
function memberStatus(node: NodeStatus, leaderConsensus: Consensus | undefined): MemberStatus {
  const { consensus, storage } = node;
  const progress = leaderConsensus?.progress.find((candidate) => candidate.node === node.node);
  const matchIndexIfLeader =
    consensus !== undefined && consensus === leaderConsensus ? consensus.durableIndex : null;
  const slowness = consensus?.slowEntry === undefined ? null : 'slow';
  const reportedFault =
    consensus?.founding?.isNameTaken === true ? 'directory-new' : consensus?.diskFault;
  const consensusFault =
    faultOf(
      reportedFault,
      consensus?.spaceError,
      consensus?.spaceError !== undefined,
      progress?.isStuck,
    ) ?? slowness;
  // While all are full, that is a state of the store, and no fault of one member.
  const othersHaveRoom = leaderConsensus?.space?.admission === SpaceLevel.ample;
  const isTooSmall =
    storage?.lacksRoomForSnapshot === true || (othersHaveRoom && storage?.shortDisk !== undefined);
  const storageFault = faultOf(
    storage?.diskFault,
    storage?.flushError,
    isTooSmall,
    progress?.isStorageStuck,
  );
  return {
    node: node.node,
    role: progress === undefined || progress.votes ? 'voter' : 'learner',
    raft_state: consensus?.role ?? null,
    match_index: progress?.matchIndex ?? matchIndexIfLeader,
    healthy: consensus !== undefined && consensusFault === null && (progress?.healthy ?? true),
    fault: consensusFault,
    host: node.host ?? null,
    log: consensus
      ? {
          first_index: consensus.logFirstIndex,
          last_index: consensus.lastIndex,
          bytes: consensus.logBytes,
        }
      : null,
    storage: storage
      ? {
          applied_index: storage.appliedIndex,
          chain: storage.chain,
          durable_index: storage.durableIndex,
          healthy: storage.healthy && storageFault === null,
          fault: storageFault,
          host: storage.host ?? null,
          keys: storage.keys,
          bytes: storage.bytes,
        }
      : null,
  };
}

/** A cause that the member reports takes precedence over the symptom that the leader sees. */
function faultOf(
  reportedFault: MemberFault | undefined,
  writeError: string | undefined,
  isDiskFull: boolean,
  isStuck = false,
): MemberFault | null {
  if (reportedFault !== undefined) return reportedFault;
  if (lacksDescriptors(writeError)) return 'no-descriptors';
  if (isDiskFull) return 'disk-full';
  return isStuck ? 'stuck' : null;
}

function highest(values: readonly (number | undefined)[]): number | null {
  const known = values.filter((value) => value !== undefined);
  return known.length === 0 ? null : Math.max(...known);
}
