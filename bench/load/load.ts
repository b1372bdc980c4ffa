/** What any load generator reports about its run. */
import type { Percentiles } from '../measure/statistics.ts';

export interface LoadResult {
  /** Completed requests that looked good from outside. */
  readonly succeeded: number;
  /** Failures that the generator saw: of the connection, by time, by status. */
  readonly errors: number;
  readonly perSecond: number;
  /** undefined: this generator reports none. */
  readonly latencyMs: Percentiles | undefined;
}

/** Of wrk and h2load, which do not look into answers. */
export interface ToolResult extends LoadResult {
  readonly receivedBytes: number;
}

/** Makes load for the given time. */
export type Load = (seconds: number) => Promise<LoadResult>;
