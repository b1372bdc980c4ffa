/**
 * Gives each CPU-heavy step of building a response its own turn of the event loop, so that small
 * requests can run between the steps.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Semaphore } from '@kvstore/std';

/** The queue holds at most one waiter per answer. */
const turns = new Semaphore(1);

/** Resolves for one caller per event loop turn, in order of arrival. */
export function ownTurn(): Promise<void> {
  return turns.run(() => nextTurn());
}
