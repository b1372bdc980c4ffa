import { encodeUtf8 } from '@kvstore/std';
import { MemorySegmentStore, openMemoryEngine, positionAt } from '@kvstore/testing';
import { WHOLE_KEYS } from '../key-rules.ts';
import type { LsmEngine } from '../lsm-engine.ts';
import { SegmentPart } from './segment-metadata.ts';
import { PART_PAGE_BYTES } from './segment-store.ts';

const KEYS = 4_000;
const keyOf = (n: number) => encodeUtf8(`key/${String(n).padStart(8, '0')}`);
const valueOf = (n: number) => encodeUtf8(String(n).padEnd(40));

let segments: MemorySegmentStore;
let engine: LsmEngine;

/** The even keys, two in a block. No index fits in the cache. */
async function fill(valueThreshold: number): Promise<void> {
  segments = new MemorySegmentStore();
  engine = await openMemoryEngine({
    config: { indexCacheBytes: 8_000, blockBytes: 64, valueThreshold },
    segments,
    keys: WHOLE_KEYS,
  });
  for (let n = 0; n < KEYS; n += 2) engine.put(keyOf(n), valueOf(n));
  engine.endEntry(positionAt(1), 1);
  await engine.flush();
  engine.get(keyOf(0));
  segments.partBytesRead = 0;
}
afterEach(() => engine.close());

test.each([
  ['a segment', 1_024, 1],
  ['a segment and its value file', 32, 2],
])('a lookup in %s reads about two pages of each evicted index', async (_, threshold, files) => {
  await fill(threshold);
  for (let n = 0; n < KEYS; n += 2) expect(engine.get(keyOf(n))).toEqual(valueOf(n));
  expect(segments.partBytesRead / (KEYS / 2)).toBeLessThan(files * 3 * PART_PAGE_BYTES);
});

test('a scan finds its first key in both directions, from every position', async () => {
  await fill(1_024);
  const storedOrNone = (n: number) => (n >= 0 && n < KEYS ? keyOf(n) : undefined);
  for (let n = 0; n <= KEYS; n++) {
    const [above] = engine.scan({ from: keyOf(n) });
    const [below] = engine.scan({ from: new Uint8Array(0), to: keyOf(n), reverse: true });
    expect([above?.key, below?.key]).toEqual([n + (n % 2), n + (n % 2) - 2].map(storedOrNone));
  }
});

test('a damaged page is reported, and hides no key', async () => {
  await fill(1_024);
  segments.rows('1.segment').get(SegmentPart.index)!.bytes.fill(0, 5);
  expect(() => engine.get(keyOf(2))).toThrow('index has a wrong checksum');
});
