/** Writers that keep a cluster busy, and ignore failed writes. */
import { KvClient } from '@kvstore/client';
import type { ClusterProcess } from '../cluster-process.ts';

export class BusyWriters {
  readonly #kv: KvClient;
  readonly #running: Promise<void>[];
  #isOver = false;
  written = 0;

  /** Each writer sequentially writes random keys under `prefixes`. */
  constructor(cluster: ClusterProcess, prefixes: readonly string[], writers = 8) {
    this.#kv = new KvClient(cluster.http, { timeout: '2s' });
    this.#running = Array.from({ length: writers }, (_, writer) => this.#run(writer, prefixes));
  }

  /** Stops the writers, and returns the store's revision. */
  async stop(): Promise<number> {
    this.#isOver = true;
    await Promise.all(this.#running);
    return (await this.#kv.put('last', 'x', { timeout: '60s' })).revision;
  }

  async #run(writer: number, prefixes: readonly string[]): Promise<void> {
    for (let n = writer; !this.#isOver; n += 7) {
      const key = `${prefixes[(n * 31) % prefixes.length]}${n % 3}`;
      const write = n % 10 === 0 ? this.#kv.delete(key) : this.#kv.put(key, `${writer} ${n}`);
      const isDone = await write.then(
        () => true,
        () => false,
      );
      if (isDone) this.written += 1;
    }
  }
}
