/**
 * Writes a frozen memtable to a segment, and its large values to a value file. Pure and
 * synchronous. It runs in a worker thread and reads the shared memory of the memtable.
 */
import { assert } from '@kvstore/std';
import { CursorEntry } from '../cursor-entry.ts';
import type { Memtable } from '../memtable/memtable.ts';
import type { SegmentProperties } from './segment-metadata.ts';
import { SegmentWriter, type SegmentOptions } from './segment-writer.ts';
import { ValueSeparator, type SegmentSinks } from './value-separator.ts';

/** The result of `nextOf` after the last node of a memtable. */
const NO_NODE = 0;

/**
 * The memtable must have at least one entry. Returns the properties of the segment, and those of its
 * value file if a value was large enough.
 */
export function writeSegment(
  memtable: Memtable,
  options: SegmentOptions,
  sinks: SegmentSinks,
): readonly SegmentProperties[] {
  assert(memtable.entries > 0, 'a segment must have at least one entry');
  const writer = new SegmentWriter(options, options.history, sinks.segment);
  const separator = new ValueSeparator(options, sinks);
  const entry = new CursorEntry();
  for (let node = memtable.firstNode(); node !== NO_NODE; node = memtable.nextOf(node)) {
    memtable.fillEntry(node, entry);
    // Both results compare the entry with the one that was appended before it.
    const sharedKeyBytes = writer.sharedPrefixLength(entry);
    const isOlderVersion = writer.isOlderVersion(entry, sharedKeyBytes);
    // A large value goes to the value file, and the segment stores only a reference to it.
    const segmentEntry = separator.separate(entry, isOlderVersion);
    writer.append(segmentEntry, sharedKeyBytes, memtable.filterPrefixLengthOf(node));
  }
  const segment = writer.finish();
  assert(segment.entries === memtable.entries, 'the memtable lost an entry');
  return [segment, ...separator.finish()];
}
