/**
 * A key that is only ever overwritten with the next number, every write repeated under the same
 * idempotency key until it is decided: its version shows what was lost and what was applied twice.
 */
import type { Cluster } from '../cluster.ts';

const DECIDED_MS_MAX = 30_000;

export class Counter {
  readonly key: string;
  readonly #cluster: Cluster;
  #value = 0;
  /** The index of the current gateway. The next gateway is used if it does not answer. */
  #gateway = 0;

  constructor(cluster: Cluster, key = 'counter') {
    this.#cluster = cluster;
    this.key = key;
  }

  get value(): number {
    return this.#value;
  }

  /** Writes `count` times, and reads the last one back. */
  async advance(count = 5): Promise<void> {
    for (let i = 0; i < count; i++) {
      this.#value += 1;
      expect(await this.#write()).toBe(this.#value);
    }
    const response = await fetch(this.#url);
    expect({ status: response.status, value: await response.text() }).toEqual({
      status: 200,
      value: String(this.#value),
    });
  }

  /** Keeps writing until `until` settles. */
  async advanceDuring<Result>(until: Promise<Result>): Promise<Result> {
    let over = false;
    const settled = until.finally(() => {
      over = true;
    });
    do await this.advance(1);
    while (!over);
    return settled;
  }

  get #url(): string {
    const { http } = this.#cluster;
    return `${http[this.#gateway % http.length]}/api/v1/keys/${this.key}`;
  }

  async #write(): Promise<number> {
    const headers = { 'idempotency-key': `${this.key}=${this.#value}` };
    for (const until = performance.now() + DECIDED_MS_MAX; ;) {
      try {
        const body = String(this.#value);
        const response = await fetch(`${this.#url}?timeout=2s`, { method: 'PUT', body, headers });
        const answer = (await response.json()) as { version: number };
        if (response.ok) return answer.version;
        if (response.status < 500 && response.status !== 429) {
          throw new Error(`${response.status} ${JSON.stringify(answer)}`);
        }
      } catch (error) {
        if ((error as Error).name !== 'TypeError') throw error;
        this.#gateway += 1;
      }
      if (performance.now() > until) throw new Error(`${this.key}=${this.#value} is not decided`);
    }
  }
}
