/**
 * Reads one segment. Index and filter are cached separately in the index cache, blocks in the block cache.
 * When a part is read from the file, its checksum is verified. A damaged part throws
 * SEGMENT_CORRUPT and never gives a wrong answer.
 *
 * Large values are kept apart, so that merges need not copy them. An ordinary segment then stores a
 * reference (`SeparatedValue`), and a "value file" stores the value under the same key. A value
 * file is a segment too, on `VALUE_LEVEL`, but is read only with `find`.
 */
import { assert, compareBytes, DecodeError, equalBytes, pooledCopy, prefixEnd } from '@kvstore/std';
import { CursorEntry } from '../cursor-entry.ts';
import type { Cursor, Layer } from '../cursor.ts';
import { type Placed, SeparatedValue, type Stored, type ValueHead } from '../stored.ts';
import type { ByteBoundedCache } from './byte-bounded-cache.ts';
import { BlockIndex, type BlockLocator } from './block-index.ts';
import { BlockSeparators } from './block-separators.ts';
import { Block } from './block.ts';
import { BloomFilter, type PrefixHash } from './bloom-filter.ts';
import { PagedFilter } from './paged-filter.ts';
import { PagedIndex } from './paged-index.ts';
import { SegmentError } from './segment-error.ts';
import {
  decodeProperties,
  SEGMENT_FORMAT_VERSION,
  SegmentPart,
  type SegmentMetadata,
  VALUE_LEVEL,
} from './segment-metadata.ts';
import type { BlockRoom, SegmentSource } from './segment-store.ts';
import type { ValueFiles } from './value-files.ts';
import { readHead } from './value-reference.ts';
import { corruptionOf, verifiedBytes } from './verified-bytes.ts';

/**
 * All segments share the caches. A block's cache key is `segment id * BLOCKS_MAX + block number`.
 * Within these limits, the keys are unique safe integers.
 */
const BLOCKS_MAX = 2 ** 22;
const SEGMENTS_MAX = 2 ** 31;
const PART_NAMES = { index: 'index', filter: 'filter', properties: 'properties' } as const;
const SMALLEST_KEY = new Uint8Array(0);
/** A scratch entry that every call of `SegmentReader.first` reuses. */
const scratchEntry = new CursorEntry();

export interface SegmentCaches {
  readonly blocks: ByteBoundedCache<Block>;
  /**
   * Indexes by segment id, and filters by its negative. A value file is asked only for keys that it has, so the
   * smaller `BlockSeparators` are enough for it.
   */
  readonly indexes: ByteBoundedCache<BlockIndex | BlockSeparators | BloomFilter>;
  /**
   * The readers of the open value files, by id. Such a reader registers itself with `opened`. Every
   * reader calls `closed`.
   */
  readonly values: ValueFiles;
}

export class SegmentReader implements Layer {
  #metadata: SegmentMetadata;
  readonly #source: SegmentSource;
  readonly #caches: SegmentCaches;
  /** These are set when the part is first read. */
  #indexBytes = 0;
  #pagedIndex: PagedIndex | undefined;
  #pagedFilter: PagedFilter | undefined;

  /** Compares the file's properties with those in the manifest. Takes ownership of `source`. */
  constructor(metadata: SegmentMetadata, source: SegmentSource, caches: SegmentCaches) {
    assert(metadata.id > 0 && metadata.id < SEGMENTS_MAX, 'segment id out of range');
    this.#metadata = metadata;
    this.#source = source;
    this.#caches = caches;
    this.#checkProperties();
    if (metadata.level === VALUE_LEVEL) caches.values.opened(this);
  }

  get metadata(): SegmentMetadata {
    return this.#metadata;
  }

  /** The room that index and filter need in their cache, as far as they have been used. */
  get neededCacheBytes(): number {
    return this.#indexBytes + (this.#pagedFilter?.byteLength ?? 0);
  }

  /**
   * Called when the manifest lists the segment on another level, or with a rewrapped key. The file
   * stays as it is.
   */
  updateMetadata(metadata: SegmentMetadata): void {
    assert(
      metadata.file === this.#metadata.file,
      'a segment must keep its file when its metadata changes',
    );
    this.#metadata = metadata;
  }

  /** Whether `key` is within the segment's key range. */
  covers(key: Uint8Array): boolean {
    const { firstKey, lastKey } = this.metadata;
    return compareBytes(lastKey, key) >= 0 && compareBytes(firstKey, key) <= 0;
  }

  /** Whether the segment's key range overlaps [from, to). */
  overlaps(from: Uint8Array, to: Uint8Array | undefined): boolean {
    return (
      compareBytes(this.metadata.lastKey, from) >= 0 &&
      (to === undefined || compareBytes(this.metadata.firstKey, to) < 0)
    );
  }

  /** Asks the Bloom filter, which holds key prefixes. False means that no key has this prefix. */
  mayContain(prefix: PrefixHash): boolean {
    const cached = this.#caches.indexes.get(-this.#metadata.id) as BloomFilter | undefined;
    if (cached !== undefined) return cached.mayContain(prefix);
    return this.#pagedFilter?.mayContain(prefix) ?? this.#loadFilter().mayContain(prefix);
  }

  find(key: Uint8Array): Stored | undefined {
    const block = this.#blockNumberOf(key);
    if (block === undefined) return undefined;
    try {
      const mayPass = this.#metadata.level === VALUE_LEVEL && this.#caches.blocks.isFull;
      const valueOrReference = mayPass
        ? this.#findInPassing(block, key)
        : this.block(block).find(key);
      return valueOrReference instanceof SeparatedValue
        ? this.valueOf(key, valueOrReference)
        : valueOrReference;
    } catch (error) {
      throw this.toCorruptionError(error, `block ${block}`);
    }
  }

  /**
   * The value of the first key at or after `from`. Undefined unless that key and `from` have the
   * same first `prefixLength` bytes. With `acceptsHead`, a value file is not read if the reference
   * has the value's head.
   */
  first(
    from: Uint8Array,
    prefixLength: number,
    acceptsHead = false,
  ): Stored | ValueHead | undefined {
    const block = this.blockNumberAtOrAfter(from);
    if (block === this.#metadata.blocks) return undefined;
    try {
      const entry = this.block(block).first(from, prefixLength, scratchEntry);
      if (entry === undefined) return undefined;
      const { bytes, valueOffset, valueLength, isSeparated } = entry;
      const head =
        acceptsHead && isSeparated ? readHead(bytes, valueOffset, valueLength) : undefined;
      if (head !== undefined) return head;
      // If the value is in a value file, `loadedValue` fetches it by calling
      // `entry.referrer.valueOf`.
      entry.referrer = this;
      return entry.loadedValue();
    } catch (error) {
      throw this.toCorruptionError(error, `block ${block}`);
    }
  }

  /** The cursor writes each of its entries into `entry`. */
  ascend(from: Uint8Array, entry = new CursorEntry()): Cursor {
    return new SegmentCursor(
      this,
      entry,
      /* reverse */ false,
      this.blockNumberAtOrAfter(from),
      from,
    );
  }

  descend(before: Uint8Array | undefined, entry = new CursorEntry()): Cursor {
    const block =
      before === undefined
        ? this.#metadata.blocks - 1
        : this.#locatorFor(before).blockBelow(before);
    return new SegmentCursor(this, entry, /* reverse */ true, block, before);
  }

  /** The number of the first block that has a key at or after `key`. */
  blockNumberAtOrAfter(key: Uint8Array): number {
    return this.#locatorFor(key).blockAtOrAfter(key);
  }

  /**
   * Also evicts the segment's cached data, which would otherwise stay until the caches are full.
   */
  close(): void {
    const { values, indexes, blocks } = this.#caches;
    values.closed(this);
    indexes.remove(this.metadata.id);
    indexes.remove(-this.metadata.id);
    // The blocks have consecutive cache keys: pass the first key and their count.
    blocks.remove(this.metadata.id * BLOCKS_MAX, this.metadata.blocks);
    this.#source.close();
  }

  /** Resolves the value reference that this segment stores for `key`. */
  valueOf(key: Uint8Array, { file, length }: SeparatedValue): Uint8Array {
    const value = this.#caches.values.get(file)?.find(key);
    if (value instanceof Uint8Array && value.length === length) return value;
    const detail = `refers to a value that value file ${file} does not have`;
    throw new SegmentError('SEGMENT_CORRUPT', this.metadata.file, detail);
  }

  block(blockNumber: number): Block {
    return this.#caches.blocks.get(this.#cacheKey(blockNumber)) ?? this.#readIntoCache(blockNumber);
  }

  /** Like `block(…).find`, but a block that is not cached seldom enters the cache. */
  #findInPassing(blockNumber: number, key: Uint8Array): Placed | undefined {
    const {
      blocks,
      values: { passing },
    } = this.#caches;
    const cacheKey = this.#cacheKey(blockNumber);
    let block = passing.get(cacheKey);
    if (block === undefined) {
      const cached = blocks.get(cacheKey);
      if (cached !== undefined) return cached.find(key);
      if (passing.admitsToCache()) return this.#readIntoCache(blockNumber).find(key);
      block = this.#readBlock(blockNumber, passing.room);
      passing.add(cacheKey, block);
    }
    const value = block.find(key);
    return value instanceof Uint8Array ? pooledCopy(value) : value;
  }

  #cacheKey(blockNumber: number): number {
    return this.#metadata.id * BLOCKS_MAX + blockNumber;
  }

  #readIntoCache(blockNumber: number): Block {
    const block = this.#readBlock(blockNumber);
    this.#caches.blocks.add(this.#cacheKey(blockNumber), block, block.bytes.length);
    return block;
  }

  #readBlock(blockNumber: number, room?: BlockRoom): Block {
    const found = this.#source.block(blockNumber, room);
    const bytes = verifiedBytes(this.#metadata, found, blockNumber, `block ${blockNumber}`);
    try {
      return new Block(bytes);
    } catch (error) {
      throw this.toCorruptionError(error, `block ${blockNumber}`);
    }
  }

  /** The number of the only block that may have `key`. */
  #blockNumberOf(key: Uint8Array): number | undefined {
    const index = this.#indexFor(key);
    if (index instanceof BlockSeparators) return index.blockOf(key);
    const block = index.blockAtOrAfter(key);
    return block < this.#metadata.blocks && index.covers(block, key) ? block : undefined;
  }

  #locatorFor(key: Uint8Array): BlockLocator {
    const index = this.#indexFor(key);
    assert(!(index instanceof BlockSeparators), 'a value file must only be read by key');
    return index;
  }

  /** The result may be valid only for this key. */
  #indexFor(key: Uint8Array): BlockLocator | BlockSeparators {
    const cached = this.#caches.indexes.get(this.#metadata.id) as
      BlockIndex | BlockSeparators | undefined;
    return cached ?? this.#pagedIndex?.around(key) ?? this.#loadIndex();
  }

  #loadIndex(): BlockIndex | BlockSeparators {
    const { id, level, blocks } = this.#metadata;
    try {
      const bytes = this.#readPart(SegmentPart.index, PART_NAMES.index);
      const index = new BlockIndex(bytes);
      if (index.blockCount !== blocks) throw new DecodeError('block count');
      this.#pagedIndex ??= new PagedIndex(this.#source, index, bytes);
      const loaded = level === VALUE_LEVEL ? new BlockSeparators(index) : index;
      this.#indexBytes = loaded.byteLength;
      this.#caches.indexes.add(id, loaded, loaded.byteLength);
      return loaded;
    } catch (error) {
      throw this.toCorruptionError(error, PART_NAMES.index);
    }
  }

  #loadFilter(): BloomFilter {
    try {
      const bytes = this.#readPart(SegmentPart.filter, PART_NAMES.filter);
      const filter = new BloomFilter(bytes);
      this.#pagedFilter ??= new PagedFilter(this.#source, filter, bytes);
      this.#caches.indexes.add(-this.#metadata.id, filter, bytes.length);
      return filter;
    } catch (error) {
      throw this.toCorruptionError(error, PART_NAMES.filter);
    }
  }

  #checkProperties(): void {
    const { metadata } = this;
    if (metadata.formatVersion > SEGMENT_FORMAT_VERSION) {
      const detail = `format version ${metadata.formatVersion} is newer than ${SEGMENT_FORMAT_VERSION}`;
      throw new SegmentError('UNKNOWN_FORMAT', metadata.file, detail);
    }
    const bytes = this.#readPart(SegmentPart.properties, PART_NAMES.properties);
    try {
      const found = decodeProperties(bytes);
      const same =
        found.formatVersion === metadata.formatVersion &&
        found.id === metadata.id &&
        found.label === metadata.label &&
        found.position.index === metadata.position.index &&
        found.position.term === metadata.position.term &&
        found.position.chain === metadata.position.chain &&
        found.entries === metadata.entries &&
        found.blocks === metadata.blocks &&
        equalBytes(found.firstKey, metadata.firstKey) &&
        equalBytes(found.lastKey, metadata.lastKey);
      if (!same) throw new DecodeError('not the segment that the manifest lists');
    } catch (error) {
      throw this.toCorruptionError(error, PART_NAMES.properties);
    }
  }

  #readPart(part: SegmentPart, partName: string): Uint8Array {
    return verifiedBytes(this.metadata, this.#source.part(part), part, partName);
  }

  /** Turns a `DecodeError` into SEGMENT_CORRUPT. Returns other errors unchanged. */
  toCorruptionError(error: unknown, partName: string): unknown {
    return corruptionOf(this.metadata, error, partName);
  }
}

/** Iterates over a segment, with a cursor on one of its blocks at a time. */
class SegmentCursor implements Cursor {
  readonly entry: CursorEntry;
  readonly #segment: SegmentReader;
  readonly #reverse: boolean;
  #blockNumber = 0;
  #blockCursor: Cursor | undefined;

  constructor(
    segment: SegmentReader,
    entry: CursorEntry,
    reverse: boolean,
    startBlock: number,
    bound: Uint8Array | undefined,
  ) {
    this.entry = entry;
    this.#segment = segment;
    this.#reverse = reverse;
    entry.referrer = segment;
    try {
      this.#seekFromBlock(startBlock, bound);
    } catch (error) {
      throw segment.toCorruptionError(error, `block ${this.#blockNumber}`);
    }
  }

  get done(): boolean {
    return this.#blockCursor === undefined;
  }

  /**
   * When ascending, a positive `skipPrefixLength` skips all keys that share the first
   * `skipPrefixLength` bytes of the current key.
   */
  next(skipPrefixLength = 0): void {
    const blockCursor = this.#blockCursor as Cursor;
    try {
      blockCursor.next(skipPrefixLength);
      if (!blockCursor.done) return;
      if (this.#reverse) this.#seekFromBlock(this.#blockNumber - 1, undefined);
      else if (skipPrefixLength === 0) this.#seekFromBlock(this.#blockNumber + 1, undefined);
      else this.#skipPrefix(skipPrefixLength);
    } catch (error) {
      throw this.#segment.toCorruptionError(error, `block ${this.#blockNumber}`);
    }
  }

  /**
   * Skips all keys that share the first `length` bytes of the current key, without opening blocks
   * that contain only such keys.
   */
  #skipPrefix(length: number): void {
    const end = prefixEnd(this.entry.key, length);
    if (end === undefined) this.#blockCursor = undefined;
    else this.#seekFromBlock(this.#segment.blockNumberAtOrAfter(end), end);
  }

  /**
   * Moves to the next entry in the cursor's direction, starting at block `startBlock`. If `bound`
   * is set, the entry's key must be at or after it when ascending, and before it when descending.
   */
  #seekFromBlock(startBlock: number, bound: Uint8Array | undefined): void {
    const { blocks } = this.#segment.metadata;
    this.#blockCursor = undefined;
    const step = this.#reverse ? -1 : 1;
    for (let number = startBlock; number >= 0 && number < blocks; number += step) {
      this.#blockNumber = number;
      const block = this.#segment.block(number);
      const blockCursor = this.#reverse
        ? block.descend(bound, this.entry)
        : block.ascend(bound ?? SMALLEST_KEY, this.entry);
      if (blockCursor.done) continue;
      this.#blockCursor = blockCursor;
      return;
    }
  }
}
