/**
 * Serves `/metrics` on a dedicated port in the Prometheus text format, using the serializer from
 * OpenTelemetry's exporter. Also serves `/livez` and `/readyz`, so that probes need no certificate
 * or token.
 *
 * Why not the exporter's own server: it treats port 0 as "unset", and collects all metrics for a
 * request to any path, before it checks any limits. Our own metric registry is passed to the
 * serializer in OpenTelemetry's data model, so none of the SDK's meters, views or aggregations run.
 */
import {
  createServer,
  type IncomingHttpHeaders,
  type Server,
  type ServerResponse,
} from 'node:http';
import type { AddressInfo } from 'node:net';
import { crashIfInvariant } from '@kvstore/std';
import type { PrometheusSerializer } from '@opentelemetry/exporter-prometheus';
import { listenError } from '@kvstore/lifecycle';
import { descriptorBudget } from '@kvstore/system';
import type { MetricFamily, Series } from './metric-registry.ts';

const PATHS = ['/metrics', '/livez', '/readyz'];

type ResourceMetrics = Parameters<PrometheusSerializer['serialize']>[0];

/** Each check returns why the process is not live or not ready, or undefined if it is healthy. */
export interface Health {
  readonly notLive: () => string | undefined;
  readonly notReady: () => string | undefined;
  /** Called for `/readyz?caught-up`, once the process is ready. */
  readonly notCaughtUp?: () => Promise<string | undefined>;
}

/** The health of a process that serves no user requests: it is healthy whenever it responds. */
const ALWAYS_HEALTHY: Health = { notLive: () => undefined, notReady: () => undefined };

/** A registry, or the combined registries of a process's threads. */
export interface MetricSource {
  families(): readonly MetricFamily[] | Promise<readonly MetricFamily[]>;
}

/** Returns why a scrape with these headers is refused for its host, or undefined to serve it. */
type HostCheck = (headers: IncomingHttpHeaders) => string | undefined;

export class MetricsServer {
  readonly #source: MetricSource;
  readonly #health: Health;
  readonly #checkHost: HostCheck | undefined;
  #server: Server | undefined;

  constructor(source: MetricSource, health = ALWAYS_HEALTHY, checkHost?: HostCheck) {
    this.#source = source;
    this.#health = health;
    this.#checkHost = checkHost;
  }

  /** Resolves with the bound port; throws `StartError` if the port cannot be bound. */
  async listen(host: string, port: number): Promise<number> {
    const server = createServer((request, response) => {
      const [path = '', query] = request.url?.split('?') ?? [];
      const fail = (error: unknown): void => {
        crashIfInvariant(error);
        if (response.headersSent) response.destroy();
        else answerHealth(response, String(error));
      };
      if (!PATHS.includes(path)) response.writeHead(404).end();
      else if (request.method !== 'GET') response.writeHead(405, { allow: 'GET' }).end();
      else if (path === '/livez') answerHealth(response, this.#health.notLive());
      else if (path === '/readyz') this.#answerReadiness(response, query).catch(fail);
      else this.#answerScrape(response, request.headers).catch(fail);
    });
    server.maxConnections = descriptorBudget().monitors;
    await new Promise<void>((resolve, reject) => {
      const refuse = (error: Error): void => reject(listenError(error, 'metrics_port', host, port));
      server.once('error', refuse);
      server.listen(port, host, () => {
        server.off('error', refuse);
        resolve();
      });
    });
    this.#server = server;
    return (server.address() as AddressInfo).port;
  }

  async #answerScrape(response: ServerResponse, headers: IncomingHttpHeaders): Promise<void> {
    const refusal = this.#checkHost?.(headers);
    if (refusal === undefined) await answerMetrics(response, this.#source);
    else response.writeHead(403, { 'content-type': 'text/plain' }).end(`${refusal}\n`);
  }

  async #answerReadiness(response: ServerResponse, query: string | undefined): Promise<void> {
    const { notReady, notCaughtUp } = this.#health;
    const mustBeCaughtUp = new URLSearchParams(query).has('caught-up');
    let reason = notReady();
    if (mustBeCaughtUp) reason ??= await notCaughtUp?.().catch(String);
    answerHealth(response, reason);
  }

  async close(): Promise<void> {
    const server = this.#server;
    if (server === undefined) return;
    server.closeAllConnections();
    await new Promise<void>((resolve) => server.close(() => resolve()));
  }
}

function answerHealth(response: ServerResponse, reason: string | undefined): void {
  const status = reason === undefined ? 200 : 503;
  response.writeHead(status, { 'content-type': 'text/plain' }).end(`${reason ?? 'ok'}\n`);
}

/**
 * Serves a scrape. If reading a metric throws, only this request fails, unless the error is a
 * broken invariant.
 */
export async function answerMetrics(response: ServerResponse, source: MetricSource): Promise<void> {
  let status = 200;
  let text: string;
  try {
    text = await serialize(await source.families());
  } catch (error) {
    crashIfInvariant(error);
    status = 500;
    text = `${String(error)}\n`;
  }
  response.writeHead(status, { 'content-type': 'text/plain' }).end(text);
}

// Numeric values of OpenTelemetry's enums `DataPointType`, `AggregationTemporality` and
// `ValueType`. They are copied because `sdk-metrics` is only an indirect dependency. The serializer
// does not support summaries, so they are passed as gauges.
const POINT_TYPE = { histogram: 0, gauge: 2, summary: 2, counter: 3 } as const;
const CUMULATIVE = 1;
const DOUBLE = 1;
const UNTIMED: [number, number] = [0, 0];

async function serialize(families: readonly MetricFamily[]): Promise<string> {
  // Imported lazily: loading it would delay every start, and many processes are never scraped.
  const prometheus = await import('@opentelemetry/exporter-prometheus');
  // The arguments select no name prefix, no timestamps, no resource labels, no `target_info` metric
  // and no scope labels.
  const serializer = new prometheus.PrometheusSerializer('', false, undefined, true, true);
  const metrics = families.map(toMetric);
  const resource = { attributes: {} };
  // Why the cast: `Resource` is an interface with methods that the serializer never calls.
  const collection = { resource, scopeMetrics: [{ scope: { name: 'kvstore' }, metrics }] };
  let text = serializer.serialize(collection as unknown as ResourceMetrics);
  // A summary's series look like those of a gauge, so only its type line needs a patch.
  for (const { name } of families.filter(({ kind }) => kind === 'summary')) {
    text = text.replace(`# TYPE ${name} gauge\n`, `# TYPE ${name} summary\n`);
  }
  return text;
}

function toMetric(family: MetricFamily): object {
  return {
    descriptor: { name: family.name, description: family.help, unit: '', valueType: DOUBLE },
    aggregationTemporality: CUMULATIVE,
    dataPointType: POINT_TYPE[family.kind],
    isMonotonic: true,
    dataPoints: family.series.map(toDataPoint),
  };
}

function toDataPoint(series: Series): object {
  const point = { startTime: UNTIMED, endTime: UNTIMED, attributes: series.labels };
  if (!('histogram' in series)) return { ...point, value: series.value };
  const { bounds, counts, sum } = series.histogram;
  const count = counts.reduce((total, bucket) => total + bucket, 0);
  return { ...point, value: { buckets: { boundaries: bounds, counts }, sum, count } };
}
