/**
 * Connects a process to its cluster over NATS: the secret, the two connections ("lanes") for data
 * and control, metrics, subjects and frames.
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
import { MetricRegistry } from '@kvstore/metrics';
import { clusterSecrets } from './files/data-directory.ts';
import { NatsMonitor } from './monitoring/nats-monitor.ts';
import { observeProcess } from './monitoring/process-metrics.ts';
import type { LaneOptions, NatsLanes } from './network/nats-lanes.ts';
import type { ServiceStart } from './run-service.ts';

export interface ProcessName {
  readonly group: string;
  readonly role: SenderRole;
  readonly name: string;
}

type ConnectionOptions = ProcessName & Pick<LaneOptions, 'hearsItself' | 'inbox' | 'onStatus'>;

/** A connection to the cluster, over NATS or the mesh. */
export interface ClusterConnection {
  readonly secret: FrameSecret;
  /** Replaces the MAC in frames that stay within this process. See `FrameIdentity`. */
  readonly localTag?: Uint8Array | undefined;
  /** `tls`: this process's certificate and trusted CAs; undefined without TLS. */
  readonly lanes: Lanes & { readonly tls: ReadTls | undefined };
  readonly metrics: MetricRegistry;
  readonly subjects: Subjects;
  /** Returns the frame codec for this incarnation of the process. */
  frames(incarnation: number): FrameCodec;
}

export interface NatsClusterConnection extends ClusterConnection {
  readonly lanes: NatsLanes;
}

/**
 * Connects a process that runs a single service. Throws `StartError`. `shutdown` closes everything
 * that is opened here.
 */
export async function joinCluster(
  start: ServiceStart,
  processName: ProcessName,
): Promise<NatsClusterConnection> {
  const connection = await connectToNats(start, processName);
  const { role, name } = processName;
  observeProcess(connection.metrics, start.log, {
    [role === 'gateway' ? 'gateway' : 'node']: name,
  });
  return connection;
}

/** Like `joinCluster`, without the process-wide metrics: for one of several threads. */
export async function connectToNats(
  { config, log, shutdown }: ServiceStart,
  { group, role, name, ...options }: ConnectionOptions,
): Promise<NatsClusterConnection> {
  // Imported lazily, so that a node without nats-servers does not load the NATS client.
  const { connectLanes, observeLanes } = await import('./network/nats-lanes.ts');
  const secret = await clusterSecrets(new NodeDisk(resolve(config.dataDir)), config);
  const metrics = new MetricRegistry();
  const lanes = await connectLanes({ config, group, role, name, log, shutdown, ...options });
  observeLanes(metrics, lanes);
  // The monitor reports two problems that would otherwise go unnoticed: the failure of one of
  // several nats-servers, and the expiry of a server's certificate.
  if (role === 'consensus' && (config.natsUrl.length > 1 || lanes.tls !== undefined)) {
    const monitor = new NatsMonitor(
      lanes.control.createServerProbes(`probe-${name}`),
      metrics,
      log,
    );
    shutdown.add('nats monitor', async () => monitor.stop());
  }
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
