import { encodeUtf8 } from '@kvstore/std';
import { forSeeds, MemorySegmentStore, openMemoryEngine, positionAt } from '@kvstore/testing';
import { WHOLE_KEYS } from './key-rules.ts';
import type { LsmEngine } from './lsm-engine.ts';

const MEMTABLE_BYTES = 10_000;
const CACHE_BYTES_MIN = 1_000;
const POOL_BYTES = 4 * MEMTABLE_BYTES + CACHE_BYTES_MIN;
const KEYS = 600;

function open(poolBytes: number, segments = new MemorySegmentStore()): Promise<LsmEngine> {
  const sizes = { memtableBytes: MEMTABLE_BYTES, blockCacheBytes: CACHE_BYTES_MIN, poolBytes };
  return openMemoryEngine({
    config: { ...sizes, numMemtables: 2, blockBytes: 400 },
    segments,
    keys: WHOLE_KEYS,
  });
}

function put(engine: LsmEngine, key: number, byte: number): void {
  engine.put(encodeUtf8(`key-${key}`), new Uint8Array(100).fill(byte));
  engine.endEntry(positionAt(engine.applied.index + 1), 1);
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('memtables, flushes, merges and the cache stay within the pool, and reads stay right', () =>
  forSeeds(3, async (dice) => {
    const segments = new MemorySegmentStore();
    const waiting: { readonly copies: number; readonly go: () => void }[] = [];
    segments.hook = (step) =>
      step === 'write' || step === 'merge'
        ? new Promise((go) => void waiting.push({ copies: step === 'merge' ? 2 : 1, go }))
        : undefined;
    const engine = await open(POOL_BYTES, segments);
    const model = new Map<number, number>();
    const cached: number[] = [];
    for (let step = 0; step < 3_000; step++) {
      const key = dice.below(KEYS);
      if (dice.oneIn(step % 1_000 < 500 ? 400 : 10) || (engine.isStalled && dice.oneIn(20))) {
        waiting.shift()?.go();
        await turn();
      } else if (!engine.isStalled && dice.oneIn(2)) {
        model.set(key, step % 256);
        put(engine, key, step % 256);
      }
      expect(engine.get(encodeUtf8(`key-${key}`))?.[0]).toBe(model.get(key));
      const { memtableBytes, blockCache } = engine.statistics;
      const copies = Math.max(0, ...waiting.map((each) => each.copies));
      const writeBytes = memtableBytes + copies * MEMTABLE_BYTES;
      const allowed = Math.max(CACHE_BYTES_MIN, POOL_BYTES - writeBytes);
      expect(blockCache.bytes).toBeLessThanOrEqual(allowed);
      cached.push(blockCache.bytes);
    }
    expect(Math.max(...cached)).toBeGreaterThan(POOL_BYTES / 2);
  }));

test('a flush takes its memtable and one copy from the cache', async () => {
  const engine = await open(POOL_BYTES);
  await turn();
  put(engine, 1, 1);
  const { memtableBytes: flushing } = engine.statistics;
  const flushed = engine.flush();
  const { memtableBytes, blockCacheLimit } = engine.statistics;
  expect(blockCacheLimit).toBe(POOL_BYTES - memtableBytes - flushing);
  await flushed;
});

test.each([
  ['the whole pool once writes have ended', POOL_BYTES, POOL_BYTES],
  ['its fixed size without a pool', 0, CACHE_BYTES_MIN],
])('the cache has %s', async (_, poolBytes, limit) => {
  const engine = await open(poolBytes);
  for (let key = 0; key < KEYS; key++) {
    await engine.whenWritable();
    put(engine, key, 1);
  }
  await engine.flush();
  await turn();
  expect(engine.statistics.blockCacheLimit).toBe(limit);
});
