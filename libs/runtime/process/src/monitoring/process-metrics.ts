/** The metrics that every process has, and the port that serves them. */
import type { IncomingHttpHeaders } from 'node:http';
import { writeFile } from 'node:fs/promises';
import type { Config } from '@kvstore/config';
import type { Shutdown } from '@kvstore/lifecycle';
import type { KvLogger } from '@kvstore/lifecycle/logs';
import {
  type Labels,
  type MetricRegistry,
  type MetricSource,
  MetricsServer,
  monitorOpenFiles,
  observeBuild,
  observeRuntime,
} from '@kvstore/metrics';
import { isLoopback, reachableHost } from '@kvstore/std';
import { AllowedHosts, hostNotAllowed } from '../network/allowed-hosts.ts';
import { version } from '../version.ts';
import { monitorCertificates } from './certificate-monitor.ts';
import { type HealthRegistry, unhealthyReason } from './health-registry.ts';
import { NameMonitor } from './name-monitor.ts';
import { SecretMonitor } from './secret-monitor.ts';
import { monitorStalls } from './stall-monitor.ts';

/** Help text of `kvstore_bus_connected`. */
export const BUS_CONNECTED_HELP =
  '1 while the connection to NATS is up; without nats-servers, while more than half of the members can be reached.';

/** Registers the metrics and monitors that every process has. */
export function observeProcess(metrics: MetricRegistry, log: KvLogger, names: Labels): void {
  observeRuntime(metrics);
  monitorOpenFiles({ metrics, log });
  monitorStalls(log);
  monitorCertificates(metrics, log);
  metrics.gauge(
    'kvstore_lost_secret_files',
    'Number of configured secret files that no longer hold the secret needed for a restart.',
    () => SecretMonitor.problemsOf(log).length,
  );
  NameMonitor.start(metrics, log);
  observeBuild(metrics, { ...names, version });
}

/**
 * Serves `/metrics`, and `/livez` and `/readyz` from `health`. Without `health`, the process is
 * ready as long as it answers. Resolves with the bound port.
 */
export async function serveMetrics(
  metrics: MetricSource,
  config: Config,
  shutdown: Shutdown,
  health?: HealthRegistry,
): Promise<number> {
  const { host, metricsPort } = config;
  const probes = health && {
    notLive: () => unhealthyReason(health.liveness()),
    notReady: () => unhealthyReason(health.readiness()),
    notCaughtUp: async () => unhealthyReason(await health.checkCaughtUp()),
  };
  const server = new MetricsServer(metrics, probes, hostCheckOf(config));
  const port = await server.listen(host, metricsPort);
  shutdown.add('metrics', () => server.close());
  await writeProbeFile(host, port);
  return port;
}

/**
 * The metrics port asks for no credentials. Where only its address protects it, as in every store
 * without credentials, a page must not reach it by a name of its own. Elsewhere Prometheus may use
 * any name.
 */
function hostCheckOf(config: Config) {
  if (!isLoopback(config.host) && config.isolatedNetwork !== 'true') return undefined;
  const hosts = new AllowedHosts(config);
  return (headers: IncomingHttpHeaders) => {
    const host = hosts.foreignHost({
      host: headers.host,
      field: (name) => headers[name]?.toString(),
    });
    return host === undefined ? undefined : hostNotAllowed(host).detail;
  };
}

/**
 * Writes the probe address for the container image's health check, because the port is
 * configurable. See `deploy/image`.
 */
async function writeProbeFile(host: string, port: number): Promise<void> {
  const path = process.env['KV_PROBE_FILE'];
  if (path !== undefined) await writeFile(path, `${reachableHost(host)} ${port}\n`);
}
