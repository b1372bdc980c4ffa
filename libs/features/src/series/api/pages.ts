/**
 * Reads a page of a time series as buckets, in ascending or descending order. A bucket combines the
 * samples of one interval of `stepMs`.
 *
 * A stored block holds samples of one period (a second, minute or hour), and blocks arrive sorted
 * by the start of their period. For example, once a block of the minute 10:05 arrives, no further
 * block can have a sample before 10:05. All samples before 10:05 can then move into buckets. So
 * only blocks that overlap in time are in memory together.
 *
 * Blocks can only be decoded forwards. So a descending page steps backwards from the end of the
 * range in windows of time. Each window is read forwards, and its buckets are then reversed. Each
 * window has twice as many blocks as the one before.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { periodStart } from './block-key.ts';
import type { BlockScan } from './block-scan.ts';
import type { Sample } from './block.ts';
import { type Bucketing, Buckets, bucketStart, LastBuckets } from './buckets.ts';
import { SampleMerger } from './merge.ts';
import type { TimeRange } from './time-range.ts';

/** How many samples to decode before yielding to other requests. */
const SAMPLES_PER_TURN = 20_000;
/** The memory of a decoded sample. */
const DECODED_SAMPLE_BYTES = 64;
const WINDOW_BLOCKS_MIN = 2;
const WINDOW_BLOCKS_MAX = 1_000;

interface Page {
  /** One sample for each bucket. */
  readonly samples: readonly Sample[];
  /**
   * The time in milliseconds at which the next page begins, inclusive. In descending order, this is
   * the latest time that the next page reads. Undefined on the last page.
   */
  readonly next: number | undefined;
}

export async function ascendingPage(
  scan: BlockScan,
  range: TimeRange,
  bucketing: Bucketing,
  limit: number,
): Promise<Page> {
  const buckets = new Buckets(bucketing, limit);
  // Near the deadline, the page may end early. The next page then begins at the start of the bucket
  // being filled. If that were this page's start, the client would request the same page again. So
  // the callback allows an early end only once a bucket is complete, and the bucket being filled
  // starts later than this page.
  const hasReadWholeRange = await fillBuckets(
    buckets,
    scan,
    range,
    () => buckets.completed.length > 0 && buckets.openBucketStart > range.from,
  );
  return {
    samples: buckets.completed,
    next: hasReadWholeRange ? undefined : buckets.openBucketStart,
  };
}

export async function descendingPage(
  scan: BlockScan,
  range: TimeRange,
  bucketing: Bucketing,
  limit: number,
): Promise<Page> {
  const { stepMs } = bucketing;
  let pageBuckets: readonly Sample[] = [];
  const hasMadeProgress = (): boolean => pageBuckets.length > 0;
  // The exclusive end of the next window. If the page ends early, the next page therefore begins at
  // `to - 1`.
  let { to } = range;
  let blocks = WINDOW_BLOCKS_MIN;
  while (to > range.from) {
    if (scan.isNearDeadline && hasMadeProgress()) return { samples: pageBuckets, next: to - 1 };
    // The window ends at `to`, and `blocks` is its length in blocks. The window is extended back to
    // the start of a bucket, so that no bucket is split between two windows.
    const start = await scan.startOfLastBlocks(blocks, { from: range.from, to });
    if (start === undefined) break;
    const from = Math.max(bucketStart(start, stepMs), range.from);
    // Only the window's latest buckets are needed. One more than `limit` shows whether there is a
    // next page.
    const buckets = new LastBuckets(bucketing, limit + 1);
    const hasReadWholeWindow = await fillBuckets(buckets, scan, { from, to }, hasMadeProgress);
    if (!hasReadWholeWindow) return { samples: pageBuckets, next: to - 1 };
    pageBuckets = pageBuckets.concat(buckets.completed.toReversed());
    // A bucket beyond the limit belongs to the next page, which begins at that bucket's last
    // millisecond.
    const firstOfNextPage = pageBuckets[limit];
    if (firstOfNextPage !== undefined) {
      return {
        samples: pageBuckets.slice(0, limit),
        next: firstOfNextPage.time_ms + Math.max(stepMs - 1, 0),
      };
    }
    to = from;
    blocks = Math.min(2 * blocks, WINDOW_BLOCKS_MAX);
  }
  return { samples: pageBuckets, next: undefined };
}

/**
 * Fills the buckets from the range. Returns false if it stopped early, because the buckets are
 * full, or because the deadline is near and `hasMadeProgress` returned true.
 */
async function fillBuckets(
  buckets: Buckets,
  scan: BlockScan,
  range: TimeRange,
  hasMadeProgress: () => boolean,
): Promise<boolean> {
  const { from, to } = range;
  // Yields the samples of overlapping blocks in time order.
  const mergedSamples = new SampleMerger();
  for await (const { blocks, isUnfinishedNearDeadline } of scan.slices(range)) {
    for (const block of blocks) {
      // All samples before this block's period have arrived, so move them into buckets.
      while (!tryMoveIntoBuckets(mergedSamples, buckets, periodStart(block.samples)))
        await nextTurn();
      if (buckets.isFull) return false;
      if (block.samples.last >= from && block.samples.first < to) mergedSamples.add(block, from);
    }
    scan.reportHeldBytes(mergedSamples.heldBytes + buckets.completed.length * DECODED_SAMPLE_BYTES);
    if (isUnfinishedNearDeadline && hasMadeProgress()) return false;
  }
  while (!tryMoveIntoBuckets(mergedSamples, buckets, to)) await nextTurn();
  if (buckets.isFull) return false;
  buckets.close();
  return true;
}

/**
 * Moves the samples before `end` into buckets. Returns false if it must be called again after
 * yielding to the event loop.
 */
function tryMoveIntoBuckets(mergedSamples: SampleMerger, buckets: Buckets, end: number): boolean {
  while (mergedSamples.decodedCount < SAMPLES_PER_TURN) {
    if (buckets.isFull || !mergedSamples.next(end)) return true;
    buckets.add(mergedSamples.time, mergedSamples.value);
  }
  mergedSamples.decodedCount = 0;
  return false;
}
