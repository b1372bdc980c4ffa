/**
 * Collects the items of one event loop turn, and flushes them at the end of the turn, or earlier if
 * there are enough.
 */
import { isPage } from './async-context.ts';
import { setImmediate, setTimeout } from './clock.ts';

/** Runs a function after the current turn. */
export const scheduleAfterTurn: (run: () => void) => void = createScheduler();

function createScheduler() {
  const immediate = setImmediate;
  if (immediate !== undefined) return (run: () => void) => void immediate(run);
  // On a server, a channel would throw (the edge runtime), or serve only one request (workerd).
  if (!isPage() || !('MessageChannel' in globalThis))
    return (run: () => void) => void setTimeout(run);
  // Use a channel, because browsers delay nested timers by 4 ms.
  const { port1, port2 } = new MessageChannel();
  const waiting: (() => void)[] = [];
  port1.addEventListener('message', () => waiting.shift()?.());
  port1.start();
  return (run: () => void) => {
    waiting.push(run);
    port2.postMessage(null);
  };
}

export class Turns<Item> {
  readonly #send: (items: readonly Item[]) => void;
  readonly #itemsMax: number;
  #items: Item[] = [];

  constructor(itemsMax: number, send: (items: readonly Item[]) => void) {
    this.#itemsMax = itemsMax;
    this.#send = send;
  }

  add(item: Item): void {
    this.#items.push(item);
    if (this.#items.length === 1) scheduleAfterTurn(this.#flush);
    else if (this.#items.length === this.#itemsMax) this.#flush();
  }

  readonly #flush = (): void => {
    if (this.#items.length === 0) return;
    const items = this.#items;
    this.#items = [];
    this.#send(items);
  };
}
