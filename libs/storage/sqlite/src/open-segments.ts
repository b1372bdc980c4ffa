/**
 * Limits the open segment files. Each needs a file descriptor, and memory for a block directory or
 * an SQLite connection. When there are more than `max` files, or they use more than `bytesMax`, the
 * least recently read file is closed. Its next read opens it again.
 */
import { assert } from '@kvstore/std';

export interface OpenSegment {
  readonly file: string;
  /** The memory that the segment uses while it is open. */
  readonly memoryBytes: number;
  /** Closes the file until the next read. */
  release(): void;
  /** Called when the file has been deleted. A later read is a bug in the engine. */
  onFileRemoved(): void;
}

export class OpenSegments {
  readonly #max: number;
  readonly #bytesMax: number;
  #bytes = 0;
  /** The open segments, least recently read first. */
  readonly #open = new Set<OpenSegment>();
  /**
   * All segments that the engine still uses, including those whose files were released to stay
   * within the limits.
   */
  readonly #registered = new Set<OpenSegment>();

  constructor(max: number, bytesMax = Infinity) {
    assert(
      Number.isSafeInteger(max) && max > 0,
      'the limit of open segments must be a positive integer',
    );
    this.#max = max;
    this.#bytesMax = bytesMax;
  }

  register(segment: OpenSegment): void {
    this.#registered.add(segment);
  }

  /** Called when an open segment is read. That segment stays open, however much memory it needs. */
  recordRead(segment: OpenSegment): void {
    if (!this.#open.delete(segment)) this.#bytes += segment.memoryBytes;
    this.#open.add(segment);
    if (this.#open.size > this.#max) this.#closeOldest();
    while (this.#bytes > this.#bytesMax && this.#open.size > 1) this.#closeOldest();
  }

  /**
   * Called when the engine has finished with a segment for good, unlike `release`, after which the
   * file may be opened again.
   */
  unregister(segment: OpenSegment): void {
    if (this.#open.delete(segment)) this.#bytes -= segment.memoryBytes;
    this.#registered.delete(segment);
  }

  onFilesRemoved(files: ReadonlySet<string>): void {
    for (const segment of this.#registered) if (files.has(segment.file)) segment.onFileRemoved();
  }

  /** Closes all files, to free memory and descriptors. */
  releaseAll(): void {
    while (this.#open.size > 0) this.#closeOldest();
  }

  #closeOldest(): void {
    const [oldest] = this.#open;
    if (oldest === undefined) return;
    this.#open.delete(oldest);
    this.#bytes -= oldest.memoryBytes;
    oldest.release();
  }
}
