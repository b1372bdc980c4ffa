/**
 * Predicts the extra work that indexes add to writing or removing a key. Work is the cost of
 * applying a command, in bytes. An index encodes fields of the key's value as "terms", and stores
 * one row for each term. For a large value, the index also stores a "reverse row", which maps the
 * key to its terms.
 *
 * An index "maintains" a key once its build has reached it. Until then, a new value is only
 * checked, and no rows are written.
 */
import { type LoadedKey, scanWork } from '@kvstore/state-machine';
import { needsReverseRow, type KeyRows, termsOnlyIn } from './index-rows.ts';
import { indexStatesOf } from './indexed-key.ts';
import { reverseWork, rowsWork, termsWork } from './row-prices.ts';
import type { Indexable } from './terms.ts';

/** The work of looking up the terms of a stored value, even if it has none. */
const LOOKUP_WORK = 64;

/**
 * The work of writing `content` to the key, or of removing the key if `content` is undefined.
 * `indexStatesOf` gives the key's state in each index that covers it.
 */
export function updateWork(loadedKey: LoadedKey, content: Indexable | undefined): number {
  let work = 0;
  for (const keyInIndex of indexStatesOf(loadedKey)) {
    const after = keyInIndex.rowsAfterWrite(content);
    if (keyInIndex.isMaintained) {
      const { rowNamespace } = keyInIndex.index;
      work += lookupWork(loadedKey.live?.valueLength);
      work += replacementWork(rowNamespace, loadedKey.key, keyInIndex.currentRows, after);
    } else {
      work += termsWork(after?.terms);
    }
  }
  return work;
}

/**
 * The work that a later command will need to remove the key, once the key holds `content`. Unlike
 * in `updateWork`, an undefined `content` means that the key keeps its current value.
 */
export function removalWork(loadedKey: LoadedKey, content: Indexable | undefined): number {
  let work = 0;
  for (const keyInIndex of indexStatesOf(loadedKey)) {
    if (!keyInIndex.isMaintained) continue;
    work += lookupWork(content ? content.value.length : loadedKey.live?.valueLength);
    const rows = content ? keyInIndex.rowsAfterWrite(content) : keyInIndex.currentRows;
    // A removal replaces these rows with none.
    work += replacementWork(keyInIndex.index.rowNamespace, loadedKey.key, rows);
  }
  return work;
}

/**
 * The work of reading a stored value's terms, apart from the cost per term (`termsWork`). A small
 * value is scanned again by each index. A large value needs no scan, because its terms are stored
 * in the reverse row. `valueLength` is undefined if the key does not exist.
 */
export function lookupWork(valueLength: number | undefined): number {
  if (valueLength === undefined) return 0;
  return LOOKUP_WORK + (needsReverseRow(valueLength) ? 0 : scanWork(valueLength));
}

/**
 * The work of `IndexRows.replace`, including the cost per term but not `lookupWork`. `before` and
 * `after` hold the terms of the key's old and new value.
 */
export function replacementWork(
  rowNamespace: string,
  key: Uint8Array,
  before?: KeyRows,
  after?: KeyRows,
): number {
  const hasReverse = before?.hasReverseRow === true || after?.hasReverseRow === true;
  const findTerms = termsWork(before?.terms) + termsWork(after?.terms);
  const removeRows = rowsWork(rowNamespace, key, termsOnlyIn(before, after));
  const addRows = rowsWork(rowNamespace, key, termsOnlyIn(after, before));
  const updateReverseRow = hasReverse ? reverseWork(rowNamespace, key, after?.terms) : 0;
  return findTerms + removeRows + addRows + updateReverseRow;
}
