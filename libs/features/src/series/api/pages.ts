/**
 * Reads a page of a time series as buckets, in ascending or descending order. A bucket combines the
 * samples of one interval of `stepMs`. A page ends at `limit` buckets, or earlier if the request's
 * deadline is near.
 *
 * A stored block holds samples of one period (a second, minute or hour), and blocks arrive sorted
 * by the start of their period. For example, once a block of the minute 10:05 arrives, no further
 * block can have a sample before 10:05. All samples before 10:05 can then move into buckets. So
 * only blocks that overlap in time are in memory together.
 *
 * Blocks can only be decoded forwards. So a descending page steps backwards from the end of the
 * range in windows of time. Each window is read forwards, and its buckets are then reversed. Each
 * window has twice as many blocks as the one before, up to `WINDOW_BLOCKS_MAX`.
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
  // Near the deadline, the page may end early, and the next page then begins at the open bucket
  // (the one being filled). That bucket must start later than this page, or the client would
  // request the same page again.
  const hasMadeProgress = (): boolean =>
    buckets.completed.length > 0 && buckets.openBucketStart > range.from;
  const hasReadWholeRange = await fillBuckets(buckets, scan, range, hasMadeProgress);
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
  let windowBlocks = WINDOW_BLOCKS_MIN;
  while (to > range.from) {
    if (scan.isNearDeadline && hasMadeProgress()) return { samples: pageBuckets, next: to - 1 };
    const start = await scan.startOfLastBlocks(windowBlocks, { from: range.from, to });
    const hasBlocksLeft = start !== undefined;
    if (!hasBlocksLeft) break;
    // Extend the window back to the start of a bucket, so that no bucket spans two windows.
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
    windowBlocks = Math.min(2 * windowBlocks, WINDOW_BLOCKS_MAX);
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
      const end = periodStart(block.samples);
      while (moveIntoBuckets(mergedSamples, buckets, end) === 'must-yield') await nextTurn();
      if (buckets.isFull) return false;
      if (block.samples.last >= from && block.samples.first < to) mergedSamples.add(block, from);
    }
    scan.reportHeldBytes(mergedSamples.heldBytes + buckets.completed.length * DECODED_SAMPLE_BYTES);
    if (isUnfinishedNearDeadline && hasMadeProgress()) return false;
  }
  while (moveIntoBuckets(mergedSamples, buckets, to) === 'must-yield') await nextTurn();
  if (buckets.isFull) return false;
  buckets.close();
  return true;
}

/**
 * Moves the samples before `end` into buckets. After 'must-yield', the caller yields to the event
 * loop, and calls again.
 */
function moveIntoBuckets(
  mergedSamples: SampleMerger,
  buckets: Buckets,
  end: number,
): 'done' | 'must-yield' {
  while (mergedSamples.decodedCount < SAMPLES_PER_TURN) {
    if (buckets.isFull || !mergedSamples.next(end)) return 'done';
    buckets.add(mergedSamples.time, mergedSamples.value);
  }
  mergedSamples.decodedCount = 0;
  return 'must-yield';
}
