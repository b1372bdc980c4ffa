/**
 * Reads one key by a point lookup. That opens one block of one segment, whereas a seek opens a
 * block in every layer of the store.
 */
import type { Revision } from '@kvstore/std';
import { LazyRecord, lookUpVersion } from '../records/lazy-record.ts';
import { setRevision } from '../keys/ordered-keys.ts';
import type { OrderedStore, PairCursor, PairView, SeparatedValue } from '../keys/ordered-store.ts';
import { readModRevision } from '../records/stored-record.ts';
import { boundaryBefore } from './key-boundary.ts';

/**
 * Returns a cursor over only the newest version of the key next to `boundary`. Returns undefined
 * unless that version is a value, and a read at `at` finds it.
 */
export function lookupCursor(
  store: OrderedStore,
  boundary: Uint8Array,
  at: Revision,
): PairCursor | undefined {
  const versionKey = boundaryBefore(boundary);
  const version = lookUpVersion(store, versionKey);
  if (version === undefined) return undefined;
  const record = new LazyRecord(version);
  if (!record.isValue) return undefined;
  const writtenAt = readModRevision(record.head);
  if (writtenAt > at) return undefined;
  const key = versionKey.slice();
  setRevision(key, writtenAt);
  return new OnePair(key, version);
}

class OnePair implements PairCursor, PairView {
  readonly key: Uint8Array;
  readonly keyLength: number;
  readonly bytes: Uint8Array;
  readonly valueOffset = 0;
  readonly valueLength: number;
  readonly isSeparated: boolean;
  readonly #value: Uint8Array | SeparatedValue;
  #isRead = false;

  constructor(key: Uint8Array, value: Uint8Array | SeparatedValue) {
    this.key = key;
    this.keyLength = key.length;
    this.#value = value;
    this.isSeparated = !(value instanceof Uint8Array);
    this.bytes = value instanceof Uint8Array ? value : value.head;
    this.valueLength = value.length;
  }

  next(): PairView | undefined {
    if (this.#isRead) return undefined;
    this.#isRead = true;
    return this;
  }

  separatedValue(): SeparatedValue {
    return this.#value as SeparatedValue;
  }

  close(): void {}
}
