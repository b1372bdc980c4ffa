/** The work of terms and rows (`work/prices.ts` of the state machine). A change takes a new feature level. */
import { pairWork } from '@kvstore/state-machine';

/** A typed array with its buffer. */
const TERM_WORK = 160;
const ROW_RECORD_BYTES = 32;

/** Finding terms, and holding them in memory. */
export function termsWork(terms: readonly Uint8Array[] = []): number {
  return terms.length * TERM_WORK + lengthOf(terms);
}

/** Adding or removing the rows of a key for these terms. `rows` is their namespace. */
export function rowsWork(rows: string, key: Uint8Array, terms: readonly Uint8Array[] = []): number {
  if (terms.length === 0) return 0;
  return terms.length * (pairWork({ namespace: rows, key }) + ROW_RECORD_BYTES) + lengthOf(terms);
}

/** Writing the reverse row of a key. Without terms: removing it. */
export function reverseWork(
  rows: string,
  key: Uint8Array,
  terms: readonly Uint8Array[] = [],
): number {
  return pairWork({ namespace: rows, key }) + ROW_RECORD_BYTES + lengthOf(terms);
}

function lengthOf(terms: readonly Uint8Array[]): number {
  let length = 0;
  for (const term of terms) length += term.length;
  return length;
}
