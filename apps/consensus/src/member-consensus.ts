/**
 * The life cycle of the consensus of a member, in its own process or in a thread of a node. It uses
 * no Nest. The layout calls `open`, serves `control`, and calls `start`. The sequencer may vote, so
 * it starts only once the member's name, cluster and disk have been checked. Parts are stopped in
 * the reverse order.
 */
import { setTimeout as pause } from 'node:timers/promises';
import {
  type FrameCodec,
  type Lanes,
  type LeaseBoard,
  ANNOUNCEMENT_LISTEN_MS,
  type StorageLanes,
} from '@kvstore/contract';
import { claimName, type ControlServerOptions } from '@kvstore/nest-kit';
import {
  initialNodes,
  type NatsLanes,
  type NodeContext,
  nodeIdOf,
  openLinks,
  openMember,
  OtherStoreAlarm,
  peerNodes,
  plainNatsTraffic,
  type ClusterConnection,
  type ServiceStart,
  monitorDisk,
  monitorFrames,
} from '@kvstore/process';
import { lastConfigurationOf, renewStart, type Sequencer, takePart } from '@kvstore/sequencer';
import { Consensus, initialVotersOf, sequencerConfig } from './consensus.ts';
import { ConsensusControl } from './consensus-control.ts';
import { foundOrJoinCluster } from './found-cluster.ts';
import { foundsWith } from './founds-with.ts';
import { NodeDiscovery } from './heard-nodes.ts';
import { logYielded, OtherStoreMonitor } from './other-store-monitor.ts';
import { monitorRemoval } from './removal-monitor.ts';
import { logStartNotice } from './logging/start-logging.ts';

const GROUP = 'g0';
const ROLE = 'consensus';
/**
 * Each start of a member is recorded on its own disk and by the other members. If its data
 * directory is replaced by an older copy, the missing record reveals that. A copy made since the
 * last start would go unnoticed, so a running member renews the record at this interval. Any copy
 * older than the interval is then detected.
 */
const START_RENEWAL_MS = 10 * 60_000;

export interface ConsensusOptions {
  /**
   * The connection to the other processes. `connection.lanes` are the raw buses. The option `lanes`
   * below is built on top of them.
   */
  readonly connection: ClusterConnection;
  /** The NATS connections. Absent if the processes are connected without nats-servers. */
  readonly nats?: NatsLanes | undefined;
  /** The data and control buses, which also reach the other services in this process. */
  readonly lanes: Lanes;
  /**
   * The shared memory from which gateways in this process get the commit index for `lease` reads.
   * Absent if there are no such gateways.
   */
  readonly leaseBoard?: LeaseBoard;
  /** The routes to the local storage and to remote ones. Absent if this process has no storage. */
  readonly storageLanes?: StorageLanes;
  /** Returns the index of the entry that the storage of this process is slow to apply, if any. */
  readonly slowEntry?: () => number | undefined;
}

interface MemberParts extends Pick<ConsensusOptions, 'connection' | 'nats' | 'lanes'> {
  readonly context: NodeContext;
  readonly control: ConsensusControl;
  readonly frames: FrameCodec;
}

export class MemberConsensus {
  readonly control: ConsensusControl;
  /** The identity under which `control` answers. */
  readonly services: ControlServerOptions['services'];
  readonly #start: ServiceStart;
  readonly #parts: MemberParts;
  /** What is needed to ask the other members. */
  readonly #peers;
  /** The codecs whose refused frames are reported. The sequencer's is added when it exists. */
  readonly #monitoredCodecs: FrameCodec[];

  private constructor(start: ServiceStart, parts: MemberParts) {
    const { log, shutdown } = start;
    const { connection, lanes, context, control, frames } = parts;
    const { metrics, subjects } = connection;
    this.control = control;
    this.services = { [ROLE]: { name: context.node, frames } };
    this.#start = start;
    this.#parts = parts;
    this.#peers = { bus: lanes.control, frames, subjects, self: control.self, log };
    this.#monitoredCodecs = [frames];
    const labels = { group: GROUP };
    monitorFrames({ codecs: this.#monitoredCodecs, metrics, part: ROLE, labels, log, shutdown });
  }

  /** Opens the data directory and the links. Throws `StartError`. */
  static async open(start: ServiceStart, options: ConsensusOptions): Promise<MemberConsensus> {
    const { config, memory, log, shutdown } = start;
    const { connection, nats, lanes, ...localServices } = options;
    const { secret, localTag, metrics } = connection;
    const node = nodeIdOf(config);
    const member = await openMember(start, {
      group: GROUP,
      folder: node,
      part: ROLE,
      nodes: initialNodes(config),
      secret: () => Promise.resolve(secret),
      localTag,
      lanes,
    });
    const frames = connection.frames(member.incarnation);
    // With NATS, open direct links to the other consensus processes for Raft's messages. Without
    // NATS, the lanes are direct connections already.
    const raftTransport =
      nats === undefined
        ? { lanes, link: undefined }
        : await openLinks({
            config,
            group: GROUP,
            node,
            secret,
            localTag,
            tls: nats.tls,
            lanes,
            frames,
            metrics,
            log,
            shutdown,
          });
    const hasNats = nats !== undefined;
    const context = { ...member, ...localServices, lanes: raftTransport.lanes, hasNats };
    const consensus = await Consensus.open(context, sequencerConfig(config, memory), log);
    shutdown.add('log encryption', async () => consensus.close());
    consensus.plainTraffic = () =>
      hasNats ? plainNatsTraffic(config.natsUrl, nats.data).map(({ what }) => what) : [];
    const control = new ConsensusControl(consensus, context, raftTransport.link);
    return new MemberConsensus(start, { connection, nats, lanes, context, control, frames });
  }

  /** Resolves when the sequencer runs. Throws `StartError`. */
  async start(): Promise<Sequencer> {
    const { config, log, shutdown } = this.#start;
    const { connection, nats, context, frames } = this.#parts;
    const { metrics, subjects } = connection;
    const { consensus, self } = this.control;
    // Imported lazily, so that the NATS client is not loaded without nats-servers.
    const archiveModule = nats && (await import('./archive.ts'));
    await claimName(connection.lanes.control, frames, subjects, self);
    const { clusterId, knownNodes } = await this.#findCluster();
    // This alarm is raised if a second store with the same name is detected.
    const alarm = OtherStoreAlarm.forRegistry(metrics, log);
    consensus.otherStoreAlarm = alarm;
    const startRecord = await this.#announceStart(clusterId, alarm);
    const sequencer = await this.#startSequencer(clusterId, alarm);
    const renewTimer = context.timers.every(START_RENEWAL_MS, () => {
      renewStart(startRecord, sequencer.configuration).catch(context.onFatal);
    });
    shutdown.add('starts', async () => renewTimer.cancel());
    consensus.askIfRemoved = monitorRemoval({
      ...this.#peers,
      sequencer,
      node: context.node,
      nodes: knownNodes,
      shutdown,
    });
    if (nats !== undefined) {
      consensus.archive = archiveModule?.startArchiver({
        sequencer,
        context,
        frames,
        lanes: nats,
        eventLogSize: config.eventLogSize,
        encryption: consensus.logEncryption,
        metrics,
        log,
        shutdown,
      });
    }
    log.event('info', 'consensus serves', { node: context.node, cluster_id: clusterId });
    return sequencer;
  }

  /** Founds a cluster or joins one, unless this disk already belongs to a cluster. */
  async #findCluster() {
    const { config, log } = this.#start;
    const { nats, context } = this.#parts;
    const { node, nodes: foundingNodes } = context;
    const { consensus } = this.control;
    // For status reports: the nodes with which this one would found a new cluster, if any.
    consensus.foundsWith = foundsWith(config, node, foundingNodes);
    const { clusterId: storedClusterId, yieldedTo } = context.directory.identity;
    if (yieldedTo !== undefined) {
      logYielded(log, node, yieldedTo);
      // This member once founded a store by mistake, and gave it up in favour of an older one. It
      // must never take part again. Block instead of exiting, so that it still answers status
      // requests.
      await new Promise<never>(() => undefined);
    }
    // On NATS there is no `peers` list. So a node without a cluster collects node names from bus
    // traffic, in order to ask those nodes whether a cluster exists.
    const discovery =
      nats && storedClusterId === undefined
        ? new NodeDiscovery({ ...this.#peers, node })
        : undefined;
    // A sole founder has no other founders to ask, and would found a cluster at once. So it first
    // listens for the announcements of an existing cluster.
    const isSoleFounder = foundingNodes.every((each) => each === node);
    if (discovery !== undefined && isSoleFounder) await pause(ANNOUNCEMENT_LISTEN_MS);
    const furtherNodes = nats ? (discovery?.nodes ?? []) : peerNodes(config);
    // These are the nodes known so far. `discovery` is passed on too, for those that it finds later.
    const knownNodes = [...new Set([...foundingNodes, ...furtherNodes])];
    const clusterId = await foundOrJoinCluster({
      ...this.#peers,
      context,
      knownNodes,
      discovery,
      waitsForInit: config.waitForInit === 'true',
      consensus,
    });
    discovery?.stop();
    return { clusterId, knownNodes };
  }

  /**
   * Announces this start, and waits for half of the other voters to answer. Their answers show
   * whether this data directory is an older copy. Returns the options for `renewStart`.
   */
  async #announceStart(clusterId: string, alarm: OtherStoreAlarm) {
    const { context } = this.#parts;
    const { node, nodes, timers } = context;
    const { bus, frames, subjects, self, log } = this.#peers;
    const { log: logStore, hardStates, starts } = this.control.consensus.stores;
    const startRecord = { node, clusterId, starts, bus, frames, subjects, process: self.process };
    await takePart({
      ...startRecord,
      configuration: lastConfigurationOf(logStore.recovered, initialVotersOf(context)),
      nodes,
      hardStates,
      timers,
      onNotice: (notice) => {
        logStartNotice(log, notice);
        if (notice.kind === 'foreign-member')
          alarm.raise(`${notice.node} is a member of another store than ${node}`);
      },
    });
    return startRecord;
  }

  async #startSequencer(clusterId: string, alarm: OtherStoreAlarm): Promise<Sequencer> {
    const { log, shutdown } = this.#start;
    const { context } = this.#parts;
    const { metrics } = this.#parts.connection;
    const { consensus } = this.control;
    const sequencer = consensus.createSequencer();
    this.#monitoredCodecs.push(sequencer.frames);
    consensus.registerMetrics(metrics);
    const writers = [() => sequencer.log.spaceError];
    const { dataPath: path, probe } = context;
    monitorDisk({ path, probe, space: consensus.space, writers, metrics, log, shutdown });
    // The sequencer is stopped only once: at shutdown, or earlier if `OtherStoreMonitor` finds that
    // this store was founded by mistake.
    let stopping: Promise<void> | undefined;
    const stop = (): Promise<void> => (stopping ??= sequencer.stop());
    const otherStores = new OtherStoreMonitor({ ...this.#peers, context, sequencer, stop, alarm });
    consensus.onOtherStore = (sender) => otherStores.onForeignFrame(sender);
    await sequencer.start(clusterId);
    shutdown.add(ROLE, stop);
    return sequencer;
  }
}
