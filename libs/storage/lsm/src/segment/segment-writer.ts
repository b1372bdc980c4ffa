/**
 * Converts sorted entries into the parts of a segment: blocks, block index, filter, properties. The
 * writer is pure and synchronous, and runs in a worker thread.
 *
 * Large values are kept in value files, and the segment holds only a reference (`isSeparated`). The
 * caller separates them beforehand. A value file has the format of a segment, with the level
 * `VALUE_LEVEL`, and is also written by this class.
 *
 * Each version of a user's key is a separate entry, whose stored key ends with the revision. The
 * versions of a key are adjacent, newest first. This matters in two places:
 *   - The Bloom filter takes only the start of a stored key, its "filter prefix". That leaves out
 *     the revision, so all versions of a key have the same filter prefix.
 *   - The properties say how many bytes are history: older versions, and the change log.
 */
import type { LogPosition } from '@kvstore/std';
import { NOT_HISTORY, REVISION_BYTES, revisionIn } from '../history-keys.ts';
import type { HistoryRules } from '../key-rules.ts';
import { encodeBlockIndex, type IndexedBlock } from './block-index.ts';
import { BlockWriter } from './block-writer.ts';
import { BloomFilterBuilder, hashPrefix } from './bloom-filter.ts';
import type { PlacedEntry } from './placed-entry.ts';
import {
  encodeProperties,
  SegmentPart,
  segmentChecksum,
  type Compression,
  type SegmentFormat,
  type SegmentProperties,
  VALUE_LEVEL,
} from './segment-metadata.ts';
import { type ExcerptRule, readReference } from './value-reference.ts';

/** Which values are taken out of a segment, and go to a value file (`ValueSeparator`). */
export interface ValueOptions {
  /** The id of the value file. */
  readonly id: number;
  /** `value_threshold`: values of at least this many bytes go to the value file. At least 1. */
  readonly threshold: number;
  /**
   * The lower threshold that applies to superseded versions: those with a newer version of their
   * key in this segment. At most `threshold`.
   */
  readonly historyThreshold: number;
  readonly compression: Compression;
  /** What the reference to a value of at least `threshold` bytes repeats. Default: nothing. */
  readonly excerpt?: ExcerptRule;
}

/**
 * `history`, `values` and `mayEncrypt` are read by the code around the writer, not by the writer
 * itself.
 */
export interface SegmentOptions {
  readonly formatVersion: SegmentFormat;
  /** Format 1 has only `none`. */
  readonly compression: Compression;
  readonly id: number;
  readonly label: string;
  readonly level: number;
  readonly position: LogPosition;
  /** A block is closed when it has this many bytes. A large entry or long keys make it larger. */
  readonly blockBytes: number;
  /**
   * Identifies history entries, for the statistics `historyBytes` and `newestRevision` of format 2.
   * A merge uses the rules in its `MergeTask` instead.
   */
  readonly history?: HistoryRules | undefined;
  /** If undefined, all values are stored in the segment. Format 1 has no value files. */
  readonly values?: ValueOptions | undefined;
  /**
   * Allows a `SegmentStore` that has an encryption key to encrypt the files. Format 1 is never
   * encrypted.
   */
  readonly mayEncrypt?: boolean;
}

/** Receives the parts in this order: blocks 0, 1, 2…, index, filter, properties. */
export interface SegmentSink {
  /** The stored size of the blocks. Undefined if the sink stores them unchanged. */
  readonly storedBytes?: number | undefined;
  /** `bytes` are valid only during the call. */
  addBlock(number: number, bytes: Uint8Array, checksum: number): void;
  addPart(part: SegmentPart, bytes: Uint8Array, checksum: number): void;
}

/**
 * For keys longer than this, the block size grows with the key length. Larger blocks keep the block
 * index small, because the index holds two keys per block.
 */
const SHORT_KEY_BYTES = 256;

export class SegmentWriter {
  readonly #options: SegmentOptions;
  readonly #historyRules: HistoryRules | undefined;
  readonly #sink: SegmentSink;
  readonly #blockWriter = new BlockWriter();
  readonly #filter = new BloomFilterBuilder();
  readonly #blocks: IndexedBlock[] = [];
  #finishedBlockBytes = 0;
  #indexedKeyBytes = 0;
  #entryCount = 0;
  #tombstoneCount = 0;
  #historyBytes = 0;
  #newestRevision = 0;
  /** The referenced bytes, by value file id. */
  readonly #bytesByValueFile = new Map<number, number>();
  #lastKeyLength = 0;
  #lastFilterPrefixLength = 0;
  /**
   * How many leading bytes the last key has in common with the last prefix that was added to the
   * filter.
   */
  #sharedWithLastFilterPrefix = 0;

  /** `history` is `options.history`, the rules of a merge, or undefined for a value file. */
  constructor(options: SegmentOptions, history: HistoryRules | undefined, sink: SegmentSink) {
    this.#options = options;
    this.#historyRules = options.formatVersion >= 2 ? history : undefined;
    this.#sink = sink;
  }

  /** Size of the finished blocks as they are stored. */
  get storedBytes(): number {
    return this.#sink.storedBytes ?? this.#finishedBlockBytes;
  }

  /**
   * About the size of the block index and the filter so far. The filter takes about a byte for each
   * entry.
   */
  get indexBytes(): number {
    return this.#indexedKeyBytes + this.#entryCount;
  }

  /** The number of leading bytes that the entry's key has in common with the last key appended. */
  sharedPrefixLength({ key, keyLength }: PlacedEntry): number {
    return this.#blockWriter.sharedPrefixLength(key, keyLength);
  }

  /**
   * Whether the entry about to be appended is an older version of the previous entry's key. The two
   * then differ only in their last `REVISION_BYTES`. `versions.begins` is the first byte of all
   * version keys.
   */
  isOlderVersion({ key, keyLength }: PlacedEntry, sharedKeyBytes: number): boolean {
    return (
      this.#historyRules !== undefined &&
      keyLength === this.#lastKeyLength &&
      sharedKeyBytes >= keyLength - REVISION_BYTES &&
      key[0] === this.#historyRules.versions.begins
    );
  }

  /**
   * Adds a copy of an entry. Keys must ascend. `sharedKeyBytes` is what `sharedPrefixLength`
   * returns for it. `filterPrefixLength` is how many leading key bytes go into the Bloom filter.
   * Returns true if the entry completed a block.
   */
  append(entry: PlacedEntry, sharedKeyBytes: number, filterPrefixLength: number): boolean {
    const writer = this.#blockWriter;
    const bytesBefore = writer.byteLength;
    writer.append(entry, sharedKeyBytes);
    const bytesInValueFile = this.#countValueFileBytes(entry);
    this.#entryCount += 1;
    // A negative value length marks a tombstone.
    if (entry.valueLength < 0) this.#tombstoneCount += 1;
    if (this.#historyRules !== undefined) {
      const bytesInBlock = writer.byteLength - bytesBefore;
      const isOlder = this.isOlderVersion(entry, sharedKeyBytes);
      this.#trackHistory(this.#historyRules, entry, isOlder, bytesInBlock + bytesInValueFile);
    }
    this.#addToFilter(entry.key, sharedKeyBytes, filterPrefixLength);
    this.#lastKeyLength = entry.keyLength;
    const blockSizeFactor = Math.max(1, entry.keyLength / SHORT_KEY_BYTES);
    if (writer.byteLength < blockSizeFactor * this.#options.blockBytes) return false;
    this.#closeBlock();
    return true;
  }

  /** There must be at least one entry. */
  finish(): SegmentProperties {
    if (this.#blockWriter.entryCount > 0) this.#closeBlock();
    const options = this.#options;
    const blocks = this.#blocks;
    const properties: SegmentProperties = {
      formatVersion: options.formatVersion,
      compression: options.compression,
      id: options.id,
      label: options.label,
      level: options.level,
      position: options.position,
      entries: this.#entryCount,
      tombstones: this.#tombstoneCount,
      blocks: blocks.length,
      firstKey: (blocks[0] as IndexedBlock).firstKey,
      lastKey: (blocks[blocks.length - 1] as IndexedBlock).lastKey,
      historyBytes: this.#historyBytes,
      newestRevision: Math.min(this.#newestRevision, Number.MAX_SAFE_INTEGER),
      rawBytes: this.#options.formatVersion >= 2 ? this.#finishedBlockBytes : 0,
      values: [...this.#bytesByValueFile].map(([file, bytes]) => ({ file, bytes })),
    };
    this.#writePart(SegmentPart.index, encodeBlockIndex(blocks));
    this.#writePart(SegmentPart.filter, this.#filter.finish());
    this.#writePart(SegmentPart.properties, encodeProperties(properties));
    return properties;
  }

  /**
   * Adds the size of a separated value to its value file's total, and returns that size. Returns 0
   * for a value within the segment. When a value file itself is written, every value counts.
   */
  #countValueFileBytes(entry: PlacedEntry): number {
    const isValueFile = this.#options.level === VALUE_LEVEL;
    if (!entry.isSeparated && !isValueFile) return 0;
    const { file, length } = isValueFile
      ? { file: this.#options.id, length: entry.valueLength }
      : readReference(entry.bytes, entry.valueOffset, entry.valueLength);
    this.#bytesByValueFile.set(file, (this.#bytesByValueFile.get(file) ?? 0) + length);
    return length;
  }

  /**
   * Counts older versions and change-log entries as history. `bytes` is the entry's size in its
   * block, plus the size of its value if that is in a value file.
   */
  #trackHistory(history: HistoryRules, entry: PlacedEntry, isOlder: boolean, bytes: number): void {
    const { key, keyLength } = entry;
    const revision = revisionIn(history, key, keyLength);
    if (revision === NOT_HISTORY) return;
    this.#newestRevision = Math.max(this.#newestRevision, revision);
    if (isOlder || key[0] === history.changes.begins) this.#historyBytes += bytes;
  }

  /**
   * Adds the key's filter prefix to the filter, unless it is empty or the same as the last one.
   *
   * No bytes are compared for that. Suppose the last prefix had 10 bytes. If every key since then
   * has shared at least 10 bytes with the key before it, this key still starts with that prefix.
   * So it is enough to track the minimum of `sharedKeyBytes`.
   */
  #addToFilter(key: Uint8Array, sharedKeyBytes: number, prefixLength: number): void {
    if (sharedKeyBytes < this.#sharedWithLastFilterPrefix)
      this.#sharedWithLastFilterPrefix = sharedKeyBytes;
    if (prefixLength === 0) return;
    const isSameAsLastPrefix =
      prefixLength === this.#lastFilterPrefixLength &&
      prefixLength <= this.#sharedWithLastFilterPrefix;
    if (isSameAsLastPrefix) return;
    this.#filter.add(hashPrefix(key, prefixLength));
    this.#lastFilterPrefixLength = prefixLength;
    this.#sharedWithLastFilterPrefix = prefixLength;
  }

  #closeBlock(): void {
    const writer = this.#blockWriter;
    const { entryCount, firstKey, lastKey } = writer;
    const bytes = writer.finish();
    const number = this.#blocks.length;
    this.#blocks.push({ bytes: bytes.length, entries: entryCount, firstKey, lastKey });
    this.#finishedBlockBytes += bytes.length;
    this.#indexedKeyBytes += firstKey.length + lastKey.length;
    this.#sink.addBlock(number, bytes, segmentChecksum(this.#options.id, number, bytes));
  }

  #writePart(part: SegmentPart, bytes: Uint8Array): void {
    this.#sink.addPart(part, bytes, segmentChecksum(this.#options.id, part, bytes));
  }
}
