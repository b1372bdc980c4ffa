/**
 * Failures of segment files. None is retryable: the disk must be repaired or the node rebuilt.
 */
export type SegmentErrorCode =
  /**
   * The file does not hold what was written. The message names the file and, if known, the block.
   */
  | 'SEGMENT_CORRUPT'
  /** The manifest lists this file, but it does not exist. */
  | 'SEGMENT_MISSING'
  /** This release cannot read the file's format version. */
  | 'UNKNOWN_FORMAT'
  /** fsync failed. It is unknown what is on the disk, so the process must stop. */
  | 'SYNC_FAILED'
  /** A segment was read after it was closed or removed. Indicates a bug in the engine, not corruption. */
  | 'SEGMENT_CLOSED';

export class SegmentError extends Error {
  override readonly name = 'SegmentError';
  readonly code: SegmentErrorCode;
  readonly file: string;
  readonly detail: string;
  readonly retryable = false;

  constructor(code: SegmentErrorCode, file: string, detail: string, cause?: unknown) {
    super(`${file}: ${detail}`, { cause });
    this.code = code;
    this.file = file;
    this.detail = detail;
  }
}
