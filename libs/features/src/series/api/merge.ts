/**
 * Merges the blocks of a time series into one sequence of samples, in ascending order of time.
 * Blocks are decoded lazily, and dropped once exhausted.
 *
 * Each block has a stamp, which orders the appends that wrote the blocks. If samples have the same
 * time, the one from the later append replaces the earlier ones. If that later append used
 * `keep_others`, the earlier samples are kept, and are returned first.
 */
import { conditionFailed, FailureException } from '@kvstore/contract';
import { compareStamps, type Stamp } from '@kvstore/state-machine';
import { DecodeError } from '@kvstore/std';
import type { BlockReader } from './block.ts';

export interface Block {
  readonly key: string;
  readonly stamp: Stamp;
  readonly bytes: number;
  readonly samples: BlockReader;
}

/** The memory limit for blocks that overlap in time, and so must be held together. */
export const HELD_BYTES_MAX = 32 * 1024 * 1024;
/** The estimated memory overhead of a block. */
export const BLOCK_BYTES = 640;

export class SampleMerger {
  /** The time and value of the current sample. `next` sets them. */
  time = -1;
  value = 0;
  /** The number of decoded samples, including skipped ones. The caller may reset it. */
  decodedCount = 0;
  /** A binary heap. The first block has the earliest sample. */
  readonly #heap: Block[] = [];
  /**
   * The values at the current `time` that `next` has yet to return. The heap yields them newest
   * append first, to find the replaced ones. This stack reverses them, so the oldest is on top.
   */
  readonly #unreadValues: number[] = [];
  #heldBytes = 0;

  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** Adds the block's samples at or after `from`. Throws `FailureException`. */
  add(block: Block, from: number): void {
    // Skip the samples before `from`, and drop the block if it has no others.
    do {
      const hasSample = this.#advance(block);
      if (!hasSample) return;
    } while (block.samples.time < from);
    this.#heldBytes += block.bytes + BLOCK_BYTES;
    if (this.#heldBytes > HELD_BYTES_MAX) throw tooManyBlocks(block.key);
    this.#siftUp(block);
  }

  /** Moves to the next sample before `end`. False if there is none. Throws `FailureException`. */
  next(end: number): boolean {
    if (this.#unreadValues.length === 0) {
      const time = this.#heap[0]?.samples.time;
      if (time === undefined || time >= end) return false;
      this.#takeAllAt(time);
    }
    this.value = this.#unreadValues.pop() as number;
    return true;
  }

  /**
   * Consumes all samples at `time`, newest append first, and pushes them onto `#unreadValues`. A
   * sample without `keepsOthers` replaces all older ones, so their values are skipped.
   */
  #takeAllAt(time: number): void {
    const heap = this.#heap;
    let areOlderReplaced = false;
    this.time = time;
    for (let block = heap[0]; block?.samples.time === time; block = heap[0]) {
      if (!areOlderReplaced) this.#unreadValues.push(block.samples.value);
      areOlderReplaced ||= !block.samples.keepsOthers;
      const hasSample = this.#advance(block);
      if (hasSample) this.#siftDown(block);
      else this.#removeRoot(block);
    }
  }

  #removeRoot(root: Block): void {
    this.#heldBytes -= root.bytes + BLOCK_BYTES;
    const last = this.#heap.pop() as Block;
    if (last !== root) this.#siftDown(last);
  }

  /** Inserts the block at the end of the heap, and sifts it up. */
  #siftUp(block: Block): void {
    const heap = this.#heap;
    let at = heap.length;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (!isBefore(block, heap[parent] as Block)) break;
      heap[at] = heap[parent] as Block;
      at = parent;
    }
    heap[at] = block;
  }

  /** Replaces the root of the heap with the block, and sifts it down. */
  #siftDown(block: Block): void {
    const heap = this.#heap;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && isBefore(heap[child + 1] as Block, heap[child] as Block))
        child++;
      if (!isBefore(heap[child] as Block, block)) break;
      heap[at] = heap[child] as Block;
      at = child;
    }
    heap[at] = block;
  }

  #advance(block: Block): boolean {
    this.decodedCount += 1;
    return nextSample(block);
  }
}

/** False at the end of the block. Throws `FailureException`. */
export function nextSample({ key, samples }: Block): boolean {
  try {
    return samples.next();
  } catch (error) {
    throw error instanceof DecodeError ? invalidBlockError(key) : error;
  }
}

/**
 * Orders blocks by the time of their current sample, and then newest append first. Blocks of two
 * regions may share a stamp, in which case a block with `keepsOthers` comes first. The key breaks
 * the last tie, so that all reads agree.
 */
function isBefore(a: Block, b: Block): boolean {
  const order =
    a.samples.time - b.samples.time ||
    compareStamps(b.stamp, a.stamp) ||
    Number(b.samples.keepsOthers) - Number(a.samples.keepsOthers);
  return order === 0 ? a.key > b.key : order < 0;
}

export function invalidBlockError(key: string): FailureException {
  const what = `The key ${JSON.stringify(key)} belongs to the series, but its value was not written by an append`;
  const detail = `${what}. Someone with kvstore:write must restore its previous value, or delete it.`;
  return new FailureException(conditionFailed('series-damaged', detail, { extra: { key } }));
}

function tooManyBlocks(key: string): FailureException {
  const what = `More than ${HELD_BYTES_MAX} bytes of appends overlap in time at the key ${JSON.stringify(key)}`;
  const detail = `${what}. Read a shorter range, and let each append cover less time.`;
  return new FailureException(conditionFailed('series-overlap', detail));
}
