/** Sets up a gateway's tracing and request log from the configuration. */
import type { MetricRegistry } from '@kvstore/metrics';
import { type ServiceStart, version } from '@kvstore/process';
import { type Span, SpanExport, Tracer } from '@kvstore/tracing';
import { RequestLog } from './request-log.ts';
import { RequestMonitor } from './request-monitor.ts';

/**
 * Must be called before the gateway starts. Shutdown steps run in reverse order, so the last spans
 * are then sent after the gateway has stopped.
 */
export function openRequestMonitor(
  { config, otel, log, shutdown, thread }: ServiceStart,
  metrics: MetricRegistry,
  gateway: string,
): RequestMonitor {
  const { warnings = [], sdkVariables = {} } = otel ?? {};
  for (const { message, cause, remedy } of warnings) {
    log.event('warn', message, { cause, remedy });
  }
  const { cluster, tracingEndpoint: endpoint, tracingProtocol: protocol } = config;
  const { index = 0, count: threads = 1 } = thread ?? {};
  // Only the main thread (index 0) exports spans.
  const spanExport =
    endpoint === undefined || index > 0
      ? undefined
      : new SpanExport({ endpoint, protocol, version, cluster, gateway }, sdkVariables, log);
  if (spanExport !== undefined) shutdown.add('traces', () => spanExport.stop());
  const isParentBased = config.tracingParentBased === 'true';
  // The other threads send their spans to the main thread through `toMain`. That traffic is
  // bounded, because the tracer limits the rate of traces.
  const toMain = thread?.channel<Span>('spans', spanExport?.add);
  const emit = spanExport?.add ?? ((span: Span) => toMain?.post(0, span));
  const tracer =
    endpoint === undefined
      ? undefined
      : new Tracer(config.tracingSampleRate, emit, { isParentBased, threads });
  const counter = (name: string, help: string, read: () => number): void =>
    metrics.observedCounter(`kvstore_gateway_${name}_total`, help, read, { gateway });
  counter('traces', 'Requests that were traced.', () => tracer?.tracedRequests ?? 0);
  counter(
    'spans_lost',
    'Spans that did not reach the receiver of traces.',
    () => spanExport?.lostSpans ?? 0,
  );
  const { requestLog: which, requestLogSlow: slowMs } = config;
  const requestLog = which === 'off' ? undefined : new RequestLog({ which, slowMs, threads }, log);
  return new RequestMonitor(metrics, { tracer, requestLog, thread });
}
