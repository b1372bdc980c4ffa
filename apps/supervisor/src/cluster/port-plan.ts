/**
 * Assigns ports to processes. Each kind of port has a base, such as `--http-port`, from which the
 * ports count up. A base of 0 gives every process a free port instead.
 *
 *   gateway i                    http, grpc, etcd: base + i − 1
 *   all gateways                 metrics: from the base on, without gaps
 *   consensus, storage, backup   metrics: the ports after those of the gateways
 *   nats i                       base + i − 1; its route port to other servers is 2000 higher
 *
 * In the layout `nodes`, each node is one process, and counts as a gateway here. Without NATS, it
 * also gets a free port for links. A replacement starts on ports of its own, and takes over those
 * of the replaced node when that node is removed.
 *
 * A node or gateway that is added later gets the next free metrics ports, and keeps them until the
 * supervisor restarts.
 */
import { randomInt } from 'node:crypto';
import { hostPort } from '@kvstore/std';
import { probeListenError, reservableRange, reserveFreePorts } from '@kvstore/system/ports';
import type { ClusterOptions } from '../cli/arguments.ts';
import { CommandError } from '../command-error.ts';

export interface GatewayPorts {
  /** The number in the gateway's name: gateway-1, gateway-2 … */
  readonly number: number;
  readonly http: number;
  readonly grpc: number;
  readonly etcd?: number | undefined;
  readonly metrics: number;
  /** The node's port for direct links. If undefined, the nodes announce their ports over NATS. */
  readonly link?: number;
}

export interface PortPlan {
  readonly gateways: readonly GatewayPorts[];
  readonly consensus: readonly { readonly metrics: number }[];
  readonly storage: readonly { readonly metrics: number }[];
  /** Undefined if there is no backup service. */
  readonly backup: { readonly metrics: number } | undefined;
  /** `route` is undefined when there is one server only. */
  readonly nats: readonly { readonly client: number; readonly route: number | undefined }[];
}

/** The base ports, and the processes that need ports. `nats` is the number of NATS servers. */
type PortRequirements = Pick<
  ClusterOptions,
  'nats' | 'host' | 'httpPort' | 'grpcPort' | 'etcdPort' | 'metricsPort' | 'natsPort' | 'backups'
> & {
  /** The gateway numbers, starting at 1. */
  readonly gateways: readonly number[];
  /**
   * The number of nodes with separate consensus and storage processes. 0 in the layout `nodes`,
   * where each node is one process and is listed in `gateways`.
   */
  readonly nodes: number;
  /** Maps a replacement node's number to the number of the node whose ports it has taken over. */
  readonly portsOf?: Readonly<Record<number, number>> | undefined;
};

interface PortAssignment {
  readonly port: number;
  readonly process: string;
  readonly flag: string;
  readonly host: string;
}

type Random = (low: number, high: number) => number;

/** The ports `base + offset` for each offset, or as many free ports if the base is `ANY_FREE`. */
interface PortSeries {
  readonly base: number;
  readonly offsets: readonly number[];
}

/** The base that asks for any free ports. */
const ANY_FREE = 0;
const LOOPBACK = '127.0.0.1';
const ROUTE_OFFSET = 2_000;
const PORT_MAX = 65_535;
const LATER_TRIES_MAX = 100;

/**
 * Throws `CommandError` when a port is in use, taken twice or out of range. `random(low, high)`
 * returns an integer in [low, high) at which to look for a free port.
 */
export async function planPorts(
  requirements: PortRequirements,
  random = randomInt as Random,
): Promise<PortPlan> {
  const { nodes: nodeCount, nats, portsOf } = requirements;
  // A gateway's place is the `i` in `base + i − 1`: its own number, or the number of the node whose
  // ports it has taken over.
  const placeOf = (number: number): number => portsOf?.[number] ?? number;
  const gateways = requirements.gateways.toSorted((a, b) => placeOf(a) - placeOf(b));
  const places = gateways.map(placeOf);
  const {
    httpPort,
    grpcPort,
    metricsPort,
    natsPort,
    backups: hasBackupService = false,
  } = requirements;
  const gatewayNames = gateways.map((number) => `gateway-${number}`);
  // The metrics ports form one series without gaps, in this order.
  const metricsProcessNames = [
    ...gatewayNames,
    ...processNames('consensus', nodeCount),
    ...processNames('storage', nodeCount),
    ...processNames('backup', hasBackupService ? 1 : 0),
  ];
  const allSeries = {
    http: { base: httpPort, offsets: places.map((place) => place - 1) },
    grpc: { base: grpcPort, offsets: places.map((place) => place - 1) },
    etcd: etcdSeries(requirements, places),
    metrics: { base: metricsPort, offsets: consecutiveOffsets(metricsProcessNames.length) },
    client: { base: natsPort, offsets: consecutiveOffsets(nats) },
    // Link ports are planned only without NATS, because the nodes then cannot announce them to each
    // other.
    link: { base: ANY_FREE, offsets: nats === 0 ? consecutiveOffsets(gateways.length) : [] },
    route: {
      base: natsPort === ANY_FREE ? ANY_FREE : natsPort + ROUTE_OFFSET,
      offsets: consecutiveOffsets(nats > 1 ? nats : 0),
    },
  };
  const freePortPool = await reservePortPool(Object.values(allSeries), random);
  const http = takePortsOfSeries(allSeries.http, freePortPool);
  const grpc = takePortsOfSeries(allSeries.grpc, freePortPool);
  const etcd = takePortsOfSeries(allSeries.etcd, freePortPool);
  const metrics = takePortsOfSeries(allSeries.metrics, freePortPool);
  const natsClient = takePortsOfSeries(allSeries.client, freePortPool);
  const link = takePortsOfSeries(allSeries.link, freePortPool);
  const natsRoute = takePortsOfSeries(allSeries.route, freePortPool);
  await refuseUnusable([
    ...assignments(http, gatewayNames, '--http-port', requirements.host),
    ...assignments(grpc, gatewayNames, '--grpc-port', requirements.host),
    ...assignments(etcd, gatewayNames, '--etcd-port', requirements.host),
    ...assignments(metrics, metricsProcessNames, '--metrics-port', requirements.host),
    ...assignments(
      [...natsClient, ...natsRoute],
      [...processNames('nats', nats), ...processNames('nats', nats)],
      '--nats-port',
      LOOPBACK,
    ),
  ]);
  const metricsPortsOf = (app: string): { readonly metrics: number }[] =>
    metrics
      .filter((_, i) => metricsProcessNames[i]?.startsWith(`${app}-`) === true)
      .map((port) => ({ metrics: port }));
  return {
    gateways: gateways.map((number, i) => ({
      number,
      http: http[i] as number,
      grpc: grpc[i] as number,
      etcd: etcd[i],
      metrics: metrics[i] as number,
      ...linkOf(link[i]),
    })),
    consensus: metricsPortsOf('consensus'),
    storage: metricsPortsOf('storage'),
    backup: metricsPortsOf('backup')[0],
    nats: natsClient.map((each, i) => ({ client: each, route: natsRoute[i] })),
  };
}

/**
 * Returns metrics ports for processes that are added later. With a base port, they follow the ports
 * of the plan.
 */
export async function metricsPortsForAddedProcesses(
  count: number,
  plan: PortPlan,
  { host, metricsPort }: Pick<PortRequirements, 'host' | 'metricsPort'>,
): Promise<readonly number[]> {
  const found: number[] = [];
  if (metricsPort !== ANY_FREE) {
    const plannedPorts = new Set(allPorts(plan));
    const services = [...plan.gateways, ...plan.consensus, ...plan.storage, ...backupOf(plan)];
    const first = Math.max(...services.map(({ metrics }) => metrics)) + 1;
    const last = Math.min(first + LATER_TRIES_MAX, PORT_MAX);
    for (let port = first; found.length < count && port <= last; port++) {
      if (plannedPorts.has(port)) continue;
      if ((await probeListenError(host, port)) === undefined) found.push(port);
    }
  }
  return found.length === count ? found : anyFreePorts(count);
}

/** The ports stay reserved against other supervisors until this process exits. */
export function anyFreePorts(count: number): Promise<readonly number[]> {
  return reservePortPool([{ base: ANY_FREE, offsets: consecutiveOffsets(count) }], randomInt);
}

/**
 * The ports of a gateway added later: those that it would have had from the start, and the next
 * free one for its metrics. Throws `CommandError` when one is in use.
 */
export async function portsForAddedGateway(
  number: number,
  plan: PortPlan,
  requirements: Pick<
    PortRequirements,
    'host' | 'httpPort' | 'grpcPort' | 'etcdPort' | 'metricsPort'
  >,
): Promise<GatewayPorts> {
  const { host, httpPort, grpcPort } = requirements;
  const hasLinks = plan.nats.length === 0;
  const allSeries = {
    http: { base: httpPort, offsets: [number - 1] },
    grpc: { base: grpcPort, offsets: [number - 1] },
    link: { base: ANY_FREE, offsets: hasLinks ? [0] : [] },
    etcd: etcdSeries(requirements, [number]),
  };
  const freePortPool = await reservePortPool(Object.values(allSeries), randomInt);
  const http = takePortsOfSeries(allSeries.http, freePortPool)[0] as number;
  const grpc = takePortsOfSeries(allSeries.grpc, freePortPool)[0] as number;
  const [link] = takePortsOfSeries(allSeries.link, freePortPool);
  const [etcd] = takePortsOfSeries(allSeries.etcd, freePortPool);
  const process = `gateway-${number}`;
  const taken = new Set(allPorts(plan));
  for (const [port, flag] of [
    [http, '--http-port'],
    [grpc, '--grpc-port'],
    [etcd, '--etcd-port'],
  ] as const) {
    if (port === undefined) continue;
    const isTaken = taken.has(port) || port > PORT_MAX;
    if (!isTaken && (await bindError({ port, process, flag, host })) === undefined) continue;
    throw new CommandError(
      `${process} would get port ${port}, which is not free: stop the process that uses it, or add it under another name`,
    );
  }
  const own = { number, http, grpc, etcd };
  const [metrics] = await metricsPortsForAddedProcesses(1, withGateway(plan, own), requirements);
  return { ...own, metrics: metrics as number, ...linkOf(link) };
}

/**
 * Removes the node `number` from the plan. `successor` is the node that replaces it, if any. The
 * successor takes over the removed node's ports and position in the list. It keeps its own link
 * port, which the other nodes already know.
 */
export function withoutNodePorts(plan: PortPlan, number: number, successor?: number): PortPlan {
  const successorPorts = plan.gateways.find((each) => each.number === successor);
  const gateways = plan.gateways.flatMap((each) => {
    if (each.number === number) {
      if (successorPorts === undefined) return [];
      return { ...each, number: successorPorts.number, ...linkOf(successorPorts.link) };
    }
    // Drop the successor's old entry.
    return each === successorPorts ? [] : each;
  });
  return { ...plan, gateways };
}

function etcdSeries(
  { etcdPort }: Pick<PortRequirements, 'etcdPort'>,
  gateways: readonly number[],
): PortSeries {
  if (etcdPort === undefined) return { base: ANY_FREE, offsets: [] };
  return { base: etcdPort, offsets: gateways.map((number) => number - 1) };
}

function linkOf(link: number | undefined): Pick<GatewayPorts, 'link'> {
  return link === undefined ? {} : { link };
}

/**
 * Adds the gateway to the plan, so that the search for its metrics port avoids its other ports.
 * `metrics: 0` is a placeholder.
 */
function withGateway(plan: PortPlan, ports: Omit<GatewayPorts, 'metrics'>): PortPlan {
  return { ...plan, gateways: [...plan.gateways, { ...ports, metrics: 0 }] };
}

function backupOf({ backup }: PortPlan): readonly { readonly metrics: number }[] {
  return backup === undefined ? [] : [backup];
}

export function allPorts(plan: PortPlan): readonly number[] {
  const { gateways, consensus, storage, nats } = plan;
  return [
    ...gateways.flatMap(({ http, grpc, metrics, link = [], etcd = [] }) =>
      [http, grpc, metrics].concat(link, etcd),
    ),
    ...[...consensus, ...storage, ...backupOf(plan)].map(({ metrics }) => metrics),
    ...nats.flatMap(({ client: natsClient, route: natsRoute }) =>
      natsRoute === undefined ? [natsClient] : [natsClient, natsRoute],
    ),
  ];
}

/** Returns the ports of a series. For `ANY_FREE`, takes them out of `freePortPool`. */
function takePortsOfSeries(
  { base, offsets }: PortSeries,
  freePortPool: number[],
): readonly number[] {
  return base === ANY_FREE
    ? freePortPool.splice(0, offsets.length)
    : offsets.map((offset) => base + offset);
}

/** Returns 0 to `count - 1`. */
function consecutiveOffsets(count: number): readonly number[] {
  return Array.from({ length: count }, (_, i) => i);
}

function processNames(app: string, count: number): readonly string[] {
  return Array.from({ length: count }, (_, i) => `${app}-${i + 1}`);
}

function assignments(
  ports: readonly number[],
  processes: readonly string[],
  flag: string,
  host: string,
): readonly PortAssignment[] {
  return ports.map((port, i) => ({ port, process: processes[i] as string, flag, host }));
}

async function refuseUnusable(all: readonly PortAssignment[]): Promise<void> {
  const byPort = new Map<number, PortAssignment>();
  for (const assignment of all) {
    const other = byPort.get(assignment.port);
    if (other !== undefined) {
      throw new CommandError(
        `port ${assignment.port} would be used both by ${other.process} (${other.flag}) and by ${assignment.process} (${assignment.flag})`,
      );
    }
    if (assignment.port > PORT_MAX) {
      throw new CommandError(
        `${assignment.process} would get port ${assignment.port}: choose a lower ${assignment.flag}`,
      );
    }
    byPort.set(assignment.port, assignment);
  }
  const faults = await Promise.all(all.map(bindError));
  const first = faults.find((each) => each !== undefined);
  if (first !== undefined) throw new CommandError(first);
}

/** Returns why the port cannot be bound, or undefined if it can. */
async function bindError({
  port,
  process,
  flag,
  host,
}: PortAssignment): Promise<string | undefined> {
  const code = await probeListenError(host, port);
  if (code === undefined) return undefined;
  if (code === 'EADDRINUSE') {
    return `port ${port} of ${process} is in use: stop the other process or choose another ${flag}`;
  }
  return `${process} cannot listen on ${hostPort(host, port)} (${code}): check KVSTORE_HOST and ${flag}`;
}

/** Finds free ports for every `ANY_FREE` series, avoiding the fixed ports of the other series. */
async function reservePortPool(
  allSeries: readonly PortSeries[],
  random: Random,
): Promise<number[]> {
  const count = allSeries.reduce(
    (sum, series) => sum + (series.base === ANY_FREE ? series.offsets.length : 0),
    0,
  );
  const isRequested = (port: number): boolean =>
    allSeries.some(({ base, offsets }) => base !== ANY_FREE && offsets.includes(port - base));
  const found = await reserveFreePorts(count, { isExcluded: isRequested, random });
  if (found.length < count)
    throw new CommandError(`cannot find ${count} free ports in ${reservableRange().join('..')}`);
  return found;
}
