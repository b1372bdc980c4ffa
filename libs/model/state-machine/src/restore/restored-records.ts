/**
 * A store that was made from the files of a backup (`start-over.ts`) has records with the revisions
 * of the old cluster. Clients may remember those revisions, but a conditional write with one of
 * them must not match a restored key.
 *
 * So each such record is read as written at the revision of the restore. After a restore at
 * revision 9000, a record that was stored with revision 42 is returned with 9000. This wrapper
 * adjusts the records as they are read, so the restore need not rewrite any file.
 *
 * A record's key in the `OrderedStore` also contains the old revision, and is not adjusted. That is
 * harmless: those revisions are below the oldest readable revision, where only their order matters.
 *
 * A record keeps its create revision, and so its place in the order of creation. Below feature
 * level 31, a restore replaced that revision too. Its records are still read that way, because
 * index rows were built from them.
 *
 * Below feature level 26, a restore also reset each key's version to 1, and its times to that of
 * the restore. Records from such a restore are still read that way, even after later restores.
 *
 * Three system keys record the restores:
 *
 *   RESTORED_KEY:          u64 revision
 *   KEPT_CREATION_KEY:     u64 revision of the last restore below level 31, or 0
 *   RESET_BY_RESTORE_KEY:  u64 revision, then u64 log time
 */
import { Field, type Layout, type Revision, struct, type ValueOf } from '@kvstore/std';
import {
  KEPT_CREATION_KEY,
  RESET_BY_RESTORE_KEY,
  RESTORED_KEY,
  revisionOf,
  Space,
} from '../keys/ordered-keys.ts';
import type {
  KeyBounds,
  KeyValue,
  OrderedStore,
  PairCursor,
  PairView,
  SeparatedValue,
  ValueHead,
} from '../keys/ordered-store.ts';
import { Slab } from '../records/slab.ts';
import {
  coversAttributes,
  isValueRecord,
  readModRevision,
  withRevisions,
} from '../records/stored-record.ts';

interface Restore {
  /** The revision of the restore, which is higher than that of every restored record. */
  readonly revision: Revision;
  /** Records from before this revision are read as created at it. Later ones keep their own. */
  readonly recreatedAt: Revision;
  /**
   * Set if the store has had a restore below feature level 26. Records from before that restore's
   * `revision` are read as version 1, written at time `at`.
   */
  readonly reset: ValueOf<typeof RESET> | undefined;
}

const RESET = struct({ revision: Field.revision, at: Field.logTime });

const NOTHING = new Uint8Array(0);
/** All that `adjustRecord` needs of the key of a version. */
const ANY_VERSION_KEY = Uint8Array.of(Space.versions);

export function markRestored(store: OrderedStore, restoreRevision: Revision): void {
  const recreatedAt = readRestore(store)?.recreatedAt ?? 0;
  store.put(KEPT_CREATION_KEY, Field.u64.encode(recreatedAt));
  store.put(RESTORED_KEY, Field.u64.encode(restoreRevision));
}

/**
 * Wraps `store` if it was restored from files, and otherwise returns it unchanged. Throws
 * `DecodeError`.
 */
export function withRestoredRecords(store: OrderedStore): OrderedStore {
  const restore = readRestore(store);
  return restore === undefined ? store : new RestoredRecords(store, restore);
}

/** The revision of the last restore from files, if there was one. */
export function restoreRevisionOf(store: OrderedStore): Revision | undefined {
  return readRestore(store)?.revision;
}

function readRestore(store: OrderedStore): Restore | undefined {
  const revisionIn = (key: Uint8Array) => decodeIfPresent(store.get(key), Field.revision);
  const reset = decodeIfPresent(store.get(RESET_BY_RESTORE_KEY), RESET);
  // A store whose last restore was below feature level 26 has only `RESET_BY_RESTORE_KEY`.
  const restoreRevision = revisionIn(RESTORED_KEY) ?? reset?.revision;
  if (restoreRevision === undefined) return undefined;
  const recreatedAt = revisionIn(KEPT_CREATION_KEY) ?? restoreRevision;
  return { revision: restoreRevision, recreatedAt, reset };
}

function decodeIfPresent<Value>(
  stored: Uint8Array | undefined,
  { decode }: Layout<Value>,
): Value | undefined {
  return stored && decode(stored);
}

/**
 * A store that adjusts restored records as they are read. Every method that returns a record must
 * pass it through `adjustRecord`.
 */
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
    return stored && this.adjustRecord(key, stored);
  }

  first(from: Uint8Array, prefixLength: number): KeyValue | undefined {
    const pair = this.#store.first(from, prefixLength);
    return pair && this.#adjustPair(pair);
  }

  newest(from: Uint8Array, prefixLength: number): Uint8Array | undefined {
    const stored = this.#store.newest(from, prefixLength);
    return stored && this.adjustRecord(from, stored);
  }

  newestHead(from: Uint8Array, prefixLength: number): ValueHead | undefined {
    const head = this.#store.newestHead(from, prefixLength);
    // Only fixed fields are adjusted, and every head has them.
    return (
      head && {
        bytes: this.adjustRecord(from, head.bytes),
        trailer: head.trailer,
        length: head.length,
      }
    );
  }

  *scan(bounds: KeyBounds): Iterable<KeyValue> {
    for (const pair of this.#store.scan(bounds)) yield this.#adjustPair(pair);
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

  /**
   * Whether `key` belongs to a version from before the restore. Where the stored key is known, this
   * check skips newer records without a look at their values.
   */
  predatesRestore(key: Uint8Array, length: number): boolean {
    return key[0] === Space.versions && revisionOf(key, length) < this.#restore.revision;
  }

  /**
   * Returns `stored` as readers must see it: a value from before the restore gets the restore's
   * revision.
   *
   * `key` may be the record's key or the key that was searched for. Only its first byte is used, to
   * check that the record is a version of a user's key. So the age is checked by the record's own
   * revision, and not with `predatesRestore`.
   */
  adjustRecord(key: Uint8Array, stored: Uint8Array): Uint8Array {
    const { revision: restoreRevision, recreatedAt, reset } = this.#restore;
    const isFromBeforeRestore =
      key[0] === Space.versions && readModRevision(stored) < restoreRevision;
    if (!isFromBeforeRestore || !isValueRecord(stored)) return stored;
    const isReset = reset !== undefined && readModRevision(stored) < reset.revision;
    const createRevision = readModRevision(stored) < recreatedAt ? recreatedAt : undefined;
    return withRevisions(
      stored,
      restoreRevision,
      createRevision,
      isReset ? reset.at : undefined,
      this.#slab,
    );
  }

  #adjustPair(pair: KeyValue): KeyValue {
    const { key } = pair;
    return this.predatesRestore(key, key.length) ? new RestoredPair(pair, this) : pair;
  }
}

/** Adjusts the value on first access, so that a scan of keys reads no value file. */
class RestoredPair implements KeyValue {
  readonly key: Uint8Array;
  readonly #pair: KeyValue;
  readonly #records: RestoredRecords;
  #value: Uint8Array | undefined;

  constructor(pair: KeyValue, records: RestoredRecords) {
    this.key = pair.key;
    this.#pair = pair;
    this.#records = records;
  }

  get value(): Uint8Array {
    return (this.#value ??= this.#records.adjustRecord(this.key, this.#pair.value));
  }
}

/**
 * A cursor that adjusts restored records. For such a record, `next` returns the cursor itself,
 * whose fields then hold the adjusted pair.
 */
class RestoredCursor implements PairCursor, PairView {
  key: Uint8Array = NOTHING;
  keyLength = 0;
  bytes: Uint8Array = NOTHING;
  readonly valueOffset = 0;
  valueLength = 0;
  isSeparated = false;
  readonly #innerCursor: PairCursor;
  readonly #records: RestoredRecords;
  #unadjustedPair: PairView | undefined;

  constructor(cursor: PairCursor, records: RestoredRecords) {
    this.#innerCursor = cursor;
    this.#records = records;
  }

  next(skipPrefixLength: number): PairView | undefined {
    const pair = this.#innerCursor.next(skipPrefixLength);
    this.#unadjustedPair = pair;
    if (pair === undefined || !this.#records.predatesRestore(pair.key, pair.keyLength)) return pair;
    this.#setCurrent(pair);
    return this;
  }

  separatedValue(): SeparatedValue {
    const stored = (this.#unadjustedPair as PairView).separatedValue();
    const adjust = (bytes: Uint8Array) => this.#records.adjustRecord(ANY_VERSION_KEY, bytes);
    // The first byte needs no adjustment.
    const head = coversAttributes(stored.head) ? adjust(stored.head) : stored.head.subarray(0, 1);
    return {
      head,
      trailer: stored.trailer,
      length: stored.length,
      load: () => adjust(stored.load()),
    };
  }

  close(): void {
    this.#innerCursor.close();
  }

  #setCurrent({ key, keyLength, bytes, valueOffset, valueLength, isSeparated }: PairView): void {
    const stored = bytes.subarray(valueOffset, valueOffset + valueLength);
    this.key = key;
    this.keyLength = keyLength;
    // A separated value is adjusted by `separatedValue`.
    this.bytes = isSeparated ? stored : this.#records.adjustRecord(key, stored);
    this.valueLength = valueLength;
    this.isSeparated = isSeparated;
  }
}
