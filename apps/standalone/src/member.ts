/**
 * `kvstore start` on a node that is, or now becomes, a member of a cluster: the process re-executes
 * itself as the `node` program, with the same options. There are three ways to get here:
 *   - The data directory is already that of a member.
 *   - The node joins a cluster during this start.
 *   - The node ran standalone, and has restarted (`restartAsMemberAtExit`) in order to "grow": to
 *     become the first member of a cluster.
 */
import { resolve } from 'node:path';
import type { Config } from '@kvstore/config';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import { gatewayNameOf, type ServiceStart } from '@kvstore/process';
import { assert, hostPort, parseHostPort, STARTED_VARIABLES } from '@kvstore/std';
import { type StandaloneStart, findStore } from './founding/find-store.ts';
import { grow } from './grow.ts';
import { type NodeData, nodeDataIn } from './node-data.ts';
import { GROW_VARIABLE, execApp, restartAtExit, commandLineArgs } from './replace-process.ts';
import { withOptions } from './with-options.ts';

/**
 * Replaces this process with the `node` program if the node is or becomes a member. Returns only if
 * the node is standalone. Throws `StartError`.
 */
export async function execNodeIfMember(start: ServiceStart): Promise<StandaloneStart> {
  const { config, log } = start;
  const dataDir = resolve(config.dataDir);
  const isRestartAsMember = process.env[GROW_VARIABLE] !== undefined;
  if (isRestartAsMember) await tryToBecomeFirstMember(config, log);
  // `data` is undefined if the directory is not that of a cluster member.
  let data = await nodeDataIn(dataDir);
  if (data === undefined) {
    // `findStore` decides whether the node runs alone or joins a cluster, and returns undefined
    // once the node has joined.
    const standaloneStart = await findStore(start);
    if (standaloneStart !== undefined) {
      warnOfPeers(start);
      return standaloneStart;
    }
    data = await nodeDataIn(dataDir);
    assert(data !== undefined, 'a node that has joined must know its peers');
  }
  // Drop these flags, which may be left over from earlier starts: the values that the cluster has
  // assigned take precedence.
  const assignedFlags = ['node-id', 'gateway-name', 'cluster', 'peers', 'initial-cluster'];
  const removedFlags = Object.fromEntries(assignedFlags.map((name) => [name, undefined]));
  return execApp(
    'node',
    variablesOf(data, config),
    withOptions(commandLineArgs(process), removedFlags),
  );
}

function warnOfPeers({ config, log }: ServiceStart): void {
  if (config.peers === undefined) return;
  log.event('warn', 'peers has no effect: this node is standalone', {
    remedy: 'add it to a cluster with --join, or create one with kvstore node',
  });
}

/**
 * Converts this standalone node into the first member of a cluster. If the conversion fails before
 * the data is moved, nothing has changed, and the node continues standalone.
 */
async function tryToBecomeFirstMember(config: Config, log: KvLogger): Promise<void> {
  try {
    await grow(config);
  } catch (error) {
    log.event('error', 'this node cannot become a member of a cluster, and stays standalone', {
      cause: error instanceof Error ? error.message : String(error),
    });
  }
}

export interface Ports {
  readonly http: number;
  readonly grpc: number;
  readonly etcd: number | undefined;
  readonly metrics: number;
}

/**
 * On exit, re-executes this process as the first member of a cluster. The ports are kept, so that
 * clients can reconnect. A stop signal before the exit cancels the restart.
 */
export function restartAsMemberAtExit({ http, grpc, etcd, metrics }: Ports): void {
  const ports = {
    'http-port': http,
    'grpc-port': grpc,
    'metrics-port': metrics,
    ...(etcd && { 'etcd-port': etcd }),
  };
  const options = Object.entries(ports).map(([name, port]) => [name, String(port)]);
  restartAtExit(
    { [GROW_VARIABLE]: '1' },
    withOptions(commandLineArgs(process), Object.fromEntries(options)),
  );
}

/** Returns the environment variables that give the `node` program its identity and its peers. */
function variablesOf(
  { node, cluster, founders, peers }: NodeData,
  { linkHost, host, peers: configuredPeers = [] }: Config,
): Readonly<Record<string, string>> {
  const otherNodes = peers.map(nameOf).filter((name) => name !== node);
  const storedOnlyPeers = peers.filter(
    (each) => !configuredPeers.map(nameOf).includes(nameOf(each)),
  );
  return {
    ...STARTED_VARIABLES,
    KVSTORE_NODE_ID: node,
    KVSTORE_GATEWAY_NAME: gatewayNameOf(node),
    ...(cluster !== undefined && { KVSTORE_CLUSTER: cluster }),
    // Configured addresses override the stored ones. This node announces its own address to the
    // others, so its stored host is replaced by the currently configured one.
    KVSTORE_PEERS: [
      ...storedOnlyPeers.map((each) => withOwnHost(each, node, linkHost ?? host)),
      ...configuredPeers,
    ].join(','),
    // A founding member needs the original list of founders. A node that joined later lists the
    // other nodes, through which it finds the cluster.
    KVSTORE_INITIAL_CLUSTER: (founders.includes(node) ? founders : otherNodes).join(','),
  };
}

/** A peer is written as `name=host:port`. */
const nameOf = (peer: string): string => peer.split('=')[0] ?? '';

function withOwnHost(peer: string, node: string, host: string): string {
  const [name, text = ''] = peer.split('=');
  const endpoint = parseHostPort(text);
  return name !== node || endpoint === undefined
    ? peer
    : `${name}=${hostPort(host, endpoint.port)}`;
}
