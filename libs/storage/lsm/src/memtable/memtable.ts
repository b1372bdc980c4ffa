/**
 * The memtable: a skip list (Pugh 1990) in shared memory, ordered by the unsigned bytes of its
 * keys.
 *
 * Invariants
 *   1. The links of level 0 visit every key once, ascending. Level n+1 visits a subset of level n.
 *   2. Nodes and bytes are never moved or freed. Only links and the value of a node change.
 *   3. `share()` freezes the memtable against writes, because another thread may read the same
 *      memory.
 *
 * Each version of a user key is a node of its own. The versions are adjacent, newest first, and
 * share a "filter prefix": the leading bytes that Bloom filters cover. Below, "key" means the whole
 * key of a node, including its version.
 *
 * Nodes live in one arena (a list of memory chunks), and values in another. An address names a
 * chunk and a 32-bit word in it: `chunk << CHUNK_WORDS_LOG2 | word`. In this file, a `node` is such
 * an address. Cache misses dominate the cost of a search, so the fields that a search reads are
 * kept together, from the address on. The other fields lie before it. For a node of height 2:
 *
 *   words -5 to -1   the "cold" fields, `OLDEST` to `PREVIOUS`
 *   word 0           `SHAPE`: key length << 4 | height
 *   words 1 and 2    `LINKS`: the next node on level 0, and on level 1
 *   from word 3 on   the key
 *
 * Heights come from a generator with a fixed seed. `HEAD` is a node without a key, where all lists
 * begin. No forward link points to `HEAD`, and `END` (0) ends a list.
 *
 * Three shortcuts avoid searches:
 *   - A "finger" remembers the path of the last insertion, like RocksDB's hints, so ascending keys
 *     (counters, change records) are inserted in constant time. A key's first byte selects one of
 *     16 fingers.
 *   - A hash index finds the first node of each filter prefix, and a new version is inserted right
 *     before it. That needs no search if the new node has one or two levels, as 15 of 16 do. The
 *     index omits keys without a filter prefix (length 0), and prefixes with too many hash
 *     collisions. Those are searched for.
 *   - Each version links to the oldest one, so a scan can skip them all in one step. An even older
 *     version may be inserted later, so the scan still checks the next node.
 */
import { assert, SeededRandom } from '@kvstore/std';
import { CursorEntry } from '../cursor-entry.ts';
import type { Cursor, Layer } from '../cursor.ts';
import { KEY_BYTES_MAX, TOMBSTONE, type FilterPrefixLength, type Stored } from '../stored.ts';
import { Arena, CHUNK_WORDS_LOG2, WORD_MASK } from './arena.ts';
import { MemtableCursor } from './memtable-cursor.ts';
import { PrefixIndex } from './prefix-index.ts';
import type { SpareChunks } from './spare-chunks.ts';

const HEIGHT_MAX = 12;
/** One node in four is also on the next level. */
const BRANCHING = 4;
const FINGERS = 16;

// The offsets of a node's fields, in words from its address.
/** Links to the oldest version: the last node of the filter prefix at insertion time, or `END`. */
const OLDEST = -5;
const FILTER_PREFIX_LENGTH = -4;
const VALUE_ADDRESS = -3;
const VALUE_LENGTH = -2;
/** Links back on level 0. */
const PREVIOUS = -1;
/** Number of words before a node's address. They are "cold" because a search rarely reads them. */
const COLD_WORDS = 5;
const SHAPE = 0;
const LINKS = 1;
/** `SHAPE` has the node's height in its low bits, and the key length above them. */
const HEIGHT_BITS = 4;
const HEIGHT_MASK = 0xf;
/** The head is the first allocation in its arena, so only its own cold words precede its address. */
const HEAD = COLD_WORDS;
const END = 0;
/** Stored in a node's `VALUE_LENGTH` field to mark a tombstone. */
const TOMBSTONE_LENGTH = -1;

/** A frozen memtable in the form in which another thread receives it. */
export interface SharedMemtable {
  readonly nodes: readonly SharedArrayBuffer[];
  readonly values: readonly SharedArrayBuffer[];
  readonly entries: number;
  readonly bytes: number;
  /** The part of `bytes` that is not reused after the flush. */
  readonly garbageBytes: number;
}

export class Memtable implements Layer {
  readonly #nodes: Arena;
  readonly #values: Arena;
  readonly #spares: SpareChunks | undefined;
  readonly #measureFilterPrefix: FilterPrefixLength;
  readonly #random = new SeededRandom(0x6d65_6d74);
  readonly #hashIndex = new PrefixIndex();
  /** All fingers, one after another. Each takes `HEIGHT_MAX` elements: one node for each level. */
  readonly #fingers = new Int32Array(FINGERS * HEIGHT_MAX);
  #height = 1;
  #entries = 0;
  #valueBytesMax = 0;
  #supersededValueBytes = 0;
  #bytes = 0;
  #isFrozen = false;
  /** The node that was inserted last, now and at `mark`. Later nodes have higher addresses. */
  #newestNode = END;
  #markedNode = END;
  /** The values that were overwritten since `mark`, each as three numbers: node, address, length. */
  #overwritten: number[] = [];
  /**
   * The search key: the key that is being looked up or inserted. The private methods read it from
   * here, as words or as bytes.
   */
  #searchWords = new Int32Array(64);
  #searchBytes = new Uint8Array(this.#searchWords.buffer);
  #searchLength = 0;
  #searchPrefixLength = 0;

  constructor(filterPrefixLength: FilterPrefixLength, spares?: SpareChunks);
  /** Opens a read-only view of a memtable that another thread has shared. */
  constructor(shared: SharedMemtable);
  constructor(from: FilterPrefixLength | SharedMemtable, spares?: SpareChunks) {
    this.#spares = spares;
    this.#fingers.fill(HEAD);
    if (typeof from === 'function') {
      this.#nodes = new Arena();
      this.#values = new Arena([], spares);
      this.#measureFilterPrefix = from;
      // Allocate the node at `HEAD`.
      this.#nodes.allocate((COLD_WORDS + LINKS + HEIGHT_MAX) * 4);
      return;
    }
    this.#nodes = new Arena(from.nodes);
    this.#values = new Arena(from.values);
    // The hash index and the height are not shared. So bypass the index, and search all levels.
    this.#measureFilterPrefix = () => 0;
    this.#entries = from.entries;
    this.#bytes = from.bytes;
    this.#height = HEIGHT_MAX;
    this.#isFrozen = true;
  }

  /** Number of keys, including tombstones. */
  get entries(): number {
    return this.#entries;
  }

  /** Memory that entries use, including overwritten values. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Size of the largest value that was written, even if it was overwritten since. */
  get valueBytesMax(): number {
    return this.#valueBytesMax;
  }

  /** Size of the values that have a newer version. */
  get supersededBytes(): number {
    return this.#supersededValueBytes;
  }

  /** Returns the memory for another thread. Later writes here throw. */
  share(): SharedMemtable {
    this.#isFrozen = true;
    return {
      nodes: this.#nodes.chunks,
      values: this.#values.chunks,
      entries: this.#entries,
      bytes: this.#bytes,
      garbageBytes: this.garbageBytes,
    };
  }

  /** The part of `bytes` that `release` leaves to the garbage collector. */
  get garbageBytes(): number {
    const isReused = this.#values.chunks.every((chunk) => this.#spares?.accepts(chunk) === true);
    return isReused ? this.#nodes.usedBytes : this.#bytes;
  }

  /** Gives the memory of the values to later memtables. No thread may read this one afterwards. */
  release(): void {
    assert(this.#isFrozen || this.#entries === 0, 'only a flushed memtable may be released');
    this.#spares?.add(this.#values.chunks);
  }

  /** Inserts or overwrites an entry. Key and value are copied. */
  put(key: Uint8Array, value: Stored): void {
    assert(!this.#isFrozen, 'a frozen memtable must not be written');
    assert(key.length <= KEY_BYTES_MAX, 'a key must not exceed the maximum length');
    const node = this.#findOrInsert(key);
    if (node > this.#newestNode) this.#newestNode = node;
    else if (node <= this.#markedNode)
      this.#overwritten.push(node, this.#word(node, VALUE_ADDRESS), this.#word(node, VALUE_LENGTH));
    this.#setValue(node, value);
    if (value !== TOMBSTONE && value.length > this.#valueBytesMax) {
      this.#valueBytesMax = value.length;
    }
    this.#bytes = this.#nodes.usedBytes + this.#values.usedBytes;
  }

  /** Sets the point to which `rollBackInto` returns. */
  mark(): void {
    this.#markedNode = this.#newestNode;
    this.#overwritten = [];
  }

  /** Copies the content as of the last `mark` into an empty memtable, which replaces this one. */
  rollBackInto(fresh: Memtable): Memtable {
    for (let at = this.#overwritten.length - 3; at >= 0; at -= 3) {
      const [node = END, address = 0, length = 0] = this.#overwritten.slice(at, at + 3);
      this.#setWord(node, VALUE_ADDRESS, address);
      this.#setWord(node, VALUE_LENGTH, length);
    }
    const entry = new CursorEntry();
    for (let node = this.firstNode(); node !== END; node = this.nextOf(node)) {
      if (node > this.#markedNode) continue;
      this.fillEntry(node, entry);
      fresh.put(entry.copyKey(), this.valueOf(node));
    }
    // Keys arrive in order, so no insertion has superseded a version.
    fresh.#supersededValueBytes = this.#supersededValueBytes;
    fresh.mark();
    return fresh;
  }

  find(key: Uint8Array): Stored | undefined {
    this.#setSearchKey(key);
    const node = this.#seekByHashIndex(this.#measureFilterPrefix(key));
    return node !== END && this.#compareSearchKeyTo(node) === 0 ? this.valueOf(node) : undefined;
  }

  /**
   * Returns the value of the first key at or after `from`, if that key starts with the first
   * `prefixLength` bytes of `from`.
   *
   * `filterPrefixLen` is the length of the filter prefix of `from`, or 0 to bypass the hash index.
   * Pass 0 if the filter prefix is longer than `prefixLength`, or the hash index would miss
   * matching keys that have another filter prefix.
   */
  first(from: Uint8Array, prefixLength: number, filterPrefixLen: number): Stored | undefined {
    this.#setSearchKey(from);
    const node = this.#seekByHashIndex(filterPrefixLen);
    return node !== END && this.#sharesSearchPrefix(node, prefixLength)
      ? this.valueOf(node)
      : undefined;
  }

  ascend(from: Uint8Array): Cursor {
    this.#setSearchKey(from);
    return new MemtableCursor(this, this.#seekAtOrAfter(), /* reverse */ false);
  }

  descend(before: Uint8Array | undefined): Cursor {
    if (before === undefined) return new MemtableCursor(this, this.#lastNode(), /* reverse */ true);
    this.#setSearchKey(before);
    const successor = this.#seekAtOrAfter();
    return new MemtableCursor(
      this,
      successor === END ? this.#lastNode() : this.previousOf(successor),
      /* reverse */ true,
    );
  }

  /**
   * The first node, or `END` (0). Cursors and the segment writer use it with `nextOf` and
   * `previousOf`.
   */
  firstNode(): number {
    return this.#nextOnLevel(HEAD, 0);
  }

  nextOf(node: number): number {
    return this.#nextOnLevel(node, 0);
  }

  previousOf(node: number): number {
    const previous = this.#word(node, PREVIOUS);
    return previous === HEAD ? END : previous;
  }

  /** Copies the node's key into `entry`, and points `entry` at the node's value. */
  fillEntry(node: number, entry: CursorEntry): void {
    const chunk = node >>> CHUNK_WORDS_LOG2;
    const words = this.#nodes.words[chunk] as Int32Array;
    const at = node & WORD_MASK;
    const shape = words[at + SHAPE] as number;
    const keyAt = keyByteOffsetOf(node, shape);
    // The 0 keeps no bytes of the entry's previous key.
    entry.setKey(0, this.#nodes.bytes[chunk] as Uint8Array, keyAt, shape >>> HEIGHT_BITS);
    entry.valueLength = words[at + VALUE_LENGTH] as number;
    if (entry.valueLength === TOMBSTONE_LENGTH) return;
    const address = words[at + VALUE_ADDRESS] as number;
    entry.bytes = this.#values.bytes[address >>> CHUNK_WORDS_LOG2] as Uint8Array;
    entry.valueOffset = (address & WORD_MASK) << 2;
  }

  /**
   * `key` must be the key of `node`. Skips the following nodes that share its first `length` bytes,
   * and returns the next node after them.
   */
  nextNodeAfterPrefix(node: number, key: Uint8Array, length: number): number {
    const oldest = this.#word(node, OLDEST);
    const canSkipVersions = oldest !== END && length <= this.filterPrefixLengthOf(node);
    let next = this.#nextOnLevel(canSkipVersions ? oldest : node, 0);
    while (next !== END && this.#startsWith(next, key, length)) next = this.#nextOnLevel(next, 0);
    return next;
  }

  valueOf(node: number): Stored {
    const length = this.#word(node, VALUE_LENGTH);
    if (length === TOMBSTONE_LENGTH) return TOMBSTONE;
    return this.#values.view(this.#word(node, VALUE_ADDRESS), length);
  }

  filterPrefixLengthOf(node: number): number {
    return this.#word(node, FILTER_PREFIX_LENGTH);
  }

  // --- search and insertion -----------------------------------------------------------------------

  /**
   * Returns the first node at or after the search key (see `#setSearchKey`). `filterPrefixLen` is the
   * length of that key's filter prefix, or 0 to bypass the hash index. With the index, the result
   * may be `END` if no node has that prefix.
   */
  #seekByHashIndex(filterPrefixLen: number): number {
    if (filterPrefixLen === 0) return this.#seekAtOrAfter();
    const first = this.#firstOfPrefix(this.#hashOfSearchPrefix(filterPrefixLen), filterPrefixLen);
    // The hash index leaves out a prefix that has too many collisions. From then on the index is
    // incomplete, and a miss requires a search.
    if (first === END) return this.#hashIndex.isComplete ? END : this.#seekAtOrAfter();
    // The index finds only the newest version. A search key that sorts after it needs a full
    // search.
    return this.#compareSearchKeyTo(first) <= 0 ? first : this.#seekAtOrAfter();
  }

  #firstOfPrefix(hash: number, length: number): number {
    this.#searchPrefixLength = length;
    return this.#hashIndex.find(hash, this.#hasSearchedFilterPrefix);
  }

  /**
   * Whether a node has the filter prefix that is being searched. Defined once, to avoid allocating
   * a closure per search.
   */
  readonly #hasSearchedFilterPrefix = (node: number): boolean =>
    this.filterPrefixLengthOf(node) === this.#searchPrefixLength &&
    this.#sharesSearchPrefix(node, this.#searchPrefixLength);

  /**
   * Returns the node of `key`, and inserts one if there is none. The hash index gives `first`, the
   * first node with the key's filter prefix. There are three cases:
   *   - The key equals that of `first`: `first` is returned.
   *   - The key is smaller, so it is a newer version: its node goes right before `first`, and
   *     replaces `first` in the hash index.
   *   - The key is larger, or there is no `first`: the skip list is searched.
   */
  #findOrInsert(key: Uint8Array): number {
    this.#setSearchKey(key);
    const filterPrefixLen = this.#measureFilterPrefix(key);
    assert(
      filterPrefixLen >= 0 && filterPrefixLen <= key.length,
      'a filter prefix must lie within its key',
    );
    if (filterPrefixLen === 0) return this.#findOrInsertByFinger(key, filterPrefixLen);
    const hash = this.#hashOfSearchPrefix(filterPrefixLen);
    const first = this.#firstOfPrefix(hash, filterPrefixLen);
    if (first === END) {
      // The node may exist all the same, because the index omits prefixes with too many collisions.
      const entriesBefore = this.#entries;
      const node = this.#findOrInsertByFinger(key, filterPrefixLen);
      const isNewNode = this.#entries > entriesBefore;
      if (isNewNode) this.#hashIndex.add(hash, node);
      return node;
    }
    const order = this.#compareSearchKeyTo(first);
    if (order === 0) return first;
    if (order > 0) return this.#findOrInsertByFinger(key, filterPrefixLen);
    const newest = this.#insertBefore(first, key, filterPrefixLen);
    this.#hashIndex.replace(hash, first, newest);
    return newest;
  }

  #findOrInsertByFinger(key: Uint8Array, filterPrefixLen: number): number {
    const fingerOffset = fingerOffsetOf(key);
    const found = this.#seekByFinger(fingerOffset);
    if (found !== END && this.#compareSearchKeyTo(found) === 0) return found;
    const height = this.#randomHeight();
    const node = this.#createNode(key, filterPrefixLen, height);
    this.#linkAtFinger(node, height, fingerOffset);
    return node;
  }

  /** Inserts `key`, which must be the search key, right before `successor`, the newest version so far. */
  #insertBefore(successor: number, key: Uint8Array, filterPrefixLen: number): number {
    const before = this.#word(successor, PREVIOUS);
    assert(
      before === HEAD || this.#compareSearchKeyTo(before) > 0,
      'a filter prefix must not lie within another one',
    );
    const height = this.#randomHeight();
    const node = this.#createNode(key, filterPrefixLen, height);
    // If `successor` has no `OLDEST` link, it counts as the oldest version itself.
    const oldest = this.#word(successor, OLDEST);
    this.#setWord(node, OLDEST, oldest === END ? successor : oldest);
    // A tombstone has the length -1, and counts as 0.
    this.#supersededValueBytes += Math.max(0, this.#word(successor, VALUE_LENGTH));
    // On levels 0 and 1, the predecessor is found by walking back. A taller node needs a search.
    if (height <= 2) {
      this.#linkOnLevel0(node, before, successor);
      if (height === 2) this.#linkOnLevel1(node, before);
    } else {
      const fingerOffset = fingerOffsetOf(key);
      this.#searchFromTop(this.#fingers, fingerOffset);
      this.#linkAtFinger(node, height, fingerOffset);
    }
    return node;
  }

  /** Links `node` on level 1. Its predecessor there is `before`, or a few nodes further back. */
  #linkOnLevel1(node: number, before: number): void {
    let taller = before;
    while (taller !== HEAD && (this.#word(taller, SHAPE) & HEIGHT_MASK) === 1) {
      taller = this.#word(taller, PREVIOUS);
    }
    this.#setWord(node, LINKS + 1, this.#nextOnLevel(taller, 1));
    this.#setWord(taller, LINKS + 1, node);
    this.#height = Math.max(this.#height, 2);
  }

  /** `key` must be the current search key. The padding in its last word is undefined. */
  #createNode(key: Uint8Array, filterPrefixLen: number, height: number): number {
    const node = COLD_WORDS + this.#nodes.allocate((COLD_WORDS + LINKS + height) * 4 + key.length);
    const words = this.#nodes.words[node >>> CHUNK_WORDS_LOG2] as Int32Array;
    const at = node & WORD_MASK;
    words[at + SHAPE] = (key.length << HEIGHT_BITS) | height;
    words[at + FILTER_PREFIX_LENGTH] = filterPrefixLen;
    words[at + VALUE_LENGTH] = TOMBSTONE_LENGTH;
    // Copy the key word by word instead of calling `set`, because V8 copies into shared memory byte
    // by byte unless both sides are 8-byte aligned.
    const search = this.#searchWords;
    const keyAt = at + LINKS + height;
    for (let word = 0; 4 * word < key.length; word++) words[keyAt + word] = search[word] as number;
    this.#entries += 1;
    return node;
  }

  /**
   * Links `node`, which must hold the search key, on each of its levels, and moves the finger to
   * `node`. The finger may lag behind, so each level first advances from the finger's node to the
   * real predecessor.
   */
  #linkAtFinger(node: number, height: number, fingerOffset: number): void {
    if (height > this.#height) this.#height = height;
    for (let level = 0; level < height; level++) {
      let before = this.#fingers[fingerOffset + level] as number;
      let successor = this.#nextOnLevel(before, level);
      while (successor !== END && this.#compareSearchKeyTo(successor) > 0) {
        before = successor;
        successor = this.#nextOnLevel(before, level);
      }
      if (level === 0) {
        this.#linkOnLevel0(node, before, successor);
      } else {
        this.#setWord(node, LINKS + level, successor);
        this.#setWord(before, LINKS + level, node);
      }
      this.#fingers[fingerOffset + level] = node;
    }
  }

  /** Links `node` on level 0 between two neighbours. */
  #linkOnLevel0(node: number, before: number, successor: number): void {
    this.#setWord(node, LINKS, successor);
    this.#setWord(node, PREVIOUS, before);
    this.#setWord(before, LINKS, node);
    if (successor !== END) this.#setWord(successor, PREVIOUS, node);
  }

  #setValue(node: number, value: Stored): void {
    if (value === TOMBSTONE) {
      this.#setWord(node, VALUE_LENGTH, TOMBSTONE_LENGTH);
      return;
    }
    // Round up to a positive multiple of 8: V8 copies into shared memory byte by byte unless both
    // sides are aligned.
    const alignedLength = Math.max(8, (value.length + 7) & ~7);
    const address = this.#values.allocate(alignedLength);
    const bytes = this.#values.bytes[address >>> CHUNK_WORDS_LOG2] as Uint8Array;
    bytes.set(value, (address & WORD_MASK) << 2);
    this.#setWord(node, VALUE_ADDRESS, address);
    this.#setWord(node, VALUE_LENGTH, value.length);
  }

  /**
   * Returns the first node at or after the search key, or `END`, and positions the finger for an
   * insertion there.
   *
   * If the key is at or right after the finger's level 0 node, two comparisons are enough and the
   * finger is left unchanged. Its higher levels may then lag behind, which `#linkAtFinger`
   * corrects. Otherwise a full search records the key's predecessor on each level in the finger.
   */
  #seekByFinger(fingerOffset: number): number {
    const before = this.#fingers[fingerOffset] as number;
    // Every key sorts after `HEAD`.
    const order = before === HEAD ? 1 : this.#compareSearchKeyTo(before);
    if (order === 0) return before;
    if (order > 0) {
      const successor = this.#nextOnLevel(before, 0);
      if (successor === END || this.#compareSearchKeyTo(successor) <= 0) return successor;
    }
    return this.#searchFromTop(this.#fingers, fingerOffset);
  }

  #seekAtOrAfter(): number {
    return this.#searchFromTop(undefined, 0);
  }

  /**
   * The first node at or after the search key. `path[offset + level]` receives the key's
   * predecessor on each level.
   */
  #searchFromTop(path: Int32Array | undefined, offset: number): number {
    let before = HEAD;
    let successor = END;
    for (let level = this.#height - 1; level >= 0; level--) {
      const bound = successor;
      successor = this.#nextOnLevel(before, level);
      // The node that ended the search on the level above is not compared again.
      while (successor !== END && successor !== bound && this.#compareSearchKeyTo(successor) > 0) {
        before = successor;
        successor = this.#nextOnLevel(before, level);
      }
      if (path !== undefined) path[offset + level] = before;
    }
    return successor;
  }

  #lastNode(): number {
    let node = HEAD;
    for (let level = this.#height - 1; level >= 0; level--) {
      let next = this.#nextOnLevel(node, level);
      while (next !== END) {
        node = next;
        next = this.#nextOnLevel(node, level);
      }
    }
    return node === HEAD ? END : node;
  }

  /** Makes `key` the search key. The copy is word-aligned, so that it can be compared by words. */
  #setSearchKey(key: Uint8Array): void {
    if (key.length > this.#searchBytes.length) {
      this.#searchWords = new Int32Array(key.length);
      this.#searchBytes = new Uint8Array(this.#searchWords.buffer);
    }
    this.#searchBytes.set(key);
    this.#searchLength = key.length;
  }

  /**
   * Compares the search key with a node's key: by words up to the first difference, then by bytes.
   * The result is positive if the search key sorts after the node's key.
   */
  #compareSearchKeyTo(node: number): number {
    const chunk = node >>> CHUNK_WORDS_LOG2;
    const words = this.#nodes.words[chunk] as Int32Array;
    const search = this.#searchWords;
    const at = node & WORD_MASK;
    const shape = words[at + SHAPE] as number;
    const keyLength = shape >>> HEIGHT_BITS;
    const keyAt = at + LINKS + (shape & HEIGHT_MASK);
    const common = Math.min(keyLength, this.#searchLength);
    const commonWords = common >>> 2;
    let word = 0;
    while (word < commonWords && search[word] === words[keyAt + word]) word++;
    const searchBytes = this.#searchBytes;
    const keyBytes = this.#nodes.bytes[chunk] as Uint8Array;
    const keyByteOffset = keyAt << 2;
    for (let i = word << 2; i < common; i++) {
      const difference = (searchBytes[i] as number) - (keyBytes[keyByteOffset + i] as number);
      if (difference !== 0) return difference;
    }
    return this.#searchLength - keyLength;
  }

  /** Hash of the first `length` bytes of the search key. All its bits depend on all these bytes. */
  #hashOfSearchPrefix(length: number): number {
    const search = this.#searchWords;
    let hash = length;
    for (let word = 0; word < length >>> 2; word++) {
      hash = Math.imul(hash ^ (search[word] as number), 0x9e37_79b1);
      hash ^= hash >>> 15;
    }
    for (let i = length & ~3; i < length; i++) {
      hash = Math.imul(hash ^ (this.#searchBytes[i] as number), 0x85eb_ca6b);
      hash ^= hash >>> 13;
    }
    hash = Math.imul(hash, 0xc2b2_ae35);
    return hash ^ (hash >>> 16);
  }

  #sharesSearchPrefix(node: number, length: number): boolean {
    return this.#startsWith(node, this.#searchBytes, length);
  }

  /** Whether the node's key begins with the first `length` bytes of `key`. */
  #startsWith(node: number, key: Uint8Array, length: number): boolean {
    const shape = this.#word(node, SHAPE);
    if (shape >>> HEIGHT_BITS < length) return false;
    const start = keyByteOffsetOf(node, shape);
    const bytes = this.#nodes.bytes[node >>> CHUNK_WORDS_LOG2] as Uint8Array;
    // Compare backwards, because adjacent keys tend to share a prefix.
    for (let at = length - 1; at >= 0; at--) if (bytes[start + at] !== key[at]) return false;
    return true;
  }

  #randomHeight(): number {
    let height = 1;
    while (height < HEIGHT_MAX && this.#random.below(BRANCHING) === 0) height++;
    return height;
  }

  #nextOnLevel(node: number, level: number): number {
    return this.#word(node, LINKS + level);
  }

  #word(node: number, field: number): number {
    const words = this.#nodes.words[node >>> CHUNK_WORDS_LOG2] as Int32Array;
    return words[(node & WORD_MASK) + field] as number;
  }

  #setWord(node: number, field: number, value: number): void {
    const words = this.#nodes.words[node >>> CHUNK_WORDS_LOG2] as Int32Array;
    words[(node & WORD_MASK) + field] = value;
  }
}

/** The offset in bytes of a node's key within its chunk. The key follows one link per level. */
function keyByteOffsetOf(node: number, shape: number): number {
  const height = shape & HEIGHT_MASK;
  return ((node & WORD_MASK) + LINKS + height) << 2;
}

/** The offset in `#fingers` of the finger for a key. A finger holds one node for each level. */
function fingerOffsetOf(key: Uint8Array): number {
  return ((key[0] ?? 0) % FINGERS) * HEIGHT_MAX;
}
