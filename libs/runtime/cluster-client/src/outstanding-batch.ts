/**
 * A batch in flight: its immutable bytes, the requests that wait for it, and its known progress. A
 * request that times out is reported as "unknown" if the batch may be in the log (see `possibleLogCopies`),
 * and otherwise as "certainly not applied".
 */
import type { LogIndex, NodeId } from '@kvstore/std';
import type { EncodableCommand, Outcome } from '@kvstore/state-machine';
import type { Failure, WriteClass } from '@kvstore/contract';
import type { WriteRoute } from './call-tracer.ts';

/** A write that is queued or in flight. */
export interface PendingWrite {
  readonly command: EncodableCommand;
  /** Revision of the access rules that allowed the write, or 0 if there were none. */
  readonly allowedBy: number;
  /** Upper bound of the command's encoded size. */
  readonly bytesMax: number;
  readonly deadlineMs: number;
  /** Set if the write is traced. Records when and where the write was sent. */
  readonly route?: WriteRoute | undefined;
  /** Called exactly once. */
  readonly settle: (result: Outcome | Failure) => void;
}

export interface OutstandingBatch {
  readonly batchNo: number;
  /**
   * Emptied when the batch ends. A resized `Map` refers to its former entries until the next full
   * garbage collection, and would keep these bytes that long.
   */
  bytes: Uint8Array;
  /**
   * The batch's writes, one per command, in order. An element becomes undefined once its write is
   * answered.
   */
  readonly waiting: (PendingWrite | undefined)[];
  /** The routes of the traced writes. */
  readonly routes: readonly WriteRoute[];
  /** The sum of `bytesMax` over the batch's writes. */
  readonly bytesMax: number;
  readonly earliestDeadlineMs: number;
  readonly latestDeadlineMs: number;
  /**
   * The number of times the batch was sent and not definitely refused. While this is above 0, the
   * batch may be in the log.
   */
  possibleLogCopies: number;
  /** The index at which the leader reported the batch committed. */
  committedIndex: LogIndex | undefined;
  /** The storage that should send the outcome, as named by the last attempt. */
  home: NodeId | undefined;
  attempts: number;
  /** The time of the first proposal that may have reached the log. */
  proposedAtMs: number;
  /** How often the leader has refused the batch for lack of room. */
  refusals: number;
  /**
   * True if a later batch that may write the same key is already in the log. This batch must then
   * not be retried after a refusal, because that would reorder the writes.
   */
  hasLaterConflict: boolean;
  /**
   * Set if the batch was formed while the store was known to be full. All its writes then have this
   * class, which only the leader of `term` is known to accept.
   */
  readonly declared: { readonly writeClass: WriteClass; readonly term: number } | undefined;
  /** True if the last refusal was for lack of disk space. */
  lacksDiskSpace: boolean;
  /** How often a storage was asked for the batch's outcome. */
  outcomeQueries: number;
  /** Earliest time of the next attempt or the next outcome query. */
  nextActionMs: number;
  isQueryingOutcome: boolean;
}

/** Answers all requests that still wait. */
export function settleAll(
  batch: OutstandingBatch,
  result: (index: number) => Outcome | Failure,
): void {
  for (const [index, waiting] of batch.waiting.entries()) {
    if (waiting === undefined) continue;
    batch.waiting[index] = undefined;
    waiting.settle(result(index));
  }
}

export function routesOf(writes: readonly PendingWrite[]): readonly WriteRoute[] {
  const routes: WriteRoute[] = [];
  for (const { route } of writes) if (route !== undefined) routes.push(route);
  return routes;
}

/** Records this attempt to send the batch in the route of each traced write. */
export function recordAttempt({ routes }: OutstandingBatch, home: NodeId, nowMs: number): void {
  for (const route of routes) {
    const { firstMs = nowMs, attempts = 0 } = route.sent ?? {};
    route.sent = { firstMs, lastMs: nowMs, attempts: attempts + 1 };
    route.home = home;
  }
}
