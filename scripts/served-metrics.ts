/**
 * The metrics that the processes of a cluster serve, for their page of the reference. They are read
 * from running processes, because the code has the type and help text, but only the series reveal
 * the labels.
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { MetricRegistry } from '@kvstore/metrics';
import { eventually, linkedThreads } from '@kvstore/testing';
import { ConnectionCounts } from '../apps/gateway/src/threads/connection-counts.ts';
import { CertificatesInUse } from '@kvstore/outbound';
import { monitorCertificates, NatsMonitor } from '@kvstore/process';
import { Authority } from '@kvstore/tls/authority';
import { observeTls } from '../apps/gateway/src/tls/tls-metrics.ts';
import { observeFailover } from '../libs/features/src/regions/worker/failover/metrics.ts';
import { Cluster } from '../test/support/cluster.ts';
import {
  optionalFeatures,
  useOptionalFeatures,
} from '../test/support/clusters/optional-features.ts';
import { temporaryDirectory } from '../test/support/temporary-directory.ts';

export interface ServedMetric {
  readonly name: string;
  type: string;
  help: string;
  readonly labels: Set<string>;
  /** The kinds of process that serve the metric. */
  readonly apps: Set<string>;
}

/** Starts a cluster of three nodes with backups, encryption, a sink and an audit log, and stops it. */
export async function servedMetrics(): Promise<readonly ServedMetric[]> {
  const directory = temporaryDirectory();
  const backups = join(directory.path, 'backups');
  const copies = join(directory.path, 'copies');
  for (const folder of [backups, copies]) mkdirSync(folder);
  const cluster = await Cluster.start({
    dataDir: join(directory.path, 'data'),
    env: {
      KVSTORE_BACKUP_FOLDER: backups,
      KVSTORE_BACKUP_COPY_FOLDER: copies,
      KVSTORE_BACKUP_KEY: randomBytes(32).toString('base64'),
      ...(await optionalFeatures(directory.path)),
      KVSTORE_LINK_PORT: '0',
    },
  });
  try {
    await useOptionalFeatures(cluster.http[0] as string);
    let metrics: readonly ServedMetric[] = [];
    // Some metrics have series on the leader only.
    await eventually('every metric has a series', async () => {
      const scrapes = await scrape(cluster);
      metrics = scrapes.metrics;
      return metrics.every(({ name }) => scrapes.withSeries.has(name));
    });
    return [...metrics, ...otherMetrics(), ...natsMetrics(), ...certificateMetrics(directory.path)];
  } finally {
    await cluster.stop();
    directory.remove();
  }
}

/** The metrics of TLS, a witness and gateway threads, which the cluster does not have. */
function otherMetrics(): readonly ServedMetric[] {
  const registry = new MetricRegistry();
  observeTls(registry, () => 0)('version');
  observeFailover(registry, () => ({
    isServing: true,
    isPeerOk: true,
    isWitnessOk: true,
    canWrite: true,
  }));
  const [main] = linkedThreads(1);
  if (main !== undefined) new ConnectionCounts(main, 'http').registerMetrics(registry);
  return metricsOf(registry, ['gateway']);
}

function natsMetrics(): readonly ServedMetric[] {
  const registry = new MetricRegistry();
  const probe = { address: 'example', certificate: undefined, findFault: async () => undefined };
  new NatsMonitor([probe], registry, { event: () => undefined }).stop();
  return metricsOf(registry, ['consensus']);
}

function certificateMetrics(folder: string): readonly ServedMetric[] {
  const registry = new MetricRegistry();
  const log = { event: () => undefined };
  const files = { ca: Authority.open(join(folder, 'authority'), 'example').cert };
  CertificatesInUse.forLogger(log).add('tls', { current: () => files });
  monitorCertificates(registry, log);
  return metricsOf(registry, ['consensus', 'storage', 'gateway', 'backup']);
}

function metricsOf(registry: MetricRegistry, apps: readonly string[]): readonly ServedMetric[] {
  return registry.families().map(({ name, kind, help, series }) => ({
    name,
    type: kind,
    help,
    labels: new Set(series.flatMap(({ labels }) => Object.keys(labels))),
    apps: new Set(apps),
  }));
}

async function scrape(cluster: Cluster) {
  const metrics = new Map<string, ServedMetric>();
  const withSeries = new Set<string>();
  for (const { app, name: process } of cluster.file.processes) {
    if (app === 'nats') continue;
    let metric: ServedMetric | undefined;
    for (const line of (await cluster.metrics(process)).split('\n')) {
      const [, comment, name = '', rest = ''] = /^# (HELP|TYPE) (\w+) (.*)$/.exec(line) ?? [];
      if (comment === 'HELP') {
        metric = metrics.get(name) ?? {
          name,
          type: '',
          help: '',
          labels: new Set(),
          apps: new Set(),
        };
        metric.help = rest;
        metric.apps.add(app);
        metrics.set(name, metric);
      } else if (comment === 'TYPE' && metric !== undefined) {
        metric.type = rest;
      } else if (line !== '' && metric !== undefined) {
        withSeries.add(metric.name);
        for (const [, label] of line.matchAll(/(\w+)="/g)) metric.labels.add(label as string);
      }
    }
  }
  return { metrics: [...metrics.values()], withSeries };
}
