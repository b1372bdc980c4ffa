/**
 * Limits the open segment files. Each needs a file descriptor, and memory for a block directory or
 * an SQLite connection. When there are more than `max` files, or they use more than `bytesMax`, the
 * least recently read file is closed. Its next read opens it again.
 *
 * A spare descriptor lets reads open one file at a time when the process has no other left. It is
 * opened early, so its number is also below a limit that is lowered later.
 */
import { closeSync, openSync } from 'node:fs';
import { devNull } from 'node:os';
import { LRUCache } from 'lru-cache';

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
  readonly #open: LRUCache<OpenSegment, OpenSegment>;
  /**
   * All segments that the engine still uses, including those whose files were released to stay
   * within the limits.
   */
  readonly #registered = new Set<OpenSegment>();
  #spare: number | undefined;

  constructor(max: number, bytesMax = Infinity) {
    const maxSize = Math.min(Math.floor(bytesMax), Number.MAX_SAFE_INTEGER);
    this.#open = new LRUCache({
      max,
      maxSize,
      sizeCalculation: ({ memoryBytes }) => Math.min(Math.ceil(memoryBytes) || 1, maxSize),
      disposeAfter(segment, _key, reason) {
        if (reason === 'evict') segment.release();
      },
    });
  }

  register(segment: OpenSegment): void {
    this.#registered.add(segment);
    this.#takeSpare();
  }

  /** Called when an open segment is read. That segment stays open, however much memory it needs. */
  recordRead(segment: OpenSegment): void {
    if (this.#open.get(segment) === undefined) this.#open.set(segment, segment);
  }

  /**
   * Called when the engine has finished with a segment for good, unlike `release`, after which the
   * file may be opened again.
   */
  unregister(segment: OpenSegment): void {
    this.#open.delete(segment);
    this.#registered.delete(segment);
    if (this.#registered.size === 0) this.#closeSpare();
  }

  onFilesRemoved(files: ReadonlySet<string>): void {
    for (const segment of this.#registered) if (files.has(segment.file)) segment.onFileRemoved();
  }

  /** Closes all files and the spare, to free memory and descriptors. */
  releaseAll(): void {
    while (this.#open.size > 0) this.#open.pop();
    this.#closeSpare();
  }

  #takeSpare(): void {
    try {
      this.#spare ??= openSync(devNull, 'r');
    } catch {
      // The next new segment tries again.
    }
  }

  #closeSpare(): void {
    if (this.#spare !== undefined) closeSync(this.#spare);
    this.#spare = undefined;
  }
}
