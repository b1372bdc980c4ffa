/**
 * Writes the same entries with random options, as the state machine does: versions, removals, and a
 * watermark that moves. The answers must not depend on the options (metamorphic testing).
 */
import { Compression, type LsmConfig } from '@kvstore/lsm';
import { SeededRandom } from '@kvstore/std';
import { amount } from '@kvstore/testing';
import { cleanUp, temporaryRoot } from './engine.test-support.ts';
import {
  closeThread,
  expectEntries,
  expectSoundFiles,
  openLeveled,
  settled,
  writeUpTo,
} from './leveled-store.test-support.ts';

const ENTRIES = 320;

afterAll(async () => {
  await closeThread();
  await cleanUp();
});

function randomConfig(random: SeededRandom): Partial<LsmConfig> {
  const power = (low: number, high: number): number => 2 ** (low + random.below(high - low + 1));
  const compressions = Object.values(Compression);
  return {
    memtableBytes: power(13, 20),
    numMemtables: 1 + random.below(5),
    blockBytes: power(6, 14),
    segmentBytes: power(12, 18),
    levelZeroSegments: 1 + random.below(8),
    levelSizeMultiplier: 2 + random.below(9),
    compression: compressions[random.below(compressions.length)] ?? Compression.none,
    valueThreshold: power(0, 10),
    valueFileBytes: power(8, 18),
    blockCacheBytes: random.below(2) * power(10, 16),
    indexCacheBytes: random.below(2) * power(10, 16),
    compactors: 1 + random.below(amount(1, 3)),
  };
}

test.each(Array.from({ length: amount(1, 20) }, (_, n) => n + 1))('options %i', async (seed) => {
  const random = new SeededRandom(seed);
  const root = temporaryRoot();
  const config = randomConfig(random);
  let store = await openLeveled(root, { config });
  while (store.applied.index < ENTRIES) {
    await writeUpTo(store, Math.min(ENTRIES, store.applied.index + 10 + random.below(40)));
    // The answers must also be right while compactions run.
    expectEntries(store);
    if (random.below(4) === 0) {
      await store.close();
      store = await openLeveled(root, { config });
    }
    await settled(store);
    expectEntries(store);
    await expectSoundFiles(root);
  }
  await store.close();
});
