/**
 * A store that was made from the files of a backup (`start-over.ts`) has records with the revisions,
 * versions and times of the old cluster. The state machine reads each of them as the first version of its
 * key, written by the restore. So nothing that a client remembers of the old cluster matches, and the
 * restore need not rewrite a file.
 *
 * The keys of these records keep their old revisions. Those are below the watermark, where only their
 * order matters.
 *
 *   stored: u64 revision · u64 log time
 */
import {
  ByteReader,
  ByteWriter,
  logTimeMs,
  type LogTimeMs,
  revision,
  type Revision,
} from '@kvstore/std';
import { RESTORED_KEY, revisionOf, Space } from '../ordered-keys.ts';
import type {
  KeyBounds,
  KeyValue,
  OrderedStore,
  PairCursor,
  PlacedPair,
} from '../ordered-store.ts';
import { Slab } from '../slab.ts';
import { asFirstVersion, isValueRecord, readModRevision } from '../stored-record.ts';

interface Restore {
  /** Above that of every restored record. */
  readonly revision: Revision;
  readonly at: LogTimeMs;
}

const NOTHING = new Uint8Array(0);

export function markRestored(store: OrderedStore, { revision: first, at }: Restore): void {
  store.put(RESTORED_KEY, new ByteWriter(16).u64(first).u64(at).finish());
}

/** `store` itself, unless it was restored from files. Throws `DecodeError`. */
export function withRestoredRecords(store: OrderedStore): OrderedStore {
  const stored = store.get(RESTORED_KEY);
  if (stored === undefined) return store;
  const reader = new ByteReader(stored);
  const restore = { revision: revision(reader.u64()), at: logTimeMs(reader.u64()) };
  reader.end();
  return new RestoredRecords(store, restore);
}

/** Every method that returns a version of a key has to pass it through `value`. */
class RestoredRecords implements OrderedStore {
  readonly #store: OrderedStore;
  readonly #restore: Restore;
  readonly #slab = new Slab();

  constructor(store: OrderedStore, restore: Restore) {
    this.#store = store;
    this.#restore = restore;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const stored = this.#store.get(key);
    return stored && this.value(key, stored);
  }

  first(from: Uint8Array, prefixLength: number): KeyValue | undefined {
    const pair = this.#store.first(from, prefixLength);
    return pair && this.#pair(pair);
  }

  newest(from: Uint8Array, prefixLength: number): Uint8Array | undefined {
    const stored = this.#store.newest(from, prefixLength);
    return stored && this.value(from, stored);
  }

  *scan(bounds: KeyBounds): Iterable<KeyValue> {
    for (const pair of this.#store.scan(bounds)) yield this.#pair(pair);
  }

  cursor(bounds: KeyBounds): PairCursor {
    return new RestoredCursor(this.#store.cursor(bounds), this);
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#store.put(key, value);
  }

  delete(key: Uint8Array): void {
    this.#store.delete(key);
  }

  /** Whether it is the key of a version from before the restore. */
  isOld(key: Uint8Array, length: number): boolean {
    return key[0] === Space.versions && revisionOf(key, length) < this.#restore.revision;
  }

  /** Of `key`, only the first byte counts. */
  value(key: Uint8Array, stored: Uint8Array): Uint8Array {
    const { revision: first, at } = this.#restore;
    const isOld = key[0] === Space.versions && readModRevision(stored) < first;
    return isOld && isValueRecord(stored) ? asFirstVersion(stored, first, at, this.#slab) : stored;
  }

  #pair(pair: KeyValue): KeyValue {
    const { key } = pair;
    return this.isOld(key, key.length) ? { key, value: this.value(key, pair.value) } : pair;
  }
}

/** It is also the pair that it returns for an old version. */
class RestoredCursor implements PairCursor, PlacedPair {
  key: Uint8Array = NOTHING;
  keyLength = 0;
  bytes: Uint8Array = NOTHING;
  readonly valueAt = 0;
  valueLength = 0;
  isSeparated = false;
  readonly #cursor: PairCursor;
  readonly #records: RestoredRecords;
  #stored: PlacedPair | undefined;

  constructor(cursor: PairCursor, records: RestoredRecords) {
    this.#cursor = cursor;
    this.#records = records;
  }

  next(sharing: number): PlacedPair | undefined {
    const pair = (this.#stored = this.#cursor.next(sharing));
    if (pair === undefined || !this.#records.isOld(pair.key, pair.keyLength)) return pair;
    this.#show(pair);
    return this;
  }

  load(): void {
    if (this.#stored?.isSeparated !== true) return;
    this.#stored.load();
    this.#show(this.#stored);
  }

  close(): void {
    this.#cursor.close();
  }

  #show({ key, keyLength, bytes, valueAt, valueLength, isSeparated }: PlacedPair): void {
    const stored = bytes.subarray(valueAt, valueAt + valueLength);
    this.key = key;
    this.keyLength = keyLength;
    this.bytes = isSeparated ? stored : this.#records.value(key, stored);
    this.valueLength = valueLength;
    this.isSeparated = isSeparated;
  }
}
