/**
 * An `OrderedStore` in a sorted array, which checks that its caller keeps to the rules of the port.
 * Bytes that it returned turn to 0xEE at the next write.
 * Point lookups must fit the bloom filters of a real store.
 */
/// <reference lib="esnext.typedarrays" />
import { filterPrefixLengthOf } from '@kvstore/lsm';
import { assert, compareBytes, equalBytes } from '@kvstore/std';
import { cursorOver, shortestHead } from '@kvstore/testing';
import { KEY_RULES } from './ordered-keys.ts';
import type { KeyBounds, KeyValue, OrderedStore, PairCursor, ValueHead } from './ordered-store.ts';

const filterPrefixLength = filterPrefixLengthOf(KEY_RULES);

export class MemoryStore implements OrderedStore {
  writtenBytes = 0;
  #pairs: KeyValue[] = [];
  /** The copies that were returned since the last write, by their originals. */
  readonly #handedOut = new Map<Uint8Array, Uint8Array>();
  #writes = 0;

  get writes(): number {
    return this.#writes;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    assert(filterPrefixLength(key) === key.length, 'a point lookup of a key without a filter');
    const pair = this.#pairs[this.#seek(key)];
    return pair !== undefined && equalBytes(pair.key, key) ? this.#lend(pair.value) : undefined;
  }

  newest(from: Uint8Array, prefixLength: number): Uint8Array | undefined {
    return this.first(from, prefixLength)?.value;
  }

  newestHead(from: Uint8Array, prefixLength: number): ValueHead | undefined {
    return shortestHead(this.newest(from, prefixLength));
  }

  first(from: Uint8Array, prefixLength: number): KeyValue | undefined {
    assert(filterPrefixLength(from) === prefixLength, 'a prefix that no filter is built over');
    const pair = this.#pairs[this.#seek(from)];
    if (pair === undefined) return undefined;
    const prefix = from.subarray(0, prefixLength);
    if (!equalBytes(pair.key.subarray(0, prefixLength), prefix)) return undefined;
    return { key: this.#lend(pair.key), value: this.#lend(pair.value) };
  }

  *scan({ from, to, reverse = false }: KeyBounds): Iterable<KeyValue> {
    const writes = this.#writes;
    const end = to === undefined ? this.#pairs.length : this.#seek(to);
    const inside = this.#pairs.slice(this.#seek(from), end);
    for (const pair of reverse ? inside.reverse() : inside) {
      assert(writes === this.#writes, 'a scan across a write');
      yield { key: this.#lend(pair.key), value: this.#lend(pair.value) };
    }
  }

  cursor(bounds: KeyBounds): PairCursor {
    return cursorOver(this.scan(bounds));
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.writtenBytes += key.length + value.length;
    this.#beginWrite();
    const pair = { key: key.slice(), value: value.slice() };
    const at = this.#seek(key);
    const present = this.#pairs[at];
    const replaced = present !== undefined && equalBytes(present.key, key) ? 1 : 0;
    this.#pairs.splice(at, replaced, pair);
  }

  delete(key: Uint8Array): void {
    this.#beginWrite();
    const at = this.#seek(key);
    const present = this.#pairs[at];
    if (present !== undefined && equalBytes(present.key, key)) this.#pairs.splice(at, 1);
  }

  /** Every pair in order, as text. */
  dump(): string[] {
    return this.#pairs.map((pair) => `${hex(pair.key)} = ${hex(pair.value)}`);
  }

  pairs(): readonly KeyValue[] {
    return [...this.#pairs];
  }

  clone(): MemoryStore {
    const copy = new MemoryStore();
    copy.#pairs = [...this.#pairs];
    return copy;
  }

  #lend(bytes: Uint8Array): Uint8Array {
    const lent = this.#handedOut.get(bytes) ?? bytes.slice();
    this.#handedOut.set(bytes, lent);
    return lent;
  }

  #beginWrite(): void {
    this.#writes += 1;
    for (const lent of this.#handedOut.values()) lent.fill(0xee);
    this.#handedOut.clear();
  }

  /** Position of the first key at or after `key`. */
  #seek(key: Uint8Array): number {
    let low = 0;
    let high = this.#pairs.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const pair = this.#pairs[middle];
      if (pair !== undefined && compareBytes(pair.key, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

export function hex(bytes: Uint8Array): string {
  return bytes.toHex();
}
