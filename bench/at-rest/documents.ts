/** Documents of 2 KB under random keys, and the requests that write and read them. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { restSender } from '../load/calls.ts';
import { putKeys } from '../load/prefill.ts';
import { anyOf, Values } from '../load/values.ts';
import { type Dialect, RANGE_KEYS, type RestRequest } from '../systems/dialect.ts';
import type { System } from '../systems/system.ts';

export const READS = {
  get: { operation: 'get', hasValues: true },
  listing: { operation: 'range', hasValues: true },
  keys_only: { operation: 'range', hasValues: false },
} as const;
export type ReadName = keyof typeof READS;

export const FIRST_RANGE_KEYS = 10;
const PREFIX = 'doc-';
const PREFIX_END = 'doc.';
/** The load generator holds this many different requests. Their keys lie in nearly all blocks. */
const REQUESTS_MAX = 100_000;
const SAMPLE = 20;

export class Documents {
  readonly values = new Values('json', 2_000);
  readonly count: number;
  readonly #sortedKeys: readonly string[];

  constructor(megabytes: number) {
    this.count = Math.round((megabytes * 1e6) / this.values.bytes);
    this.#sortedKeys = Array.from({ length: this.count }, (_, at) => keyOf(at)).sort();
  }

  /** Writes the documents in an order that has nothing to do with that of their keys. */
  fill(system: System): Promise<void> {
    return putKeys(system, this.count, keyOf);
  }

  /** Requests that are spread evenly over the keys. */
  requests(dialect: Dialect, read: ReadName): readonly RestRequest[] {
    const positions = this.count - RANGE_KEYS;
    const length = Math.min(positions, REQUESTS_MAX);
    return Array.from({ length }, (_, at) =>
      this.#request(dialect, read, Math.floor((at * positions) / length)),
    );
  }

  /** Throws unless some answers have the right keys, and values that were written. */
  async checkSample(system: System, read: ReadName): Promise<void> {
    const { dialect } = system;
    const { operation, hasValues } = READS[read];
    const { send, close } = await restSender(system, 1);
    try {
      for (let call = 0; call < SAMPLE; call++) {
        const position = Math.floor(Math.random() * (this.count - RANGE_KEYS));
        const body = await send(this.#request(dialect, read, position));
        const keys = this.#sortedKeys.slice(position, position + RANGE_KEYS);
        if (operation === 'range') assert.deepEqual(dialect.listedKeys(body), keys);
        if (hasValues) assert(this.values.has(anyOf(dialect.restValues(operation, body))));
      }
    } finally {
      close();
    }
  }

  /** Lists as Kubernetes does: a few keys, and the count of all. Returns the milliseconds. */
  async timeFirstRange(etcdUrl: string): Promise<number> {
    const [key, end] = [PREFIX, PREFIX_END].map((text) => Buffer.from(text).toString('base64'));
    const body = JSON.stringify({ key, range_end: end, limit: FIRST_RANGE_KEYS });
    const beganMs = performance.now();
    const answer = await (await fetch(`${etcdUrl}/v3/kv/range`, { method: 'POST', body })).text();
    const tookMs = Math.round(performance.now() - beganMs);
    const { count, kvs } = JSON.parse(answer) as { count?: string; kvs?: readonly unknown[] };
    assert.deepEqual([Number(count), kvs?.length], [this.count, FIRST_RANGE_KEYS], answer);
    return tookMs;
  }

  /** A listing ends after its last key, because etcd would otherwise count all later keys. */
  #request(dialect: Dialect, read: ReadName, position: number): RestRequest {
    const start = this.#sortedKeys[position] as string;
    if (read === 'get') return dialect.rest('get', start);
    const end = this.#sortedKeys[position + RANGE_KEYS] as string;
    return dialect.listing({ start, end, keysOnly: !READS[read].hasValues });
  }
}

function keyOf(index: number): string {
  return PREFIX + hash('sha1', String(index)).slice(0, 24);
}
