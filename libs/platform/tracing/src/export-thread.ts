/**
 * The thread that exports spans, and the only code that loads OpenTelemetry's SDK. It is a separate
 * entry point, which is never loaded if tracing is off. The `OTEL_*` variables that it sees have
 * been validated.
 *
 * Invariant: the SDK connects only to the receiver of traces. Every component of the SDK is
 * configured explicitly, because by default the SDK also exports metrics and logs, and reports the
 * command line of the process.
 *
 * The serving thread (`main`) creates and samples the spans, and sends them here when they have
 * ended. This thread replays each into the SDK, and reports back the spans that get lost.
 */
import { parentPort, workerData } from 'node:worker_threads';
import {
  createTraceState,
  diag,
  DiagLogLevel,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
  TraceFlags,
} from '@opentelemetry/api';
import { ExportResultCode, getNumberFromEnv, setGlobalErrorHandler } from '@opentelemetry/core';
import { envDetector, resourceFromAttributes } from '@opentelemetry/resources';
import { NodeSDK } from '@opentelemetry/sdk-node';
import { AlwaysOnSampler, BatchSpanProcessor, type SpanExporter } from '@opentelemetry/sdk-trace';
import type { ReloadLog } from '@kvstore/outbound';
import { assert } from '@kvstore/std';
import { otlpExporter } from './otlp-exporter.ts';
import type { ExportSettings, FromExport, Span, ToExport } from './span.ts';

const maxQueueSize = getNumberFromEnv('OTEL_BSP_MAX_QUEUE_SIZE') ?? 16_384;
const maxExportBatchSize =
  getNumberFromEnv('OTEL_BSP_MAX_EXPORT_BATCH_SIZE') ?? Math.min(512, maxQueueSize);
const scheduledDelayMillis = getNumberFromEnv('OTEL_BSP_SCHEDULE_DELAY') ?? 1_000;
const exportTimeoutMillis = getNumberFromEnv('OTEL_BSP_EXPORT_TIMEOUT') ?? 30_000;

assert(parentPort !== null, 'this module must run in a worker thread');
const main = parentPort;
const settings = workerData as ExportSettings;
/**
 * The span that `record` is passing to the SDK. `idGenerator` reads it, so that the SDK keeps the
 * ids that the serving thread has assigned.
 */
let currentSpan: Span | undefined;
/** The number of spans passed to the SDK that are neither sent nor lost yet. */
let queued = 0;

const log: ReloadLog = { event: (...event) => postToMain({ kind: 'event', event }) };

forwardWarnings();
const sdk = new NodeSDK({
  resource: resourceFromAttributes({
    'service.name': 'kvstore',
    'service.version': settings.version,
    'service.namespace': settings.cluster,
    'service.instance.id': settings.gateway,
  }),
  resourceDetectors: [envDetector],
  metricReaders: [],
  logRecordProcessors: [],
  // No propagator or sampling is needed here: the thread that serves requests has already read the
  // trace context, and sends only sampled spans.
  textMapPropagator: null,
  sampler: new AlwaysOnSampler(),
  idGenerator: {
    generateTraceId: () => (currentSpan as Span).traceId,
    generateSpanId: () => (currentSpan as Span).spanId,
  },
  spanProcessors: [
    new BatchSpanProcessor({
      exporter: withLossCounting(otlpExporter(settings, log)),
      maxQueueSize,
      maxExportBatchSize,
      scheduledDelayMillis,
      exportTimeoutMillis,
    }),
  ],
});
sdk.start();
const tracer = trace.getTracer('kvstore', settings.version);

main.on('message', (message: ToExport) => {
  if (message.kind === 'stop') {
    const end = (): never => process.exit(0);
    sdk.shutdown().then(end, end);
    return;
  }
  // Pass on only the spans that fit the SDK's queue, so that the others can be counted and reported
  // as lost.
  const accepted = message.spans.slice(0, maxQueueSize - queued);
  queued += accepted.length;
  accepted.forEach(record);
  const lost = message.spans.length - accepted.length;
  if (lost > 0) {
    postToMain({
      kind: 'loss',
      lost,
      cause: 'the receiver accepts spans more slowly than they are produced',
    });
  }
});

function record(span: Span): void {
  const { name, kind, traceId, parentId, state, startMs, endMs, attributes, error } = span;
  const parent =
    parentId === undefined
      ? ROOT_CONTEXT
      : trace.setSpanContext(ROOT_CONTEXT, {
          traceId,
          spanId: parentId,
          traceFlags: TraceFlags.SAMPLED,
          isRemote: kind === 'server',
          ...(state !== undefined && { traceState: createTraceState(state) }),
        });
  currentSpan = span;
  const sdkSpan = tracer.startSpan(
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
  if (error !== undefined) sdkSpan.setStatus({ code: SpanStatusCode.ERROR, message: error });
  sdkSpan.end(timeOf(endMs));
}

function timeOf(ms: number): [seconds: number, nanoseconds: number] {
  return [Math.floor(ms / 1_000), Math.floor((ms % 1_000) * 1e6)];
}

/** Wraps `exporter` to keep `queued` up to date, and to report the spans of a failed export as lost. */
function withLossCounting(exporter: SpanExporter): SpanExporter {
  return {
    export: (spans, done) =>
      exporter.export(spans, (result) => {
        queued -= spans.length;
        if (result.code !== ExportResultCode.SUCCESS) {
          const cause = result.error?.message || 'it does not answer';
          const isNotFound = (result.error as { code?: unknown } | undefined)?.code === 404;
          postToMain({ kind: 'loss', lost: spans.length, cause, isNotFound });
        }
        done(result);
      }),
    shutdown: () => exporter.shutdown(),
  };
}

function forwardWarnings(): void {
  const warn = (...parts: readonly unknown[]): void => {
    const text = parts.join(' ');
    // The exporter reports a partial success only by a warning.
    const lost = Number(/"rejectedSpans":"?(\d+)/.exec(text)?.[1] ?? 0);
    postToMain(lost > 0 ? { kind: 'loss', lost, cause: text } : { kind: 'warning', text });
  };
  const ignore = (): void => undefined;
  diag.setLogger(
    { error: warn, warn, info: ignore, debug: ignore, verbose: ignore },
    DiagLogLevel.WARN,
  );
  // Ignore failed exports here, because `withLossCounting` already reports them.
  setGlobalErrorHandler(ignore);
}

function postToMain(message: FromExport): void {
  main.postMessage(message, []);
}
