/**
 * Limits the open segment files. Each needs a file descriptor, and memory for a block directory or
 * an SQLite connection. Above the limit of either, the file that was read longest ago is closed. Its
 * next read opens it again.
 */
import { assert } from '@kvstore/std';

export interface OpenSegment {
  readonly file: string;
  /** What it needs while it is open. */
  readonly memoryBytes: number;
  /** Closes the file until the next read. */
  release(): void;
  /** The file is gone. Later reads are a fault of the engine. */
  removed(): void;
}

export class OpenSegments {
  readonly #max: number;
  readonly #bytesMax: number;
  #bytes = 0;
  /** In the order of their last reads. */
  readonly #open = new Set<OpenSegment>();
  /** All that were not closed by the engine, whether or not their files are open. */
  readonly #held = new Set<OpenSegment>();

  constructor(max: number, bytesMax = Infinity) {
    assert(Number.isSafeInteger(max) && max > 0, 'at least one segment is open');
    this.#max = max;
    this.#bytesMax = bytesMax;
  }

  hold(segment: OpenSegment): void {
    this.#held.add(segment);
  }

  /** Called when an open segment is read. It stays open, whatever it needs. */
  used(segment: OpenSegment): void {
    if (!this.#open.delete(segment)) this.#bytes += segment.memoryBytes;
    this.#open.add(segment);
    if (this.#open.size > this.#max) this.#closeOldest();
    while (this.#bytes > this.#bytesMax && this.#open.size > 1) this.#closeOldest();
  }

  closed(segment: OpenSegment): void {
    if (this.#open.delete(segment)) this.#bytes -= segment.memoryBytes;
    this.#held.delete(segment);
  }

  removed(files: ReadonlySet<string>): void {
    for (const segment of this.#held) if (files.has(segment.file)) segment.removed();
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
