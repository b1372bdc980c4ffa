/**
 * The interface through which a gateway receives the route and timings of traced calls. All times
 * are on the client's monotonic clock.
 */
import type { ApplyTimes, CommitTimes } from '@kvstore/contract';
import type { LogIndex, NodeId } from '@kvstore/std';

/** Where a write went. It is filled in while the write is in progress. */
export interface WriteRoute {
  /** When the write's batch was first and last handed to the bus. Absent if it was never sent. */
  sent?: { readonly firstMs: number; readonly lastMs: number; readonly attempts: number };
  /** The storage that sends the write's outcome. */
  home?: NodeId;
  committed?: { readonly leader: NodeId; readonly index: LogIndex };
}

export interface WriteTiming extends Readonly<WriteRoute> {
  readonly queuedMs: number;
  readonly answeredMs: number;
  /** Absent if the consensus process did not report its timings. */
  readonly commit?: CommitTimes | undefined;
  readonly apply?: ApplyTimes | undefined;
}

/**
 * Each method runs at the start of a call, in the call's async context, and returns undefined if
 * the call is not traced.
 */
export interface CallTracer {
  /** The returned callback is called once, a moment after the write was answered. */
  traceWrite(): ((timing: WriteTiming) => void) | undefined;
  /** The returned callback is called when the read is answered. */
  traceRead(consistency: string): (() => void) | undefined;
}
