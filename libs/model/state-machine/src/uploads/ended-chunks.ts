/**
 * Tracks the chunks that wait to be removed. A large value is stored in chunks, under one upload
 * id. When the value is replaced or deleted, its chunks are released and listed in this table, in
 * the order of the releasing revisions:
 *
 *   key:   revision, upload id
 *   value: u64 log time of the revision, u32 number of chunks that are not removed yet
 *
 * Reads of history still need released chunks. So they are removed only when the watermark (the
 * oldest readable revision) has reached the releasing revision. Removal depends only on this table,
 * so all replicas remove the same chunks, whichever old versions they still have on disk.
 *
 * The expiry index cannot be used instead, because it needs a time of removal. That time is
 * unknown: history is dropped by age, by the number of revisions, or by a command.
 */
import { assert, type LogTimeMs, type Revision } from '@kvstore/std';
import { readU32, readU64, writeU32, writeU64 } from '../records/fixed-fields.ts';
import { chunkKey, RELEASED_CHUNKS_END, releasedChunksKey } from '../keys/ordered-keys.ts';
import type { OrderedStore } from '../keys/ordered-store.ts';
import type { SystemState } from '../system-state.ts';

interface ReleasedEntry {
  readonly key: Uint8Array;
  readonly revision: Revision;
  readonly upload: number;
  /** Log time of the revision. */
  readonly releasedAt: LogTimeMs;
  readonly chunks: number;
}

export class ReleasedChunks {
  readonly #store: OrderedStore;
  readonly #state: SystemState;
  /** Invariant: no entry sorts before this key. */
  #scanFrom = releasedChunksKey(0 as Revision, 0);
  /** The cached first entry. Valid only if `#isFirstKnown`. */
  #first: ReleasedEntry | undefined;
  #isFirstKnown = false;

  constructor(store: OrderedStore, state: SystemState) {
    this.#store = store;
    this.#state = state;
  }

  add(revision: Revision, upload: number, chunks: number): void {
    const { logTime: releasedAt } = this.#state;
    const entry = {
      key: releasedChunksKey(revision, upload),
      revision,
      upload,
      releasedAt,
      chunks,
    };
    this.#write(entry);
    const first = this.first;
    // `first` may be a cached value from before the write above. Replace it if the new entry sorts
    // earlier.
    const isFirst =
      first === undefined ||
      revision < first.revision ||
      (revision === first.revision && upload < first.upload);
    if (isFirst) this.#setFirst(entry);
  }

  /** The chunks that were released earliest, or undefined if none are left. */
  get first(): ReleasedEntry | undefined {
    if (this.#isFirstKnown) return this.#first;
    const [pair] = this.#store.scan({ from: this.#scanFrom, to: RELEASED_CHUNKS_END });
    this.#setFirst(pair && decodeReleasedEntry(pair.key.slice(), pair.value));
    return this.#first;
  }

  /** Whether something can be removed now. */
  get isDue(): boolean {
    const { first } = this;
    return first !== undefined && first.revision <= this.#state.watermark;
  }

  /** Removes up to `max` chunks, and returns how many were removed. */
  removeDue(max: number): number {
    let removed = 0;
    while (removed < max && this.isDue) removed += this.#removeSome(max - removed);
    return removed;
  }

  /**
   * Removes up to `max` chunks of the first entry, and returns how many. The highest chunk numbers
   * go first, so that the stored count is enough to say which chunks remain.
   */
  #removeSome(max: number): number {
    const { first } = this;
    assert(
      first !== undefined && first.chunks > 0,
      'the first released entry must exist and have a chunk',
    );
    const { key, upload, chunks } = first;
    const left = Math.max(0, chunks - max);
    for (let n = chunks - 1; n >= left; n--) this.#store.delete(chunkKey(upload, n));
    if (left === 0) {
      this.#store.delete(key);
      this.#scanFrom = key;
      this.#isFirstKnown = false;
    } else {
      this.#first = { ...first, chunks: left };
      this.#write(this.#first);
    }
    return chunks - left;
  }

  #write({ key, releasedAt, chunks }: ReleasedEntry): void {
    const bytes = new Uint8Array(12);
    writeU64(bytes, 0, releasedAt);
    writeU32(bytes, 8, chunks);
    this.#store.put(key, bytes);
  }

  #setFirst(first: ReleasedEntry | undefined): void {
    this.#first = first;
    this.#isFirstKnown = true;
    if (first !== undefined) this.#scanFrom = first.key;
  }
}

/** Decodes a row of the table. The first two bytes of `key` identify the table. Throws `DecodeError`. */
export function decodeReleasedEntry(key: Uint8Array, value: Uint8Array): ReleasedEntry {
  return {
    key,
    revision: readU64(key, 2) as Revision,
    upload: readU64(key, 10),
    releasedAt: readU64(value, 0) as LogTimeMs,
    chunks: readU32(value, 8),
  };
}
