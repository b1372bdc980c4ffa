/** The assignment of processes to the machines of a cluster, and the allowed changes to it. */
import { isIP } from 'node:net';
import { UsageError } from '@kvstore/config';

/**
 * `services`: consensus, storage and gateway run as separate processes. `nodes`: one process has
 * all three.
 */
export const LAYOUTS = ['services', 'nodes'] as const;
export type Layout = (typeof LAYOUTS)[number];

/** The plan of a whole cluster. `machinesOf` derives the individual machines from it. */
export interface NatsPlan {
  readonly cluster: string;
  /** The client port of each nats-server. */
  readonly natsPort: number;
  /** The port on which the nats-servers connect to each other. */
  readonly routePort: number;
  /**
   * The founding nodes. The list is empty in a new plan. The first assignments fill it for good.
   */
  readonly founders: readonly string[];
  /** The address of each node, in the order in which they were added. */
  readonly nodes: Readonly<Record<string, string>>;
  /**
   * The addresses of standalone gateways, which run on machines without a node. Each node also has
   * a gateway on its own machine.
   */
  readonly gateways: Readonly<Record<string, string>>;
  /** The node or standalone gateway whose machine runs the backup service. */
  readonly backup?: string;
  /** Defaults to `services`. */
  readonly layout?: Layout;
  /** Whether the gateways require a token. */
  readonly token?: boolean;
  /** Whether gateways and nats-servers speak TLS. */
  readonly tls?: boolean;
  /** Nodes that have left: an id identifies one disk, and is never reused. */
  readonly gone: readonly string[];
}

export interface Machine {
  readonly address: string;
  readonly node: string | undefined;
  readonly gateway: string;
  /** The name of the backup service if this machine runs it, and otherwise undefined. */
  readonly backup: string | undefined;
}

/** The name by which gateways address the backup service. */
const BACKUP_NAME = 'backup-1';
const PROCESS_NAME = /^(node|gateway)-[a-z0-9][a-z0-9-]{0,23}$/;
const INITIAL_SIZES: readonly number[] = [1, 3, 5, 7];

/**
 * Applies assignments such as `node-4=10.0.0.4`. Throws a one-line `UsageError` that says what to
 * correct.
 */
export function withAssignments(plan: NatsPlan, words: readonly string[]): NatsPlan {
  const nodes = { ...plan.nodes };
  const gateways = { ...plan.gateways };
  for (const word of words) {
    const [name = '', address = '', ...more] = word.split('=');
    const kind = PROCESS_NAME.exec(name)?.[1];
    if (kind === undefined || isIP(address) === 0 || more.length > 0) {
      throw new UsageError(`"${word}" must have the form node-1=10.0.0.1, with an IP address`);
    }
    if (words.some((other) => other !== word && other.startsWith(`${name}=`))) {
      throw new UsageError(`${name} is named twice, with different addresses`);
    }
    if (plan.gone.includes(name)) {
      throw new UsageError(
        `${name} has left the cluster permanently: give the new node a new name`,
      );
    }
    if (kind === 'node') nodes[name] = address;
    else gateways[name] = address;
  }
  const isNew = plan.founders.length === 0;
  const founders = isNew ? Object.keys(nodes) : plan.founders;
  if (!INITIAL_SIZES.includes(founders.length)) {
    throw new UsageError(`a cluster begins with 1, 3, 5 or 7 nodes, not ${founders.length}`);
  }
  return validated({ ...plan, founders, nodes, gateways });
}

/** Removes the named nodes and gateways. */
export function withoutMachines(plan: NatsPlan, names: readonly string[]): NatsPlan {
  const known = [...Object.keys(plan.nodes), ...Object.keys(plan.gateways)];
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) {
    throw new UsageError(`there is no ${unknown}; the cluster has ${known.join(', ')}`);
  }
  const remaining = (all: Readonly<Record<string, string>>) =>
    Object.fromEntries(Object.entries(all).filter(([name]) => !names.includes(name)));
  const gone = names.filter((name) => name in plan.nodes);
  return {
    ...plan,
    nodes: remaining(plan.nodes),
    gateways: remaining(plan.gateways),
    gone: [...plan.gone, ...gone],
  };
}

export function machinesOf({ nodes, gateways, backup }: NatsPlan): readonly Machine[] {
  const machines = [
    ...Object.entries(nodes).map(([node, address]) => ({
      address,
      node,
      // A node's gateway is named after it: `node-1` has `gateway-1`.
      gateway: node.replace('node', 'gateway'),
    })),
    ...Object.entries(gateways).map(([gateway, address]) => ({
      address,
      node: undefined,
      gateway,
    })),
  ];
  return machines.map((machine) => ({
    ...machine,
    backup: backup === (machine.node ?? machine.gateway) ? BACKUP_NAME : undefined,
  }));
}

function validated(plan: NatsPlan): NatsPlan {
  const all = machinesOf(plan);
  const { backup, natsPort, routePort } = plan;
  if (natsPort === routePort) {
    throw new UsageError(`--nats-port and --route-port are both ${natsPort}: they must differ`);
  }
  if (backup !== undefined && all.every((each) => each.backup === undefined)) {
    throw new UsageError(`there is no ${backup} to make backups: name another with --backup`);
  }
  for (const [index, { address, node, gateway }] of all.entries()) {
    const other = all.slice(0, index).find((each) => each.address === address);
    if (other !== undefined) {
      const names = [other.node ?? other.gateway, node ?? gateway];
      throw new UsageError(
        `${names.join(' and ')} are both on ${address}: each needs its own machine`,
      );
    }
    if (all.slice(0, index).some((each) => each.gateway === gateway)) {
      throw new UsageError(
        `${gateway} is already the name of a node's gateway: choose another name`,
      );
    }
  }
  return plan;
}
