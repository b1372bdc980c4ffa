/** Opens segment files of every format that this release knows. */
import { join } from 'node:path';
import {
  SEGMENT_FORMAT_VERSION,
  SegmentError,
  type SegmentMetadata,
  type SegmentSource,
} from '@kvstore/lsm';
import type { OpenSegments } from './open-segments.ts';
import { SegmentBlobFile } from './segment-blob-file.ts';
import { SegmentFile } from './segment-file.ts';

/**
 * `directory` is absolute, and `secret` is the data key of an encrypted file. Throws
 * `SegmentError`, or `DiskError` if the system is out of resources.
 */
export function openSegment(
  directory: string,
  segment: SegmentMetadata,
  secret: Uint8Array | undefined,
  openSegments: OpenSegments,
): SegmentSource {
  const { file, formatVersion } = segment;
  if (formatVersion > SEGMENT_FORMAT_VERSION) {
    const detail = `format version ${formatVersion} is newer than ${SEGMENT_FORMAT_VERSION}`;
    throw new SegmentError('UNKNOWN_FORMAT', file, detail);
  }
  const path = { path: join(directory, file), file };
  // Format 1 keeps its blocks in SQLite rows, and format 2 in one large blob.
  return formatVersion === 1
    ? new SegmentFile(path, openSegments)
    : new SegmentBlobFile(path, segment, secret, openSegments);
}
