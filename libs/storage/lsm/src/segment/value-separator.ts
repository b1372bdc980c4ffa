/**
 * Takes large values, and those of older versions, out of the entries of a segment (WiscKey, Lu et
 * al. 2016). They go to a value file, and merges copy only references to them. So the newest
 * versions are close together, and reads at the latest revision do not open blocks of history. The
 * value file is a segment of its own with the same keys, so it can be read, checked and copied like
 * the others.
 */
import type { PlacedEntry } from './placed-entry.ts';
import { VALUE_LEVEL, type SegmentProperties } from './segment-metadata.ts';
import {
  type SegmentOptions,
  type SegmentSink,
  SegmentWriter,
  type ValueOptions,
} from './segment-writer.ts';
import { REFERENCE_BYTES, writeReference } from './value-reference.ts';

/** Where the parts of a segment and of its value file go. */
export interface SegmentSinks {
  readonly segment: SegmentSink;
  /** Creates the sink of the value file. Called at most once, when the first value is moved there. */
  createValueWriter(): SegmentSink;
}

export class ValueSeparator {
  readonly #options: SegmentOptions;
  readonly #valueOptions: ValueOptions | undefined;
  readonly #sinks: SegmentSinks;
  readonly #reference = new Uint8Array(REFERENCE_BYTES);
  #writer: SegmentWriter | undefined;
  #count = 0;

  /** `options` are those of the segment. */
  constructor(options: SegmentOptions, sinks: SegmentSinks) {
    this.#options = options;
    this.#valueOptions = options.formatVersion >= 2 ? options.values : undefined;
    this.#sinks = sinks;
  }

  /** The number of values moved to the value file. */
  get values(): number {
    return this.#count;
  }

  /** Size of the values as they are stored, without the last block. */
  get storedBytes(): number {
    return this.#writer?.storedBytes ?? 0;
  }

  /**
   * Returns the entry to store in the segment, valid until the next call. Keys must ascend.
   * `isOlder`: there is a newer version of the same key.
   */
  separate(entry: PlacedEntry, isOlder: boolean): PlacedEntry {
    const values = this.#valueOptions;
    if (values === undefined || entry.isSeparated) return entry;
    if (entry.valueLength < (isOlder ? values.historyThreshold : values.threshold)) return entry;
    const { key, keyLength, bytes, valueAt, valueLength } = entry;
    this.#count += 1;
    this.#writer ??= this.#createWriter(values);
    // The prefix length 0 keeps the key out of the value file's Bloom filter.
    this.#writer.append(entry, this.#writer.sharedPrefixLength(entry), 0);
    writeReference(this.#reference, bytes[valueAt] as number, values.id, valueLength);
    return {
      key,
      keyLength,
      bytes: this.#reference,
      valueAt: 0,
      valueLength: REFERENCE_BYTES,
      isSeparated: true,
    };
  }

  /** The properties of the value file, if there is one. */
  finish(): readonly SegmentProperties[] {
    return this.#writer === undefined ? [] : [this.#writer.finish()];
  }

  #createWriter({ id, compression }: ValueOptions): SegmentWriter {
    const options = { ...this.#options, id, compression, level: VALUE_LEVEL };
    return new SegmentWriter(options, undefined, this.#sinks.createValueWriter());
  }
}
