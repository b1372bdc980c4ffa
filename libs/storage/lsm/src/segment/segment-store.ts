/** The port to segment files. The `sqlite` lib implements it; tests have it in memory. */
import type { MergeResult, MergeTask } from '../compaction/merge-task.ts';
import type { SharedMemtable } from '../memtable/memtable.ts';
import type { SegmentMetadata, SegmentPart } from './segment-metadata.ts';
import type { SegmentOptions } from './segment-writer.ts';

export const PART_PAGE_BYTES = 4_096;

/** Offers a place for a block of this size. A source may use it, in place of a new buffer. */
export type BlockRoom = (length: number) => Uint8Array | undefined;

export interface ChecksummedBytes {
  /** The caller owns these bytes. */
  readonly bytes: Uint8Array;
  readonly checksum: number;
}

/**
 * An open segment file. Reads are synchronous: they are short, and most are answered by the caches.
 */
export interface SegmentSource {
  /**
   * Reads a block. Returns undefined if the file has no such block. Throws `SegmentError` if the
   * block cannot be read, with the code SEGMENT_CLOSED if the file was closed or removed.
   */
  block(number: number, room?: BlockRoom): ChecksummedBytes | undefined;
  /** Reads the segment's index, filter or properties. */
  part(part: SegmentPart): ChecksummedBytes | undefined;
  /**
   * Reads one page of a part that `part` has returned before. The caller must verify it. Undefined
   * if this part can only be read whole.
   */
  partPage?(part: SegmentPart, number: number): Uint8Array | undefined;
  close(): void;
}

export interface SegmentStore {
  /** Whether the store has an encryption key, and encrypts the segments whose options allow that. */
  readonly encrypts: boolean;
  /**
   * Writes a memtable to a segment, in another thread. Large values may go to a separate value
   * file. When the promise resolves, the files and their names are durable. The files are not live
   * until the manifest lists them: unlisted files are removed the next time that the store is
   * opened.
   *
   * Rejects with `SegmentError` if the process must stop. After other errors it may be called
   * again, and leftover files do not interfere. The implementation may pause, to leave CPU time for
   * requests.
   */
  write(memtable: SharedMemtable, options: SegmentOptions): Promise<readonly SegmentMetadata[]>;
  /**
   * Merges the task's sorted runs into one segment, in another thread. As with `write`, the new
   * segment is durable, but survives a reopening of the store only if the manifest lists it. The
   * inputs must not be removed until this resolves. A `write` takes priority over a merge that has
   * not started. A compaction may be split by key range into tasks with different `MergeTask.part`
   * numbers, which may be submitted concurrently.
   *
   * Rejects with `SegmentError` if an input is damaged or the process must stop. After other errors
   * it may be called again.
   */
  merge(task: MergeTask): Promise<MergeResult>;
  /**
   * Deletes the segments' files. The segments must no longer be in the manifest or have readers. A
   * missing file is not an error. Files that are left behind are removed the next time that the
   * store is opened.
   */
  remove(segments: readonly SegmentMetadata[]): Promise<void>;
  /**
   * Writes and merges normally pause to leave CPU time for requests. This turns the pauses off for
   * the current task or the next write, because something is waiting for it.
   */
  skipPauses(): void;
  /** Cancels the merge tasks of the current compaction, if any. Their promises reject soon. */
  abandonMerge(): void;
  /** Opens a segment. Rejects with `SegmentError` if it is missing or has the wrong size. */
  open(segment: SegmentMetadata): Promise<SegmentSource>;
  /**
   * Reads raw bytes, for copying the file. The result is shorter than `length` only at the end of
   * the file. Rejects with `DiskError`, or with `SegmentError` if the file is missing.
   */
  read(segment: SegmentMetadata, offset: number, length: number): Promise<Uint8Array>;
  /**
   * Reads whole files and compares their SHA-256 with the one in the segment's metadata. Rejects
   * with SEGMENT_CORRUPT at the first difference. Skips files that are removed meanwhile.
   */
  verify(segments: readonly SegmentMetadata[]): Promise<void>;
  /** Stops this store's background work. Each `SegmentSource` must be closed by the code that opened it. */
  close(): Promise<void>;
}
