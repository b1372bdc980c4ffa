/**
 * The content of a layer (a memtable or a segment) for one key: a value, or a tombstone, which
 * hides the key in all older layers. `undefined` means that this layer does not know the key, and
 * the next older one must be asked.
 */
export const TOMBSTONE: unique symbol = Symbol('tombstone');
export type Stored = Uint8Array | typeof TOMBSTONE;

/**
 * A value that is in a value file (`value-separator.ts`). The segment has only this reference to
 * it.
 */
export class SeparatedValue {
  /** Id of the value file. */
  readonly file: number;
  readonly length: number;

  constructor(file: number, length: number) {
    this.file = file;
    this.length = length;
  }
}

/** The content of a segment's block for one key: a value, a tombstone, or a reference to a value file. */
export type Placed = Stored | SeparatedValue;

/** The longest key that a segment can store, in bytes. */
export const KEY_BYTES_MAX = 0xffff;

/**
 * Length of a key's filter prefix: how many leading bytes the Bloom filters cover. 0: the key is in
 * no filter.
 *
 * Must be pure, and at most the key's length. If P is the filter prefix of one stored key, it must
 * be that of every stored key that starts with P. Otherwise a lookup of P would skip segments that
 * have such keys.
 */
export type FilterPrefixLength = (key: Uint8Array) => number;
