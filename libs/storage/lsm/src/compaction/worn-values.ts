/**
 * Reads live values from value files that are mostly garbage ("worn" files). A merge copies these
 * values to its new value file, and the old files are deleted once nothing refers to them.
 *
 * A value file holds large values. The entry of such a value (`isSeparated`) holds only a reference
 * to the file.
 */
import { readReference } from '../segment/value-reference.ts';
import { SegmentError } from '../segment/segment-error.ts';
import type { PlacedEntry } from '../segment/placed-entry.ts';
import type { SegmentMetadata } from '../segment/segment-metadata.ts';
import type { SegmentSource } from '../segment/segment-store.ts';
import { MergeInput } from './merge-input.ts';

const EMPTY_BYTES = new Uint8Array(0);

export class WornValues {
  /**
   * A cursor for each worn file, by file id. `MergeInput` serves only as a forward cursor here. The
   * last arguments of its constructor and of `seek` order the inputs of a merge, and do not matter.
   */
  readonly #cursors = new Map<number, MergeInput>();

  /** `sources` has an open source for each of the files. */
  constructor(files: readonly SegmentMetadata[], sources: readonly SegmentSource[]) {
    for (const [n, file] of files.entries()) {
      this.#cursors.set(file.id, new MergeInput([file], [sources[n] as SegmentSource], n));
    }
  }

  /**
   * If the entry's value is in a worn file, returns the entry with the value inlined. Otherwise
   * returns the entry unchanged. The result is valid until the next call. Keys must ascend from
   * call to call.
   */
  withInlinedValue(entry: PlacedEntry): PlacedEntry {
    if (!entry.isSeparated || this.#cursors.size === 0) return entry;
    const { key, keyLength } = entry;
    const { file, length } = readReference(entry.bytes, entry.valueOffset, entry.valueLength);
    const cursor = this.#cursors.get(file);
    if (cursor === undefined) return entry;
    cursor.seek(key.subarray(0, keyLength), EMPTY_BYTES);
    if (!cursor.isAt(key.subarray(0, keyLength)) || cursor.valueLength !== length) {
      const detail = 'is missing a value that a segment refers to';
      throw new SegmentError('SEGMENT_CORRUPT', cursor.segment.file, detail);
    }
    const { bytes, valueOffset, valueLength } = cursor;
    return { key, keyLength, bytes, valueOffset, valueLength, isSeparated: false };
  }
}
