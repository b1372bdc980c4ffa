/**
 * Opens the parts of a gateway from the configuration, one after another, because each may refuse
 * the start or add a shutdown step. Optional parts, such as audit, sinks and regions, are imported
 * only if configured.
 */
import { ClusterClient, type ClusterClientOptions } from '@kvstore/cluster-client';
import type { Config } from '@kvstore/config';
import { type FrameSecret, Limits } from '@kvstore/contract';
import { DEFINITION_KINDS } from '@kvstore/features/apply';
import {
  etcdOptionConflict,
  type FeatureConfig,
  regionOptionConflict,
} from '@kvstore/features/options';
import { PeerlessRegion } from '@kvstore/features/regions/api';
import { StartError } from '@kvstore/lifecycle';
import type { MetricRegistry, MetricSource } from '@kvstore/metrics';
import {
  HealthRegistry,
  logPlainTraffic,
  NameMonitor,
  OtherStoreAlarm,
  plainGatewayTraffic,
  plainHttpTraffic,
  plainAuditTraffic,
  plainBackupTraffic,
  type PlainTraffic,
  processWarnings,
  type ServiceStart,
  version,
} from '@kvstore/process';
import {
  Access,
  AnswerBudget,
  type GatewayIdentity,
  initialRules,
  openAuthenticator,
  openRequestMonitor,
  openSharedState,
  ProtectionMonitor,
  protectionSettings,
} from '@kvstore/service';
import type { GatewayOptions } from './gateway-options.ts';
import { Gateway } from './gateway.ts';
import { GatewayTls } from './tls/gateway-tls.ts';

export interface GatewayHost {
  /** How the gateway reaches the cluster. */
  readonly cluster: ClusterClientOptions;
  /** The parts of the identity that only the hosting process knows. */
  readonly identity: Pick<GatewayIdentity, 'nats' | 'addresses' | 'invite' | 'backups'>;
  readonly metrics: MetricRegistry;
  /**
   * The shared memory behind `cluster.lease`, which holds the Raft leader's lease. Additional
   * gateway threads need it for their `lease` reads.
   */
  readonly leases?: SharedArrayBuffer;
}

export interface OpenedGateway {
  readonly gateway: Gateway;
  readonly client: ClusterClient;
  readonly health: HealthRegistry;
  readonly hasTls: boolean;
  /** True on the main thread of a gateway whose cluster has other processes. */
  readonly hasClusterDuties: boolean;
  /** The metrics of all gateway threads. */
  readonly allMetrics: MetricSource;
}

/** Throws `StartError`. */
export async function openGateway(
  start: ServiceStart<FeatureConfig>,
  hostProcess: GatewayHost,
): Promise<OpenedGateway> {
  const { config, memory, log, shutdown, thread } = start;
  const { metrics } = hostProcess;
  const { cluster, group, gateway: name, secret } = hostProcess.cluster;
  const optionConflict = regionOptionConflict(config) ?? etcdOptionConflict(config);
  if (optionConflict !== undefined)
    throw new StartError('CONFIGURATION', optionConflict.message, optionConflict.remedy);
  // True for a standalone node, whose cluster has no other process.
  const isAlone = hostProcess.cluster.isAlone === true;
  // `thread` is set only if the node has several gateway threads.
  const isMainThread = (thread?.index ?? 0) === 0;
  const hasClusterDuties = isMainThread && !isAlone;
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
    levelLimit: config.featureLevelLimit,
    onFloorWait: isMainThread
      ? (cause, needsUpgrade) =>
          log.event(needsUpgrade ? 'warn' : 'info', 'the gateway does not serve yet', { cause })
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
  if (isMainThread && config.auditEnabled === 'false' && config.auditDestinations !== undefined)
    log.event('warn', 'audit.enabled is false: nothing is recorded in audit.destinations');
  access.readThrough(client);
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
  const hasCredentials = authenticator.isProtected || tls?.requiresClientCertificate === true;
  const protection = protectionSettings(config, hasCredentials);
  access.protect(protection);
  const region = await regionsModule?.openRegion(start, hostProcess.cluster, {
    client,
    metrics,
    health,
    isProtected: hasCredentials || access.rules.hasUsers,
  });
  const gateway = await Gateway.create({
    client,
    access,
    protection: isMainThread ? new ProtectionMonitor(protection, access, log) : undefined,
    audit,
    workers: [region ?? new PeerlessRegion(client), sinks?.worker].filter(
      (worker) => worker !== undefined,
    ),
    tls,
    metrics,
    health,
    log,
    host: config.host,
    httpPort: config.httpPort,
    grpcPort: config.grpcPort,
    etcd: etcdOptions(start, client, secret),
    proxies: await openProxies(config),
    corsOrigins: config.corsOrigins,
    hosts: config,
    bodiesBytesMax: memory.bodyBytes,
    answers: answerBudget,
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
      levelLimit: config.featureLevelLimit,
      plainTraffic,
      isIsolated,
      warnings: () => processWarnings(log),
      ...hostProcess.identity,
    },
    monitor: openRequestMonitor(start, metrics, name),
    authenticator,
    // With `exchangeProtection`, the gateways tell each other whether they require credentials.
    ...(hasClusterDuties && {
      exchangeProtection: client.admin.exchangeProtection.bind(client.admin),
    }),
  });
  const allMetrics = sharedState?.shareMetrics(metrics) ?? metrics;
  return { gateway, client, health, hasTls: tls !== undefined, hasClusterDuties, allMetrics };
}

/** Logs the kinds of traffic that are unencrypted ("plain"), and returns them for the status. */
function reportPlainTraffic(
  { config, log }: ServiceStart<FeatureConfig>,
  isIsolated: boolean,
  { inbound, outbound }: Record<'inbound' | 'outbound', readonly PlainTraffic[]>,
): PlainTraffic[] {
  // `isolated_network` declares that only this machine can reach the ports, so inbound traffic then
  // needs no warning.
  logPlainTraffic(log, isIsolated ? outbound : [...inbound, ...outbound]);
  const ports = isIsolated ? inbound.map(({ what }) => ({ what, remedy: undefined })) : inbound;
  // Traffic to backup destinations is only in the status, because the backup service logs it.
  return [...ports, ...outbound, ...plainBackupTraffic(config)];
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
