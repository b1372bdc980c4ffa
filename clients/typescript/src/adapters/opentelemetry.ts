/**
 * A span for each call, in its caller's trace: `new KvClient(address, { tracing: openTelemetry() })`.
 *
 * These spans replace those of an HTTP instrumentation, which has keys in its URLs, takes a missing
 * key for an error, and sees a batch in the trace of only one caller.
 */
import {
  context,
  createContextKey,
  isSpanContextValid,
  ROOT_CONTEXT,
  type Span,
  SpanKind,
  SpanStatusCode,
  trace,
  type TracerProvider,
} from '@opentelemetry/api';
import type { Tracing } from '../http/tracing.ts';
import { checkBoolean, checkObject, checkOptions } from '../model/checks.ts';
import { KvError } from '../model/errors.ts';
import { isPage } from '../runtime/async-context.ts';

export { observeQueues } from './queue-gauges.ts';
export type { QueueGaugeOptions, QueueGauges } from './queue-gauges.ts';

export interface OpenTelemetryOptions {
  /** Records keys, and error messages, which may contain them. Default: false. */
  readonly keys?: boolean;
  /** Defaults to the global provider. */
  readonly tracerProvider?: TracerProvider;
}

/** The key of `suppressTracing` in `@opentelemetry/core`. The API package does not export it. */
const SUPPRESS_TRACING = createContextKey('OpenTelemetry SDK Context Key SUPPRESS_TRACING');

export function openTelemetry(options: OpenTelemetryOptions = {}): Tracing {
  checkOptions(options, { keys: checkBoolean, tracerProvider: checkObject });
  const { keys = false, tracerProvider = trace } = options;
  const tracer = tracerProvider.getTracer('kvstore');
  return {
    trace({ operation, namespace, key }, run) {
      const attributes = {
        'db.system.name': 'kvstore',
        'db.operation.name': operation,
        'db.namespace': namespace,
        ...(keys && key !== undefined && { 'kvstore.key': key }),
      };
      const name = `${operation} ${namespace}`;
      return tracer.startActiveSpan(name, { kind: SpanKind.CLIENT, attributes }, async (span) => {
        try {
          return await run();
        } catch (thrown) {
          recordFailure(span, thrown, keys);
          throw thrown;
        } finally {
          span.end();
        }
      });
    },
    currentSpan() {
      const current = context.active();
      return (job) => context.with(current, job);
    },
    withoutSpans: (job) => context.with(ROOT_CONTEXT.setValue(SUPPRESS_TRACING, true), job),
    outsideOfTrace: (job) => context.with(ROOT_CONTEXT, job),
    wrapFetch: (fetch) => (url, request) => propagate(request, (traced) => fetch(url, traced)),
    wrapWire: (wire) => (request, deadline) =>
      propagate(request, (traced) => wire(traced, deadline)),
  };
}

/** Sends the request with the trace headers, and keeps other instrumentations from making spans. */
function propagate<Request extends { readonly headers: object }, Result>(
  request: Request,
  send: (request: Request) => Result,
): Result {
  const headers = { ...traceHeaders(), ...request.headers };
  const suppressed = context.active().setValue(SUPPRESS_TRACING, true);
  return context.with(suppressed, () => send({ ...request, headers }));
}

function recordFailure(span: Span, thrown: unknown, showsMessage: boolean): void {
  const code = KvError.is(thrown) ? thrown.code : undefined;
  if (code !== undefined) span.setAttribute('db.response.status_code', code);
  const reason = KvError.is(thrown) ? thrown.reason : undefined;
  // These are answers that a program expects, rather than errors.
  if (code === 'KEY_NOT_FOUND' || reason === 'mismatch' || reason === 'lock-held') return;
  span.setAttribute('error.type', code ?? (thrown instanceof Error ? thrown.name : '_OTHER'));
  span.setStatus({ code: SpanStatusCode.ERROR, ...(showsMessage && { message: String(thrown) }) });
}

/** The store reads only the W3C format. A page sends no header, because CORS may forbid it. */
function traceHeaders(): Record<string, string> {
  const span = trace.getSpanContext(context.active());
  if (span === undefined || !isSpanContextValid(span) || isPage()) return {};
  const flags = span.traceFlags.toString(16).padStart(2, '0');
  const tracestate = span.traceState?.serialize();
  return {
    traceparent: `00-${span.traceId}-${span.spanId}-${flags}`,
    ...(tracestate && { tracestate }),
  };
}
