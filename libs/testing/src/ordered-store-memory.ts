/**
 * The ordered store in a sorted array: simple and slow. It throws if a scan continues after a
 * write, which the port forbids.
 */
import { assert, compareBytes, equalBytes } from '@kvstore/std';
import {
  KEY_RULES,
  type KeyBounds,
  type KeyValue,
  type OrderedStore,
  type PairCursor,
  type ValueHead,
} from '@kvstore/state-machine';
import { cursorOver } from './pair-cursor-memory.ts';

export class MemoryOrderedStore implements OrderedStore {
  #pairs: readonly KeyValue[] = [];
  #writes = 0;

  get pairs(): readonly KeyValue[] {
    return this.#pairs;
  }

  /** A store with these pairs, which must be in order. */
  static of(pairs: readonly KeyValue[]): MemoryOrderedStore {
    const store = new MemoryOrderedStore();
    store.#pairs = pairs;
    return store;
  }

  /** Another store with the same pairs. */
  copy(): MemoryOrderedStore {
    const copy = new MemoryOrderedStore();
    copy.#pairs = this.#pairs;
    return copy;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const pair = this.#pairs[this.#seek(key)];
    return pair !== undefined && equalBytes(pair.key, key) ? pair.value : undefined;
  }

  newest(from: Uint8Array, prefixLength: number): Uint8Array | undefined {
    return this.first(from, prefixLength)?.value;
  }

  newestHead(from: Uint8Array, prefixLength: number): ValueHead | undefined {
    return shortestHead(this.newest(from, prefixLength));
  }

  first(from: Uint8Array, prefixLength: number): KeyValue | undefined {
    const pair = this.#pairs[this.#seek(from)];
    const prefix = from.subarray(0, prefixLength);
    return pair !== undefined && equalBytes(pair.key.subarray(0, prefixLength), prefix)
      ? pair
      : undefined;
  }

  *scan({ from, to, reverse = false }: KeyBounds): Iterable<KeyValue> {
    const writes = this.#writes;
    const end = to === undefined ? this.#pairs.length : this.#seek(to);
    const inside = this.#pairs.slice(this.#seek(from), Math.max(end, 0));
    for (const pair of reverse ? inside.reverse() : inside) {
      yield pair;
      assert(this.#writes === writes, 'a scan must not continue after a write');
    }
  }

  cursor(bounds: KeyBounds): PairCursor {
    return cursorOver(this.scan(bounds));
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#replace(key, [{ key: key.slice(), value: value.slice() }]);
  }

  delete(key: Uint8Array): void {
    this.#replace(key, []);
  }

  #replace(key: Uint8Array, by: readonly KeyValue[]): void {
    const at = this.#seek(key);
    const present = this.#pairs[at];
    const replaced = present !== undefined && equalBytes(present.key, key) ? 1 : 0;
    this.#pairs = this.#pairs.toSpliced(at, replaced, ...by);
    this.#writes += 1;
  }

  /** Position of the first key at or after `key`. */
  #seek(key: Uint8Array): number {
    let low = 0;
    let high = this.#pairs.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareBytes((this.#pairs[middle] as KeyValue).key, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** As little as the port allows, so that tests notice a caller that reads beyond a head. */
export function shortestHead(value: Uint8Array | undefined): ValueHead | undefined {
  return value && { bytes: value.subarray(0, KEY_RULES.valueHeads.bytes), length: value.length };
}
