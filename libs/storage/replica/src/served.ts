/**
 * Decides when a read may be answered: once the replica serves and has applied the entries that the
 * read depends on.
 */
import { ReadStatus } from '@kvstore/contract';
import type { LogIndex } from '@kvstore/std';
import type { StateMachine } from '@kvstore/state-machine';
import type { AwaitedPosition, Waiters } from './waiters.ts';

/** The replica, as seen by the code that answers reads. */
export interface Served {
  isServing(): boolean;
  /** The cluster to which the data belongs. */
  clusterTag(): number | undefined;
  /** Returns a new instance after each replacement of the store. */
  stateMachine(): StateMachine;
  /** The log index and revision that have been applied. A read waits for a position of the same form. */
  appliedPosition(): AwaitedPosition;
  /** Requests that the replica apply all entries up to `index`. */
  need(index: LogIndex): void;
  /**
   * If `error` concerns only the read that threw it, reports the error and returns true. Otherwise
   * returns false, and the caller must call `onFailure`.
   */
  tryConfineError(error: unknown): boolean;
  onFailure(error: unknown): void;
}

/**
 * Whether this storage serves and has reached `awaited`. The result can become false again if the
 * store is replaced.
 */
export function isReached(served: Served, awaited: AwaitedPosition): boolean {
  // Check `isServing` even if `awaited` is reached. A replica that does not serve may hold the data
  // of another cluster, with keys and sessions of the same names.
  if (!served.isServing()) return false;
  const now = served.appliedPosition();
  return awaited.index <= now.index && awaited.revision <= now.revision;
}

/**
 * Calls `done` once: with `ReadStatus.served` when `awaited` is reached, otherwise with the reason
 * why not.
 */
export function whenReached(
  served: Served,
  waiters: Waiters,
  awaited: AwaitedPosition,
  waitMs: number,
  done: (status: ReadStatus) => void,
): void {
  if (isReached(served, awaited)) {
    done(ReadStatus.served);
    return;
  }
  if (!served.isServing()) {
    done(ReadStatus.behind);
    return;
  }
  // `add` returns false if too many reads are already waiting.
  const isWaiting = waiters.add(awaited, waitMs, (reached) => {
    done(reached ? ReadStatus.served : ReadStatus.behind);
  });
  if (isWaiting) served.need(awaited.index);
  else done(ReadStatus.overloaded);
}
