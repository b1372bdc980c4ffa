/**
 * A map for entries that are added and deleted at a high rate, such as the requests in flight.
 *
 * A `Map` replaces its hash table whenever that has filled up with deleted entries. Once a table is
 * in V8's old generation, all its successors are allocated there, and each discarded table keeps its
 * last entries alive until a full collection. Finished requests are then promoted, with all that
 * they refer to. This class moves its entries to a new `Map` now and then, whose tables die young.
 */
const INSERTS_PER_MAP_MIN = 64;

export class InFlightMap<Key, Value extends object> {
  #map = new Map<Key, Value>();
  #insertsLeft = INSERTS_PER_MAP_MIN;

  get size(): number {
    return this.#map.size;
  }

  get(key: Key): Value | undefined {
    return this.#map.get(key);
  }

  set(key: Key, value: Value): void {
    if (--this.#insertsLeft === 0) this.#renew();
    this.#map.set(key, value);
  }

  delete(key: Key): boolean {
    return this.#map.delete(key);
  }

  clear(): void {
    this.#map = new Map();
  }

  /**
   * The values in the order of insertion. Those that are deleted meanwhile are skipped, and those
   * that are added meanwhile may be.
   */
  *values(): Generator<Value> {
    for (const key of this.#map.keys()) {
      const value = this.#map.get(key);
      if (value !== undefined) yield value;
    }
  }

  #renew(): void {
    const renewed = new Map<Key, Value>();
    for (const [key, value] of this.#map) renewed.set(key, value);
    this.#map = renewed;
    // The copy costs a constant for each insert, however large the map is.
    this.#insertsLeft = INSERTS_PER_MAP_MIN + 4 * renewed.size;
  }
}
