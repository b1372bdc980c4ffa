/**
 * The store below the state machine: byte keys in byte order, synchronous, one writer.
 *
 * The state machine is the only writer and applies one log entry at a time. A write is visible to
 * the next read at once. Between two entries, readers see only whole entries. The store also
 * persists whole entries in order; what a crash loses is applied again.
 *
 * The store keeps no bytes that it is given, only copies: the caller may reuse them. Bytes that it
 * returns are views, valid until the next write. The key of a cursor is valid only until the cursor
 * moves.
 */
export interface KeyValue {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/**
 * The leading bytes of a value: at least `KEY_RULES.valueHeads.bytes` of them, or all. With a
 * trailer, they may end anywhere within the payload.
 */
export interface ValueHead {
  readonly bytes: Uint8Array;
  /** The bytes that `KEY_RULES.valueTrailers` describes, if they are known without a read. */
  readonly trailer?: Uint8Array | undefined;
  /** The length of the whole value. */
  readonly length: number;
}

/** A value in a separate value file. Valid until the next write. */
export interface SeparatedValue {
  /** The leading bytes that are known without that file: a head, or only the first byte. */
  readonly head: Uint8Array;
  readonly trailer?: ValueHead['trailer'];
  /** The length of the whole value. */
  readonly length: number;
  /** Reads the whole value. */
  load(): Uint8Array;
}

export interface KeyBounds {
  /** Inclusive. */
  readonly from: Uint8Array;
  /** Exclusive. Undefined means no upper bound. */
  readonly to?: Uint8Array | undefined;
  readonly reverse?: boolean;
  /** The pairs are read once. The store need not cache them. */
  readonly isOnePass?: boolean;
  /**
   * Lets an ascending scan skip pairs. The store calls this function with each key that it returns.
   * A result n > 0 means that the caller needs no further keys with the same first n bytes.
   */
  readonly unwantedAfter?: ((key: Uint8Array) => number) | undefined;
}

/**
 * A key-value pair that is read in place, from larger buffers. This object's fields and the bytes
 * of the key are valid until the cursor moves.
 */
export interface PairView {
  /** A buffer that starts with the key. */
  readonly key: Uint8Array;
  readonly keyLength: number;
  /** A buffer that holds the value at offset `valueOffset`. Valid until the next write. */
  readonly bytes: Uint8Array;
  readonly valueOffset: number;
  readonly valueLength: number;
  /**
   * Whether the value is in a separate value file. If so, `bytes` holds only the value's first
   * byte, and `valueLength` has no meaning.
   */
  readonly isSeparated: boolean;
  /** Allowed only if `isSeparated`. Reads no file, and the result outlasts a move of the cursor. */
  separatedValue(): SeparatedValue;
}

/** A scan that allocates no object per pair. */
export interface PairCursor {
  /**
   * The next pair, or undefined at the end. A positive `skipPrefixLength` skips all keys that share
   * that many leading bytes with the previous key. Pass 0 in the first call, and when descending.
   */
  next(skipPrefixLength: number): PairView | undefined;
  /**
   * Releases the files that the store keeps for this cursor. Must be called unless `next` has
   * returned undefined.
   */
  close(): void;
}

export interface OrderedStore {
  get(key: Uint8Array): Uint8Array | undefined;
  /**
   * The first pair at or after `from` whose key has the same first `prefixLength` bytes as `from`.
   * `ordered-keys.ts` defines which prefixes are used. A store can keep Bloom filters over those
   * prefixes, which make this lookup cheap.
   */
  first(from: Uint8Array, prefixLength: number): KeyValue | undefined;
  /**
   * Returns the value of `first(from, prefixLength)`, but lets an LSM tree stop at the newest layer
   * that has a match. That is correct only for keys like the versions of a user key: within the
   * prefix, each new key sorts before the older ones, and no key is overwritten or deleted.
   */
  newest(from: Uint8Array, prefixLength: number): Uint8Array | undefined;
  /** Like `newest`, for a caller that needs only the start of the value, which may save a read. */
  newestHead(from: Uint8Array, prefixLength: number): ValueHead | undefined;
  /**
   * Yields the pairs in byte order, or descending with `reverse`. A scan must not be continued
   * after a write to the store.
   */
  scan(bounds: KeyBounds): Iterable<KeyValue>;
  /** Like `scan`, but reads the pairs in place. */
  cursor(bounds: Omit<KeyBounds, 'unwantedAfter' | 'isOnePass'>): PairCursor;
  put(key: Uint8Array, value: Uint8Array): void;
  delete(key: Uint8Array): void;
}
