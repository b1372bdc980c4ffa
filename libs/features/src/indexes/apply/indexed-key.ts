/**
 * One key's state in one index that covers it. The key's terms (encoded field values) are computed
 * lazily, because they can take thousands of times the memory of the key, and a command that only
 * reads the key does not need them.
 *
 * A key has one index row for each of its terms.
 */
import {
  createRevisionAfter,
  decodeRecord,
  type LoadedKey,
  scanWork,
  type WorkMeter,
} from '@kvstore/state-machine';
import { assert, type Revision } from '@kvstore/std';
import { hasCreateRevision } from './index-definition.ts';
import { type IndexRows, needsReverseRow, type KeyRows } from './index-rows.ts';
import type { Index } from './index-state.ts';
import { termsWork } from './row-prices.ts';
import { type Indexable, UNKNOWN_REVISION } from './terms.ts';

/** A value's rows, undefined if it has no term, or a string that says why it cannot be indexed. */
type RowsOrProblem = KeyRows | string | undefined;

/** The lookup result that all indexes of one key share. */
export interface LookedUpKey {
  readonly rows: IndexRows;
  readonly work: WorkMeter;
  readonly key: Uint8Array;
  /** Undefined if the key does not exist. */
  readonly createRevision: Revision | undefined;
  /**
   * A copy of the key's record, from which its terms are computed. Undefined if the key does not
   * exist. 'large' if the value is too large to copy: the terms are then read from a "reverse row"
   * (key → terms), which the index stores for such keys.
   */
  readonly record: Uint8Array | 'large' | undefined;
}

export class IndexedKey {
  readonly index: Index;
  /**
   * Whether writes of the key update this index. False if the index is still being built and the
   * build has not reached the key. A later step of the build then indexes the key.
   */
  readonly isMaintained: boolean;
  readonly #lookup: LookedUpKey;
  #currentRows: KeyRows | undefined | 'unread' = 'unread';
  /**
   * The last new value whose terms were computed, with the result. Validating a write and
   * performing it both need those terms, and share this one computation.
   */
  #lastComputed: { readonly content: Indexable; readonly result: RowsOrProblem } | undefined;

  constructor(index: Index, isMaintained: boolean, lookup: LookedUpKey) {
    this.index = index;
    this.isMaintained = isMaintained;
    this.#lookup = lookup;
  }

  /** The key's rows before the write. Must be read before the key's index rows are changed. */
  get currentRows(): KeyRows | undefined {
    if (this.#currentRows === 'unread') this.#currentRows = this.#readCurrentRows();
    return this.#currentRows;
  }

  /**
   * Whether the index leaves the key out because its value yields no term. False if the key does
   * not exist, or `isMaintained` is false.
   */
  get isLeftOut(): boolean {
    return this.isMaintained && this.#lookup.record !== undefined && this.currentRows === undefined;
  }

  /** A new key has no revision yet, so its rows are fit only for checks and for predicting work. */
  rowsAfterWriteOrProblem(content: Indexable): RowsOrProblem {
    if (this.#lastComputed?.content !== content) {
      const { createRevision = UNKNOWN_REVISION, work } = this.#lookup;
      const result = rowsOfValue(this.index, content, createRevision, work);
      this.#lastComputed = { content, result };
    }
    return this.#lastComputed.result;
  }

  /**
   * The key's rows after `content` is written. Undefined `content` means that the key is removed. A
   * value that cannot be indexed has no row.
   */
  rowsAfterWrite(content: Indexable | undefined): KeyRows | undefined {
    const rowsOrProblem = content && this.rowsAfterWriteOrProblem(content);
    return typeof rowsOrProblem === 'string' ? undefined : rowsOrProblem;
  }

  /** The rows to store when `content` is written at `revision`. */
  rowsToStore(content: Indexable | undefined, revision: Revision): KeyRows | undefined {
    const rows = this.rowsAfterWrite(content);
    if (!content || !rows || !hasCreateRevision(this.index.spec.fields)) return rows;
    const createRevision = createRevisionAfter(content, this.#lookup.createRevision, revision);
    if (createRevision === this.#lookup.createRevision) return rows;
    // These terms replace the predicted ones, whose work has been spent.
    const terms = this.index.termReader.termsOf(content, createRevision);
    assert(typeof terms !== 'string', 'a revision cannot make a value invalid');
    return { ...rows, terms };
  }

  #readCurrentRows(): KeyRows | undefined {
    const { rows, work, key, record } = this.#lookup;
    if (!this.isMaintained || record === undefined) return undefined;
    if (record === 'large') {
      const terms = rows.readReverseRow(this.index.rowNamespace, key);
      work.spend(termsWork(terms));
      return terms && { terms, hasReverseRow: true };
    }
    const value = decodeRecord(record);
    assert(value.kind === 'value', 'a live key must have a value');
    const rowsOrProblem = rowsOfValue(this.index, value, value.createRevision, work);
    return typeof rowsOrProblem === 'string' ? undefined : rowsOrProblem;
  }
}

/**
 * Returns the key's state in each index that covers it. `IndexTable.lookUp` builds this list, which
 * the state machine carries untyped in `derived`.
 */
export function indexStatesOf({ derived }: LoadedKey): readonly IndexedKey[] {
  return (derived as readonly IndexedKey[] | undefined) ?? [];
}

export function rowsOfValue(
  index: Index,
  content: Indexable,
  createRevision: Revision,
  work: WorkMeter,
): RowsOrProblem {
  const terms = index.termReader.termsOf(content, createRevision);
  work.spend(scanWork(content.value.length));
  if (typeof terms === 'string') return terms;
  if (terms.length === 0) return undefined;
  work.spend(termsWork(terms));
  return { terms, hasReverseRow: needsReverseRow(content.chunks?.bytes ?? content.value.length) };
}
