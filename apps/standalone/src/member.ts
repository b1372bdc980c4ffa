/**
 * `kvstore start` on a node that is, or now becomes, a member of a cluster: the process re-executes
 * itself as the `node` program, with the same options.
 */
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Config } from '@kvstore/config';
import { StartError } from '@kvstore/lifecycle';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import { gatewayNameOf } from '@kvstore/process';
import { hostPort, parseHostPort, STARTED_VARIABLES } from '@kvstore/std';
import { acceptInvitation, type Joining } from './accept-invitation.ts';
import { grow } from './grow.ts';
import { type NodeData, nodeDataIn } from './node-data.ts';
import { withOptions } from './with-options.ts';

/**
 * Set by a standalone node that restarts because another node asked to join. Not an option: those
 * begin with KVSTORE_.
 */
const GROWS = 'KV_GROWS';

/** Returns if this node is alone. Throws `StartError`. */
export async function runMember(start: Joining): Promise<void> {
  const { config, log } = start;
  const dataDir = resolve(config.dataDir);
  if (process.env[GROWS] !== undefined) await tryToGrow(config, log);
  let data = await nodeDataIn(dataDir);
  if (data === undefined && config.join !== undefined) {
    await acceptInvitation(start, config.join);
    data = await nodeDataIn(dataDir);
  }
  if (data === undefined) {
    if (config.peers !== undefined) {
      log.event('warn', 'peers has no effect: this node is alone', {
        remedy: 'add it to a cluster with --join, or found one with kvstore node',
      });
    }
    return;
  }
  // What the cluster has decided overrides the options of earlier starts.
  const decided = ['node-id', 'gateway-name', 'cluster', 'peers', 'initial-cluster'];
  const none = Object.fromEntries(decided.map((name) => [name, undefined]));
  replaceBy('node', variablesOf(data, config), withOptions(wordsOf(process), none));
}

/** Before the data is moved nothing has changed, and the node goes on alone. */
async function tryToGrow(config: Config, log: KvLogger): Promise<void> {
  try {
    await grow(config);
  } catch (error) {
    log.event('error', 'this node cannot become a member of a cluster, and goes on alone', {
      cause: error instanceof Error ? error.message : String(error),
    });
  }
}

/** Whether `growAtExit` works here. */
export const canGrow = process.execve !== undefined;

export interface Ports {
  readonly http: number;
  readonly grpc: number;
  readonly etcd: number | undefined;
  readonly metrics: number;
}

/**
 * On exit, re-executes this process as the first member of a cluster, on its current ports, which
 * its clients know. A stop signal in the meantime cancels that.
 */
export function growAtExit({ http, grpc, etcd, metrics }: Ports): void {
  let isToEnd = false;
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) {
    process.once(signal, () => (isToEnd = true));
  }
  const ports = {
    'http-port': http,
    'grpc-port': grpc,
    'metrics-port': metrics,
    ...(etcd && { 'etcd-port': etcd }),
  };
  const options = Object.entries(ports).map(([name, port]) => [name, String(port)]);
  process.once('exit', () => {
    if (isToEnd) return;
    const words = withOptions(wordsOf(process), Object.fromEntries(options));
    replaceBy('standalone', { [GROWS]: '1' }, words);
  });
}

function variablesOf(
  { node, cluster, founders, peers }: NodeData,
  { linkHost, host, peers: given = [] }: Config,
): Readonly<Record<string, string>> {
  const others = peers.map(nameOf).filter((name) => name !== node);
  const kept = peers.filter((each) => !given.map(nameOf).includes(nameOf(each)));
  return {
    ...STARTED_VARIABLES,
    KVSTORE_NODE_ID: node,
    KVSTORE_GATEWAY_NAME: gatewayNameOf(node),
    ...(cluster !== undefined && { KVSTORE_CLUSTER: cluster }),
    // Configured addresses override the stored ones. Otherwise this node uses its current host, and
    // announces it.
    KVSTORE_PEERS: [
      ...kept.map((each) => withOwnHost(each, node, linkHost ?? host)),
      ...given,
    ].join(','),
    // The founders, this node among them; or else the nodes that it asks.
    KVSTORE_INITIAL_CLUSTER: (founders.includes(node) ? founders : others).join(','),
  };
}

const nameOf = (peer: string): string => peer.split('=')[0] ?? '';

function withOwnHost(peer: string, node: string, host: string): string {
  const [name, text = ''] = peer.split('=');
  const endpoint = parseHostPort(text);
  return name !== node || endpoint === undefined
    ? peer
    : `${name}=${hostPort(host, endpoint.port)}`;
}

const wordsOf = ({ argv }: NodeJS.Process): readonly string[] => argv.slice(2);

function replaceBy(
  app: string,
  variables: Readonly<Record<string, string>>,
  options = wordsOf(process),
): void {
  if (process.execve === undefined) {
    const remedy = `Set ${Object.entries(variables)
      .map((pair) => pair.join('='))
      .join(' ')}, and run kvstore ${app}.`;
    throw new StartError('CANNOT_START', 'this system cannot replace a program that runs', remedy);
  }
  const program = fileURLToPath(new URL(`../../../dist/${app}/main.js`, import.meta.url));
  const words = [process.execPath, ...process.execArgv, program, ...options];
  const { [GROWS]: _, ...inherited } = process.env;
  process.execve(process.execPath, words, { ...inherited, ...variables });
}
