/**
 * A page of a range as a storage sends it. A gateway writes its answer straight from these bytes,
 * so decoding checks the items but keeps objects only for the prefixes.
 *
 * Below, `·` means "followed by", and `u16+x` is a u16 length followed by the bytes of x. An item
 * is an entry, a key or a prefix, and begins with its `ItemKind`. Outside this format, "entry"
 * covers the first two kinds: a key item is an entry without its record.
 *
 *   result  read point · u32 count · u32 number of items · items · u16+resumeAt (empty: none)
 *   entry   u8 1 · u16+key · u32+stored record
 *   key     u8 2 · u16+key · u64 mod revision · u64 version
 *   prefix  u8 3 · u16+prefix
 */
import { assert, type ByteReader, DecodeError, type Revision } from '@kvstore/std';
import { readU32, readU64 } from '../records/fixed-fields.ts';
import { RecordView, type ValueRecord } from '../records/stored-record.ts';
import { type ReadPoint, readReadPoint } from './read-point.ts';

export const ItemKind = { entry: 1, key: 2, prefix: 3 } as const;

export interface RangeEntry {
  readonly key: Uint8Array;
  readonly modRevision: Revision;
  readonly version: number;
  /** Set if the query's `give` option is `'entries'` or `'attributes'`. */
  readonly record: ValueRecord | undefined;
}

export class RangeResult {
  /** The revision and log time that were read. Later pages read at the same point. */
  readonly at: ReadPoint;
  /**
   * Number of keys and common prefixes in this page. If the query sets `countsRest`, the keys after
   * the page may be included too.
   */
  readonly count: number;
  /**
   * The common prefixes, in the order of the range. Each stands for all keys that are equal up to
   * the query's delimiter.
   */
  readonly prefixes: readonly Uint8Array[];
  /** Where the next page begins. Undefined on the last page. */
  readonly resumeAt: Uint8Array | undefined;
  #items: Uint8Array | undefined;
  #entries: RangeEntry[] | undefined;

  /** Throws `DecodeError`. */
  constructor(reader: ByteReader) {
    const at = readReadPoint(reader);
    if (at === undefined) throw new DecodeError('a range without its point');
    this.at = at;
    this.count = reader.u32();
    const itemCount = reader.u32();
    // Walk the items once, to validate them, collect the prefixes, and find where they end.
    // `reader` advances only afterwards, in `raw`.
    const items = new RangeItemCursor(reader.rest());
    const prefixes: Uint8Array[] = [];
    for (let n = 0; n < itemCount; n++) {
      if (!items.next()) throw new DecodeError('truncated');
      if (items.isPrefix) prefixes.push(new Uint8Array(items.key));
    }
    this.#items = reader.raw(items.itemEnd);
    this.prefixes = prefixes;
    const resumeAt = reader.bytes16();
    this.resumeAt = resumeAt.length === 0 ? undefined : new Uint8Array(resumeAt);
  }

  /** The encoded items, to be read with `RangeItemCursor`. */
  get items(): Uint8Array {
    assert(this.#items !== undefined, 'the items of a range were released');
    return this.#items;
  }

  /**
   * Drops the references to the storage's frame. Call it after the last use of the items.
   *
   * The objects of a request that waits long move to V8's old generation. From there they would
   * keep the frame alive until a full garbage collection, and the retained memory would make such
   * collections more frequent.
   */
  release(): void {
    this.#items = this.#entries = undefined;
  }

  /** The entries as objects, which are created on first use. */
  get entries(): readonly RangeEntry[] {
    if (this.#entries !== undefined) return this.#entries;
    const entries: RangeEntry[] = [];
    for (const items = new RangeItemCursor(this.items); items.nextEntry();) {
      const { key, modRevision, version, record } = items;
      entries.push({ key, modRevision, version, record: record?.toRecord() });
    }
    this.#entries = entries;
    return entries;
  }
}

/** A cursor over the items of a result. Its fields describe the current item. */
export class RangeItemCursor {
  /** A buffer that holds the key or the common prefix between `from` and `to`. */
  readonly bytes: Uint8Array;
  from = 0;
  to = 0;
  /** Where the item ends. */
  itemEnd = 0;
  isPrefix = false;
  modRevision = 0 as Revision;
  version = 0;
  /** Set if the query's `give` option is `'entries'` or `'attributes'`. */
  record: RecordView | undefined;
  readonly #recordView = new RecordView();

  constructor(items: Uint8Array) {
    this.bytes = items;
  }

  /** A view of the current key, not a copy. */
  get key(): Uint8Array {
    return this.bytes.subarray(this.from, this.to);
  }

  /** Like `next`, but skips common prefixes. */
  nextEntry(): boolean {
    while (this.next()) if (!this.isPrefix) return true;
    return false;
  }

  /**
   * Moves to the next item, and returns false at the end. Throws `DecodeError` for a malformed
   * item. The items of a `RangeResult` are already validated.
   */
  next(): boolean {
    const { bytes, itemEnd: at } = this;
    if (at === bytes.length) return false;
    const kind = bytes[at];
    // The key follows the kind (1 byte) and its own length (2 bytes, big-endian).
    this.from = at + 3;
    this.to = this.from + (((bytes[at + 1] ?? 0) << 8) | (bytes[at + 2] ?? 0));
    this.isPrefix = kind === ItemKind.prefix;
    this.record = undefined;
    if (kind === ItemKind.entry) {
      this.itemEnd = this.to + 4 + readU32(bytes, this.to);
      this.record = this.#recordView.read(bytes, this.to + 4, this.itemEnd);
      this.modRevision = this.record.modRevision;
      this.version = this.record.version;
    } else if (kind === ItemKind.key) {
      this.modRevision = readU64(bytes, this.to) as Revision;
      this.version = readU64(bytes, this.to + 8);
      this.itemEnd = this.to + 16;
    } else if (this.isPrefix) {
      if (this.to > bytes.length) throw new DecodeError('truncated');
      this.itemEnd = this.to;
    } else {
      throw new DecodeError('unknown item of a range');
    }
    return true;
  }
}
