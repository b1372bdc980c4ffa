import { Compression, type SegmentMetadata } from '@kvstore/lsm';
import { positionAt } from './log-positions.ts';

/** Describes a small, uncompressed segment of format 1 on level 0. No such file exists. */
export function segmentWith(id: number, fields: Partial<SegmentMetadata> = {}): SegmentMetadata {
  return {
    id,
    file: `${id}.segment`,
    label: 'label',
    level: 0,
    formatVersion: 1,
    compression: Compression.none,
    position: positionAt(id * 10),
    entries: 7,
    tombstones: 2,
    blocks: 3,
    firstKey: Uint8Array.of(id),
    lastKey: Uint8Array.of(id, 255),
    historyBytes: 0,
    rawBytes: 0,
    newestRevision: 0,
    values: [],
    bytes: 4_096,
    sha256: id.toString(16).padStart(64, '0'),
    ...fields,
  };
}
