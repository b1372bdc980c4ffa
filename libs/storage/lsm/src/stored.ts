/**
 * What a layer has for a key: a value, or a tombstone, which hides the key in all older layers.
 * `undefined` means that this layer does not know the key, and the next older one must be asked.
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

/** What a segment has for a key. */
export type Placed = Stored | SeparatedValue;

/** The longest key that a segment can store, in bytes. */
export const KEY_BYTES_MAX = 0xffff;

/**
 * Length of a key's filter prefix: how many leading bytes the Bloom filters cover. 0: the key is in
 * no filter.
 *
 * Must be pure, and at most the key's length. If a stored key begins with the filter prefix of
 * another one, it must have the same filter prefix. Otherwise a read would skip segments that have
 * the key.
 */
export type FilterPrefixLength = (key: Uint8Array) => number;
