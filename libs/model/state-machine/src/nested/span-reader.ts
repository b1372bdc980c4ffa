/**
 * Reads the spans (single keys or key ranges) of one transaction. The ranges share one limit
 * on the number of scanned keys, which is separate from the work budget, `keyspace.work`. A single
 * key counts towards it only if the chunks of a large value are read.
 *
 * Invariant: all replicas reach the limit at the same key, because only keys that every replica
 * stores are counted (`Keyspace.storedKeys`).
 */
import { assert, compareBytes } from '@kvstore/std';
import { LIVE_SCANS_LEVEL } from '../feature-level.ts';
import type { Keyspace } from '../keys/keyspace.ts';
import { RejectCode, type Rejected, rejected } from '../outcomes/outcome.ts';
import type { LazyRecord } from '../records/lazy-record.ts';
import { decodeRecord, readLiveVersion, type StoredRecord } from '../records/stored-record.ts';
import { readWork } from '../work/prices.ts';
import { NestedLimits, type Span, type SpanCompare } from './branch.ts';
import { spanCompareHolds } from './span-compare.ts';

/** Reading this many bytes counts as scanning one more key. */
const BYTES_PER_SCANNED_KEY = 4_096;
const EMPTY = new Uint8Array(0);
const readNoValue = (): Uint8Array => EMPTY;

interface LiveKey {
  readonly key: Uint8Array;
  readonly record: LazyRecord;
}

export class SpanReader {
  readonly #keyspace: Keyspace;
  readonly #namespace: string;
  #scanBudget: number = NestedLimits.scannedKeysMax;

  constructor(keyspace: Keyspace, namespace: string) {
    this.#keyspace = keyspace;
    this.#namespace = namespace;
  }

  /** Whether the limit is exceeded. All later results for ranges are incomplete. */
  get isLimitExceeded(): boolean {
    return this.#scanBudget < 0;
  }

  refusalOfScanLimit(): Rejected | undefined {
    if (!this.isLimitExceeded) return undefined;
    const { featureLevel, revision } = this.#keyspace;
    const counted =
      featureLevel < LIVE_SCANS_LEVEL
        ? 'with those that were deleted lately and every 4 KiB of a value'
        : 'where every 4 KiB of a value counts as another key';
    const detail = `the ranges of the transaction pass more than ${NestedLimits.scannedKeysMax} keys, ${counted}`;
    return rejected(RejectCode.tooManyKeys, revision, detail);
  }

  /** Whether the comparison holds for every key of its span. */
  holds(compare: SpanCompare): boolean {
    return compare.end === undefined ? this.#holdsForKey(compare) : this.#holdsForRange(compare);
  }

  #holdsForKey(compare: SpanCompare): boolean {
    // `loadForWrite` removes the key if it has expired, so that it is compared as missing.
    const loadedKey = this.#keyspace.loadForWrite(this.#namespace, compare.key);
    const { live, smallRecord } = loadedKey;
    if (live === undefined || compare.target !== 'value')
      return spanCompareHolds(compare, live, readNoValue);
    // A small record was loaded with the key. A large one must be read separately.
    const record = smallRecord ? decodeRecord(smallRecord) : this.#keyspace.recordOf(loadedKey);
    return this.#holdsForRecord(compare, record);
  }

  /** A range without keys is compared like a missing key. */
  #holdsForRange(compare: SpanCompare): boolean {
    let isEmpty = true;
    for (const { record } of this.liveKeys(compare)) {
      const holds =
        compare.target === 'value'
          ? this.#holdsForRecord(compare, decodeRecord(record.whole))
          : spanCompareHolds(compare, readLiveVersion(record.head), readNoValue);
      if (!holds) return false;
      isEmpty = false;
    }
    return !isEmpty || spanCompareHolds(compare, undefined, readNoValue);
  }

  /**
   * Yields the unexpired keys of a range. An empty `end` means no upper bound. The store must not
   * be written during the iteration.
   */
  *liveKeys({ key: from, end = EMPTY }: Span): Iterable<LiveKey> {
    const to = end.length === 0 ? undefined : end;
    if (this.isLimitExceeded || (to !== undefined && compareBytes(from, to) >= 0)) return;
    for (const { key, isLive, record } of this.#keyspace.storedKeys(this.#namespace, from, to)) {
      this.#spendScanBudget(record?.length ?? 0);
      if (this.isLimitExceeded) return;
      if (isLive) yield { key, record: record as LazyRecord };
    }
  }

  #holdsForRecord(compare: SpanCompare, record: StoredRecord | undefined): boolean {
    assert(record?.kind === 'value', 'a live key must have a value');
    return spanCompareHolds(compare, record, (length) => {
      if (record.chunks === undefined) return record.value;
      // The value is stored in chunks. Read only those that hold its first `length` bytes.
      const value = this.#keyspace.uploads.readLeadingBytes(record.chunks, length);
      this.#spendScanBudget(value.length);
      this.#keyspace.work.spend(readWork(value.length));
      return value;
    });
  }

  /**
   * Charges the scan limit for one key and its bytes.
   */
  #spendScanBudget(bytes: number): void {
    this.#scanBudget -= 1 + Math.floor(bytes / BYTES_PER_SCANNED_KEY);
  }
}
