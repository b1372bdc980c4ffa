/**
 * Direct links between the consensus processes of a cluster, for Raft messages. Each of the two
 * NATS connections ("lanes") gets a link: `data` for `raft` messages, and `control` for `vote`
 * messages. All other traffic stays on NATS, and so do messages for a peer without a link.
 *
 * Each time a process dials a peer, it first sends the peer a `hello` request over NATS. The reply
 * has the peer's link address, if there is one. So no list of members is needed, and processes
 * without links still work.
 *
 * A node that runs without NATS uses only `openLinkListener` and `LINKS_OPEN_HELP` from this file.
 */
import { hostname } from 'node:os';
import {
  LinkedBus,
  LinkListener,
  type LinkRefusal,
  type PeerLocation,
  type ReadTls,
} from '@kvstore/bus';
import type { Config } from '@kvstore/config';
import {
  ConsensusOperation,
  ControlOperation,
  type FrameCodec,
  type FrameSecret,
  type Lanes,
  requestHello,
  SenderRole,
  Subjects,
} from '@kvstore/contract';
import { listenError, type Shutdown, StartError } from '@kvstore/lifecycle';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { MetricRegistry } from '@kvstore/metrics';
import { hostPort, isNodeId, type NodeId, parseHostPort, reachableHost } from '@kvstore/std';
import { logLinkEvent, refusalLogger } from './link-logging.ts';

export interface LinksOptions {
  readonly config: Pick<Config, 'cluster' | 'host' | 'linkPort' | 'linkHost' | 'linkAddress'>;
  readonly group: string;
  readonly node: NodeId;
  readonly secret: FrameSecret;
  /**
   * A value that frames carry instead of a MAC while they stay within this process (see
   * `FrameIdentity`). The NATS connections in `lanes` must give such frames a real MAC when they
   * leave the process.
   */
  readonly localTag: Uint8Array | undefined;
  /** The cluster's certificates. If undefined, links are encrypted with the cluster secret. */
  readonly tls: ReadTls | undefined;
  readonly lanes: Lanes;
  /** This process's codec, for requests to the others. */
  readonly frames: FrameCodec;
  readonly metrics: MetricRegistry;
  readonly log: EventLog;
  readonly shutdown: Pick<Shutdown, 'add'>;
}

export interface LinkedLanes {
  readonly lanes: Lanes;
  /** The link address for the reply to `hello`. Undefined if this process accepts no links. */
  readonly link: string | undefined;
}

const OPERATION_BY_LANE: Readonly<Record<keyof Lanes, ConsensusOperation>> = {
  data: ConsensusOperation.raft,
  control: ConsensusOperation.vote,
};
const HELLO_TIMEOUT_MS = 500;
/**
 * The sender name in `hello` requests. A process ignores requests under its own name, so this is a
 * name that no process has.
 */
const REQUESTER_NAME = 'links';

/**
 * Returns lanes that send Raft messages over direct links. Without `link_port`, returns the given
 * lanes. Throws `StartError`. `shutdown` closes links and lanes.
 */
export async function openLinks(options: LinksOptions): Promise<LinkedLanes> {
  const { config, lanes, shutdown, metrics } = options;
  const { linkPort, linkHost: host = config.host, linkAddress } = config;
  if (linkPort === undefined) return { lanes, link: undefined };
  const listener = await openLinkListener(options, host, linkPort);
  const [data, control] = [
    linkedBus('data', options, listener),
    linkedBus('control', options, listener),
  ];
  shutdown.add('links', async () => {
    await Promise.all([data.close(), control.close()]);
    await listener.close();
  });
  registerLinkMetrics(metrics, { data, control });
  const address = linkAddress ?? reachableHost(host, hostname());
  return { lanes: { data, control }, link: hostPort(address, listener.port) };
}

/** Listens on the first free port, up to `lastPort`. Throws `StartError`. */
export async function openLinkListener(
  options: Omit<LinksOptions, 'lanes' | 'frames' | 'shutdown'> & {
    readonly onRefused?: (refusal: LinkRefusal) => void;
  },
  host: string,
  firstPort: number,
  lastPort = firstPort,
): Promise<LinkListener> {
  const { config, group, node: name, secret, localTag, tls, metrics, log } = options;
  const { cluster } = config;
  if (tls !== undefined && tls().own === undefined) {
    const remedy = 'Set nats_tls.cert_file and nats_tls.key_file, or remove link_port.';
    throw new StartError('CONFIGURATION', 'link_port needs nats_tls.cert_file', remedy);
  }
  const refusalCounter = metrics.counter(
    'kvstore_links_refused_total',
    'Connections to link_port that were closed, because they failed authentication or violated the protocol.',
  );
  const logRefusal = refusalLogger(log);
  for (let port = firstPort; ; port++) {
    try {
      return await LinkListener.open({
        identity: {
          cluster,
          group,
          name,
          secret,
          localTag,
          tls,
        },
        host,
        port,
        onRefused: (refusal) => {
          refusalCounter.add();
          logRefusal(refusal);
          options.onRefused?.(refusal);
        },
      });
    } catch (error) {
      const isTaken = (error as NodeJS.ErrnoException).code === 'EADDRINUSE';
      if (!isTaken || port >= lastPort) throw listenError(error, 'link_port', host, port);
    }
  }
}

function linkedBus(lane: keyof Lanes, options: LinksOptions, listener: LinkListener): LinkedBus {
  const { config, group, node, lanes, log } = options;
  const subjects = new Subjects(config.cluster, group);
  const ownSubject = subjects.consensus(node, OPERATION_BY_LANE[lane]);
  return new LinkedBus({
    // The NATS connection, which carries everything that does not go over a link.
    fallback: lanes[lane],
    listener,
    lane,
    peerOf: subjects.nodeExtractorFor(OPERATION_BY_LANE[lane]),
    acceptsSubject: (subject) => subject === ownSubject,
    locate: (peer) => requestLinkAddress(peer, subjects, options),
    // The control lane carries Raft's heartbeats.
    hasBeats: lane === 'control',
    onEvent: (event) => logLinkEvent(log, lane, event),
  });
}

/**
 * Asks `peer` for its link address. Returns 'none' if the peer accepts no links, and undefined if
 * it does not answer.
 */
async function requestLinkAddress(
  peer: string,
  subjects: Subjects,
  { lanes, frames }: LinksOptions,
): Promise<PeerLocation> {
  if (!isNodeId(peer)) return 'none';
  const subject = subjects.control(SenderRole.consensus, peer, ControlOperation.hello);
  const hello = await requestHello(
    lanes.control,
    frames,
    subject,
    REQUESTER_NAME,
    HELLO_TIMEOUT_MS,
  );
  if (hello === undefined) return undefined;
  return parseHostPort(hello.member?.link ?? '') ?? 'none';
}

/** Help text of `kvstore_links_open`. */
export const LINKS_OPEN_HELP = 'Open direct links from this process to other consensus processes.';

function registerLinkMetrics(
  metrics: MetricRegistry,
  lanes: Readonly<Record<keyof Lanes, LinkedBus>>,
): void {
  for (const lane of ['data', 'control'] as const) {
    const bus = lanes[lane];
    metrics.gauge('kvstore_links_open', LINKS_OPEN_HELP, () => bus.links, { lane });
    metrics.observedCounter(
      'kvstore_links_opened_total',
      'Direct links that this process has opened. They are opened again when they break.',
      () => bus.counters.opened,
      { lane },
    );
    // The counter `behind` counts the messages that went over the fallback bus, NATS.
    for (const way of ['direct', 'nats'] as const) {
      metrics.observedCounter(
        'kvstore_raft_messages_sent_total',
        'Messages to other consensus processes, by transport.',
        () => bus.counters[way === 'direct' ? 'direct' : 'behind'],
        { lane, way },
      );
    }
    metrics.observedCounter(
      'kvstore_links_received_total',
      'Messages received over direct links.',
      () => bus.counters.received,
      { lane },
    );
  }
}
