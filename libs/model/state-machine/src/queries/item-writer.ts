/**
 * Writes the items of a range query's result (`range-result.ts`) directly from the buffers of the
 * store.
 *
 * Short records are copied in a loop, four bytes at a time. `Uint8Array.set` would be slower for
 * two reasons: it needs a new view object for each record, and V8 makes it copy byte by byte if the
 * source is shared memory, such as a memtable.
 */
import { type ByteWriter, copyFromShared } from '@kvstore/std';
import { ItemKind } from './range-result.ts';

/** Longer records are copied faster by `set`. */
const LOOP_BYTES_MAX = 512;
/** Offsets of two fields in a stored record. */
const MOD_REVISION_AT = 1;
const VERSION_AT = 17;
const U32_BYTES = 4;
const U64_BYTES = 8;
/** The item's kind and the key's length. */
const ITEM_HEAD_BYTES = 3;
const NOTHING: Uint8Array = new Uint8Array(0);
const NO_VIEW = viewOf(NOTHING);

export class ItemWriter {
  readonly #writer: ByteWriter;
  /**
   * The last source and target buffers are kept with their views, so that a view is created only
   * when a buffer changes.
   */
  #source = NOTHING;
  #sourceView = NO_VIEW;
  #target = NOTHING;
  #targetView = NO_VIEW;

  constructor(writer: ByteWriter) {
    this.#writer = writer;
  }

  /** Writes a common prefix, which stands for a group of keys in a listing with a delimiter. */
  writePrefix(key: Uint8Array, keyLength: number): void {
    this.#beginItem(ItemKind.prefix, key, keyLength, 0);
  }

  /**
   * Writes a key with only its mod revision and version, of 8 bytes each. Both are copied from the
   * record at offset `from` of `bytes`, which must not be a tombstone.
   */
  writeKey(key: Uint8Array, keyLength: number, bytes: Uint8Array, from: number): void {
    const at = this.#beginItem(ItemKind.key, key, keyLength, 2 * U64_BYTES);
    // Not `#copy`: each head of a large record is a buffer of its own, and would need a new view.
    const target = this.#target;
    for (let i = 0; i < U64_BYTES; i++) {
      target[at + i] = bytes[from + MOD_REVISION_AT + i] as number;
      target[at + U64_BYTES + i] = bytes[from + VERSION_AT + i] as number;
    }
  }

  /** Writes a key with its whole record: `length` bytes at offset `from` of `bytes`. */
  writeEntry(
    key: Uint8Array,
    keyLength: number,
    bytes: Uint8Array,
    from: number,
    length: number,
  ): void {
    const at = this.#beginItem(ItemKind.entry, key, keyLength, U32_BYTES + length);
    this.#targetView.setUint32(at, length);
    this.#copy(bytes, from, at + U32_BYTES, length);
  }

  /**
   * Writes the kind (u8), the key's length (u16) and the key. Returns the offset at which the
   * caller must write `extraBytes` bytes.
   */
  #beginItem(kind: number, key: Uint8Array, keyLength: number, extraBytes: number): number {
    const start = this.#writer.length;
    const target = this.#writer.extend(ITEM_HEAD_BYTES + keyLength + extraBytes);
    if (target !== this.#target) {
      this.#target = target;
      this.#targetView = viewOf(target);
    }
    target[start] = kind;
    this.#targetView.setUint16(start + 1, keyLength);
    const keyAt = start + ITEM_HEAD_BYTES;
    for (let i = 0; i < keyLength; i++) target[keyAt + i] = key[i] as number;
    return keyAt + keyLength;
  }

  #copy(bytes: Uint8Array, from: number, at: number, length: number): void {
    if (length > LOOP_BYTES_MAX) {
      copyFromShared(bytes.subarray(from, from + length), this.#target, at);
      return;
    }
    if (bytes !== this.#source) {
      this.#source = bytes;
      this.#sourceView = viewOf(bytes);
    }
    const source = this.#sourceView;
    const target = this.#targetView;
    let i = 0;
    for (; i + 4 <= length; i += 4) target.setInt32(at + i, source.getInt32(from + i, true), true);
    for (; i < length; i++) this.#target[at + i] = bytes[from + i] as number;
  }
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
