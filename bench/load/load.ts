/** The result that every load generator reports for a run. */
import type { Percentiles } from '../measure/statistics.ts';

export interface LoadResult {
  /** Completed requests that the generator saw as successful. */
  readonly succeeded: number;
  /** Failures that the generator saw: connection errors, timeouts and error statuses. */
  readonly errors: number;
  readonly perSecond: number;
  /** Undefined if this generator reports no latencies. */
  readonly latencyMs: Percentiles | undefined;
}

/** The result of wrk or h2load, which do not inspect response bodies. */
export interface ToolResult extends LoadResult {
  readonly receivedBytes: number;
}

/** Generates load for the given time. */
export type Load = (seconds: number) => Promise<LoadResult>;
