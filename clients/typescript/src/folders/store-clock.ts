/**
 * The store's clock, which determines when keys expire. The time is fetched once, on first use, and
 * then advanced with the local monotonic clock.
 */
import type { KvClient } from '../kv-client.ts';

export class StoreClock {
  /** Whether this machine's clock was used instead, as in a dry run. */
  isLocal = false;
  readonly #kv: KvClient | undefined;
  #offsetMs: Promise<number> | undefined;

  /** Without `kv`, this machine's clock is used. */
  constructor(kv?: KvClient) {
    this.#kv = kv;
  }

  /** Negative for a time that has passed. */
  async msUntil(timeMs: number): Promise<number> {
    return timeMs - (await this.nowMs());
  }

  async nowMs(): Promise<number> {
    const offsetMs = await (this.#offsetMs ??= this.#fetchOffset());
    return Math.ceil(performance.now() + offsetMs);
  }

  async #fetchOffset(): Promise<number> {
    const reply = await this.#kv?.call('WhoAmI', {});
    this.isLocal = !reply?.time;
    return new Date(reply?.time ?? Date.now()).getTime() - performance.now();
  }
}
