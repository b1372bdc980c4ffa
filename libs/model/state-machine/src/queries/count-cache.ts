/**
 * Counts the keys of a range without rescanning them, because etcd's API returns that count with
 * every page.
 *
 * The store holds each version of a key under a "version key", made of the key and the revision.
 * The cache divides the sorted version keys into adjacent ranges, called blocks, and remembers each
 * block's count until one of its keys is created or removed. At first, one uncounted block covers
 * all keys, and scans split smaller blocks off it. Only queries fill and read the cache, so it
 * never affects how entries are applied.
 *
 * Invariant: a block has had `count` live keys at every revision from `validSince` to the present.
 */
import { compareBytes, type Revision } from '@kvstore/std';
import { boundaryBefore } from '../dead-ranges/key-boundary.ts';
import type { TrackedStore } from '../dead-ranges/tracked-store.ts';
import type { WalkBounds } from '../dead-ranges/walk-direction.ts';
import { revisionOf } from '../keys/ordered-keys.ts';
import { KeyWalk } from './key-walk.ts';
import type { Slice } from './slice.ts';

/** The `validSince` of a block whose count is unknown. No revision reaches it. */
const UNCOUNTED = Infinity;
/** A scan ends its block after this many live keys. */
const BLOCK_KEYS = 32;
/** The memory of a block, excluding its key. */
const BLOCK_BYTES = 256;
/** Enough for about two million short keys. Above this size the cache is cleared. */
const BYTES_MAX = 16 * 1024 * 1024;

/** A range of version keys that ends where the next block begins. */
interface Block {
  /**
   * The version key at which the block begins. It sorts before all versions of the block's first
   * key, so the versions of one key are never in two blocks.
   */
  readonly from: Uint8Array;
  count: number;
  /** The revision since which `count` has been valid, or `UNCOUNTED`. */
  validSince: number;
}

interface RangeCount {
  readonly count: number;
  /**
   * Where to continue if the work budget (`Slice`) ran out: a version key of the first uncounted
   * key. Undefined if the count is complete.
   */
  readonly firstUncounted: Uint8Array | undefined;
}

export class CountCache {
  readonly #store: TrackedStore;
  #blocks = [uncountedBlock(new Uint8Array(0))];
  /** The memory of the blocks that were split off. While it is 0, no count is cached. */
  #cacheBytes = 0;

  constructor(store: TrackedStore) {
    this.#store = store;
  }

  /** Called when a key is created or removed. */
  invalidate(versionKey: Uint8Array): void {
    const isCacheEmpty = this.#cacheBytes === 0;
    if (isCacheEmpty) return;
    const block = this.#blocks[this.#blockIndexOf(versionKey)] as Block;
    block.validSince = UNCOUNTED;
  }

  /**
   * Counts the live keys between two version keys. A key that has expired counts until it is
   * removed. A block that lies wholly in the range gives its cached count, if that is valid. Other
   * blocks are scanned. A scan may split its block, so the list of blocks grows during the loop.
   */
  count(from: Uint8Array, to: Uint8Array, revision: Revision, budget: Slice): RangeCount {
    if (compareBytes(from, to) >= 0) return { count: 0, firstUncounted: undefined };
    if (this.#cacheBytes > BYTES_MAX) {
      this.#blocks = [uncountedBlock(new Uint8Array(0))];
      this.#cacheBytes = 0;
    }
    const blocks = this.#blocks;
    let count = 0;
    const firstIndex = this.#blockIndexOf(from);
    let lastIndex = this.#blockIndexOf(to);
    for (let index = firstIndex; index <= lastIndex; index++) {
      const block = blocks[index] as Block;
      const startsInsideBlock = index === firstIndex && compareBytes(from, block.from) > 0;
      const endsInsideBlock = index === lastIndex;
      const coversWholeBlock = !startsInsideBlock && !endsInsideBlock;
      if (coversWholeBlock && block.validSince <= revision) {
        count += block.count;
        continue;
      }
      const start = startsInsideBlock ? from : block.from;
      if (compareBytes(start, to) >= 0) continue;
      const end = endsInsideBlock ? to : (blocks[index + 1] as Block).from;
      const bounds = { from: start, to: end, reverse: false };
      const blockCountBefore = blocks.length;
      const scanned = this.#scanBlock(block, bounds, revision, budget);
      // The scan may have split the block, which shifts the index of the last block.
      lastIndex += blocks.length - blockCountBefore;
      count += scanned.count;
      if (scanned.firstUncounted !== undefined)
        return { count, firstUncounted: scanned.firstUncounted };
      if (index > firstIndex && this.#joinIfEmpty(index)) {
        index -= 1;
        lastIndex -= 1;
      }
    }
    return { count, firstUncounted: undefined };
  }

  /**
   * Counts the live keys of a block within `bounds` by scanning them. The scan ends in one of three
   * ways:
   *   - The work budget runs out. The partial count is returned with `firstUncounted`.
   *   - `BLOCK_KEYS` live keys were seen. The rest become a new block, which the caller visits next.
   *   - `bounds.to` is reached.
   *
   * In the last two cases, the count is cached if it covers the whole block. For that,
   * `bounds.from` must be the object `block.from` itself.
   */
  #scanBlock(block: Block, bounds: WalkBounds, revision: Revision, budget: Slice): RangeCount {
    // Without a `logTime`, the walk treats expired keys as live.
    const walk = new KeyWalk(this.#store, bounds, { revision, logTime: undefined }, budget);
    try {
      let [count, newestRevision] = [0, 0];
      // `nextStored` visits every key that was written after `revision`, live or not.
      while (count < BLOCK_KEYS && walk.nextStored()) {
        if (walk.isLive) count += 1;
        newestRevision = Math.max(newestRevision, revisionOf(walk.key, walk.keyLength));
      }
      const { nextVersionKey } = walk;
      if (nextVersionKey !== undefined) {
        const isBudgetSpent = count < BLOCK_KEYS;
        if (isBudgetSpent) return { count, firstUncounted: nextVersionKey };
        this.#splitAt(boundaryBefore(nextVersionKey));
      }
      const result: RangeCount = { count, firstUncounted: undefined };
      const beganAtBlockStart = bounds.from === block.from;
      // A write after `revision` may have changed the count, which must hold up to the present.
      const isCountCurrent = newestRevision <= revision;
      if (!beganAtBlockStart || !isCountCurrent) return result;
      // The next query likely has the same upper bound. End the block there, so that this count
      // covers a whole block. Do not split off a block without keys, or those would pile up.
      const reachedUpperBound = nextVersionKey === undefined;
      if (reachedUpperBound && count > 0) this.#splitAt(bounds.to);
      if (this.#endsAtOrBefore(block, bounds.to)) {
        block.count = count;
        block.validSince = revision;
      }
      return result;
    } finally {
      walk.close();
    }
  }

  /** Adds a block without keys to the one before it, so that removed keys leave no blocks behind. */
  #joinIfEmpty(index: number): boolean {
    const previous = this.#blocks[index - 1] as Block;
    const block = this.#blocks[index] as Block;
    const validSince = Math.max(previous.validSince, block.validSince);
    if (validSince === UNCOUNTED || block.count > 0) return false;
    previous.validSince = validSince;
    this.#blocks.splice(index, 1);
    this.#cacheBytes -= BLOCK_BYTES + block.from.length;
    return true;
  }

  #endsAtOrBefore(block: Block, versionKey: Uint8Array): boolean {
    const nextBlock = this.#blocks[this.#blockIndexOf(block.from) + 1];
    return nextBlock !== undefined && compareBytes(nextBlock.from, versionKey) <= 0;
  }

  /** Splits a block so that a new one begins at `versionKey`. */
  #splitAt(versionKey: Uint8Array): void {
    const index = this.#blockIndexOf(versionKey);
    const containingBlock = this.#blocks[index] as Block;
    if (compareBytes(containingBlock.from, versionKey) === 0) return;
    const block = uncountedBlock(versionKey.slice());
    containingBlock.validSince = UNCOUNTED;
    this.#blocks.splice(index + 1, 0, block);
    this.#cacheBytes += BLOCK_BYTES + versionKey.length;
  }

  #blockIndexOf(versionKey: Uint8Array): number {
    let [low, high] = [0, this.#blocks.length];
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if (compareBytes((this.#blocks[middle] as Block).from, versionKey) <= 0) low = middle;
      else high = middle;
    }
    return low;
  }
}

function uncountedBlock(from: Uint8Array): Block {
  return { from, count: 0, validSince: UNCOUNTED };
}
