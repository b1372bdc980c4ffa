/**
 * A value file holds large values, to which segments only refer. The file is immutable, so a value
 * that is no longer needed stays in it as garbage. A file that is mostly garbage is called worn.
 * Compaction frees that space by copying the live values to a new file.
 *
 * This module finds the files to rewrite: the worn ones, and small ones that are worth combining.
 * The metadata of segments lists their references, so no file is read. Value files have
 * `SegmentMetadata` too, with the pseudo-level `VALUE_LEVEL`. Their list of references (`values`)
 * has one element, which describes the file itself.
 *
 * Invariant: a value file is removed by the same commit that removes the last segment that refers
 * to it.
 */
import { type SegmentMetadata, VALUE_LEVEL } from '../segment/segment-metadata.ts';

type Segments = readonly SegmentMetadata[];

/**
 * A value file is worn if less than this fraction is live. A merge that meets its values copies
 * them to a new file, within the limit below.
 */
const WORN_SHARE = 0.5;
const WORN_SHARE_SHORT_OF_SPACE = 0.98;
/**
 * The maximum data that one compaction copies out of worn or small value files, in multiples of a
 * full value file.
 */
const REWRITTEN_FULL_FILES_MAX = 4;
/** A value file counts as small up to this fraction of the full size. */
const SMALL_FILE_FRACTION = 1 / 8;
/**
 * Small value files are combined only once there are this many. Combining fewer at a time would
 * rewrite the same values more often.
 */
const COMBINED_FILES_MIN = 8;

/**
 * The number of bytes that `segments` refer to, by value file id. Any value files among `segments`
 * are skipped, because they refer only to themselves.
 */
export function referencedBytes(segments: Iterable<SegmentMetadata>): ReadonlyMap<number, number> {
  const sums = new Map<number, number>();
  for (const { level, values } of segments) {
    if (level === VALUE_LEVEL) continue;
    for (const { file, bytes } of values) sums.set(file, (sums.get(file) ?? 0) + bytes);
  }
  return sums;
}

/** The total size of the values in a value file, live or not. */
export function valueBytesOf(file: SegmentMetadata): number {
  return file.values[0]?.bytes ?? 0;
}

/** The value files to which none of `segments` refers. */
export function unreferencedFiles(files: Segments, segments: Iterable<SegmentMetadata>): Segments {
  const referenced = referencedBytes(segments);
  return files.filter(({ id }) => !referenced.has(id));
}

interface FileUsage {
  readonly file: SegmentMetadata;
  /** The bytes of the file that segments still refer to. */
  readonly liveBytes: number;
}

function liveShareOf({ file, liveBytes }: FileUsage): number {
  return liveBytes / valueBytesOf(file);
}

export class ValueWear {
  /** All value files, by id. */
  readonly #files: ReadonlyMap<number, SegmentMetadata>;
  /** The worn value files, by id, the most worn first. */
  readonly #worn: ReadonlyMap<number, FileUsage>;

  /** Short of space, a file is worn sooner. */
  constructor(files: Segments, segments: Iterable<SegmentMetadata>, isShortOfSpace = false) {
    const wornShare = isShortOfSpace ? WORN_SHARE_SHORT_OF_SPACE : WORN_SHARE;
    const referenced = referencedBytes(segments);
    this.#files = new Map(files.map((file) => [file.id, file]));
    const worn = files
      .map((file) => ({ file, liveBytes: referenced.get(file.id) ?? 0 }))
      .filter(({ file, liveBytes }) => liveBytes < wornShare * valueBytesOf(file))
      .toSorted((a, b) => liveShareOf(a) - liveShareOf(b));
    this.#worn = new Map(worn.map((each) => [each.file.id, each]));
  }

  /**
   * Chooses which value files referenced by `segments` to rewrite, up to a size limit: the most
   * worn first, then small files if there are many. The first file is chosen even if it exceeds the
   * limit. `valueFileBytes` is the size of a full value file.
   */
  filesToRewrite(segments: Segments, valueFileBytes: number): Segments {
    const referenced = referencedBytes(segments);
    const worn = [...this.#worn.values()].map(({ file }) => file);
    const small = this.#smallFiles(referenced, SMALL_FILE_FRACTION * valueFileBytes);
    const rewrittenBytesMax = REWRITTEN_FULL_FILES_MAX * valueFileBytes;
    const chosen: SegmentMetadata[] = [];
    let rewrittenBytes = 0;
    for (const file of new Set([...worn, ...small])) {
      const bytes = referenced.get(file.id);
      if (bytes === undefined) continue;
      if (chosen.length > 0 && rewrittenBytes + bytes > rewrittenBytesMax) break;
      rewrittenBytes += bytes;
      chosen.push(file);
    }
    return chosen;
  }

  /** The most worn of the files to which `segments` refer. */
  mostWornFileOf(segments: Segments): SegmentMetadata | undefined {
    const referenced = referencedBytes(segments);
    return [...this.#worn.values()].find(({ file }) => referenced.has(file.id))?.file;
  }

  #smallFiles(referenced: ReadonlyMap<number, number>, bytesMax: number): Segments {
    const small: SegmentMetadata[] = [];
    for (const id of referenced.keys()) {
      const file = this.#files.get(id);
      if (file !== undefined && valueBytesOf(file) <= bytesMax) small.push(file);
    }
    return small.length < COMBINED_FILES_MIN ? [] : small;
  }

  /**
   * Estimates the bytes freed by moving the values of `segment` out of worn files: its proportional
   * share of the garbage in those files.
   */
  reclaimableBytesOf(segment: SegmentMetadata): number {
    let reclaimable = 0;
    for (const { file: id, bytes } of segment.values) {
      const worn = this.#worn.get(id);
      if (worn === undefined) continue;
      const garbageBytes = valueBytesOf(worn.file) - worn.liveBytes;
      reclaimable += (bytes / worn.liveBytes) * garbageBytes;
    }
    return reclaimable;
  }
}
