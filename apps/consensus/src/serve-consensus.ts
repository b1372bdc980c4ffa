/**
 * Starts the consensus service of a member, in five steps that are numbered below. The sequencer
 * may vote, so it starts only once the member's name, cluster and disk have been checked. Parts are
 * stopped in the reverse order. A member that has given up a store that was founded by mistake
 * never gets past step 2.
 */
import { setTimeout as pause } from 'node:timers/promises';
import {
  type Lanes,
  type LeaseBoard,
  ANNOUNCEMENT_LISTEN_MS,
  type StorageLanes,
} from '@kvstore/contract';
import { claimName, type ControlServerOptions } from '@kvstore/nest-kit';
import {
  initialNodes,
  type NatsLanes,
  nodeIdOf,
  openLinks,
  openMember,
  OtherStoreAlarm,
  peerNodes,
  PlainLinks,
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
  readonly connection: ClusterConnection & { readonly plainLinks?: PlainLinks };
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
  /** Starts serving control requests. The returned server is closed at shutdown. */
  readonly serveControl: (
    control: ConsensusControl,
    options: ControlServerOptions,
  ) => Promise<{ close(): unknown }>;
  /** Called once this process owns the data directory. */
  readonly onOpened?: () => Promise<unknown>;
}

/** Runs the consensus in its own process, or in a thread of a node. */
export async function serveConsensus(
  start: ServiceStart,
  {
    connection,
    nats,
    lanes,
    leaseBoard,
    storageLanes,
    slowEntry,
    serveControl,
    onOpened,
  }: ConsensusOptions,
): Promise<Sequencer> {
  const { config, memory, log, shutdown } = start;
  // The founding members, from `initial_cluster`.
  const foundingNodes = initialNodes(config);
  const name = nodeIdOf(config);
  const { secret, metrics, subjects } = connection;

  // 1. Open the data directory and the links, and serve the control plane.
  const member = await openMember(start, {
    group: GROUP,
    folder: name,
    part: ROLE,
    nodes: foundingNodes,
    secret: () => Promise.resolve(secret),
    localTag: connection.localTag,
    lanes,
  });
  // Imported lazily, so that the NATS client is not loaded without nats-servers.
  const archiveModule = nats && (await import('./archive.ts'));
  const frames = connection.frames(member.incarnation);
  // Tracks the peers whose direct links are unencrypted, because they run an older version.
  const plainLinks = connection.plainLinks ?? (await PlainLinks.open(config.dataDir, name));
  // With NATS, open direct links to the other consensus processes for Raft's messages. Without
  // NATS, the lanes are direct connections already.
  const raftTransport =
    nats === undefined
      ? { lanes, link: undefined }
      : await openLinks({
          config,
          group: GROUP,
          node: name,
          secret,
          localTag: connection.localTag,
          tls: nats.tls,
          lanes,
          plainLinks,
          frames,
          metrics,
          log,
          shutdown,
        });
  const context = {
    ...member,
    lanes: raftTransport.lanes,
    hasNats: nats !== undefined,
    ...(leaseBoard && { leaseBoard }),
    ...(storageLanes && { storageLanes }),
    ...(slowEntry && { slowEntry }),
  };
  const bus = lanes.control;
  const consensus = await Consensus.open(context, sequencerConfig(config, memory), log);
  const control = new ConsensusControl(consensus, context, raftTransport.link);
  const services = { [ROLE]: { name, frames } };
  const controlServer = await serveControl(control, { bus, subjects, services, log });
  shutdown.add('control', async () => {
    consensus.close();
    await controlServer.close();
  });
  consensus.onFeatureLevel = (level) =>
    void plainLinks.recordFeatureLevel(level).catch(context.onFatal);
  // Lists the connections of this process that are not encrypted.
  consensus.plainTraffic = () => [
    ...(nats === undefined
      ? []
      : plainNatsTraffic(config.natsUrl, nats.data).map(({ what }) => what)),
    ...plainLinks.peers().map((peer) => `links with ${peer}, until it is upgraded`),
  ];
  const { self } = control;
  // Step 5 adds the sequencer's codec to this array.
  const monitoredCodecs = [frames];
  const labels = { group: GROUP };
  monitorFrames({ codecs: monitoredCodecs, metrics, part: ROLE, labels, log, shutdown });
  await onOpened?.();

  // 2. Make sure that no other running process uses this node's name.
  await claimName(connection.lanes.control, frames, subjects, self);
  const peerOptions = { bus, frames, subjects, self, log };
  const waitsForInit = config.waitForInit === 'true';
  // For status reports: the nodes with which this one would found a new cluster, if any.
  consensus.foundsWith = foundsWith(config, name, foundingNodes);
  const { clusterId: storedClusterId, yieldedTo } = context.directory.identity;
  if (yieldedTo !== undefined) {
    logYielded(log, name, yieldedTo);
    // This member once founded a store by mistake, and gave it up in favour of an older one. It
    // must never take part again. Block instead of exiting, so that it still answers status
    // requests.
    await new Promise<never>(() => undefined);
  }

  // 3. Found a cluster or join one, unless this disk already belongs to a cluster.
  // On NATS there is no `peers` list. So a node without a cluster collects node names from bus
  // traffic, in order to ask those nodes whether a cluster exists.
  const discovery =
    nats && storedClusterId === undefined
      ? new NodeDiscovery({ ...peerOptions, node: name })
      : undefined;
  // A sole founder has no other founders to ask, and would found a cluster at once. So it first
  // listens for the announcements of an existing cluster.
  const isSoleFounder = foundingNodes.every((each) => each === name);
  if (discovery !== undefined && isSoleFounder) await pause(ANNOUNCEMENT_LISTEN_MS);
  const furtherNodes = nats ? (discovery?.nodes ?? []) : peerNodes(config);
  // These are the nodes known so far. `discovery` is passed on too, for those that it finds later.
  const knownNodes = [...new Set([...foundingNodes, ...furtherNodes])];
  const clusterId = await foundOrJoinCluster({
    ...peerOptions,
    context,
    knownNodes,
    discovery,
    waitsForInit,
    consensus,
  });
  discovery?.stop();
  // This alarm is raised if a second store with the same name is detected.
  const alarm = OtherStoreAlarm.forRegistry(metrics, log);
  consensus.otherStoreAlarm = alarm;
  const { log: logStore, hardStates, starts } = consensus.stores;
  const startRecordOptions = {
    node: name,
    clusterId,
    starts,
    bus,
    frames,
    subjects,
    process: self.process,
  };

  // 4. Announce this start, and wait for half of the other voters to answer. Their answers show
  // whether this data directory is an older copy (see `START_RENEWAL_MS`).
  await takePart({
    ...startRecordOptions,
    configuration: lastConfigurationOf(logStore.recovered, initialVotersOf(context)),
    nodes: foundingNodes,
    hardStates,
    timers: context.timers,
    onNotice: (notice) => {
      logStartNotice(log, notice);
      if (notice.kind === 'foreign-member')
        alarm.raise(`${notice.node} is a member of another store than ${name}`);
    },
  });

  // 5. Start the sequencer, with its monitors and the archiver.
  const sequencer = consensus.createSequencer();
  // `monitorFrames` has kept a reference to this array.
  monitoredCodecs.push(sequencer.frames);
  consensus.registerMetrics(metrics);
  const spaceErrorSources = [() => sequencer.log.spaceError];
  const { dataPath: path, probe } = context;
  monitorDisk({ path, probe, writers: spaceErrorSources, metrics, log, shutdown });
  // The sequencer is stopped only once: at shutdown, or earlier if `OtherStoreMonitor` finds that
  // this store was founded by mistake.
  let stopping: Promise<void> | undefined;
  const stopSequencer = (): Promise<void> => (stopping ??= sequencer.stop());
  const otherStoreMonitor = new OtherStoreMonitor({
    ...peerOptions,
    context,
    sequencer,
    stop: stopSequencer,
    alarm,
  });
  consensus.onOtherStore = (sender) => otherStoreMonitor.onForeignFrame(sender);
  await sequencer.start(clusterId);
  shutdown.add(ROLE, stopSequencer);
  const renewTimer = context.timers.every(START_RENEWAL_MS, () => {
    renewStart(startRecordOptions, sequencer.configuration).catch(context.onFatal);
  });
  shutdown.add('starts', async () => renewTimer.cancel());
  // Watch for the removal of this member from the cluster.
  consensus.askIfRemoved = monitorRemoval({
    ...peerOptions,
    sequencer,
    node: name,
    nodes: knownNodes,
    shutdown,
  });
  const { eventLogSize } = config;
  if (nats !== undefined) {
    const archiveOptions = { sequencer, context, frames, lanes: nats, eventLogSize };
    archiveModule?.startArchiver({
      ...archiveOptions,
      encryption: consensus.logEncryption,
      metrics,
      log,
      shutdown,
    });
  }
  log.event('info', 'consensus serves', { node: name, cluster_id: clusterId });
  return sequencer;
}
