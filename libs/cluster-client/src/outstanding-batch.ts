/**
 * One batch on its way: its bytes, which never change, the requests that wait for it, and what is known of its fate. `copies`
 * decides what a request is told when its time is over: "certainly not applied", or "unknown".
 */
import type { LogIndex, NodeId } from '@kvstore/std';
import type { Encodable, Outcome } from '@kvstore/state-machine';
import type { Failure } from '@kvstore/contract';
import type { WriteRoute } from './call-tracer.ts';

/** One write on its way. */
export interface PendingWrite {
  readonly command: Encodable;
  /** Revision of the access rules that allowed it. 0: there were none. */
  readonly allowedBy: number;
  /** Upper bound of its encoded size. */
  readonly bytesMax: number;
  readonly deadlineMs: number;
  /** Of a write that is traced. */
  readonly route?: WriteRoute | undefined;
  /** Called exactly once. */
  readonly settle: (result: Outcome | Failure) => void;
}

export interface OutstandingBatch {
  readonly batchNo: number;
  readonly bytes: Uint8Array;
  /** One per command, in order. Undefined once it is answered. */
  readonly waiting: (PendingWrite | undefined)[];
  /** Of those that are traced. */
  readonly routes: readonly WriteRoute[];
  /** Sum over its writes. */
  readonly bytesMax: number;
  readonly earliestDeadlineMs: number;
  readonly latestDeadlineMs: number;
  /** Copies that were handed to the bus and not certainly refused. While it is above 0, the batch may be in the log. */
  copies: number;
  /** Index at which the batch is committed, by the leader's answer. */
  committedAt: LogIndex | undefined;
  /** The storage that should send the outcome, as named by the last attempt. */
  home: NodeId | undefined;
  attempts: number;
  /** How often the leader has had no room for it. */
  refusals: number;
  /** A later batch that may have one of its keys is in the log. */
  isOvertaken: boolean;
  queries: number;
  /** Earliest time of the next attempt or the next outcome query. */
  nextActionMs: number;
  querying: boolean;
}

/** Answers all requests that still wait. */
export function settleAll(
  batch: OutstandingBatch,
  result: (place: number) => Outcome | Failure,
): void {
  for (const [place, waiting] of batch.waiting.entries()) {
    if (waiting === undefined) continue;
    batch.waiting[place] = undefined;
    waiting.settle(result(place));
  }
}

export function routesOf(writes: readonly PendingWrite[]): readonly WriteRoute[] {
  const routes: WriteRoute[] = [];
  for (const { route } of writes) if (route !== undefined) routes.push(route);
  return routes;
}

/** A copy of the batch was handed to the bus. */
export function noteAttempt({ routes }: OutstandingBatch, home: NodeId, nowMs: number): void {
  for (const route of routes) {
    const { firstMs = nowMs, attempts = 0 } = route.sent ?? {};
    route.sent = { firstMs, lastMs: nowMs, attempts: attempts + 1 };
    route.home = home;
  }
}
