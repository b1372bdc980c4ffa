/** An entry that is being copied into a segment, from a memtable or another segment. */
import { type Stored, TOMBSTONE } from '../stored.ts';

const EMPTY_BYTES = new Uint8Array(0);

/**
 * An entry described in place, by offsets into larger buffers. A flush and a merge write millions
 * of entries, and would otherwise create several objects for each. The fields are valid only until
 * the flush or merge moves on to the next entry.
 */
export interface PlacedEntry {
  /** A buffer whose first `keyLength` bytes are the key. */
  readonly key: Uint8Array;
  readonly keyLength: number;
  /** A buffer with the value, or the reference to it, at `valueOffset`. */
  readonly bytes: Uint8Array;
  readonly valueOffset: number;
  /** -1 for a tombstone. */
  readonly valueLength: number;
  /** Whether the value is in a value file. */
  readonly isSeparated: boolean;
}

/** An entry whose key and value are buffers of their own. */
export function placedEntry(key: Uint8Array, value: Stored): PlacedEntry {
  const isTombstone = value === TOMBSTONE;
  return {
    key,
    keyLength: key.length,
    bytes: isTombstone ? EMPTY_BYTES : value,
    valueOffset: 0,
    valueLength: isTombstone ? -1 : value.length,
    isSeparated: false,
  };
}
