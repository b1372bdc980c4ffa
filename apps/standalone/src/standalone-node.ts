/**
 * One durable node in one process: the consensus, storage and gateway services of a cluster over
 * the in-process bus. This module opens the data directory, connects the services, starts them, and
 * opens the ports last. The services stop in the reverse order of their `shutdown.add` calls. The
 * backup service has a thread of its own.
 *
 * When another node asks to join, this node restarts as the first member of a cluster
 * (`createJoinHandler`).
 */
import { MemoryBus } from '@kvstore/bus';
import type { ClusterClient } from '@kvstore/cluster-client';
import { type Config, STANDALONE_FOLDER, hasBackups } from '@kvstore/config';
import { ConsensusModule, SoleConsensus } from '@kvstore/consensus';
import {
  clusterIdOf,
  conditionFailed,
  failure,
  type Failure,
  isUnusedStore,
  newLocalTag,
  Subjects,
} from '@kvstore/contract';
import type { FeatureConfig } from '@kvstore/features/options';
import { regionOf } from '@kvstore/features/regions/api';
import { GatewayModule, GatewayService, monitorJoinNodes } from '@kvstore/gateway';
import type { Shutdown } from '@kvstore/lifecycle';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import { MetricRegistry } from '@kvstore/metrics';
import { startModules } from '@kvstore/nest-kit';
import {
  type Addresses,
  BackupThread,
  clusterSecret,
  refuseLostSettings,
  type NodeContext,
  nodeIdOf,
  observeProcess,
  openMember,
  OtherStoreAlarm,
  type ServiceStart,
} from '@kvstore/process';
import type { Replica } from '@kvstore/replica';
import type { Sequencer } from '@kvstore/sequencer';
import { crash } from '@kvstore/std';
import { StorageModule, StorageService } from '@kvstore/storage';
import type { StandaloneStart } from './founding/find-store.ts';
import { NewStoreGuard, type StoreUse } from './founding/new-store-guard.ts';
import { growthBlocker } from './grow.ts';
import { restartAsMemberAtExit, type Ports } from './member.ts';
import { canRestart } from './replace-process.ts';

const GROUP = 'g0';
const GATEWAY = 'gateway-1';
const READY_WAIT_MS = 10_000;
const READY_POLL_MS = 2;
const RESTART_DELAY_MS = 100;
const RETRY_AFTER_MS = 2_000;

/**
 * Resolves when the node serves. Throws `StartError`. The steps for stopping it are registered with
 * `shutdown`.
 */
export async function startStandalone(
  start: ServiceStart<FeatureConfig>,
  standalone: StandaloneStart,
): Promise<Addresses> {
  const { config, log, shutdown } = start;
  if (start.set?.has('gatewayName') && config.gatewayName !== GATEWAY) {
    log.event(
      'warn',
      `gateway_name has no effect on a single node: its gateway is ${GATEWAY}, also in audit records`,
    );
  }
  // An empty node may really be a cluster member that has lost its disk. The other members would
  // then keep dialing this address, and `standalone.calls` listens for those connections. If one
  // arrives, the guard keeps the empty store from serving.
  const newStoreGuard = standalone.calls && new NewStoreGuard(start, standalone.calls);
  const context = await openNode(start);
  refuseLostSettings(config, context.dataPath);
  const metrics = new MetricRegistry();
  observeProcess(metrics, log, { node: context.node });
  const backups = await openBackups(start, context);
  // Set once the gateway listens. The join handler needs the ports in order to restart the node on
  // the same ones.
  let ports: Ports | undefined;

  // 1. Open and start the services.
  const gatewayModule = await GatewayModule.register(start, {
    cluster: { ...context, gateway: GATEWAY, home: context.node, isAlone: true },
    identity: {
      // A standalone node has no NATS connection.
      nats: () => null,
      ...(backups && { backups: () => backupStatusOf(context.node, backups) }),
      ...(canRestart && { invite: createJoinHandler(config, shutdown, () => ports) }),
    },
    metrics,
  });
  const modules = [
    ConsensusModule.forSoleVoter(start, context),
    StorageModule.register(start, context, { metrics }),
    gatewayModule,
  ];
  const subjects = new Subjects(context.cluster, GROUP);
  const app = await startModules(modules, log, { bus: context.lanes.control, subjects });
  const consensus = app.get(SoleConsensus);
  const storage = app.get(StorageService);
  const gateway = app.get(GatewayService);
  const { server, client, health } = gateway;
  await gateway.startThreads();
  const sequencer = consensus.createSequencer();
  await consensus.establish(storage.replica.status().appliedIndex);
  await gateway.startClients();
  storage.start();
  await consensus.start();

  // 2. Set up metrics and monitors.
  consensus.monitor(metrics);
  storage.monitor({ health, writers: [() => sequencer.log.spaceError] });
  // The alarm reports traffic from another store with the same cluster name.
  const otherStoreAlarm = OtherStoreAlarm.forRegistry(metrics, log);
  monitorJoinNodes({
    config,
    clusterTag: () => context.directory.clusterTag,
    onOtherStore: (detail) => otherStoreAlarm.raise(detail),
  }).catch(crash);

  // 3. Open the ports, once that is safe.
  // The backup service stops after the gateway, so that it archives the last acknowledged write.
  if (backups !== undefined) shutdown.add('backup', () => backups.stop());
  gateway.stopAtShutdown();
  newStoreGuard?.watchForCalls(() => storeUseOf(sequencer, storage.replica), otherStoreAlarm);
  await newStoreGuard?.untilSafeToServe();
  // Set up an edge mirror before the ports open, so that it never accepts a write.
  if (config.follow !== undefined) {
    await untilReady(client);
    await regionOf(server.service).mirror?.follower.prepareEdge();
  }
  await standalone.freeHttpPort?.();
  await server.listen();
  const { metricsPort, addresses } = await gateway.openMetricsPort(backups && [backups]);
  ports = {
    http: server.httpPort,
    grpc: server.grpcPort,
    etcd: server.etcdPort,
    metrics: metricsPort,
  };

  // 4. Wait until the node is ready, but for at most `READY_WAIT_MS`.
  const untilServing = async (): Promise<void> => {
    await untilReady(client, gateway.threads);
    await server.service.protection?.expectServing();
  };
  await Promise.race([untilServing(), warnIfNotReady(client, log)]);
  await backups?.begin();
  return addresses;
}

async function backupStatusOf(node: string, backups: BackupThread) {
  // The answer is a problem with the backup destination, or 'none', or undefined if the backup
  // thread does not answer in time.
  const trouble = await backups.checkDestination();
  const troubles = typeof trouble === 'object' ? [{ ...trouble, node }] : [];
  return { isRunning: true, node, standby: [], troubles };
}

/** Opens the node's data directory and, if it is new, creates a single-node cluster. */
async function openNode(start: ServiceStart): Promise<NodeContext> {
  const { config, shutdown } = start;
  const node = nodeIdOf(config);
  const bus = new MemoryBus();
  shutdown.add('bus', () => bus.close());
  const context = await openMember(start, {
    group: GROUP,
    folder: STANDALONE_FOLDER,
    // No subfolder, because this process owns the whole folder.
    part: '',
    nodes: [node],
    secret: (root) => clusterSecret(root, config.clusterSecret),
    localTag: newLocalTag(),
    lanes: { data: bus, control: bus },
  });
  const { directory } = context;
  const { disk, clusterId, founders } = directory.identity;
  if (clusterId === undefined || founders === undefined) {
    const soleFounder = { [node]: disk };
    await directory.recordFoundedCluster(clusterId ?? clusterIdOf(soleFounder), soleFounder);
  }
  return context;
}

/**
 * Whether the store has been used. 'replaying' means that it looks unused so far, but the storage
 * has not applied the whole recovered log yet.
 */
function storeUseOf(sequencer: Sequencer, replica: Replica): StoreUse {
  const status = replica.status();
  if (!isUnusedStore(status)) return 'used';
  return status.appliedIndex < sequencer.log.recovered.last.index ? 'replaying' : 'unused';
}

/**
 * Returns the handler for join requests. The first request restarts this node as the first member
 * of a cluster. The request itself fails, and the joining node retries after the restart.
 */
function createJoinHandler(
  config: Config,
  shutdown: Shutdown,
  portsInUse: () => Ports | undefined,
) {
  let isRestartScheduled = false;
  return async (): Promise<Failure> => {
    const obstacle = growthBlocker(config);
    if (obstacle !== undefined) return conditionFailed('not-configured', `${obstacle}.`);
    const ports = portsInUse();
    if (!isRestartScheduled && ports !== undefined) {
      isRestartScheduled = true;
      restartAsMemberAtExit(ports);
      // Delay the restart, so that the response is sent first.
      setTimeout(
        () => void shutdown.run('it is becoming a member of a cluster', 0).catch(crash),
        RESTART_DELAY_MS,
      );
    }
    const detail = 'This node is becoming the first member of a cluster. Retry in a few seconds.';
    return failure('UNAVAILABLE', detail, { retryAfterMs: RETRY_AFTER_MS });
  };
}

/** Returns undefined if no backup destination is configured. */
async function openBackups(
  start: ServiceStart,
  context: NodeContext,
): Promise<BackupThread | undefined> {
  if (!hasBackups(start.config)) return undefined;
  const { clusterId } = context.directory.identity;
  // `externalBus` is for reaching other processes. There are none here, so an unconnected bus
  // is passed.
  const backups = new BackupThread(start, { ...context, clusterId, externalBus: new MemoryBus() });
  await backups.untilOpened();
  return backups;
}

/** Resolves when writes can be acknowledged, without a time limit. */
async function untilReady(
  client: ClusterClient,
  gatewayThreads?: Pick<ClusterClient, 'notReadyReason'>,
): Promise<void> {
  while ((client.notReadyReason ?? gatewayThreads?.notReadyReason) !== undefined)
    await pause(READY_POLL_MS);
}

/**
 * If the node is not ready in time, for example on a full disk, reports why. The node then serves
 * as much as it can.
 */
async function warnIfNotReady(client: ClusterClient, log: KvLogger): Promise<void> {
  await pause(READY_WAIT_MS);
  if (client.notReadyReason === undefined) return;
  log.event('warn', 'serving, but not ready yet', { cause: client.notReadyReason });
}

/** Does not keep the process alive. */
function pause(ms: number): Promise<void> {
  return new Promise((done) => void setTimeout(done, ms).unref());
}
