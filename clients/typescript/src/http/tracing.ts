/** What the client needs of a tracer. `adapters/opentelemetry.ts` implements it. */
import type { Fetch } from './fetch.ts';
import type { Wire } from './wire.ts';

export interface TracedCall {
  readonly operation: string;
  readonly namespace: string;
  readonly key: string | undefined;
}

export type InSpan = <Result>(job: () => Result) => Result;

export interface Tracing {
  /** Calls `run` at once, in a new span. */
  trace<Result>(call: TracedCall, run: () => Promise<Result>): Promise<Result>;
  /** Returns a function that runs a job in the current span, whoever calls it. */
  currentSpan(): InSpan;
  /** For background work, which would add spans to one trace for as long as it runs. */
  readonly withoutSpans: InSpan;
  readonly outsideOfTrace: InSpan;
  wrapFetch(fetch: Fetch): Fetch;
  /** The same for the dispatcher of Node.js. Without it, all requests go through `fetch`. */
  readonly wrapWire?: (wire: Wire) => Wire;
}

const runJob: InSpan = (job) => job();

export const NO_TRACING: Tracing = {
  trace: (_call, run) => run(),
  currentSpan: () => runJob,
  withoutSpans: runJob,
  outsideOfTrace: runJob,
  wrapFetch: (fetch) => fetch,
  wrapWire: (wire) => wire,
};
