/**
 * Values of 300 kB under keys of their own, so that memtables are flushed and logs are cut soon, and that a
 * snapshot takes its time.
 */
import type { Cluster } from '../cluster.ts';
import { largeValue, sumOf } from './large-value.ts';

const VALUE_BYTES = 300_000;

export class BigValues {
  readonly #cluster: Cluster;
  readonly #count: number;

  constructor(cluster: Cluster, count: number) {
    this.#cluster = cluster;
    this.#count = count;
  }

  get bytes(): number {
    return this.#count * VALUE_BYTES;
  }

  async write(): Promise<void> {
    for (let i = 0; i < this.#count; i++) {
      const body = largeValue(VALUE_BYTES, i);
      const response = await fetch(this.#url(i), { method: 'PUT', body });
      expect(response.status).toBe(201);
    }
  }

  /** Checks the first two values and the last one. */
  async expectThere(): Promise<void> {
    for (const i of [0, 1, this.#count - 1]) {
      const body = new Uint8Array(await (await fetch(this.#url(i))).arrayBuffer());
      expect(sumOf(body)).toBe(sumOf(largeValue(VALUE_BYTES, i)));
    }
  }

  #url(i: number): string {
    return `${this.#cluster.http[0]}/api/v1/keys/big-${i}`;
  }
}
