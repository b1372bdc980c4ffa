import { SpaceLevel } from '@kvstore/contract';
import { NO_NEEDS, removalRoomBytes, spaceLevel, type SpaceNeeds } from './space-policy.ts';

const MIB = 1024 ** 2;
const { ample, tight, low, critical } = SpaceLevel;
const NEEDS = { flushBytes: 10 * MIB, mergeBytes: 400 * MIB, historyBytes: 100 * MIB };

/** The levels of a 2 GB disk whose free space takes these values in turn. */
function levelsAt(freeMib: readonly number[], needs: SpaceNeeds): readonly SpaceLevel[] {
  let level: SpaceLevel = ample;
  return freeMib.map((free) => {
    level = spaceLevel({ sizeBytes: 2_048 * MIB, freeBytes: free * MIB }, needs, level);
    return level;
  });
}

test('a filling disk gives up the reserve, then growing writes, then deletes', () => {
  expect(levelsAt([1_500, 1_000, 700, 450], NEEDS)).toEqual([ample, tight, low, critical]);
});

test('deletes stop while the flushes and the largest merge still fit', () => {
  expect(levelsAt([475, 473], NEEDS)).toEqual([low, critical]);
});

test("the store's own removals have room after growing writes stop, and leave some for deletes", () => {
  const roomAt = (free: number) =>
    removalRoomBytes({ sizeBytes: 2_048 * MIB, freeBytes: free * MIB }, NEEDS) / MIB;
  expect(levelsAt([765, 676, 475], NEEDS)).toEqual([low, low, low]);
  expect([roomAt(765), roomAt(676)]).toEqual([89, 0]);
});

test('deletes go on if there is no history that a compaction could drop', () => {
  expect(levelsAt([450, 80, 70], { ...NEEDS, historyBytes: 0 })).toEqual([low, low, critical]);
});

test('writes do not resume for the space of a few log files', () => {
  const levels = levelsAt([257, 255, 255 + 48, 255, 385], NO_NEEDS);
  expect(levels).toEqual([tight, low, low, low, tight]);
});

test('a large disk takes writes until less than a gigabyte is free', () => {
  const disk = { sizeBytes: 1024 ** 4, freeBytes: 600 * MIB };
  expect(spaceLevel(disk, NO_NEEDS, ample)).toBe(tight);
});
