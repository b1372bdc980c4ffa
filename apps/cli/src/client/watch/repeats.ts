import { setTimeout as sleep } from 'node:timers/promises';
import { Backoff } from '@kvstore/std';

const PAUSES = { pauseMsMin: 1_000, pauseMsMax: 60_000 };

/**
 * Yields each item, and again after a pause for as long as `hasFailed` and no newer one has come.
 * The caller must end `items` when it stops early.
 */
export async function* repeatingFailed<Item>(
  items: AsyncIterator<Item, void>,
  hasFailed: () => boolean,
): AsyncGenerator<Item> {
  let next = await items.next();
  while (!next.done) {
    const item = next.value;
    yield item;
    const newer = items.next();
    const backoff = new Backoff(PAUSES);
    const pause = () => sleep(backoff.nextMs(), undefined, { ref: false });
    while (hasFailed() && (await Promise.race([newer, pause()])) === undefined) yield item;
    next = await newer;
  }
}
