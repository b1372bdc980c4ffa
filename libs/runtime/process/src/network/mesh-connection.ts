/**
 * Connects a node to a cluster without nats-servers: its consensus thread links directly to those
 * of the other nodes, and carries the messages of all its services.
 *
 * Refused links reveal three kinds of misconfiguration:
 *   - The peer has a different cluster secret: `OtherStoreAlarm` is raised.
 *   - The peer expected another node at this address: the name goes into `namesExpectedHere`.
 *   - Another process uses this node's name: `NameConflictMonitor` stops this process.
 */
import { join, resolve } from 'node:path';
import {
  type LinkEndpoint,
  type LinkRefusal,
  MeshBus,
  MeshPeers,
  type ReadTls,
} from '@kvstore/bus';
import type { Config } from '@kvstore/config';
import { FrameCodec, type Lanes, SenderRole, Subjects } from '@kvstore/contract';
import { NodeDisk } from '@kvstore/disk';
import { StartError } from '@kvstore/lifecycle';
import { MetricRegistry } from '@kvstore/metrics';
import {
  assert,
  hostPort,
  isLaunchedByStart,
  type NodeId,
  parseHostPort,
  reachableHost,
} from '@kvstore/std';
import { clusterSecrets } from '../files/data-directory.ts';
import type { ClusterConnection } from '../join-cluster.ts';
import { openNatsTls } from './nats-tls.ts';
import { OtherStoreAlarm } from '../monitoring/other-store-alarm.ts';
import { BUS_CONNECTED_HELP } from '../monitoring/process-metrics.ts';
import { LINKS_OPEN_HELP, openLinkListener } from './open-links.ts';
import { readPeers } from '../files/peers-file.ts';
import type { ServiceStart } from '../run-service.ts';
import { stopOn } from '../stop-on.ts';
import { logMeshEvent } from './link-logging.ts';

const ANY_FREE_PORT = 0;
const FALLBACK_PORTS_MAX = 100;
const NAME_CONFLICT_FATAL_MS = 5_000;
/** A name conflict counts as over once no peer has refused this node's name for this long. */
const NAME_CONFLICT_RESET_MS = 15_000;
const OTHER_STORE_SUFFIX = 'but belongs to another store or has a different cluster_secret';

export interface MeshConnection extends ClusterConnection {
  readonly lanes: Readonly<Record<keyof Lanes, MeshBus>> & { readonly tls: ReadTls | undefined };
  readonly peers: MeshPeers;
  /**
   * The address at which this node listens for links. The host may differ from the one advertised
   * to other nodes.
   */
  readonly endpoint: LinkEndpoint;
  /** The names of other nodes that members of this cluster expected to find at this address. */
  readonly namesExpectedHere: ReadonlySet<string>;
}

export interface MeshConnectionOptions {
  readonly group: string;
  readonly node: NodeId;
  /**
   * A tag that stands in for the MAC in frames within this process (see `FrameIdentity`). The links
   * replace this tag in the frames that they send.
   */
  readonly localTag: Uint8Array;
  /** Called when connectivity may have changed. */
  readonly onStatus: () => void;
}

/** Throws `StartError`. `shutdown` closes everything that is opened here. */
export async function connectToMesh(
  { config, log, shutdown }: ServiceStart,
  { group, node, localTag, onStatus }: MeshConnectionOptions,
): Promise<MeshConnection> {
  const { cluster } = config;
  const secret = await clusterSecrets(new NodeDisk(resolve(config.dataDir)), config);
  const tls = await openNatsTls(config, { log, shutdown });
  const metrics = new MetricRegistry();
  // The configuration overrides the stored addresses.
  const knownEndpoints = new Map([
    ...(await readPeers(new NodeDisk(join(resolve(config.dataDir), node)))).endpoints,
    ...configuredEndpoints(config),
  ]);
  const lastKnownOwnEndpoint = knownEndpoints.get(node);
  const { linkHost: host = lastKnownOwnEndpoint?.host ?? config.host } = config;
  const { firstPort, lastPort } = portsToTry(config, lastKnownOwnEndpoint);
  const otherStoreAlarm = OtherStoreAlarm.forRegistry(metrics, log);
  const namesExpectedHere = new Set<string>();
  // Handles an incoming link that this node refused. `call` is set for only two kinds of refusal.
  // If `why` is 'name', the caller expected another node, `call.to`, at this address. Otherwise the
  // caller has a different cluster secret.
  const onIncomingLinkRefused = ({
    why,
    call,
    address = 'an unknown address',
  }: LinkRefusal): void => {
    if (call === undefined) return;
    if (why === 'name') namesExpectedHere.add(call.to);
    else
      otherStoreAlarm.raise(
        `a node at ${address} is connecting to this node, ${OTHER_STORE_SUFFIX}`,
      );
  };
  const listener = await openLinkListener(
    {
      config,
      group,
      node,
      secret,
      localTag,
      tls,
      metrics,
      log,
      onRefused: onIncomingLinkRefused,
    },
    host,
    firstPort,
    lastPort,
  );
  const { port } = listener;
  const advertisedHost = config.linkAddress ?? lastKnownOwnEndpoint?.host ?? host;
  // A wildcard host is advertised as '', which tells the other nodes to use the address that this
  // node connects from.
  const advertisedEndpoint = { host: reachableHost(advertisedHost, ''), port };
  const peers = new MeshPeers(node, knownEndpoints);
  const nameConflicts = new NameConflictMonitor(node, stopOn(log));
  const createLane = (lane: keyof Lanes): MeshBus =>
    new MeshBus({
      listener,
      lane: `mesh-${lane}`,
      peers,
      endpoint: advertisedEndpoint,
      onStatus,
      onEvent: (event) => {
        logMeshEvent(log, lane, event);
        if (event.kind === 'lost' && event.why === 'taken') nameConflicts.recordRefusal();
        if (event.kind === 'failed' && event.why === 'secret') {
          const address = hostPort(event.endpoint.host, event.endpoint.port);
          otherStoreAlarm.raise(
            `a node answers at ${address} in place of ${event.peer}, ${OTHER_STORE_SUFFIX}`,
          );
        }
      },
    });
  const lanes = { data: createLane('data'), control: createLane('control') };
  shutdown.add('links', async () => {
    await Promise.all([lanes.data.close(), lanes.control.close()]);
    await listener.close();
  });
  observeMesh(metrics, lanes);
  const sender = { role: SenderRole.consensus, name: node };
  log.event('info', `listening for other nodes at ${hostPort(host, port)}`);
  return {
    secret,
    metrics,
    peers,
    endpoint: { host, port },
    namesExpectedHere,
    lanes: { ...lanes, tls },
    subjects: new Subjects(cluster, group),
    frames: (incarnation) =>
      new FrameCodec({ cluster, group, secret, sender: { ...sender, incarnation } }),
  };
}

/** The range of ports on which this node tries to listen for links. */
function portsToTry(
  { linkPort }: Pick<Config, 'linkPort'>,
  lastKnown: LinkEndpoint | undefined,
): { readonly firstPort: number; readonly lastPort: number } {
  if (linkPort) return { firstPort: linkPort, lastPort: linkPort };
  // Reuse this node's last known port, where the other nodes expect it.
  const port = lastKnown?.port;
  if (!port) return { firstPort: ANY_FREE_PORT, lastPort: ANY_FREE_PORT };
  // If that port is taken, a node of `kvstore start` may move to a following one, and announce it.
  const mayMove = isLaunchedByStart(process.env);
  return { firstPort: port, lastPort: mayMove ? port + FALLBACK_PORTS_MAX : port };
}

/**
 * Stops the process if another process has the same node name. A brief conflict is tolerated,
 * because after a crash the peers need a few seconds to notice that this node's previous process is
 * gone.
 */
class NameConflictMonitor {
  readonly #node: NodeId;
  readonly #onFatal: (error: unknown) => void;
  #firstRefusalMs = Number.NEGATIVE_INFINITY;
  #lastRefusalMs = Number.NEGATIVE_INFINITY;

  constructor(node: NodeId, onFatal: (error: unknown) => void) {
    this.#node = node;
    this.#onFatal = onFatal;
  }

  /**
   * Records that a peer has closed a link because this node's name is taken. Stops the process once
   * such refusals have continued for `NAME_CONFLICT_FATAL_MS`.
   */
  recordRefusal(): void {
    const nowMs = performance.now();
    if (nowMs - this.#lastRefusalMs > NAME_CONFLICT_RESET_MS) this.#firstRefusalMs = nowMs;
    this.#lastRefusalMs = nowMs;
    if (nowMs - this.#firstRefusalMs < NAME_CONFLICT_FATAL_MS) return;
    this.#onFatal(
      new StartError(
        'NAME_IN_USE',
        `another process runs as ${this.#node} in this cluster`,
        'Give each node a name and a data directory of its own, or stop the other process.',
      ),
    );
  }
}

function configuredEndpoints({
  peers = [],
}: Pick<Config, 'peers'>): ReadonlyMap<string, LinkEndpoint> {
  return new Map(
    peers.map((each) => {
      const [name = '', text = ''] = each.split('=');
      const endpoint = parseHostPort(text);
      assert(
        endpoint !== undefined,
        'a peer address must be valid once the configuration is checked',
      );
      return [name, endpoint] as const;
    }),
  );
}

function observeMesh(metrics: MetricRegistry, lanes: Readonly<Record<keyof Lanes, MeshBus>>): void {
  for (const lane of ['data', 'control'] as const) {
    const bus = lanes[lane];
    metrics.gauge(
      'kvstore_bus_connected',
      BUS_CONNECTED_HELP,
      () => Number(bus.status === 'connected'),
      { lane },
    );
    metrics.gauge('kvstore_links_open', LINKS_OPEN_HELP, () => bus.links, { lane });
  }
}
