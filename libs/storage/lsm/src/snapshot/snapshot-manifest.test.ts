import { segmentWith } from '@kvstore/testing';
import * as fc from 'fast-check';
import { chain, DecodeError, logIndex, term } from '@kvstore/std';
import { Compression, type SegmentMetadata } from '../segment/segment-metadata.ts';
import type { ManifestState } from '../version/manifest.ts';
import { decodeSnapshotManifest, encodeSnapshotManifest } from './snapshot-manifest.ts';

const at = (index: number) => ({ index: logIndex(index), term: term(1), chain: chain(index * 7) });

function segment(id: number, over: Partial<SegmentMetadata> = {}): SegmentMetadata {
  return segmentWith(id, {
    label: 'cluster/g0/node-1',
    position: at(id * 10),
    entries: 3,
    tombstones: 1,
    blocks: 1,
    firstKey: Uint8Array.from([1]),
    lastKey: Uint8Array.from([2, 3]),
    ...over,
  });
}

const state: ManifestState = {
  segments: [segment(1), segment(4)],
  position: at(50),
  format: 2,
  historyFrom: 0,
};
const encoded = encodeSnapshotManifest(state);

const compacted = (id: number, first: number, over: Partial<SegmentMetadata> = {}) =>
  segment(id, {
    formatVersion: 2,
    compression: Compression.zstd,
    historyBytes: 2 ** 33,
    rawBytes: 2 ** 33,
    newestRevision: 2 ** 34,
    level: 1,
    firstKey: Uint8Array.of(first),
    lastKey: Uint8Array.of(first, 255),
    position: at(10),
    ...over,
  });
const leveled: ManifestState = {
  segments: [
    segment(1),
    segment(4),
    compacted(3, 5),
    compacted(2, 6),
    compacted(5, 5, { level: 2 }),
  ],
  position: at(50),
  format: 3,
  historyFrom: 2 ** 35,
};

test.each([state, leveled])('format $format round-trips without the names of files', (each) => {
  const segments = each.segments.map(({ file: _, ...rest }) => rest);
  expect(decodeSnapshotManifest(encodeSnapshotManifest(each))).toEqual({ ...each, segments });
});

test('the version says whether the first release can read it', () => {
  expect([...encoded.subarray(0, 2)]).toEqual([0, 1]);
  expect([...encodeSnapshotManifest(leveled).subarray(0, 2)]).toEqual([0, 2]);
});

test.each([
  ['of a level that overlap', [compacted(1, 5), compacted(2, 5)]],
  [
    'of a level that touch',
    [compacted(1, 5), compacted(2, 5, { firstKey: Uint8Array.of(5, 255) })],
  ],
  ['of a level in the order of their ids', [compacted(1, 6), compacted(2, 5)]],
  ['of a deeper level first', [compacted(1, 5), segment(2)]],
  ['of level 0 with the newest first', [segment(2), segment(1)]],
  ['with one id', [segment(1), compacted(1, 5, { sha256: 'a'.repeat(64) })]],
  ['of an unknown level', [compacted(1, 5, { level: 8 })]],
  ['of an unknown format', [compacted(1, 5, { formatVersion: 3 })]],
  ['that end before they begin', [compacted(1, 5, { lastKey: Uint8Array.of(4) })]],
])('levels with segments %s are refused', (_, segments) => {
  const manifest = encodeSnapshotManifest({ ...leveled, segments });
  expect(() => decodeSnapshotManifest(manifest)).toThrow(DecodeError);
});

test.each([
  ['not in the order of their ids', [segment(4), segment(1, { position: at(60) })]],
  ['not in the order of the log', [segment(1, { position: at(40) }), segment(2)]],
  ['beyond its end', [segment(1, { position: at(51) })]],
  ['empty', [segment(1, { bytes: 0 })]],
  ['twice the same', [segment(1), segment(2, { sha256: segment(1).sha256 })]],
  ['of no id', [segment(0, { position: at(10) })]],
  ['of a deeper level', [segment(1, { level: 1 })]],
])('segments %s are refused', (_, segments) => {
  const manifest = encodeSnapshotManifest({ ...state, segments });
  expect(() => decodeSnapshotManifest(manifest)).toThrow(DecodeError);
});

test('a name that is not a SHA-256 is refused, because it is used as a path', () => {
  for (const sha256 of ['', '../x', 'A'.repeat(64), `${'0'.repeat(63)}/`]) {
    const manifest = encodeSnapshotManifest({ ...state, segments: [segment(1, { sha256 })] });
    expect(() => decodeSnapshotManifest(manifest)).toThrow(DecodeError);
  }
});

test('truncated, modified and random bytes either decode or throw a DecodeError', async () => {
  const decode = (bytes: Uint8Array): void => {
    try {
      decodeSnapshotManifest(bytes);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
    }
  };
  for (let length = 0; length < encoded.length; length++) {
    expect(() => decodeSnapshotManifest(encoded.subarray(0, length))).toThrow(DecodeError);
  }
  await fc.assert(
    fc.property(fc.nat(encoded.length - 1), fc.nat(255), (place, value) => {
      const changed = encoded.slice();
      changed[place] = value;
      decode(changed);
    }),
    { numRuns: 2_000 },
  );
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (rest) => {
      decode(Uint8Array.from([0, 1, ...rest]));
      decode(Uint8Array.from([0, 2, ...rest]));
      decode(rest);
    }),
    { numRuns: 1_000 },
  );
});
