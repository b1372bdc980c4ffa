/**
 * The rows of indexes. A row pairs a term (the encoded values of the indexed fields) with a key. A
 * key can have several terms in one index. Rows are stored as versioned keys in a reserved
 * namespace, named `~` plus the index's id. So reads at a revision, compaction, snapshots and
 * replica comparison work as for any other key. Rows do not appear in the change feed, and are not
 * counted as keys.
 *
 * A write needs the key's old terms to remove their rows. If the key's value is small, the terms
 * are extracted from the old value again, which is faster than storing them. If the value is large,
 * a "reverse row" maps the key to its terms.
 *
 * The table shows stored key → stored value, and `·` means "followed by".
 *
 *   row                         term · key  →  u16 length of the term
 *   reverse row, one term       0xFF · key  →  term
 *   reverse row, several terms  0xFF · key  →  0xFF · u16 count · each term with a u16 length
 */
import {
  decodeRecord,
  encodeBareRecord,
  encodeTombstone,
  KeyWalk,
  type LazyRecord,
  namespacePrefix,
  newestVersionKey,
  RESERVED_NAMESPACE_PREFIX,
  Scratch,
  setRevision,
  Slice,
  type TermRange,
  type TrackedStore,
  userKeyOf,
  versionPrefixLength,
  type WorkMeter,
} from '@kvstore/state-machine';
import {
  assert,
  ByteReader,
  ByteWriter,
  compareBytes,
  type LogTimeMs,
  prefixEnd,
  type Revision,
} from '@kvstore/std';
import { reverseWork, rowsWork } from './row-prices.ts';

/** All the rows that one key has in one index: a row for each term, and possibly a reverse row. */
export interface KeyRows {
  /** At least one, distinct and ascending. Each is stored as a row. */
  readonly terms: readonly Uint8Array[];
  readonly hasReverseRow: boolean;
}

/**
 * Only a value above this size gets a reverse row. The limit decides which rows are stored, so it
 * must never change.
 */
const SMALL_VALUE_BYTES_MAX = 2_048;
/**
 * The first byte of a reverse row's key. No term begins with this byte, so reverse rows sort after
 * all other rows. In a reverse row's value, the same byte distinguishes a list of terms from a
 * single term.
 */
const REVERSE_ROW_MARKER = Uint8Array.of(0xff);
/** The record format requires a write time, which rows do not use. */
const NO_TIME = 0 as LogTimeMs;

export function needsReverseRow(valueLength: number): boolean {
  return valueLength > SMALL_VALUE_BYTES_MAX;
}

/**
 * The terms of `keyRows` that are not in `otherRows`. Both lists are sorted, so the search in
 * `otherRows` continues where the search for the previous term stopped.
 */
export function termsOnlyIn(
  keyRows: KeyRows | undefined,
  otherRows: KeyRows | undefined,
): readonly Uint8Array[] {
  if (keyRows === undefined || otherRows === undefined) return keyRows?.terms ?? [];
  let otherIndex = 0;
  return keyRows.terms.filter((term) => {
    for (; otherIndex < otherRows.terms.length; otherIndex++) {
      const order = compareBytes(otherRows.terms[otherIndex] as Uint8Array, term);
      if (order === 0) return false;
      // The other list has passed the place where `term` would be.
      if (order > 0) return true;
    }
    return true;
  });
}

export function rowsNamespace(id: number): string {
  return `${RESERVED_NAMESPACE_PREFIX}${id.toString(36)}`;
}

/**
 * Writes and looks up the rows of all indexes. Each method takes the namespace of the rows.
 *
 * Three kinds of key appear here:
 *   - `key` is the user's key.
 *   - `rowKey` is a term or the reverse row marker, followed by `key`.
 *   - A version key is the key in the store: `rowKey` with the namespace and a revision.
 */
export class IndexRows {
  readonly #store: TrackedStore;
  readonly #work: WorkMeter;
  readonly #rowKeyScratch = new Scratch();
  readonly #versionKeyScratch = new Scratch();
  readonly #recordScratch = new Scratch();

  constructor(store: TrackedStore, work: WorkMeter) {
    this.#store = store;
    this.#work = work;
  }

  /**
   * Replaces a key's rows at the revision `at`, writing only the differences. `before` is undefined
   * if the key was not in the index, and `after` is undefined if it is no longer in the index.
   */
  replace(
    rowNamespace: string,
    key: Uint8Array,
    at: Revision,
    before?: KeyRows,
    after?: KeyRows,
  ): void {
    const removed = termsOnlyIn(before, after);
    const added = termsOnlyIn(after, before);
    this.#work.spend(rowsWork(rowNamespace, key, removed) + rowsWork(rowNamespace, key, added));
    for (const term of removed) this.remove(rowNamespace, this.#rowKeyOf(term, key), at);
    for (const term of added) {
      this.#put(rowNamespace, this.#rowKeyOf(term, key), at, rowValueOf(term));
    }

    const hadReverseRow = before?.hasReverseRow === true;
    if (after?.hasReverseRow === true) {
      this.#work.spend(reverseWork(rowNamespace, key, after.terms));
      const isUpToDate = hadReverseRow && removed.length === 0 && added.length === 0;
      if (isUpToDate) return;
      const rowKey = this.#rowKeyOf(REVERSE_ROW_MARKER, key);
      this.#put(rowNamespace, rowKey, at, encodeTerms(after.terms));
    } else if (hadReverseRow) {
      this.#work.spend(reverseWork(rowNamespace, key, after?.terms));
      this.remove(rowNamespace, this.#rowKeyOf(REVERSE_ROW_MARKER, key), at);
    }
  }

  remove(rowNamespace: string, rowKey: Uint8Array, at: Revision): void {
    this.#store.put(
      this.#versionKeyOf(rowNamespace, rowKey, at),
      encodeTombstone(at, 'delete', NO_TIME),
    );
  }

  /**
   * Returns a copy of the terms in the key's reverse row, or undefined if it has no reverse row.
   */
  readReverseRow(rowNamespace: string, key: Uint8Array): Uint8Array[] | undefined {
    const probe = newestVersionKey(
      rowNamespace,
      this.#rowKeyOf(REVERSE_ROW_MARKER, key),
      this.#versionKeyScratch,
    );
    const stored = this.#store.newest(probe, versionPrefixLength(probe));
    const record = stored && decodeRecord(stored);
    return record?.kind === 'value' ? decodeTerms(new Uint8Array(record.value)) : undefined;
  }

  /** The first `limit` keys that have this term at the revision. */
  keysWithTerm(
    rowNamespace: string,
    term: Uint8Array,
    revision: Revision,
    limit: number,
  ): Uint8Array[] {
    // This walk gets an unlimited work budget (`Slice`). Replicas store different amounts of
    // history, so a limit could stop them at different rows, and they must all get the same result.
    const slice = new Slice(() => false, Infinity);
    const bounds = { from: term, to: prefixEnd(term, term.length), reverse: false };
    const walk = new RowWalk(this.#store, rowNamespace, bounds, revision, slice);
    const keys: Uint8Array[] = [];
    try {
      while (keys.length < limit && walk.next()) keys.push(walk.key);
    } finally {
      walk.close();
    }
    return keys;
  }

  #put(rowNamespace: string, rowKey: Uint8Array, at: Revision, value: Uint8Array): void {
    const record = encodeBareRecord(at, NO_TIME, value, this.#recordScratch);
    this.#store.put(this.#versionKeyOf(rowNamespace, rowKey, at), record);
  }

  #versionKeyOf(rowNamespace: string, rowKey: Uint8Array, at: Revision): Uint8Array {
    const versionKey = newestVersionKey(rowNamespace, rowKey, this.#versionKeyScratch);
    setRevision(versionKey, at);
    return versionKey;
  }

  /** The result is valid until the next call. */
  #rowKeyOf(head: Uint8Array, key: Uint8Array): Uint8Array {
    const rowKey = this.#rowKeyScratch.take(head.length + key.length);
    rowKey.set(head);
    rowKey.set(key, head.length);
    return rowKey;
  }
}

function encodeTerms(terms: readonly Uint8Array[]): Uint8Array {
  if (terms.length === 1) return terms[0] as Uint8Array;
  const writer = new ByteWriter(256).raw(REVERSE_ROW_MARKER).u16(terms.length);
  for (const term of terms) writer.bytes16(term);
  return writer.finish();
}

function decodeTerms(stored: Uint8Array): Uint8Array[] {
  const reader = new ByteReader(stored);
  return reader.u8() === REVERSE_ROW_MARKER[0]
    ? reader.list(reader.u16(), () => reader.bytes16())
    : [stored];
}

/**
 * The keys that have a term in the range at any readable revision, possibly with duplicates.
 * Undefined if the range has more than `versionsMax` versions of rows.
 */
export function keysEverIn(
  store: TrackedStore,
  rowNamespace: string,
  { from, to }: TermRange,
  versionsMax: number,
): Uint8Array[] | undefined {
  if (compareBytes(from, to) >= 0) return [];
  const keyOffset = namespacePrefix(rowNamespace).length;
  const keys: Uint8Array[] = [];
  let versions = 0;
  for (const pair of store.scan({
    from: newestVersionKey(rowNamespace, from),
    to: newestVersionKey(rowNamespace, to),
  })) {
    versions += 1;
    if (versions > versionsMax) return undefined;
    const record = decodeRecord(pair.value);
    // `userKeyOf` strips the namespace and the revision, which here leaves the `rowKey`.
    if (record.kind === 'value') keys.push(keyOfRow(userKeyOf(pair.key, keyOffset), record.value));
  }
  return keys;
}

/** A row's value is its term's length as a u16, which shows where the user's key begins. */
function rowValueOf({ length }: Uint8Array): Uint8Array {
  return Uint8Array.of(length >> 8, length & 0xff);
}

/** Strips the term from a row's key, which leaves the user's key. */
function keyOfRow(rowKey: Uint8Array, rowValue: Uint8Array): Uint8Array {
  const [high = 0, low = 0] = rowValue;
  return rowKey.slice((high << 8) | low);
}

export interface RowBounds {
  /** Keys of rows. `from` is included, `to` is not. Without `to`, there is no upper bound. */
  readonly from: Uint8Array;
  readonly to: Uint8Array | undefined;
  /** Whether to walk in descending order. Unrelated to reverse rows. */
  readonly reverse: boolean;
}

/** Iterates over the rows that existed at a revision, excluding reverse rows. */
export class RowWalk {
  readonly #walk: KeyWalk;
  readonly #keyOffset: number;

  constructor(
    store: TrackedStore,
    rowNamespace: string,
    within: RowBounds,
    at: Revision,
    slice: Slice,
  ) {
    const from = newestVersionKey(rowNamespace, within.from);
    // Without an upper bound, stop where the reverse rows begin.
    const to = newestVersionKey(rowNamespace, within.to ?? REVERSE_ROW_MARKER);
    const readPoint = { revision: at, logTime: undefined };
    this.#walk = new KeyWalk(store, { from, to, reverse: within.reverse }, readPoint, slice);
    this.#keyOffset = namespacePrefix(rowNamespace).length;
  }

  /** False at the end, or when the slice's work budget is used up. */
  next(): boolean {
    return this.#walk.nextLive();
  }

  /** A copy of the current row's own key: the term, followed by the user's key. */
  get rowKey(): Uint8Array {
    return userKeyOf(this.#walk.versionKey, this.#keyOffset);
  }

  /** A copy of the user's key that the current row points to. */
  get key(): Uint8Array {
    const record = decodeRecord((this.#walk.record as LazyRecord).whole);
    assert(record.kind === 'value', 'the walk must not stop at a removed row');
    return keyOfRow(this.rowKey, record.value);
  }

  /** The key of the next row, live or not. Undefined at the end. */
  get nextRowKey(): Uint8Array | undefined {
    const { nextVersionKey } = this.#walk;
    return nextVersionKey && userKeyOf(nextVersionKey, this.#keyOffset);
  }

  close(): void {
    this.#walk.close();
  }
}
