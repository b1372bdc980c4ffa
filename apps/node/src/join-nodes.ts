/**
 * Connects the consensus thread to the other nodes: over nats-servers, or directly (a mesh) if
 * `peers` is set. Only in a mesh does this node track the other nodes' addresses. With NATS, the
 * functions for that do nothing.
 */
import { join, resolve } from 'node:path';
import type { LinkEndpoint } from '@kvstore/bus';
import type { Lanes } from '@kvstore/contract';
import { NodeDisk } from '@kvstore/disk';
import {
  persistPeers,
  type MeshConnection,
  nodeIdOf,
  type NatsLanes,
  type ClusterConnection,
  type ServiceStart,
  connectToMesh,
  connectToNats,
  signingLanes,
} from '@kvstore/process';
import type { Sequencer } from '@kvstore/sequencer';
import { hostPort, reachableHost } from '@kvstore/std';
import type { KnownNodes } from './thread-messages.ts';

export interface JoinedNodes {
  readonly connection: ClusterConnection;
  /**
   * The `data` and `control` buses to the other nodes. A frame made in this process carries the
   * placeholder `localTag` instead of a signature. These buses sign each frame before it leaves the
   * process (see `FrameIdentity`).
   */
  readonly lanes: Lanes;
  /** Undefined if there are no nats-servers. */
  readonly nats: NatsLanes | undefined;
  /**
   * Starts keeping the peer list in sync with the membership. Called once this process owns the
   * data directory.
   */
  readonly followMembership: (sequencer: Members) => void;
  /** Returns the nodes' names and addresses, or undefined if the cluster uses NATS. */
  readonly knownNodes: () => KnownNodes | undefined;
  /** Adds an address at which to try the node. */
  readonly addNodeAddress: (node: string, endpoint: LinkEndpoint) => void;
}

type Members = Pick<Sequencer, 'committedConfiguration' | 'configuration'>;

interface JoinOptions {
  readonly group: string;
  readonly localTag: Uint8Array;
  readonly onStatus: () => void;
}

const MEMBERSHIP_POLL_MS = 1_000;

/** Throws `StartError`. */
export async function joinNodes(
  start: ServiceStart,
  { group, localTag, onStatus }: JoinOptions,
): Promise<JoinedNodes> {
  const { config } = start;
  const node = nodeIdOf(config);
  if (config.peers !== undefined) {
    const connection = await connectToMesh(start, { group, node, localTag, onStatus });
    // The sequencer, as the source of the membership. Undefined until `followMembership` is called.
    let members: Members | undefined;
    const followMembership = (sequencer: Members): void => {
      members = sequencer;
      followPeers(start, connection, sequencer);
    };
    return {
      connection,
      // These lanes already sign, because `connectToMesh` was given `localTag`.
      lanes: connection.lanes,
      nats: undefined,
      followMembership,
      knownNodes: () => knownNodes(connection, members),
      addNodeAddress: (name, endpoint) => connection.peers.recordReported(name, endpoint),
    };
  }
  const connection = await connectToNats(start, {
    group,
    role: 'consensus',
    name: node,
    hearsItself: false,
    onStatus,
    // Gateway, storage and consensus share this connection, and so share one inbox for replies. Use
    // the gateway's inbox, because every process is allowed to publish to it.
    inbox: { role: 'gateway', name: config.gatewayName },
  });
  return {
    connection,
    lanes: signingLanes(connection, localTag),
    nats: connection.lanes,
    followMembership: () => undefined,
    knownNodes: () => undefined,
    addNodeAddress: () => undefined,
  };
}

function knownNodes(
  { peers, endpoint, lanes, namesExpectedHere }: MeshConnection,
  members: Members | undefined,
): KnownNodes {
  const endpoints = [[peers.ownName, endpoint] as const, ...peers.endpoints];
  const { voters = [], outgoing = [], removed = [] } = members?.committedConfiguration ?? {};
  // If this node listens on all interfaces, show the host at which another node has reported it.
  const ownHost = reachableHost(endpoint.host, peers.ownReportedEndpoint?.host ?? endpoint.host);
  return {
    addresses: new Map(
      endpoints.map(([name, { host, port }]) => [
        name,
        hostPort(name === peers.ownName ? ownHost : host, port),
      ]),
    ),
    unreachable: [...peers.endpoints.keys()].filter((name) => !lanes.control.canReach(name)),
    peers: endpoints.map(([name, { host, port }]) => `${name}=${hostPort(host, port)}`),
    // Names, other than this node's own, that members asked for when they dialed this node's
    // address.
    namesDialedHere: [...namesExpectedHere],
    names: [...endpoints.map(([name]) => name), ...voters, ...outgoing, ...removed],
  };
}

function followPeers(
  { config, log, shutdown }: ServiceStart,
  { peers, lanes, endpoint }: MeshConnection,
  sequencer: Members,
): void {
  const peerState = {
    cluster: config.cluster,
    peers,
    ownEndpoint: endpoint,
    linkAddress: config.linkAddress,
  };
  persistPeers(peerState, new NodeDisk(join(resolve(config.dataDir), nodeIdOf(config))), log);
  const updatePeers = (): void => {
    const { voters, outgoing } = sequencer.configuration;
    peers.setMembers([...voters, ...outgoing]);
    for (const name of sequencer.committedConfiguration?.removed ?? []) {
      // Drop a removed node only once it has disconnected, because it learns of its removal from
      // the others.
      if (!lanes.data.canReach(name) && !lanes.control.canReach(name)) peers.markDeparted(name);
    }
  };
  updatePeers();
  const timer = setInterval(updatePeers, MEMBERSHIP_POLL_MS).unref();
  shutdown.add('peers', async () => clearInterval(timer));
}
