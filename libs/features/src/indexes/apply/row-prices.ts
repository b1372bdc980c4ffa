/**
 * The cost of maintaining an index, in the work units (roughly bytes of memory) of the state
 * machine's `work/prices.ts`. A term is the encoded form of a value's indexed fields. The index
 * stores one row for each term of a key.
 *
 * These costs decide the outcomes of commands, so changing a cost requires a new feature level.
 */
import { pairWork } from '@kvstore/state-machine';

/** The fixed cost of a term: a typed array with its buffer. */
const TERM_WORK = 160;
const ROW_RECORD_BYTES = 32;

/** The work of finding terms and holding them in memory. */
export function termsWork(terms: readonly Uint8Array[] = []): number {
  return terms.length * TERM_WORK + lengthOf(terms);
}

/**
 * The work of adding or removing the rows of a key for these terms. `rowNamespace` is the reserved
 * namespace that stores the index's rows.
 */
export function rowsWork(
  rowNamespace: string,
  key: Uint8Array,
  terms: readonly Uint8Array[] = [],
): number {
  if (terms.length === 0) return 0;
  return (
    terms.length * (pairWork({ namespace: rowNamespace, key }) + ROW_RECORD_BYTES) + lengthOf(terms)
  );
}

/**
 * The work of writing a key's reverse row (which maps the key to its terms), or of removing it if
 * there are no terms.
 */
export function reverseWork(
  rowNamespace: string,
  key: Uint8Array,
  terms: readonly Uint8Array[] = [],
): number {
  return pairWork({ namespace: rowNamespace, key }) + ROW_RECORD_BYTES + lengthOf(terms);
}

function lengthOf(terms: readonly Uint8Array[]): number {
  let length = 0;
  for (const term of terms) length += term.length;
  return length;
}
