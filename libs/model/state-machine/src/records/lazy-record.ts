/**
 * A stored record whose value is read only on demand. A large record is in a value file, and its
 * reference repeats its first bytes, the head, and those after the value, the trailer.
 *
 * Whether a reference has them differs between replicas. So this class does not show it: `head`
 * reads the file if it must, and `length` is always that of the whole record.
 */
import { tagBytesOf } from '../keys/key-change.ts';
import { versionPrefixLength } from '../keys/ordered-keys.ts';
import type { OrderedStore, PairView, SeparatedValue } from '../keys/ordered-store.ts';
import {
  coversAttributes,
  decodeRecord,
  outlineOf,
  readExpiresAt,
  isChunked,
  isValueRecord,
  readTagBytes,
  readValueLength,
  trailerOffset,
  type ValueRecord,
} from './stored-record.ts';

/** Valid until the next write to the store. */
export class LazyRecord {
  /** The length of the whole record. */
  readonly length: number;
  /** At least the first byte. */
  #bytes: Uint8Array;
  #unloaded: SeparatedValue | undefined;

  constructor(record: Uint8Array | SeparatedValue) {
    const isWhole = record instanceof Uint8Array;
    this.length = record.length;
    this.#bytes = isWhole ? record : record.head;
    this.#unloaded = isWhole ? undefined : record;
  }

  /** False for a tombstone. */
  get isValue(): boolean {
    return isValueRecord(this.#bytes);
  }

  /** The leading bytes of the record, with all fields that precede the value. */
  get head(): Uint8Array {
    return this.#unloaded === undefined || coversAttributes(this.#bytes) ? this.#bytes : this.whole;
  }

  /** The bytes of the names and values of the tags. The record must not be a tombstone. */
  get tagBytes(): number {
    const { head } = this;
    const trailer = this.#unloaded?.trailer;
    const known = trailer && readTagBytes(head, trailer, this.length);
    return known ?? tagBytesOf((decodeRecord(this.whole) as ValueRecord).tags);
  }

  /** The record without its value (`outlineOf`). It must not be a tombstone. */
  get outline(): Uint8Array {
    const { head } = this;
    if (isChunked(head) || readValueLength(head) === 0) return this.whole;
    const trailer = this.#unloaded?.trailer;
    const isEnough = trailer?.length === this.length - trailerOffset(head);
    return outlineOf(head, isEnough ? trailer : this.whole.subarray(trailerOffset(head)));
  }

  get whole(): Uint8Array {
    if (this.#unloaded !== undefined) this.#bytes = this.#unloaded.load();
    this.#unloaded = undefined;
    return this.#bytes;
  }
}

/**
 * Looks up a key's newest version at or below the revision of `versionKey`, without reading a value
 * file. `versionKey` must not change while the result is in use.
 */
export function lookUpVersion(
  store: OrderedStore,
  versionKey: Uint8Array,
): Uint8Array | SeparatedValue | undefined {
  const prefixLength = versionPrefixLength(versionKey);
  const head = store.newestHead(versionKey, prefixLength);
  if (head === undefined || head.bytes.length === head.length) return head?.bytes;
  const load = () => store.newest(versionKey, prefixLength) as Uint8Array;
  return { head: head.bytes, trailer: head.trailer, length: head.length, load };
}

/** The record at a cursor. It outlasts a move of the cursor. */
export function recordOfPair(pair: PairView): LazyRecord {
  const { bytes, valueOffset, valueLength } = pair;
  return new LazyRecord(
    pair.isSeparated
      ? pair.separatedValue()
      : bytes.subarray(valueOffset, valueOffset + valueLength),
  );
}

/** Like `lookUpVersion`, as a `LazyRecord`. */
export function lookUpRecord(store: OrderedStore, versionKey: Uint8Array): LazyRecord | undefined {
  const version = lookUpVersion(store, versionKey);
  return version && new LazyRecord(version);
}

/** Like `lookUpRecord`, but finds neither a tombstone nor a value that has expired by `logTime`. */
export function lookUpLive(
  store: OrderedStore,
  versionKey: Uint8Array,
  logTime: number | undefined,
): LazyRecord | undefined {
  const record = lookUpRecord(store, versionKey);
  if (record?.isValue !== true) return undefined;
  const hasExpired = logTime !== undefined && (readExpiresAt(record.head) ?? Infinity) <= logTime;
  return hasExpired ? undefined : record;
}
