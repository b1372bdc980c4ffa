import { setImmediate as nextTurn } from 'node:timers/promises';
import { linkedThreads } from '@kvstore/testing';
import { CHUNKS_AT_ONCE } from '../values/values.ts';
import { shareSlots } from './shared-slots.ts';

test('the chunks of all threads share the slots, and a failed chunk frees its own', async () => {
  const threads = linkedThreads(2 * CHUNKS_AT_ONCE).map((thread) => shareSlots(thread, {}));
  let [inFlight, peak] = [0, 0];
  const failingChunk = async (): Promise<void> => {
    peak = Math.max(peak, ++inFlight);
    await nextTurn();
    inFlight -= 1;
    throw new Error('lost');
  };
  await Promise.all(
    threads.map((slots) => expect(slots.run(failingChunk)).rejects.toThrow('lost')),
  );
  expect(peak).toBeLessThanOrEqual(CHUNKS_AT_ONCE);
});
