/** Writers that keep a cluster busy, and ignore failed writes. */
import { KvClient } from '@kvstore/client';
import type { Cluster } from '../cluster.ts';
import { Loops } from './loops.ts';

export class BusyWriters {
  readonly #kv: KvClient;
  readonly #loops: Loops;
  written = 0;

  /** Each writer sequentially writes random keys under `prefixes`. */
  constructor(cluster: Cluster, prefixes: readonly string[], writers = 8) {
    this.#kv = new KvClient(cluster.http, { timeout: '2s' });
    this.#loops = new Loops(writers, async (writer, turn) => {
      const n = writer + 7 * turn;
      const key = `${prefixes[(n * 31) % prefixes.length]}${n % 3}`;
      const write = n % 10 === 0 ? this.#kv.delete(key) : this.#kv.put(key, `${writer} ${n}`);
      await write.then(
        () => (this.written += 1),
        () => undefined,
      );
    });
  }

  /** Stops the writers, and returns the store's revision. */
  async stop(): Promise<number> {
    await this.#loops.stop();
    return (await this.#kv.put('last', 'x', { timeout: '60s' })).revision;
  }
}
