/**
 * Starts new segment files of the Raft log, and finds the segment boundaries at which the log can
 * be compacted.
 *
 * The files are append-only: after a Raft conflict, a new record replaces an entry by repeating its
 * index. Since indexes can repeat, each record also has a unique sequence number. A segment is
 * named after the sequence number of its first record.
 *
 * A boundary between two segments is cuttable if no record after the boundary replaces an entry
 * from before it. If one segment has the entries 1 to 10, and the next begins with a new entry 8,
 * their boundary is not cuttable.
 */
import type { DataKey } from '@kvstore/encryption';
import type { Disk, DiskFile, LogPosition } from '@kvstore/std';
import { LogCipher } from './log-cipher.ts';
import { encodeHeader, segmentName } from './segment-header.ts';
import { joinPath } from './slot-file.ts';

export interface LogSegment {
  readonly path: string;
  readonly firstSequence: number;
  /** The last entry before the segment at the time when the segment was begun. */
  readonly previous: LogPosition;
  /** The seed for the checksums of the segment's records. */
  readonly fingerprint: number;
  /** Absent if the segment is plain text. */
  readonly cipher?: LogCipher | undefined;
  /** Size of the file, header included. */
  readonly bytes: number;
  /**
   * The lowest entry index among the segment's records, or Infinity while it has none. If this
   * index is at or below `previous.index`, the segment replaces entries of earlier segments.
   */
  lowestIndex: number;
}

/** A file of zeros, allocated and synced. It becomes the next segment. */
export interface SpareFile {
  readonly path: string;
  readonly file: DiskFile;
  readonly bytes: number;
}

/**
 * Turns a spare into the segment that follows `previous`. Writes the header, syncs the file,
 * renames it, and syncs the directory. So a file with a segment's name always has a whole header. A
 * crash before the rename leaves a spare. An empty segment of the same name is replaced.
 *
 * `retryOnNoSpace` retries an operation that failed for lack of space or resources.
 */
export async function beginSegment(
  disk: Disk,
  directory: string,
  spare: SpareFile,
  identity: {
    readonly label: string;
    readonly firstSequence: number;
    readonly previous: LogPosition;
    readonly key: DataKey | undefined;
  },
  retryOnNoSpace: (operation: () => Promise<void>) => Promise<void>,
): Promise<LogSegment> {
  const { label, firstSequence, previous, key } = identity;
  const { bytes } = spare;
  const cipher = key && LogCipher.create(key, previous.chain);
  const path = joinPath(directory, segmentName(firstSequence));
  const encryption = cipher?.encryption;
  // `label` names the cluster and group that own the log.
  const header = encodeHeader({ label, firstSequence, previous, segmentBytes: bytes, encryption });
  await retryOnNoSpace(async () => {
    await spare.file.write(0, header.bytes);
    await spare.file.sync();
  });
  let isRenamed = false;
  await retryOnNoSpace(async () => {
    // On a retry, undo the rename and repeat it. After a failed sync, the kernel may treat the
    // directory as already written, so a second sync alone could succeed without making the new
    // name durable.
    if (isRenamed) await disk.rename(path, spare.path);
    isRenamed = false;
    await disk.rename(spare.path, path);
    isRenamed = true;
    await disk.syncDirectory(directory);
  });
  const { fingerprint } = header;
  return { path, firstSequence, previous, fingerprint, cipher, bytes, lowestIndex: Infinity };
}

/**
 * Returns the oldest segment that compaction must keep, or undefined if no segment can be deleted.
 * The cut is at the newest boundary that meets three conditions:
 *   - The segments after the boundary total at least `minKeptBytes`. The last segment counts only
 *     with its used part, `activeBytes`.
 *   - The entries before the boundary end at or below `maxDeletedIndex`.
 *   - The boundary is cuttable.
 */
export function firstSegmentToKeep(
  segments: readonly LogSegment[],
  activeBytes: number,
  maxDeletedIndex: number,
  minKeptBytes: number,
): LogSegment | undefined {
  let keptBytes = 0;
  let lowestKeptIndex = Infinity;
  for (let at = segments.length - 1; at > 0; at--) {
    const segment = segments[at] as LogSegment;
    keptBytes += at === segments.length - 1 ? activeBytes : segment.bytes;
    lowestKeptIndex = Math.min(lowestKeptIndex, segment.lowestIndex);
    const lastDeletedIndex = segment.previous.index;
    const isCuttable = lowestKeptIndex > lastDeletedIndex;
    if (keptBytes >= minKeptBytes && lastDeletedIndex <= maxDeletedIndex && isCuttable)
      return segment;
  }
  return undefined;
}

/**
 * Returns the first segment, from `segments[from]` on, that begins at a cuttable boundary, or
 * undefined if there is none. The segments before that boundary can be deleted once their entries
 * are committed.
 */
export function firstSegmentAtCuttableBoundary(
  segments: readonly LogSegment[],
  from: number,
): LogSegment | undefined {
  let found: LogSegment | undefined;
  let lowestIndex = Infinity;
  // Walk backwards, because a boundary depends on all segments after it.
  for (const segment of segments.slice(from).toReversed()) {
    lowestIndex = Math.min(lowestIndex, segment.lowestIndex);
    const isCuttable = lowestIndex > segment.previous.index;
    if (isCuttable) found = segment;
  }
  return found;
}
