/**
 * Starts one node of a cluster in one process. Gateway and storage are on this thread; the
 * consensus has its own thread (`consensus-process.ts`), with the connections to the other nodes.
 * Parts are stopped in the reverse order of `shutdown.add`.
 *
 * With the option `peers`, nodes connect directly, and run the backup service themselves, in
 * another thread. Otherwise they use NATS, and backup is a separate process.
 */
import { resolve } from 'node:path';
import type { ClusterClient } from '@kvstore/cluster-client';
import { hasBackups, refuseStoreBeside } from '@kvstore/config';
import { FrameCodec, SenderRole, Subjects } from '@kvstore/contract';
import { NodeDisk } from '@kvstore/disk';
import type { FeatureConfig } from '@kvstore/features/options';
import { GatewayModule, GatewayService, monitorJoinNodes } from '@kvstore/gateway';
import { MetricRegistry } from '@kvstore/metrics';
import { startModules } from '@kvstore/nest-kit';
import {
  type Addresses,
  clusterSecrets,
  refuseLostSettings,
  initialNodes,
  nodeIdOf,
  observeProcess,
  openMember,
  type ServiceStart,
} from '@kvstore/process';
import type { BackupDuties } from '@kvstore/service';
import { isLaunchedByStart, type NodeId } from '@kvstore/std';
import { StorageModule, StorageService } from '@kvstore/storage';
import { becomeMember } from './become-member.ts';
import { CatchUp } from './catch-up.ts';
import { ConsensusProcess } from './consensus-process.ts';
import { findMovedNodes } from './find-moved-nodes.ts';
import { createInviter } from './invitations.ts';
import { NodeBackups } from './node-backups.ts';
import { replaceMember } from './replace-member.ts';

const GROUP = 'g0';
const REMOVED =
  'this node was removed from the cluster: stop it, or start it with a new name and an empty data_dir';
const NO_STORE =
  'this node has no store yet: run kvstore init to create a new one, or kvstore member add if a cluster exists';

/**
 * Starts the consensus thread, builds the gateway and the storage, and sets up health checks and
 * metrics. Once the bus is connected, claims this node's names and starts serving. Becoming a
 * member continues in the background.
 *
 * Resolves when all parts run. Throws `StartError`. `consensusEntryPoint` is the entry point of the
 * consensus thread.
 */
export async function startNode(
  start: ServiceStart<FeatureConfig>,
  consensusEntryPoint: URL,
): Promise<Addresses> {
  const { config, log } = start;
  const { cluster, gatewayName } = config;
  const node = nodeIdOf(config);
  const subjects = new Subjects(cluster, GROUP);
  // Before the consensus thread makes the node's folder.
  refuseStoreBeside(resolve(config.dataDir), node);
  refuseLostSettings(config, resolve(config.dataDir, node));
  const secret = await clusterSecrets(new NodeDisk(resolve(config.dataDir)), config);
  // Start the consensus thread first, so that it loads in parallel with this thread.
  const consensus = new ConsensusProcess(consensusEntryPoint, start, (subject) =>
    subjects.isShared(subject),
  );
  // The external lanes skip this thread's subscribers. They are used to detect another process that
  // runs under this node's name.
  const { lanes, externalLanes } = consensus;
  const context = await openMember(start, {
    group: GROUP,
    folder: node,
    part: 'storage',
    // Include this node, because `initialNodes` omits it if it was added after the cluster was
    // founded.
    nodes: [...new Set([...initialNodes(config), node])],
    secret: () => Promise.resolve(secret),
    localTag: consensus.localTag,
    lanes,
  });
  const metrics = new MetricRegistry();
  observeProcess(metrics, log, { node, gateway: gatewayName });
  // The time serves as the gateway's incarnation, because a stateless gateway cannot count its
  // starts. The storage has its own, `context.incarnation`.
  const startedAtMs = Date.now();
  const hasPeers = config.peers !== undefined;
  const gatewayModule = await GatewayModule.register(start, {
    cluster: {
      ...context,
      gateway: gatewayName,
      incarnation: startedAtMs,
      home: node,
      diskTag: () => context.directory.clusterTag,
      lease: () => consensus.leaseBoard.readLeasedIndex(),
      isMesh: hasPeers,
      isBackupStandby: hasPeers && hasBackups(config),
    },
    identity: {
      nats: () => consensus.nats,
      ...(hasPeers && {
        addresses: async () =>
          (await consensus.knownNodes())?.addresses ?? new Map<string, string>(),
        // `backups` is created below, because it needs the gateway's client.
        backups: (): Promise<BackupDuties> => backups.duties(),
      }),
      // An invitation assigns a name to a joining node. Only nodes launched by `kvstore start`
      // (`isLaunchedByStart`) invite, because `kvstore cluster` names its nodes itself.
      ...(isLaunchedByStart(process.env) && {
        invite: createInviter(node, secret, () => consensus.knownNodes()),
      }),
    },
    metrics,
    leases: consensus.leaseBoard.memory,
  });
  const storageModule = StorageModule.register(start, context, {
    metrics,
    openArchive: () => consensus.archive,
    progress: consensus.applyProgress,
  });
  const control = { bus: lanes.control, subjects };
  const app = await startModules([storageModule, gatewayModule], log, control);
  const storage = app.get(StorageService);
  const gateway = app.get(GatewayService);
  const { client, health } = gateway;
  await gateway.startThreads();
  const backupSender = { role: SenderRole.backup, name: node, incarnation: startedAtMs };
  const backups: NodeBackups = new NodeBackups({
    start,
    context,
    client,
    subjects,
    externalBus: externalLanes.control,
    frames: new FrameCodec({ cluster, group: GROUP, secret, sender: backupSender }),
  });
  if (config.waitForInit === 'true') {
    // A store exists once the disk or the client knows a cluster id (`clusterTag`). The client may
    // know it first, because a gateway can serve from other nodes before its own node is a member.
    const hasNoStore = () => (context.directory.clusterTag ?? client.clusterTag) === undefined;
    health.addReadiness('store', () => (hasNoStore() ? NO_STORE : undefined));
  }
  // The ports open now, but the gateway reports itself as not ready until its clients start below.
  const { httpPort } = await gateway.server.listen();
  const catchUp = new CatchUp(node, client.admin, context.clock);
  // Report a removed node as not ready, even if it still reaches the others, because the Helm chart
  // only drops pods that are not ready.
  const whyNotMember = () => (client.memberNames.includes(node) ? undefined : 'it is not a member');
  health.setCatchUpCheck(async () => {
    const why = (await catchUp.whyNotCaughtUp()) ?? whyNotMember();
    return why !== undefined && (await consensus.isRemoved()) ? REMOVED : why;
  });
  storage.monitor({ health });
  const { addresses } = await gateway.openMetricsPort([consensus, backups]);

  // Wait until the consensus thread has joined the bus. The node need not be a member yet.
  await consensus.untilBusJoined();
  // Fail the start if another process runs under the name of this storage or gateway.
  await Promise.all([
    storage.claimName(externalLanes.control),
    gateway.claimName(externalLanes.control),
  ]);
  await gateway.startClients();
  consensus.gatewayThreads = gateway.threads;
  storage.start();
  startMembershipTasks(start, { node, client, consensus, hasPeers, onFatal: context.onFatal });
  if (hasPeers) {
    backups.start();
    monitorJoinNodes({
      config,
      clusterTag: () => context.directory.clusterTag,
      onOtherStore: (detail) => consensus.reportOtherStore(detail),
    }).catch(context.onFatal);
  }
  // The gateway stops first, so that the backup service archives the last acknowledged write.
  gateway.stopAtShutdown();
  log.event('info', 'the node serves', { node, gateway: gatewayName, http_port: httpPort });
  return addresses;
}

interface RunningNode {
  readonly node: NodeId;
  readonly client: ClusterClient;
  readonly consensus: ConsensusProcess;
  readonly hasPeers: boolean;
  readonly onFatal: (error: unknown) => void;
}

/**
 * Starts up to two background tasks:
 *   - Make this node a member, and then remove the member that it replaces, if any. This runs under
 *     `kvstore start`, or with `replace_member`. The option `join` is not required, because an
 *     earlier run with `join` may have exited before the node was added.
 *   - With `join`, look for nodes whose addresses have changed.
 */
function startMembershipTasks(
  { config, log }: ServiceStart<FeatureConfig>,
  { node, client, consensus, hasPeers, onFatal }: RunningNode,
): void {
  // `lost` names the member to replace, or is `auto` for those that had this node's address.
  const { replaceMember: lost } = config;
  if (lost === 'auto' && !hasPeers) {
    log.event('warn', 'replace_member auto removes no member without peers: name the lost member');
  }
  if (isLaunchedByStart(process.env) || lost !== undefined) {
    const namesDialedHere = async () => (await consensus.knownNodes())?.namesDialedHere ?? [];
    becomeMember(client.admin, node, log)
      .then((membership) =>
        replaceMember({ admin: client.admin, node, lost, membership, namesDialedHere, log }),
      )
      .catch(onFatal);
  }
  if (config.join !== undefined && hasPeers) {
    findMovedNodes(config, config.join, consensus, log).catch(onFatal);
  } else if (config.join !== undefined) {
    log.event(
      'warn',
      'join has no effect: without peers, nodes find each other through nats-servers',
    );
  }
}
