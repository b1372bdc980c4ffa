/**
 * The open file of a segment, of either format. The file is closed in two ways:
 *   - `release` is temporary: the next read opens the file again. `OpenSegments` decides when.
 *   - `close` is final: a later read throws.
 */
import { SegmentError } from '@kvstore/lsm';
import type { OpenSegment, OpenSegments } from './open-segments.ts';
import { readWithRetries } from './read-with-retries.ts';

export interface SegmentPath {
  /** The absolute path. */
  readonly path: string;
  /** The file name used in error messages. */
  readonly file: string;
}

export class SegmentHandle<Opened> implements OpenSegment {
  readonly file: string;
  readonly memoryBytes: number;
  readonly #path: string;
  readonly #openSegments: OpenSegments;
  readonly #openFile: () => Opened;
  readonly #closeFile: (opened: Opened) => void;
  #opened: Opened | undefined;
  #endReason: 'closed' | 'removed' | undefined;

  /** Opens the file. `open` may fail, and is then retried. */
  constructor(
    { path, file }: SegmentPath,
    memoryBytes: number,
    openSegments: OpenSegments,
    open: () => Opened,
    close: (opened: Opened) => void,
  ) {
    this.file = file;
    this.memoryBytes = memoryBytes;
    this.#path = path;
    this.#openSegments = openSegments;
    this.#openFile = open;
    this.#closeFile = close;
    this.ensureOpen();
    openSegments.register(this);
  }

  /** Returns the open file, reopening it if needed, and marks it as recently used. */
  ensureOpen(): Opened {
    if (this.#endReason !== undefined) {
      throw new SegmentError(
        'SEGMENT_CLOSED',
        this.file,
        `was read after it was ${this.#endReason}`,
      );
    }
    this.#opened ??= this.runRead('the file', () => this.#openOrReleaseOthers());
    this.#openSegments.recordRead(this);
    return this.#opened;
  }

  /** Runs `step`, which reads `what` from the file. */
  runRead<Result>(what: string, step: () => Result): Result {
    return readWithRetries(this.#path, this.file, what, step);
  }

  close(): void {
    this.#endReason ??= 'closed';
    this.#openSegments.unregister(this);
    this.release();
  }

  /**
   * Called when the segment's file is removed. Differs from `close` only in the error message of a
   * later read.
   */
  onFileRemoved(): void {
    this.#endReason ??= 'removed';
    this.close();
  }

  /** Closes the file only until the next `ensureOpen`. In contrast, `close` is final. */
  release(): void {
    const opened = this.#opened;
    this.#opened = undefined;
    if (opened !== undefined) this.#closeFile(opened);
  }

  /**
   * Opens the file. On failure, closes the other segments to free descriptors and memory, and tries
   * again at once, before another thread takes them.
   */
  #openOrReleaseOthers(): Opened {
    try {
      return this.#openFile();
    } catch {
      this.#openSegments.releaseAll();
      return this.#openFile();
    }
  }
}
