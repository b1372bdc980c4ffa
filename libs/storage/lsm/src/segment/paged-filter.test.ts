import { encodeUtf8 } from '@kvstore/std';
import { MemorySegmentStore, openMemoryEngine, positionAt } from '@kvstore/testing';
import { WHOLE_KEYS } from '../key-rules.ts';
import type { LsmEngine } from '../lsm-engine.ts';
import { SegmentPart } from './segment-metadata.ts';
import { PART_PAGE_BYTES } from './segment-store.ts';

const KEYS = 60_000;
const FILTER_BYTES = (KEYS * 10) / 8;
const storedKey = (n: number) => encodeUtf8(`key/${2 * n}`);
const absentKey = (n: number) => encodeUtf8(`key/${2 * n + 1}`);

let segments: MemorySegmentStore;
let engine: LsmEngine;

/** One segment, whose filter does not fit in the cache beside its index. */
beforeEach(async () => {
  segments = new MemorySegmentStore();
  engine = await openMemoryEngine({
    config: { indexCacheBytes: 0.4 * FILTER_BYTES },
    segments,
    keys: WHOLE_KEYS,
  });
  for (let n = 0; n < KEYS; n++) engine.put(storedKey(n), Uint8Array.of(n));
  engine.endEntry(positionAt(1), 1);
  await engine.flush();
  engine.get(storedKey(1));
});
afterEach(() => engine.close());

test('a filter that is not cached costs an absent key about two pages, and hides no key', () => {
  const lookups = 1_000;
  segments.partBytesRead = 0;
  for (let n = 0; n < lookups; n++) expect(engine.get(absentKey(n))).toBeUndefined();
  expect(segments.partBytesRead / lookups).toBeLessThan(3 * PART_PAGE_BYTES);
  for (let n = 0; n < KEYS; n += 60) expect(engine.get(storedKey(n))).toEqual(Uint8Array.of(n));
  const { indexCacheNeeded, indexCache } = engine.statistics;
  expect(indexCacheNeeded / (FILTER_BYTES + indexCache.bytes)).toBeCloseTo(1, 1);
});

test('a damaged page is reported, and hides no key', () => {
  segments.rows('1.segment').get(SegmentPart.filter)!.bytes.fill(0, 5);
  expect(() => engine.get(storedKey(2))).toThrow('filter has a wrong checksum');
});
