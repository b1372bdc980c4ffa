/**
 * Iterates over the keys that match an index query, at one read point (a revision and a log time).
 * An index row consists of a term (the encoded fields of a value), followed by the key. A key can
 * have several rows, one for each element of an indexed array.
 *
 * Invariants
 *   1. Only live keys with the query's prefix are visited. The values of other keys are not read.
 *   2. A key is visited once, however the result is paged: at the first of its rows that the query
 *      reaches. For example, an ascending query from "b" visits a key with the terms "a", "c" and
 *      "f" at "c". A later page that meets "f" sees from the key's value that "c" came first.
 */
import {
  decodeRecord,
  type LazyRecord,
  lookUpRecord,
  newestVersionKey,
  readExpiresAt,
  type ReadPoint,
  setRevision,
  type Slice,
  type TrackedStore,
  type ValueRecord,
} from '@kvstore/state-machine';
import { assert, compareBytes, type Revision, sharesPrefix } from '@kvstore/std';
import type { FirstTerms } from './first-terms.ts';
import { bytesToMapKey } from './index-refusals.ts';
import { type RowBounds, RowWalk } from './index-rows.ts';
import type { Index } from './index-state.ts';

export interface MatchSource {
  readonly store: TrackedStore;
  readonly firstTerms: FirstTerms;
}

export interface Selection {
  /** The bounds of the whole query, not just this page. */
  readonly bounds: RowBounds;
  /** The position among the index rows at which this page continues. Undefined for the first page. */
  readonly resumeAt: Uint8Array | undefined;
  readonly prefix: Uint8Array;
  /** Whether a key can have several rows within the bounds. */
  readonly mayRepeat: boolean;
  readonly at: ReadPoint;
}

/**
 * The cost of reading a key, in steps. A step is the unit of the query's work budget (`Slice`).
 * Each KiB of the record costs one more step.
 */
const STEPS_PER_READ = 8;
/**
 * The first byte of an index's key-to-term mappings. They are stored after its rows, and a range
 * without an upper bound ends just before them.
 */
const KEY_TO_TERM_PREFIX = 0xff;

export class MatchWalk {
  /** The underlying row iterator, positioned at the row of the last match. The caller closes it. */
  readonly rows: RowWalk;
  readonly #store: TrackedStore;
  readonly #index: Index;
  readonly #selection: Selection;
  readonly #slice: Slice;
  readonly #firstTerms: FirstTerms;
  /** Identifies the query in `#firstTerms`. Empty if keys cannot repeat. */
  readonly #queryId: string;

  constructor(
    { store, firstTerms }: MatchSource,
    index: Index,
    selection: Selection,
    slice: Slice,
  ) {
    this.rows = new RowWalk(
      store,
      index.rowNamespace,
      remainingBounds(selection),
      selection.at.revision,
      slice,
    );
    this.#store = store;
    this.#index = index;
    this.#selection = selection;
    this.#slice = slice;
    this.#firstTerms = firstTerms;
    this.#queryId = selection.mayRepeat ? queryIdOf(index, selection) : '';
  }

  /** Returns undefined at the end, or when the slice's work budget is used up. */
  next(): { readonly key: Uint8Array; readonly record: LazyRecord } | undefined {
    const { prefix, mayRepeat, at } = this.#selection;
    while (this.rows.next()) {
      const { key } = this.rows;
      if (!sharesPrefix(key, prefix, prefix.length)) continue;
      const record = mayRepeat ? this.#readAtFirstRow(key) : this.#read(key);
      if (record === undefined) continue;
      // If the read point has no log time, no key counts as expired.
      const hasExpired = (readExpiresAt(record.head) ?? Infinity) <= (at.logTime ?? 0);
      if (!hasExpired) return { key, record };
    }
    return undefined;
  }

  #read(key: Uint8Array): LazyRecord {
    const record = recordAt(this.#store, this.#index.namespace, key, this.#selection.at.revision);
    this.#slice.spend(readSteps(record.length));
    return record;
  }

  /** Returns undefined unless the current row is the key's first one in the whole query (invariant 2). */
  #readAtFirstRow(key: Uint8Array): LazyRecord | undefined {
    const keyText = bytesToMapKey(key);
    const rowText = bytesToMapKey(this.rows.rowKey);
    const known = this.#firstTerms.get(this.#queryId, keyText);
    if (known !== undefined) return rowText.startsWith(known) ? this.#read(key) : undefined;
    const record = this.#read(key);
    const value = decodeRecord(record.whole) as ValueRecord;
    const terms = this.#index.termReader.termsOf(value, value.createRevision);
    // `termsOf` returns a string if the value cannot be indexed.
    assert(typeof terms !== 'string', 'an index has a row for a value that it cannot read');
    this.#slice.spend(terms.length);
    const first = firstTermWithin(terms, this.#selection.bounds);
    if (first === undefined) return undefined;
    const firstText = bytesToMapKey(first);
    if (terms.length > 1) this.#firstTerms.set(this.#queryId, keyText, firstText);
    return rowText.startsWith(firstText) ? record : undefined;
  }
}

/** Names all that the first term of a key depends on. */
function queryIdOf({ rowNamespace }: Index, { bounds, at }: Selection): string {
  const start = bounds.reverse ? (bounds.to ?? Uint8Array.of(KEY_TO_TERM_PREFIX)) : bounds.from;
  return `${rowNamespace} ${at.revision} ${bounds.reverse} ${bytesToMapKey(start)}`;
}

export function readSteps(recordBytes: number): number {
  return STEPS_PER_READ + (recordBytes >> 10);
}

/**
 * Returns the first of a key's sorted `terms` that the query reaches in its direction. At least one
 * of the terms must be within the bounds.
 */
export function firstTermWithin(
  terms: readonly Uint8Array[],
  { from, to, reverse }: RowBounds,
): Uint8Array | undefined {
  return reverse
    ? terms.findLast((term) => to === undefined || compareBytes(term, to) < 0)
    : terms.find((term) => compareBytes(term, from) >= 0);
}

/** The part of the query's bounds that earlier pages have not covered. */
function remainingBounds({ bounds, resumeAt }: Selection): RowBounds {
  if (resumeAt === undefined) return bounds;
  const { from, to, reverse } = bounds;
  if (!reverse) return compareBytes(resumeAt, from) > 0 ? { ...bounds, from: resumeAt } : bounds;
  // A descending query continues below `resumeAt`, which must not widen the range.
  const narrowsRange =
    to === undefined ? resumeAt[0] !== KEY_TO_TERM_PREFIX : compareBytes(resumeAt, to) < 0;
  return narrowsRange ? { ...bounds, to: resumeAt } : bounds;
}

/** Returns the stored record that `key` had at revision `at`. */
function recordAt(store: TrackedStore, namespace: string, key: Uint8Array, at: Revision) {
  const probe = newestVersionKey(namespace, key);
  setRevision(probe, at);
  const record = lookUpRecord(store, probe);
  assert(record?.isValue === true, 'an index has a row without its key');
  return record;
}
