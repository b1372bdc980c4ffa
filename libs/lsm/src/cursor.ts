/**
 * A position in one sorted layer, which moves in one direction. A new cursor is on its first entry,
 * or `done`. It makes no object for an entry: it describes each one in the same `CursorEntry`. A
 * write ends a cursor over the active memtable.
 */
import type { CursorEntry } from './cursor-entry.ts';
import type { Stored } from './stored.ts';

export interface Cursor {
  readonly done: boolean;
  /** The present entry, until `done`. */
  readonly entry: CursorEntry;
  /**
   * `sharing` is used only when ascending. If it is not 0, the cursor passes all entries that share
   * so many bytes with the present key, which must be at least so long.
   */
  next(sharing?: number): void;
}

/** Sorted entries: a memtable or a segment. */
export interface Layer {
  find(key: Uint8Array): Stored | undefined;
  /** Ascending, from the first key at or after `from`. */
  ascend(from: Uint8Array): Cursor;
  /** Descending, from the last key below `before`. Undefined: from the last key. */
  descend(before: Uint8Array | undefined): Cursor;
}
