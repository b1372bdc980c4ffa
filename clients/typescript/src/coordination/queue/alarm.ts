/** Wakes one waiting loop. A ring while nobody waits ends the next wait. */
import { clearTimeout, setImmediate, setTimeout } from '../../runtime/clock.ts';

export class Alarm {
  #rung = Promise.withResolvers<void>();

  readonly ring = (): void => this.#rung.resolve();

  /** Resolves a turn of the event loop after the ring, so that events of one turn are handled together. */
  async wait(limitMs: number): Promise<void> {
    const timer = setTimeout(this.ring, Math.max(limitMs, 0));
    await this.#rung.promise;
    clearTimeout(timer);
    await new Promise<void>((resolve) => (setImmediate ?? setTimeout)(() => resolve()));
    this.#rung = Promise.withResolvers();
  }
}
