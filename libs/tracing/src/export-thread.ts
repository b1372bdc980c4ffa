/**
 * The thread that exports spans, and the only code that loads OpenTelemetry's SDK. It is an entry point of its own, which a process
 * without traces never reads. The SDK takes headers, certificates and attributes from its `OTEL_…` variables.
 */
import { parentPort, workerData } from 'node:worker_threads';
import {
  createTraceState,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
  TraceFlags,
} from '@opentelemetry/api';
import { ExportResultCode, getBooleanFromEnv } from '@opentelemetry/core';
import { OTLPTraceExporter as GrpcExporter } from '@opentelemetry/exporter-trace-otlp-grpc';
import { OTLPTraceExporter as HttpExporter } from '@opentelemetry/exporter-trace-otlp-proto';
import { detectResources, envDetector, resourceFromAttributes } from '@opentelemetry/resources';
import {
  AlwaysOnSampler,
  BatchSpanProcessor,
  type SpanExporter,
  TracerProvider,
} from '@opentelemetry/sdk-trace';
import { assert } from '@kvstore/std';
import type { ExportSettings, FromExport, Span, ToExport } from './span.ts';

const QUEUED_SPANS_MAX = 16_384;
const EXPORT_EVERY_MS = 1_000;

assert(parentPort !== null, 'this module runs in a thread of its own');
const main = parentPort;
const settings = workerData as ExportSettings;
/** The span that is being made: it has its ids already. */
let making: Span | undefined;
/** Given to the SDK, and neither sent nor lost yet. */
let queued = 0;

const sdk = new TracerProvider({
  resource: resourceFromAttributes({
    'service.name': 'kvstore',
    'service.version': settings.version,
    'service.namespace': settings.cluster,
    'service.instance.id': settings.gateway,
  }).merge(detectResources({ detectors: [envDetector] })),
  sampler: new AlwaysOnSampler(),
  idGenerator: {
    generateTraceId: () => (making as Span).traceId,
    generateSpanId: () => (making as Span).spanId,
  },
  spanProcessors: [
    new BatchSpanProcessor({
      exporter: counting(exporterOf(settings)),
      maxQueueSize: QUEUED_SPANS_MAX,
      scheduledDelayMillis: EXPORT_EVERY_MS,
    }),
  ],
});
const tracer = sdk.getTracer('kvstore', settings.version);
const isDisabled = getBooleanFromEnv('OTEL_SDK_DISABLED');

main.on('message', (message: ToExport) => {
  if (message.kind === 'stop') {
    const end = (): never => process.exit(0);
    sdk.shutdown().then(end, end);
    return;
  }
  if (isDisabled) return;
  const taken = message.spans.slice(0, QUEUED_SPANS_MAX - queued);
  queued += taken.length;
  taken.forEach(record);
  const lost = message.spans.length - taken.length;
  if (lost > 0) tell({ lost, cause: 'the receiver takes them more slowly than they come' });
});

function record(span: Span): void {
  const { name, kind, traceId, parentId, state, startMs, endMs, attributes, error } = span;
  const parent =
    parentId === undefined
      ? ROOT_CONTEXT
      : trace.setSpanContext(ROOT_CONTEXT, {
          ...{ traceId, spanId: parentId, traceFlags: TraceFlags.SAMPLED },
          isRemote: kind === 'server',
          ...(state !== undefined && { traceState: createTraceState(state) }),
        });
  making = span;
  const made = tracer.startSpan(
    name,
    {
      kind: kind === 'server' ? SpanKind.SERVER : SpanKind.INTERNAL,
      startTime: timeOf(startMs),
      attributes: Object.fromEntries(
        Object.entries(attributes).filter(([, is]) => is !== undefined),
      ),
    },
    parent,
  );
  if (error !== undefined) made.setStatus({ code: SpanStatusCode.ERROR, message: error });
  made.end(timeOf(endMs));
}

function timeOf(ms: number): [seconds: number, nanoseconds: number] {
  return [Math.floor(ms / 1_000), Math.floor((ms % 1_000) * 1e6)];
}

/** An address without a path is that of a receiver of all signals. */
function exporterOf({ endpoint, protocol }: ExportSettings): SpanExporter {
  if (protocol === 'grpc') return new GrpcExporter({ url: endpoint });
  const url = new URL(endpoint);
  if (url.pathname === '/') url.pathname = '/v1/traces';
  return new HttpExporter({ url: url.href });
}

function counting(exporter: SpanExporter): SpanExporter {
  return {
    export: (spans, done) =>
      exporter.export(spans, (result) => {
        queued -= spans.length;
        if (result.code !== ExportResultCode.SUCCESS) {
          const cause = result.error?.message || 'it does not answer';
          const isNotFound = (result.error as { code?: unknown } | undefined)?.code === 404;
          tell({ lost: spans.length, cause, isNotFound });
        }
        done(result);
      }),
    shutdown: () => exporter.shutdown(),
  };
}

function tell(message: FromExport): void {
  main.postMessage(message, []);
}
