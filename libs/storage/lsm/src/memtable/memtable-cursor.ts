/** Walks a memtable's skip list in either direction, along the doubly linked level 0. */
import { CursorEntry } from '../cursor-entry.ts';
import type { Cursor } from '../cursor.ts';

/** The node that marks the end of the list, in both directions. */
const END = 0;

/** The memtable operations that a cursor needs. */
export interface MemtableNodes {
  /** Fills `entry` with the node's key and value. */
  fillEntry(node: number, entry: CursorEntry): void;
  nextOf(node: number): number;
  previousOf(node: number): number;
  /** The next node that does not share the first `length` bytes of this node's `key`. */
  nextNodeAfterPrefix(node: number, key: Uint8Array, length: number): number;
}

export class MemtableCursor implements Cursor {
  readonly entry = new CursorEntry();
  readonly #memtable: MemtableNodes;
  readonly #reverse: boolean;
  #node = END;

  constructor(memtable: MemtableNodes, node: number, reverse: boolean) {
    this.#memtable = memtable;
    this.#reverse = reverse;
    this.#moveTo(node);
  }

  get done(): boolean {
    return this.#node === END;
  }

  /**
   * When ascending, a positive `skipPrefixLength` skips all keys that begin with that many bytes of
   * the current key.
   */
  next(skipPrefixLength = 0): void {
    const memtable = this.#memtable;
    if (this.#reverse) this.#moveTo(memtable.previousOf(this.#node));
    else if (skipPrefixLength > 0)
      this.#moveTo(memtable.nextNodeAfterPrefix(this.#node, this.entry.key, skipPrefixLength));
    else this.#moveTo(memtable.nextOf(this.#node));
  }

  #moveTo(node: number): void {
    this.#node = node;
    if (node !== END) this.#memtable.fillEntry(node, this.entry);
  }
}
