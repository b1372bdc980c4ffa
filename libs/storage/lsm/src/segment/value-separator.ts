/**
 * Moves large values, and the values of superseded versions, out of a segment into a value file
 * (WiscKey, Lu et al. 2016). The segment keeps a reference in place of each moved value, and merges
 * copy only those references. With the old values moved out, the newest versions lie close together
 * in the segment, so reads at the latest revision do not load blocks full of history.
 *
 * The value file has the format of a segment, and stores each value under its original key. So it
 * can be read, checked and copied like any segment.
 */
import type { PlacedEntry } from './placed-entry.ts';
import { VALUE_LEVEL, type SegmentProperties } from './segment-metadata.ts';
import {
  type SegmentOptions,
  type SegmentSink,
  SegmentWriter,
  type ValueOptions,
} from './segment-writer.ts';
import {
  appendExcerpt,
  EXCERPT_BYTES_MAX,
  REFERENCE_BYTES,
  writeReference,
} from './value-reference.ts';

/** Where the parts of a segment and of its value file go. */
export interface SegmentSinks {
  readonly segment: SegmentSink;
  /** Creates the sink of the value file. Called at most once, when the first value is moved there. */
  createValueWriter(): SegmentSink;
}

export class ValueSeparator {
  readonly #options: SegmentOptions;
  /**
   * Undefined if all values stay in the segment. They always do in segment format 1, which has no
   * value files.
   */
  readonly #valueOptions: ValueOptions | undefined;
  readonly #sinks: SegmentSinks;
  readonly #reference = new Uint8Array(REFERENCE_BYTES + EXCERPT_BYTES_MAX);
  #writer: SegmentWriter | undefined;
  #count = 0;

  /** `options` are those of the segment. */
  constructor(options: SegmentOptions, sinks: SegmentSinks) {
    this.#options = options;
    this.#valueOptions = options.formatVersion >= 2 ? options.values : undefined;
    this.#sinks = sinks;
  }

  /** The number of values moved to the value file. */
  get separatedCount(): number {
    return this.#count;
  }

  /** The stored size of the value file so far, without the block that is still being filled. */
  get storedBytes(): number {
    return this.#writer?.storedBytes ?? 0;
  }

  /**
   * Returns the entry to store in the segment, valid until the next call. Keys must ascend.
   * `isOlder`: there is a newer version of the same key. Such a value also stays in the segment if
   * it is small, but has a threshold of its own.
   */
  separate(entry: PlacedEntry, isOlder: boolean): PlacedEntry {
    const values = this.#valueOptions;
    if (entry.isSeparated || values === undefined) return entry;
    if (entry.valueLength < (isOlder ? values.historyThreshold : values.threshold)) return entry;
    const { key, keyLength, bytes, valueOffset, valueLength } = entry;
    this.#count += 1;
    this.#writer ??= this.#createWriter(values);
    // The last argument is how many bytes of the key go into the Bloom filter. 0 keeps the key out
    // of the value file's filter.
    this.#writer.append(entry, this.#writer.sharedPrefixLength(entry), 0);
    // A reference holds the value's first byte, the id of the value file, and the value's length.
    // The first byte says whether the version is a deletion, so a merge need not read the value
    // file to find out.
    writeReference(this.#reference, bytes[valueOffset] as number, values.id, valueLength);
    // An excerpt of a small superseded value would take back the room that moving it has made.
    const excerpt = valueLength < values.threshold ? undefined : values.excerpt;
    const referenceLength =
      excerpt === undefined ? REFERENCE_BYTES : appendExcerpt(this.#reference, entry, excerpt);
    return {
      key,
      keyLength,
      bytes: this.#reference,
      valueOffset: 0,
      valueLength: referenceLength,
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
