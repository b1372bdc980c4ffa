/**
 * The single place where a gateway is assembled from the configuration. The gateway process, a node
 * and the standalone node all call `openGateway`, start their other services, and then call
 * `listen`. Optional parts, such as audit, sinks and regions, are imported only if configured.
 *
 * If a node has several gateway threads, each of them calls `openGateway` too. Node-wide duties,
 * such as alarms and the control plane, run only on the main thread, which also starts the others.
 */
import { ClusterClient, type ClusterClientOptions } from '@kvstore/cluster-client';
import { type Config, hasEncryption } from '@kvstore/config';
import {
  Limits,
  type Bus,
  FrameCodec,
  type FrameSecret,
  SenderRole,
  Subjects,
} from '@kvstore/contract';
import { DEFINITION_KINDS } from '@kvstore/features/apply';
import {
  etcdOptionConflict,
  type FeatureConfig,
  regionOptionConflict,
} from '@kvstore/features/options';
import { StartError } from '@kvstore/lifecycle';
import { joinMetrics, type MetricRegistry, type MetricSource } from '@kvstore/metrics';
import {
  claimName,
  ControlTransport,
  monitorGatewayName,
  Self,
  type ServiceModule,
} from '@kvstore/nest-kit';
import {
  type Addresses,
  addressesOf,
  HealthRegistry,
  logPlainTraffic,
  monitorFrames,
  NameMonitor,
  OtherStoreAlarm,
  plainGatewayTraffic,
  plainHttpTraffic,
  plainAuditTraffic,
  plainBackupTraffic,
  type PlainTraffic,
  processWarnings,
  serveMetrics,
  type ServiceStart,
  version,
} from '@kvstore/process';
import {
  Access,
  AnswerBudget,
  type GatewayIdentity,
  initialRules,
  monitorMasterKeys,
  observeClient,
  openAuthenticator,
  openRequestMonitor,
  openSharedState,
} from '@kvstore/service';
import type { GatewayOptions } from './gateway-options.ts';
import { Gateway } from './gateway.ts';
import type { GatewayThreads } from './threads/gateway-threads.ts';
import { GatewayTls } from './tls/gateway-tls.ts';
import { addWarningChecks } from './warning-checks.ts';

export interface GatewayHost {
  /** How the gateway reaches the cluster. */
  readonly cluster: ClusterClientOptions;
  /** The parts of the identity that only the hosting process knows. */
  readonly identity: Pick<GatewayIdentity, 'nats' | 'addresses' | 'invite' | 'backups'>;
  readonly metrics: MetricRegistry;
  /** Other services on this thread, which share the application and the control plane. */
  readonly imports?: readonly ServiceModule[];
  /**
   * The shared memory behind `cluster.lease`, which holds the Raft leader's lease. Additional
   * gateway threads need it for their `lease` reads.
   */
  readonly leases?: SharedArrayBuffer;
}

export interface OpenedGateway {
  readonly gateway: Gateway;
  /** The caller has to start this client. */
  readonly client: ClusterClient;
  readonly health: HealthRegistry;
  /**
   * The additional gateway threads, or undefined if this thread serves the connections itself. Call
   * `threads.startClients` when starting `client`.
   */
  readonly threads: GatewayThreads | undefined;
  /**
   * Checks that no other process on `bus` uses this gateway's name, and keeps monitoring for one.
   * Throws `StartError`.
   */
  readonly claimGatewayName: (bus: Bus) => Promise<void>;
  /**
   * Opens the metrics port, with the metrics of all gateway threads and of `otherThreads`. Call it
   * after `gateway.listen`.
   */
  readonly openMetricsPort: (otherThreads?: readonly MetricSource[]) => Promise<MetricsPort>;
}

interface MetricsPort {
  readonly metricsPort: number;
  /** The addresses of all ports of the process. */
  readonly addresses: Addresses;
}

/**
 * Throws `StartError`. The caller registers `gateway.close`, because only the caller knows the
 * shutdown order.
 */
export async function openGateway(
  start: ServiceStart<FeatureConfig>,
  hostProcess: GatewayHost,
): Promise<OpenedGateway> {
  const { config, memory, log, shutdown, thread } = start;
  const { metrics, imports = [] } = hostProcess;
  const { cluster, group, gateway: name, incarnation, secret, lanes, timers } = hostProcess.cluster;
  const optionConflict = regionOptionConflict(config) ?? etcdOptionConflict(config);
  if (optionConflict !== undefined)
    throw new StartError('CONFIGURATION', optionConflict.message, optionConflict.remedy);
  // True for a standalone node, whose cluster has no other process.
  const isAlone = hostProcess.cluster.isAlone === true;
  // `thread` is set only if the node has several gateway threads.
  const isMainThread = (thread?.index ?? 0) === 0;
  const hasClusterDuties = isMainThread && !isAlone;
  const role = SenderRole.gateway;
  const frames = new FrameCodec({ cluster, group, secret, sender: { role, name, incarnation } });
  const subjects = new Subjects(cluster, group);
  const self = new Self(role, name);
  const health = new HealthRegistry();
  health.addNote('names', () => NameMonitor.of(log)?.problem);
  const access = new Access(log, initialRules(config), thread);
  shutdown.add('access rules', async () => access.stop());
  const sharedState = thread && (await openSharedState(thread));
  const client = new ClusterClient(DEFINITION_KINDS, {
    ...hostProcess.cluster,
    access,
    onOtherStore: isMainThread
      ? (detail) => OtherStoreAlarm.forRegistry(metrics, log).raise(detail)
      : undefined,
    tracksWorkLimit: true,
    tracksLogTime: true,
    // The limit for queued and in-flight writes. It leaves room for all request bodies that the
    // public ports admit at once (`bodyBytes`), plus small writes (`requestBytes`).
    heldBytesMax: memory.bodyBytes + memory.requestBytes,
    sentBytesMax: Math.min(memory.sentBytes, Limits.sentBytesMax / memory.gatewayThreads),
    batchLimits: {
      writesMax: config.writeBatchSize,
      writeBytesMax: config.writeBatchBytes,
      readsMax: config.readBatchSize,
    },
    backup: config.backupName,
    watcherCount: sharedState?.watcherCount,
    watchersMax: memory.watchersMax,
  });
  const auditModule = isAuditEnabled(config) ? await import('./open-audit.ts') : undefined;
  const audit =
    auditModule &&
    (await auditModule.openAudit(start, hostProcess.cluster, { client, access, health, metrics }));
  const answerBudget = thread
    ? (await import('./threads/shared-answers.ts')).sharedAnswers(memory.answerBytes, thread)
    : new AnswerBudget(memory.answerBytes);
  const sinksModule = config.sinkDestinations && (await import('@kvstore/features/sinks/worker'));
  const sinks =
    sinksModule && (await sinksModule.openSinks(start, hostProcess.cluster, { client, metrics }));
  const tls = await GatewayTls.open(config, { metrics, health, log, shutdown, audit, thread });
  const regionsModule =
    (config.follow ?? config.mirrorPeer) && (await import('@kvstore/features/regions/worker'));
  const isIsolated = config.isolatedNetwork === 'true';
  const plainTraffic = reportPlainTraffic(start, isIsolated, {
    inbound: plainGatewayTraffic(config, tls !== undefined),
    outbound: [
      ...plainHttpTraffic('traces', config.tracingEndpoint),
      ...(regionsModule?.plainToRegions(config) ?? []),
      ...plainAuditTraffic(audit?.log.plainPlaces ?? []),
      ...(sinks?.plainTraffic ?? []),
    ],
  });
  const authenticator = await openAuthenticator(config, { log, shutdown, access, client, thread });
  const isProtected = !authenticator.isOpen || tls?.requiresClientCertificate === true;
  const region = await regionsModule?.openRegion(start, hostProcess.cluster, {
    client,
    metrics,
    health,
    isProtected,
  });
  const services = { [role]: { name, frames } };
  for (const module of imports) Object.assign(services, module.services);
  const gateway = await Gateway.create({
    client,
    access,
    audit,
    workers: [region, sinks?.worker].filter((worker) => worker !== undefined),
    tls,
    self,
    imports,
    metrics,
    health,
    log,
    host: config.host,
    isIsolated,
    httpPort: config.httpPort,
    grpcPort: config.grpcPort,
    etcd: etcdOptions(start, client, secret),
    proxies: await openProxies(config),
    corsOrigins: config.corsOrigins,
    graphql: { hasStrictInputs: config.graphqlStrictInputs === 'true' },
    bodiesBytesMax: memory.bodyBytes,
    answers: answerBudget,
    hasStrictRateLimits: config.strictRateLimits === 'true',
    watchersMax: memory.watchersMax,
    memoryBytes: memory.limitBytes / memory.gatewayThreads,
    thread,
    shared: sharedState,
    ...connectionLimits(config),
    identity: {
      cluster,
      group,
      gateway: name,
      version,
      plainTraffic,
      warnings: () => processWarnings(log),
      ...hostProcess.identity,
    },
    monitor: openRequestMonitor(start, metrics, name),
    authenticator,
    ...(isMainThread && {
      control: new ControlTransport({ bus: lanes.control, subjects, services, log }),
    }),
    // With `exchangeProtection`, the gateways tell each other whether they require credentials.
    ...(hasClusterDuties && {
      exchangeProtection: client.admin.exchangeProtection.bind(client.admin),
    }),
  });
  addWarningChecks(health, gateway.service, config, log);
  observeClient(metrics, client, name);
  const codecs = [client.frames, frames];
  monitorFrames({ codecs, metrics, part: role, labels: { gateway: name }, log, shutdown });
  if (hasClusterDuties && hasEncryption(config)) {
    const stop = monitorMasterKeys(client, { gateway: name, log, metrics });
    shutdown.add('key monitor', async () => stop());
  }
  // SIGUSR2 announces that the process will be stopped soon, which gives proxies time to send
  // requests elsewhere.
  if (hasClusterDuties) {
    process.on('SIGUSR2', () => {
      log.event('info', 'about to stop: /readyz answers 503, and requests are still served', {});
      gateway.reportNotReady();
    });
  }
  const claim = async (bus: Bus): Promise<void> => {
    await claimName(bus, frames, subjects, self);
    const stopMonitor = monitorGatewayName({ bus, frames, subjects, self, timers, log });
    shutdown.add('name monitor', async () => stopMonitor());
  };
  const gatewayMetrics = sharedState?.shareMetrics(metrics) ?? metrics;
  const openMetricsPort: OpenedGateway['openMetricsPort'] = async (otherThreads = []) => {
    const families = async () => {
      const others = await Promise.all(otherThreads.map(async (each) => each.families()));
      return others.reduce(joinMetrics, await gatewayMetrics.families());
    };
    const metricsPort = await serveMetrics({ families }, config, shutdown, health);
    return { metricsPort, addresses: addressesOf(config, gateway, metricsPort, tls !== undefined) };
  };
  const threadsModule = start.threadLinks && (await import('./threads/gateway-threads.ts'));
  const threads =
    threadsModule &&
    new threadsModule.GatewayThreads(start, {
      cluster: hostProcess.cluster,
      leases: hostProcess.leases,
      client,
      identity: gateway.service.identity,
      health,
      metrics,
    });
  gateway.threads = threads;
  return {
    gateway,
    client,
    health,
    threads,
    claimGatewayName: claim,
    openMetricsPort,
  };
}

/** Logs the kinds of traffic that are unencrypted ("plain"), and returns them for the status. */
function reportPlainTraffic(
  { config, log }: ServiceStart<FeatureConfig>,
  isIsolated: boolean,
  { inbound, outbound }: Record<'inbound' | 'outbound', readonly PlainTraffic[]>,
): string[] {
  // `isolated_network` declares that only this machine can reach the ports, so inbound traffic then
  // needs no warning.
  logPlainTraffic(log, isIsolated ? outbound : [...inbound, ...outbound]);
  // Traffic to backup destinations is only in the status, because the backup service logs it.
  return [...inbound, ...outbound, ...plainBackupTraffic(config)].map(({ what }) => what);
}

/** By default, auditing is on if it has destinations. */
function isAuditEnabled({ auditEnabled, auditDestinations }: Config & FeatureConfig): boolean {
  if (auditEnabled === undefined) return auditDestinations !== undefined;
  return auditEnabled === 'true';
}

function etcdOptions(
  { config, thread }: ServiceStart<FeatureConfig>,
  { leadership }: ClusterClient,
  secret: FrameSecret,
): GatewayOptions['etcd'] {
  const { etcdPort: port, etcdClientUrls: clientUrls } = config;
  const namespace = config.etcdNamespace ?? 'etcd';
  if (port === undefined) return undefined;
  const revisionMemory = thread?.sharedMemory('etcd-revision', 8);
  return { port, namespace, clientUrls, leadership, revisionMemory, secret };
}

async function openProxies(config: Config): Promise<GatewayOptions['proxies']> {
  if (config.trustedProxies === undefined) return undefined;
  const { TrustedProxies } = await import('./proxy/trusted-proxies.ts');
  return new TrustedProxies(config.trustedProxies, config.trustedProxyHeaders);
}

/** An unset option keeps the default of its protocol. */
function connectionLimits(config: Config): Pick<GatewayOptions, 'httpLimits' | 'grpcLimits'> {
  const { maxConnections, maxIdleTime, keepAliveTime, keepAliveTimeout } = config;
  const connections = maxConnections === undefined ? {} : { connectionsMax: maxConnections };
  return {
    httpLimits: { ...connections, ...(maxIdleTime && { keepAliveTimeoutMs: maxIdleTime }) },
    grpcLimits: {
      ...connections,
      ...(maxIdleTime && { idleMsMax: maxIdleTime }),
      keepaliveMs: keepAliveTime,
      keepaliveTimeoutMs: keepAliveTimeout,
    },
  };
}
