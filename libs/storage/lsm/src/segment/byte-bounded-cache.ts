/**
 * A cache with a limit in bytes. It evicts by second chance (Corbató 1968), an approximation of
 * "least recently used": if the entry at the front of the queue was used since its last turn, it
 * moves to the end instead. With exact LRU, every hit would have to move its entry, and hits are
 * far more frequent than evictions.
 *
 * A long scan reads many blocks only once, and would push the useful entries out. So entries that
 * are added within `withTransientEntries` have a small limit of their own, and are evicted in FIFO
 * order to meet it. They count toward the cache's total limit too, and are in its queue like any
 * other entry. A hit outside of `withTransientEntries` promotes such an entry to a regular entry.
 */

/** Memory for the objects of an entry, besides its bytes. */
const ENTRY_OVERHEAD_BYTES = 128;
/**
 * The limit for all transient entries together. A scan needs one block at a time from each LSM
 * level and value file that it reads.
 */
const TRANSIENT_BYTES_MAX = 2 * 1024 * 1024;
/**
 * Larger entries are not cached transiently: such a block holds a single large value, which a scan
 * reads only once.
 */
const TRANSIENT_ENTRY_BYTES_MAX = 128 * 1024;
/** Evictions leave gaps, so a cache that is full in effect is a little below its limit. */
const FULL_FRACTION = 0.98;

interface Entry<Value> {
  readonly value: Value;
  readonly bytes: number;
  used: boolean;
  isTransient: boolean;
}

export interface CacheStatistics {
  readonly bytes: number;
  /** Lookups that found their entry. */
  readonly hits: number;
  readonly misses: number;
}

export class ByteBoundedCache<Value> {
  #bytesMax: number;
  /** In the order in which entries are considered for eviction. */
  readonly #entries = new Map<number, Entry<Value>>();
  /** The keys of the transient entries, the oldest first. */
  readonly #transient = new Set<number>();
  #transientBytes = 0;
  #isInTransientRead = false;
  #bytes = 0;
  #hits = 0;
  #misses = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get bytesMax(): number {
    return this.#bytesMax;
  }

  get isFull(): boolean {
    return this.#bytes > FULL_FRACTION * this.#bytesMax;
  }

  /** Sets a new limit, and evicts entries to meet it. */
  resize(bytesMax: number): void {
    this.#bytesMax = bytesMax;
    if (this.#bytes > bytesMax) this.#makeRoom(0);
  }

  get statistics(): CacheStatistics {
    return { bytes: this.#bytes, hits: this.#hits, misses: this.#misses };
  }

  /** Runs `read`. The entries that it adds are transient, because it needs them only briefly. */
  withTransientEntries<Result>(read: () => Result): Result {
    this.#isInTransientRead = true;
    try {
      return read();
    } finally {
      this.#isInTransientRead = false;
    }
  }

  get(key: number): Value | undefined {
    const entry = this.#entries.get(key);
    if (entry === undefined) {
      this.#misses += 1;
      return undefined;
    }
    this.#hits += 1;
    if (!this.#isInTransientRead) {
      entry.used = true;
      this.#endTransient(key, entry);
    }
    return entry.value;
  }

  /**
   * Stores `value`, unless it is larger than the whole cache, or would be transient and exceeds
   * `TRANSIENT_ENTRY_BYTES_MAX`. The key must not be in the cache.
   */
  add(key: number, value: Value, byteLength: number): void {
    const bytes = byteLength + ENTRY_OVERHEAD_BYTES;
    const isTransient = this.#isInTransientRead;
    if (bytes > this.#bytesMax || (isTransient && byteLength > TRANSIENT_ENTRY_BYTES_MAX)) return;
    if (isTransient) this.#addTransient(key, bytes);
    this.#makeRoom(bytes);
    this.#entries.set(key, { value, bytes, used: false, isTransient });
    this.#bytes += bytes;
  }

  /**
   * Removes `count` entries with consecutive keys, starting at `first`. Missing entries are
   * ignored.
   */
  remove(first: number, count = 1): void {
    for (let key = first; key < first + count && this.#entries.size > 0; key++) {
      const entry = this.#entries.get(key);
      if (entry === undefined) continue;
      this.#entries.delete(key);
      this.#bytes -= entry.bytes;
      this.#endTransient(key, entry);
    }
  }

  #addTransient(key: number, bytes: number): void {
    for (const oldest of this.#transient) {
      if (this.#transientBytes + bytes <= TRANSIENT_BYTES_MAX) break;
      this.remove(oldest);
    }
    this.#transient.add(key);
    this.#transientBytes += bytes;
  }

  /** Stops counting an entry as transient, when it is promoted or removed. */
  #endTransient(key: number, entry: Entry<Value>): void {
    if (!entry.isTransient) return;
    entry.isTransient = false;
    this.#transient.delete(key);
    this.#transientBytes -= entry.bytes;
  }

  /**
   * Evicts entries until `bytes` more fit. A used entry gets its second chance by being reinserted
   * at the end of the map, where this same loop may reach it again.
   */
  #makeRoom(bytes: number): void {
    for (const [key, entry] of this.#entries) {
      if (this.#bytes + bytes <= this.#bytesMax) return;
      this.#entries.delete(key);
      if (entry.used) {
        entry.used = false;
        this.#entries.set(key, entry);
      } else {
        this.#bytes -= entry.bytes;
        this.#endTransient(key, entry);
      }
    }
  }
}
