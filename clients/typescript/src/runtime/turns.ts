/**
 * Collects the items of one event loop turn, and flushes them at the end of the turn, or earlier if
 * there are enough.
 */
import { setImmediate, setTimeout } from './clock.ts';

export const scheduleAfterTurn: (run: () => void) => void = createScheduler(globalThis);

interface Engine {
  readonly MessageChannel?: typeof MessageChannel;
}

/**
 * Picks the best available way to run a function after the current turn: `setImmediate`, else a
 * `MessageChannel`, else a timer. The imported `setImmediate` is undefined in browsers.
 */
function createScheduler(globals: Engine) {
  const immediate = setImmediate;
  if (immediate !== undefined) return (run: () => void) => void immediate(run);
  // Read `MessageChannel` only when it is needed, because reading it makes Node.js load its worker
  // threads module.
  const { MessageChannel: Channel } = globals;
  if (Channel === undefined) return (run: () => void) => void setTimeout(run);
  // Use a channel, because browsers delay nested timers by 4 ms.
  const { port1, port2 } = new Channel();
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
