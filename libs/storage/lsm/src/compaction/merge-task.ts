/** The tasks that a compaction gives to a worker thread, as plain data. */
import type { KeyRules } from '../key-rules.ts';
import type { SegmentMetadata } from '../segment/segment-metadata.ts';
import type { SegmentOptions } from '../segment/segment-writer.ts';

/**
 * Merges runs until one new segment is full. Large values go into a value file next to it. A
 * compaction is split by key range into parts. Each part is a sequence of such tasks, each of which
 * begins where the one before has ended. So a flush that needs the worker thread waits for one task
 * at most, not for the whole compaction.
 */
export interface MergeTask {
  /**
   * From the newest run to the oldest. The segments of a run are in key order and do not overlap.
   * If two runs have the same key, the run that is listed first wins.
   */
  readonly runs: readonly (readonly SegmentMetadata[])[];
  /** The first key that is merged. If undefined, the merge starts at the beginning. */
  readonly from: Uint8Array | undefined;
  /**
   * The first key that is not merged. This bound never falls between two versions of a user key. If
   * undefined, the merge runs to the end.
   */
  readonly until?: Uint8Array | undefined;
  /**
   * The number of the compaction's part to which this task belongs, by default 0. Tasks of
   * different parts may run at the same time.
   */
  readonly part?: number;
  /**
   * The segment is closed when its stored blocks reach this size.
   *
   * A segment is also closed before the first change record (an entry of the change log, see
   * `HistoryRules`), so that these records get segments of their own. New change records always
   * sort after older ones. So such segments never need merging, and can be dropped unread once
   * their records are below `watermark`, the oldest readable revision.
   */
  readonly segmentBytes: number;
  /**
   * The segment is also closed when its block index and filter have this size, however well its
   * blocks compress.
   */
  readonly indexBytes?: number;
  /** The segment is also closed when its value file has this many bytes. */
  readonly valueFileBytes: number;
  /**
   * The value files to rewrite, because they are mostly garbage, small, or yet to be encrypted.
   * Their live values are copied to the new value file.
   */
  readonly worn: readonly SegmentMetadata[];
  readonly keys: KeyRules;
  /**
   * The oldest revision that can be read in the durable state. The merge drops the versions and
   * changes that only reads of older revisions would need.
   */
  readonly watermark: number;
  /**
   * Whether no deeper level overlaps the runs. If so, the merge also drops tombstones, and versions
   * below the watermark that record a key's deletion.
   */
  readonly isLowest: boolean;
  readonly options: SegmentOptions;
}

export interface MergeResult {
  /** The new segment, and perhaps its value file. Empty if nothing was left to write. */
  readonly segments: readonly SegmentMetadata[];
  /** Where the next task begins. Undefined if the part is complete. */
  readonly next: Uint8Array | undefined;
}
