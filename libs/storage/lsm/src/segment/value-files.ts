/**
 * Large values are stored in separate value files, so that a merge copies only references to them.
 * This registry lets a segment reader find the open value file that a reference names.
 */
import type { Placed } from '../stored.ts';
import { PassingBlocks } from './passing-blocks.ts';
import type { SegmentMetadata } from './segment-metadata.ts';

/** A reader of a value file. */
interface ValueFile {
  readonly metadata: SegmentMetadata;
  find(key: Uint8Array): Placed | undefined;
}

export class ValueFiles {
  readonly passing = new PassingBlocks();
  readonly #open = new Map<number, ValueFile>();

  get(id: number): ValueFile | undefined {
    return this.#open.get(id);
  }

  opened(file: ValueFile): void {
    this.#open.set(file.metadata.id, file);
  }

  closed(file: ValueFile): void {
    const { id } = file.metadata;
    this.passing.clear();
    // A retried write reuses the id, so the map may already hold a newer reader, which must stay.
    if (this.#open.get(id) === file) this.#open.delete(id);
  }
}
