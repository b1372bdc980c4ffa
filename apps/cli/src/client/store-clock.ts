/** The store's time, by which keys expire. The store is asked once, at the first use, and the monotonic clock counts from there. */
import { type KvClient, KvError } from '@kvstore/client';

export class StoreClock {
  /** This machine's clock was used instead, as in a dry run or with a gateway older than 0.4.0. */
  isLocal = false;
  readonly #kv: KvClient | undefined;
  #offsetMs: Promise<number> | undefined;

  /** Without a client, no store is asked. */
  constructor(kv?: KvClient) {
    this.#kv = kv;
  }

  /** Negative for a time that has passed. */
  async msUntil(timeMs: number): Promise<number> {
    const offsetMs = await (this.#offsetMs ??= this.#askOffset());
    return timeMs - Math.ceil(performance.now() + offsetMs);
  }

  async #askOffset(): Promise<number> {
    const reply = await this.#kv?.call('WhoAmI', {}).catch((error: unknown) => {
      if (KvError.is(error, 'ROUTE_NOT_FOUND')) return undefined;
      throw error;
    });
    this.isLocal = !reply?.time;
    return new Date(reply?.time ?? Date.now()).getTime() - performance.now();
  }
}
