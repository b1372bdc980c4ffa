/** Measures the cost of the compaction policy on abstract segments (`level-model.test-support.ts`). */
import { SeededRandom } from '@kvstore/std';
import { LevelModel, type Workload } from './level-model.test-support.ts';

const KB = 1024;
const MB = 1024 * KB;
const DAY_SECONDS = 86_400;

const busy = { mbPerSecond: 3, keptSeconds: 120, isSkewed: false, entryBytes: 64 * KB };

interface Bounds {
  readonly writeAmplification: number;
  readonly disk: number;
  readonly diskIdle: number;
  readonly runs: number;
}

test.each<[string, Workload, Bounds]>([
  [
    '42 MB',
    { ...busy, liveMb: 42, rounds: 40 },
    { writeAmplification: 3, disk: 1.5, diskIdle: 1.5, runs: 7 },
  ],
  [
    '1 GB',
    { ...busy, liveMb: 1024, rounds: 8 },
    { writeAmplification: 6, disk: 1.5, diskIdle: 1.8, runs: 8 },
  ],
  [
    '1 GB, 80:20',
    { ...busy, liveMb: 1024, rounds: 8, isSkewed: true },
    { writeAmplification: 6, disk: 1.5, diskIdle: 1.8, runs: 8 },
  ],
  [
    '10 GB',
    { ...busy, liveMb: 10_240, rounds: 3, entryBytes: 128 * KB },
    { writeAmplification: 9.5, disk: 1.4, diskIdle: 1.5, runs: 10 },
  ],
  [
    '42 MB with the history of a day',
    { ...busy, liveMb: 42, rounds: 60, mbPerSecond: 0.01, keptSeconds: DAY_SECONDS },
    { writeAmplification: 12, disk: 1.5, diskIdle: 1.5, runs: 9 },
  ],
])('costs of %s', (_, workload, bounds) => {
  const model = new LevelModel(workload, new SeededRandom(1));
  const { writeAmplification, diskMax, runsMax, slowed } = model.run();
  expect(writeAmplification).toBeLessThan(bounds.writeAmplification);
  expect(diskMax).toBeLessThan(bounds.disk);
  expect(runsMax).toBeLessThanOrEqual(bounds.runs);
  expect(slowed).toBe(0);
  expect(model.idle()).toBeLessThan(bounds.diskIdle);
});

test('a store from an earlier release is compacted gradually, and writers never stop', () => {
  const workload = { ...busy, liveMb: 1024, rounds: 3, releasedRounds: 9 };
  const { stopped, slowed, writeAmplification } = new LevelModel(
    workload,
    new SeededRandom(1),
  ).run();
  expect(stopped).toBe(0);
  expect(slowed).toBeLessThan(0.2);
  expect(writeAmplification).toBeLessThan(8);
});

test('a read finds each version in the first level that has a version of its key', () => {
  for (let seed = 1; seed <= 12; seed++) {
    const random = new SeededRandom(seed);
    const oneOf = (...choices: number[]): number => choices[random.below(choices.length)] as number;
    const entryBytes = 8 * KB;
    const removedEvery = oneOf(2, 3, 5, 11);
    const workload = {
      liveMb: (oneOf(5, 20, 50) * entryBytes) / MB,
      mbPerSecond: 0.5,
      keptSeconds: oneOf(0, 1, 3),
      isSkewed: random.below(2) === 0,
      rounds: oneOf(5, 15),
      entryBytes,
      removedEvery,
    };
    const model = new LevelModel(workload, random, {
      memtableLogBytes: oneOf(5, 20) * entryBytes,
      segmentBytes: oneOf(2, 10) * entryBytes,
      levelZeroSegments: oneOf(1, 2, 5),
      levelSizeMultiplier: oneOf(2, 4, 10),
    });
    model.run();
    expectRightReads(model, removedEvery);
    model.idle();
    expectRightReads(model, removedEvery);
  }
});

function expectRightReads(model: LevelModel, removedEvery: number): void {
  const { written, watermark, keyCount } = model;
  const found: (number | undefined)[] = [];
  const expected: (number | undefined)[] = [];
  for (let key = 0; key < keyCount; key++) {
    for (let at = watermark; at < written.length; at += 7) {
      const revision = written.lastIndexOf(key, at);
      expected.push(revision < 0 || revision % removedEvery === 0 ? undefined : revision);
      found.push(model.read(key, at));
    }
  }
  expect(found).toEqual(expected);
}
