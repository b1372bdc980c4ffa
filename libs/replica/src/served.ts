/** When reads may be answered: once the replica serves and has applied what they wait for. */
import { ReadStatus } from '@kvstore/contract';
import type { LogIndex } from '@kvstore/std';
import type { StateMachine } from '@kvstore/state-machine';
import type { Awaited, Waiters } from './waiters.ts';

export interface Served {
  serves(): boolean;
  /** A new one after each replacement of the store. */
  stateMachine(): StateMachine;
  reached(): Awaited;
  /** The replica has to apply everything up to `index`. */
  need(index: LogIndex): void;
  /** Reports an exception that fails only the read that threw it. False: it is not of that kind, and `failed` must follow. */
  confine(error: unknown): boolean;
  failed(error: unknown): void;
}

/** Whether this storage can answer what waits for `awaited`. The store may have been replaced since it once could. */
export function isReached(served: Served, awaited: Awaited): boolean {
  // Why `serves`, even if `awaited` is reached: the data may be of another cluster, with keys and sessions of the same names.
  if (!served.serves()) return false;
  const now = served.reached();
  return awaited.index <= now.index && awaited.revision <= now.revision;
}

/** Calls `done` once: with `served` when `awaited` is reached, otherwise with the reason why not. */
export function whenReached(
  served: Served,
  waiters: Waiters,
  awaited: Awaited,
  waitMs: number,
  done: (status: ReadStatus) => void,
): void {
  if (isReached(served, awaited)) {
    done(ReadStatus.served);
    return;
  }
  if (!served.serves()) {
    done(ReadStatus.behind);
    return;
  }
  const waits = waiters.add(awaited, waitMs, (reached) => {
    done(reached ? ReadStatus.served : ReadStatus.behind);
  });
  if (waits) served.need(awaited.index);
  else done(ReadStatus.overloaded);
}
