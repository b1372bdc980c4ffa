/** Converts configured member names to node ids, and derives gateway names from them. */
import { isNodeId, type NodeId } from '@kvstore/std';
import type { Config } from '@kvstore/config';
import { StartError } from '@kvstore/lifecycle';

/** Throws `StartError` when the option is not a node id. */
export function nodeIdOf({ nodeId }: Pick<Config, 'nodeId'>): NodeId {
  return asNodeId(nodeId, 'node_id');
}

/** The gateway of `node-2` is `gateway-2`; that of `east` is `gateway-east`. */
export function gatewayNameOf(node: string): string {
  const name = `gateway-${/^node-(\d+)$/.exec(node)?.[1] ?? node}`;
  // Gateway names follow the rules of node ids. If the prefix makes the name too long, use the
  // node's name.
  return isNodeId(name) ? name : node;
}

/**
 * Names the gateway after its node. Used when one process runs a node and its gateway, and
 * `gateway_name` is not set.
 *
 * A process that logs in to NATS keeps the default gateway name, because the NATS user's
 * permissions refer to that name. With `peers`, the nodes connect directly and do not use NATS.
 */
export function withGatewayOfNode<
  Named extends Pick<Config, 'nodeId' | 'gatewayName' | 'peers' | 'natsUser'>,
>(config: Named): Named {
  if (config.peers === undefined && config.natsUser !== undefined) return config;
  return { ...config, gatewayName: gatewayNameOf(config.nodeId) };
}

/** The founding members of the cluster. Nodes that join later contact them to discover the cluster. */
export function initialNodes({
  initialCluster,
}: Pick<Config, 'initialCluster'>): readonly NodeId[] {
  return initialCluster.map((name) => asNodeId(name, 'initial_cluster'));
}

/** Returns the node ids in the option `peers`, whose items have the form `node=address`. */
export function peerNodes({ peers = [] }: Pick<Config, 'peers'>): readonly NodeId[] {
  return peers.map((peer) => asNodeId(peer.slice(0, peer.indexOf('=')), 'peers'));
}

function asNodeId(name: string, option: string): NodeId {
  if (isNodeId(name)) return name;
  throw new StartError(
    'CONFIGURATION',
    `${option} ${name} is not a node id`,
    'Use a name like node-1.',
  );
}
