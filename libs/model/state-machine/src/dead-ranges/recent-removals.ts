/**
 * The version keys of the latest tombstones. Many reads lie a moment in the past: later pages of a
 * listing, and the ranges of an etcd transaction. With this list they can still skip a dead range,
 * and visit only its keys that were removed since.
 *
 * Invariant: every removal after the revision `#completeAfter` is listed, in order of revisions.
 */
import { ByteWriter, compareBytes } from '@kvstore/std';
import { revisionOf } from '../keys/ordered-keys.ts';

/** The list has two generations. When the newer one is full, the older one is dropped. */
interface Generation {
  readonly keys: ByteWriter;
  /** The offset of each key. */
  readonly starts: number[];
}

export class RecentRemovals {
  readonly #generationBytes: number;
  #newer: Generation = { keys: new ByteWriter(0), starts: [] };
  #older: Generation = { keys: new ByteWriter(0), starts: [] };
  #completeAfter: number;

  constructor(currentRevision: number, bytesMax: number) {
    this.#completeAfter = currentRevision;
    this.#generationBytes = bytesMax / 2;
  }

  add(versionKey: Uint8Array): void {
    if (this.#newer.keys.length + versionKey.length > this.#generationBytes) this.#rotate();
    const { keys, starts } = this.#newer;
    starts.push(keys.length);
    keys.raw(versionKey);
  }

  hasAllAfter(revision: number): boolean {
    return revision >= this.#completeAfter;
  }

  /** The removals after `revision` between two boundaries. They are views, valid until `add`. */
  after(revision: number, from: Uint8Array, to: Uint8Array): Uint8Array[] {
    const found: Uint8Array[] = [];
    for (const generation of [this.#newer, this.#older]) {
      for (const key of newestFirst(generation)) {
        if (revisionOf(key) <= revision) return found;
        if (compareBytes(from, key) < 0 && compareBytes(key, to) < 0) found.push(key);
      }
    }
    return found;
  }

  #rotate(): void {
    const dropped = this.#older;
    const [newestDropped] = newestFirst(dropped);
    if (newestDropped !== undefined) this.#completeAfter = revisionOf(newestDropped);
    this.#older = this.#newer;
    this.#newer = { keys: dropped.keys.clear(), starts: [] };
  }
}

function* newestFirst({ keys, starts }: Generation): Iterable<Uint8Array> {
  const bytes = keys.view();
  for (let n = starts.length - 1; n >= 0; n--) yield bytes.subarray(starts[n], starts[n + 1]);
}
