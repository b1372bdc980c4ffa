/**
 * The port to all files of an engine: segments, manifest, and the files of a snapshot that is being
 * received. The `sqlite` lib implements it; `testing` has it in memory.
 *
 * Data that cannot be trusted is fenced, and then replaced. A copy of the untrusted data is set
 * aside for the operator to examine. If data is set aside several times between `fence` and
 * `unfence`, only the first copy is kept. Copies from earlier fences are deleted by `unfence`.
 */
import type { SegmentMetadata } from '../segment/segment-metadata.ts';
import type { SegmentStore } from '../segment/segment-store.ts';
import type { Manifest, ManifestState } from '../version/manifest.ts';
import type { SnapshotSegment } from './snapshot-manifest.ts';

export interface OpenFiles {
  readonly segments: SegmentStore;
  readonly manifest: Manifest;
  readonly recovered: ManifestState;
}

export interface EngineFiles {
  readonly incoming: IncomingFiles;
  /**
   * Opens the existing files, or an empty state the first time. Segment files that the manifest
   * does not list are removed. `onDamage` is called if a file is found damaged later. Rejects with
   * `SegmentError` or `ManifestError` if the files cannot be trusted.
   */
  open(onDamage: (error: Error) => void): Promise<OpenFiles>;
  /**
   * Why this data must not be served: the reason that was given to `fence`, perhaps by an earlier
   * process. Valid after `open`.
   */
  readonly fenceReason: string | undefined;
  /**
   * Marks the data as not to be served. The fence is durable when the promise resolves. No effect
   * if the data is fenced already.
   */
  fence(why: string): Promise<void>;
  /** Removes the fence. Keeps the copy that was set aside since `fence`, and deletes older copies. */
  unfence(): Promise<void>;
  /**
   * Atomically moves all files out of the way, under a timestamped name, as the copy for the
   * operator. If a copy was already set aside during this fence, that copy is kept and the current
   * files are deleted instead. The data must be fenced and closed. The next `open` starts empty.
   */
  setAside(): Promise<void>;
  /**
   * Like `setAside`, but copies the files and leaves them in place. Does nothing if a copy was
   * already made since `fence`. The data must be fenced, and no writes are allowed.
   */
  copyAside(): Promise<void>;
  /** Ends all work in the background. All files must be closed. */
  close(): Promise<void>;
}

/** The files of a snapshot that is being received, named by their SHA-256. None of them is live. */
export interface IncomingFiles {
  /**
   * Removes files of other snapshots. Resolves with the number of bytes that are already here for
   * each segment. Rejects without any change if the encryption key of a segment is not available.
   */
  prepare(segments: readonly SnapshotSegment[]): Promise<readonly number[]>;
  /**
   * The caller must not modify `bytes` until the call resolves. Rejects with `DiskError`, possibly
   * after a partial write.
   */
  write(segment: SnapshotSegment, offset: number, bytes: Uint8Array): Promise<void>;
  /**
   * Makes a file durable and compares its SHA-256. If that differs, the file is removed, and the
   * result is false. Rejects with `SegmentError` SYNC_FAILED; then the process must stop.
   */
  finish(segment: SnapshotSegment): Promise<boolean>;
  /**
   * Moves the finished files durably into the segment directory, under new names. If no commit of
   * the manifest lists them, the next open removes them.
   */
  adopt(segments: readonly SnapshotSegment[]): Promise<readonly SegmentMetadata[]>;
  /** Removes all incoming files. */
  clear(): Promise<void>;
}
