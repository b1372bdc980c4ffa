/** Verifies bytes from a segment file before readers and merges use them. */
import { DecodeError, plainBytes } from '@kvstore/std';
import { SegmentError } from './segment-error.ts';
import { segmentChecksum, type SegmentMetadata } from './segment-metadata.ts';
import type { ChecksummedBytes } from './segment-store.ts';

/** `number` identifies the block or part, and `name` describes it in errors. */
export function verifiedBytes(
  segment: SegmentMetadata,
  found: ChecksummedBytes | undefined,
  number: number,
  name: string,
): Uint8Array {
  if (found === undefined) {
    throw new SegmentError('SEGMENT_CORRUPT', segment.file, `${name} is missing`);
  }
  if (segmentChecksum(segment.id, number, found.bytes) !== found.checksum) {
    throw new SegmentError('SEGMENT_CORRUPT', segment.file, `${name} has a wrong checksum`);
  }
  // `found.bytes` may be a Buffer, whose `slice` shares memory, so a reader that modified a slice
  // would corrupt the cached block. A plain Uint8Array's `slice` copies.
  return plainBytes(found.bytes);
}

/** Turns a `DecodeError` into SEGMENT_CORRUPT. Returns other errors unchanged. */
export function corruptionOf(segment: SegmentMetadata, error: unknown, name: string): unknown {
  if (!(error instanceof DecodeError)) return error;
  const detail = `${name} cannot be decoded: ${error.message}`;
  return new SegmentError('SEGMENT_CORRUPT', segment.file, detail, error);
}
