/** tracing: which requests are traced, their spans, and the thread that exports these with OpenTelemetry's SDK (ADR 24). */
export type { Span } from './span.ts';
export { SpanExport } from './span-export.ts';
export { Trace, Tracer } from './tracer.ts';
export type { TraceFields } from './tracer.ts';
