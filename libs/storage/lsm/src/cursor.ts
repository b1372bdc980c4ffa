/**
 * A position in one sorted layer, which moves in one direction. A new cursor is on its first entry,
 * or `done`. It reuses one `CursorEntry` instead of allocating an object per entry. A write
 * invalidates a cursor over the active memtable.
 */
import type { CursorEntry } from './cursor-entry.ts';
import type { Stored } from './stored.ts';

export interface Cursor {
  readonly done: boolean;
  /** The current entry. Valid until `done` is true. */
  readonly entry: CursorEntry;
  /**
   * Moves to the next entry. An ascending cursor can skip a prefix: if `skipPrefixLength` is above 0, it
   * passes all keys that begin with the first `skipPrefixLength` bytes of the current key. `skipPrefixLength` must
   * not exceed that key's length.
   */
  next(skipPrefixLength?: number): void;
}

/** Sorted entries: a memtable or a segment. */
export interface Layer {
  find(key: Uint8Array): Stored | undefined;
  /** Ascending, from the first key at or after `from`. */
  ascend(from: Uint8Array): Cursor;
  /** Descending, from the last key below `before`. Without `before`, from the last key. */
  descend(before: Uint8Array | undefined): Cursor;
}
