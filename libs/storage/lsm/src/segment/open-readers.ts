/** Opens segments for reads. */
import type { SegmentMetadata } from './segment-metadata.ts';
import { SegmentReader, type SegmentCaches } from './segment-reader.ts';
import type { SegmentStore } from './segment-store.ts';

/**
 * Rejects with `SegmentError` if a segment is missing or damaged, after closing the segments
 * already opened.
 */
export async function openReaders(
  store: SegmentStore,
  segments: readonly SegmentMetadata[],
  caches: SegmentCaches,
): Promise<readonly SegmentReader[]> {
  const readers: SegmentReader[] = [];
  try {
    for (const metadata of segments) {
      readers.push(new SegmentReader(metadata, await store.open(metadata), caches));
    }
    return readers;
  } catch (error) {
    for (const reader of readers) reader.close();
    throw error;
  }
}
