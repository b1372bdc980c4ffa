/**
 * Extracts the values of an `each:` field, which indexes every element of an array. The field's
 * path is a JSON pointer to the array, optionally followed by a `*` segment and a pointer into each
 * element. For example, the segments `items`, `*` and `id` select the `id` of every element of the
 * array `items`.
 */
import { JsonScanner } from '@kvstore/state-machine';

/**
 * Bounds the rows that one write adds to an index. The limit must never change, because all
 * replicas have to accept the same writes.
 */
const ELEMENTS_MAX = 256;

/** Splits a path into the pointers before and after each `*` segment. */
export function splitAtWildcards(path: string): string[] {
  return path.split(/\/\*(?=\/|$)/);
}

export class ArrayElements {
  /** The JSON pointer to the array. */
  readonly pointer: string;
  readonly #scanner: JsonScanner;

  constructor(path: string) {
    const [pointer = '', withinElement = ''] = splitAtWildcards(path);
    this.pointer = pointer;
    this.#scanner = new JsonScanner([withinElement]);
  }

  /**
   * Returns the JSON of the selected value in each element, as views into `array`, which must be
   * well-formed JSON. Elements that lack the value are skipped. If the array cannot be indexed,
   * returns the reason as a string.
   */
  valuesOf(array: Uint8Array): Uint8Array[] | string {
    const scanner = this.#scanner;
    const elements = scanner.elements(array, ELEMENTS_MAX + 1);
    if (elements.length > ELEMENTS_MAX) return `has more than ${ELEMENTS_MAX} elements`;
    const values: Uint8Array[] = [];
    for (const element of elements) {
      const problem = scanner.scan(element);
      if (problem !== undefined) return `has an element that ${problem}`;
      // Index 0 is the result for the scanner's only pointer. A start of -1 means that the element
      // lacks the value.
      if (scanner.starts[0] !== -1) {
        values.push(element.subarray(scanner.starts[0], scanner.ends[0]));
      }
    }
    return values;
  }
}
