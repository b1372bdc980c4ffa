/** Spreads the long steps of all answers over turns of the event loop, so that small requests run between any two. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Semaphore } from '@kvstore/std';

/** The queue holds at most one waiter per answer. */
const turns = new Semaphore(1);

/** Resolves for one caller per event loop turn, in order of arrival. */
export function ownTurn(): Promise<void> {
  return turns.run(() => nextTurn());
}
