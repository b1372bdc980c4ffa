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

/** The leading bytes of a value, or all of it. */
export class ValueHead {
  readonly bytes: Uint8Array;
  /** The length of the whole value. */
  readonly length: number;
  /** See `TrailerRule`. */
  readonly trailer: Uint8Array | undefined;

  constructor(bytes: Uint8Array, length: number, trailer?: Uint8Array) {
    this.bytes = bytes;
    this.length = length;
    this.trailer = trailer;
  }
}

/** The content of a segment's block for one key: a value, a tombstone, or a reference to a value file. */
export type Placed = Stored | SeparatedValue;

/** The longest key that a segment can store, in bytes. */
export const KEY_BYTES_MAX = 0xffff;

/**
 * Returns the length of a key's filter prefix: the leading bytes that are entered into the Bloom
 * filters. 0 means that the key is in no filter.
 *
 * The function must be pure, and return at most the key's length. If P is the filter prefix of one
 * stored key, P must be the filter prefix of every stored key that starts with P. Otherwise a
 * segment could hold such a key without having P in its filter, and a lookup of P would skip that
 * segment.
 */
export type FilterPrefixLength = (key: Uint8Array) => number;
