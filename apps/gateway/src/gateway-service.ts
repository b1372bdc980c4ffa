/**
 * The life cycle of a gateway, which is the same in every layout. Its monitors run from the
 * beginning. The layout calls the other steps in the order that it needs.
 */
import type { ClusterClient } from '@kvstore/cluster-client';
import { hasEncryption } from '@kvstore/config';
import { type Bus, type FrameCodec, SenderRole, Subjects } from '@kvstore/contract';
import type { FeatureConfig } from '@kvstore/features/options';
import { joinMetrics, type MetricSource } from '@kvstore/metrics';
import { claimName, monitorGatewayName, type Self } from '@kvstore/nest-kit';
import {
  addressesOf,
  type HealthRegistry,
  monitorFrames,
  serveMetrics,
  type ServiceStart,
} from '@kvstore/process';
import { monitorMasterKeys, observeClient } from '@kvstore/service';
import type { Gateway } from './gateway.ts';
import type { GatewayHost, OpenedGateway } from './open-gateway.ts';
import type { GatewayThreads } from './threads/gateway-threads.ts';
import { addWarningChecks } from './warning-checks.ts';

const ROLE = SenderRole.gateway;
const CLOSE_GRACE_MS = 5_000;

interface GatewayParts extends GatewayHost, OpenedGateway {
  readonly self: Self;
  readonly controlFrames: FrameCodec;
}

export class GatewayService {
  readonly server: Gateway;
  readonly client: ClusterClient;
  readonly health: HealthRegistry;
  /** Set by `startThreads`, unless this thread serves the connections itself. */
  threads: GatewayThreads | undefined;
  readonly #start: ServiceStart<FeatureConfig>;
  readonly #parts: GatewayParts;

  constructor(start: ServiceStart<FeatureConfig>, parts: GatewayParts) {
    this.server = parts.gateway;
    this.client = parts.client;
    this.health = parts.health;
    this.#start = start;
    this.#parts = parts;
    this.#monitor();
  }

  /** Starts the further gateway threads, if the node has any. */
  async startThreads(): Promise<void> {
    if (this.#start.threadLinks === undefined) return;
    const { GatewayThreads } = await import('./threads/gateway-threads.ts');
    const { identity } = this.server.service;
    this.threads = new GatewayThreads(this.#start, { ...this.#parts, identity });
    this.server.threads = this.threads;
  }

  /**
   * Opens the metrics port, with the metrics of all gateway threads and of `otherThreads`. Call it
   * after `server.listen`. Returns that port, and the addresses of all ports of the process.
   */
  async openMetricsPort(otherThreads: readonly MetricSource[] = []) {
    const { config, shutdown } = this.#start;
    const { allMetrics, hasTls } = this.#parts;
    const families = async () => {
      const others = await Promise.all(otherThreads.map(async (each) => each.families()));
      return others.reduce(joinMetrics, await allMetrics.families());
    };
    const metricsPort = await serveMetrics({ families }, config, shutdown, this.health);
    return { metricsPort, addresses: addressesOf(config, this.server, metricsPort, hasTls) };
  }

  /**
   * Throws `StartError` if another gateway on `bus` runs under this name, and keeps monitoring for
   * one.
   */
  async claimName(bus: Bus): Promise<void> {
    const { log, shutdown } = this.#start;
    const { self, controlFrames: frames } = this.#parts;
    const { cluster, group, timers } = this.#parts.cluster;
    const subjects = new Subjects(cluster, group);
    await claimName(bus, frames, subjects, self);
    const stopMonitor = monitorGatewayName({ bus, frames, subjects, self, timers, log });
    shutdown.add('name monitor', async () => stopMonitor());
  }

  /**
   * Starts the cluster client of every gateway thread. Start a storage of this process afterwards,
   * or the clients would miss its first beacon (status broadcast), and wait a second for the next.
   */
  async startClients(): Promise<void> {
    await this.threads?.startClients();
    this.client.start();
  }

  /**
   * Adds the shutdown steps: the requests in progress finish, and then the client stops. Call it
   * after the start of the services that those requests need, so that they stop later. For
   * `untilDrained`, see `Gateway.close`.
   */
  stopAtShutdown(untilDrained?: () => Promise<void>): void {
    const { shutdown } = this.#start;
    shutdown.add('client', async () => this.client.stop());
    shutdown.add(ROLE, async () => {
      if (this.server.hasStarted) await this.server.close(CLOSE_GRACE_MS, untilDrained?.());
    });
  }

  #monitor(): void {
    const { config, log, shutdown } = this.#start;
    const { client, metrics, self, controlFrames, hasClusterDuties } = this.#parts;
    const labels = { gateway: self.name };
    addWarningChecks(this.health, this.server.service, config, log);
    observeClient(metrics, client, self.name);
    const codecs = [client.frames, controlFrames];
    monitorFrames({ codecs, metrics, part: ROLE, labels, log, shutdown });
    if (hasClusterDuties && hasEncryption(config)) {
      const stop = monitorMasterKeys(client, { gateway: self.name, log, metrics });
      shutdown.add('key monitor', async () => stop());
    }
    // SIGUSR2 announces that the process will be stopped soon, which gives proxies time to send
    // requests elsewhere. Only the main thread receives signals.
    process.on('SIGUSR2', () => {
      log.event('info', 'about to stop: /readyz answers 503, and requests are still served', {});
      this.server.reportNotReady();
    });
  }
}
