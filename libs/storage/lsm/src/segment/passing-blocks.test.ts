import { encodeUtf8 } from '@kvstore/std';
import { MemorySegmentStore, openMemoryEngine, positionAt } from '@kvstore/testing';
import { WHOLE_KEYS } from '../key-rules.ts';
import type { LsmEngine } from '../lsm-engine.ts';

/** 8 MB of values, which is far more than the cache and the reused buffer hold. */
const KEYS = 4_000;
const keyOf = (n: number) => encodeUtf8(`key/${String(n).padStart(4, '0')}`);
const valueOf = (n: number) => new Uint8Array(Buffer.alloc(2_000, `value ${n}`));

let segments: MemorySegmentStore;
let engine: LsmEngine;

beforeEach(async () => {
  segments = new MemorySegmentStore();
  engine = await openMemoryEngine({
    config: { blockCacheBytes: 1024 * 1024 },
    segments,
    keys: WHOLE_KEYS,
  });
  for (let n = 0; n < KEYS; n++) engine.put(keyOf(n), valueOf(n));
  engine.endEntry(positionAt(1), 1);
  await engine.flush();
});
afterEach(() => engine.close());

function blocksReadFor(from: number, to: number): number {
  segments.blocksRead = 0;
  for (let n = from; n < to; n++) engine.get(keyOf(n));
  return segments.blocksRead;
}

test('values stay intact when later blocks take the place of theirs', () => {
  const values = Array.from({ length: KEYS }, (_, n) => engine.get(keyOf(n)) as Uint8Array);
  expect(values.findIndex((value, n) => Buffer.compare(value, valueOf(n)) !== 0)).toBe(-1);
});

test('a pass over all values reads each block once, and leaves most of the cache as it was', () => {
  expect(blocksReadFor(0, KEYS)).toBeLessThan(KEYS / 8);
  // These values are in 45 blocks, which were read while the cache had room.
  expect(blocksReadFor(0, 400)).toBeLessThan(20);
});

test('blocks that are read again and again take the place of others in the cache', () => {
  blocksReadFor(0, 600);
  const rounds = Array.from({ length: 60 }, () => {
    // The other reads replace what is in the reused buffer.
    blocksReadFor(1_000, 2_200);
    return blocksReadFor(3_000, 3_100);
  });
  expect(rounds.at(-1)).toBeLessThan((rounds[0] as number) / 2);
});
