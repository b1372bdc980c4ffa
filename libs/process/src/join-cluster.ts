/**
 * Connects a process to its cluster over NATS: the secret, the two lanes, metrics, subjects and
 * frames.
 */
import { resolve } from 'node:path';
import {
  FrameCodec,
  type FrameSecret,
  type Lanes,
  type SenderRole,
  Subjects,
} from '@kvstore/contract';
import type { ReadTls } from '@kvstore/bus';
import { NodeDisk } from '@kvstore/disk';
import type { Config } from '@kvstore/config';
import {
  type Labels,
  observeBuild,
  MetricRegistry,
  type MetricSource,
  MetricsServer,
  monitorOpenFiles,
  observeRuntime,
} from '@kvstore/metrics';
import type { Shutdown } from '@kvstore/lifecycle';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import { clusterSecrets } from './files/data-directory.ts';
import { type HealthRegistry, reasonIn } from './monitoring/health-registry.ts';
import {
  connectLanes,
  type LaneOptions,
  type NatsLanes,
  observeLanes,
} from './network/nats-lanes.ts';
import { type ServiceStart, version } from './run-service.ts';
import { monitorStalls } from './monitoring/stall-monitor.ts';

export interface ProcessName {
  readonly group: string;
  readonly role: SenderRole;
  readonly name: string;
}

type ConnectionOptions = ProcessName & Pick<LaneOptions, 'hearsItself' | 'inbox' | 'onStatus'>;

/** A connection to the cluster, over NATS or the mesh. */
export interface ClusterConnection {
  readonly secret: FrameSecret;
  /** See `FrameIdentity`. */
  readonly localTag?: Uint8Array | undefined;
  /** `tls`: this process's certificate and trusted CAs; undefined without TLS. */
  readonly lanes: Lanes & { readonly tls: ReadTls | undefined };
  readonly metrics: MetricRegistry;
  readonly subjects: Subjects;
  /** Frames of this process in this start. */
  frames(incarnation: number): FrameCodec;
}

export interface NatsClusterConnection extends ClusterConnection {
  readonly lanes: NatsLanes;
}

/** For a process of one service. Throws `StartError`. What it opens is closed by `shutdown`. */
export async function joinCluster(
  start: ServiceStart,
  of: ProcessName,
): Promise<NatsClusterConnection> {
  const connection = await connectToNats(start, of);
  const { role, name } = of;
  observeProcess(connection.metrics, start.log, {
    [role === 'gateway' ? 'gateway' : 'node']: name,
  });
  return connection;
}

/** Registers the metrics and monitors that every process has. */
export function observeProcess(metrics: MetricRegistry, log: KvLogger, names: Labels): void {
  observeRuntime(metrics);
  monitorOpenFiles({ metrics, log });
  monitorStalls(log);
  observeBuild(metrics, { ...names, version });
}

/** Like `joinCluster`, without the process-wide metrics: for one of several threads. */
export async function connectToNats(
  { config, log, shutdown }: ServiceStart,
  { group, role, name, ...options }: ConnectionOptions,
): Promise<NatsClusterConnection> {
  const secret = await clusterSecrets(new NodeDisk(resolve(config.dataDir)), config);
  const metrics = new MetricRegistry();
  const lanes = await connectLanes({ config, group, role, name, log, shutdown, ...options });
  observeLanes(metrics, lanes);
  const { cluster } = config;
  return {
    secret,
    lanes,
    metrics,
    subjects: new Subjects(cluster, group),
    frames: (incarnation) =>
      new FrameCodec({ cluster, group, secret, sender: { role, name, incarnation } }),
  };
}

/**
 * Serves `/metrics`, and `/livez` and `/readyz` as `health` has them. Without it the process is ready as long as it
 * answers. Resolves with the bound port.
 */
export async function serveMetrics(
  metrics: MetricSource,
  { host, metricsPort }: Config,
  shutdown: Shutdown,
  health?: HealthRegistry,
): Promise<number> {
  const probes = health && {
    notLive: () => reasonIn(health.liveness()),
    notReady: () => reasonIn(health.readiness()),
    notCaughtUp: async () => reasonIn(await health.catchUp()),
  };
  const server = new MetricsServer(metrics, probes);
  const port = await server.listen(host, metricsPort);
  shutdown.add('metrics', () => server.close());
  return port;
}
