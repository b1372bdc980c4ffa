import { forSeeds, linkedThreads } from '@kvstore/testing';
import { ConnectionCounts } from './connection-counts.ts';

const INDEXES = [1, 2, 3, 4];
const newCounts = () => new ConnectionCounts(linkedThreads(4)[0]!, 'grpc');

test('a connection goes to the thread with the fewest connections, and the limit counts all threads', async () => {
  await forSeeds(3, async (dice) => {
    const counts = newCounts();
    const open: number[] = [];
    const openOn = (index: number | undefined) => open.filter((each) => each === index).length;
    for (let step = 0; step < 60; step++) {
      const index = counts.assign(10);
      expect(index === undefined).toBe(open.length === 10);
      expect(openOn(index)).toBeLessThanOrEqual(Math.min(...INDEXES.map(openOn)));
      if (index !== undefined) open.push(index);
      if (dice.oneIn(2)) counts.release(open.splice(dice.below(open.length), 1)[0]!);
    }
  });
});

test('short-lived connections are distributed round-robin', () => {
  const counts = newCounts();
  for (const index of [...INDEXES, ...INDEXES]) {
    expect(counts.assign(10)).toBe(index);
    counts.release(index);
  }
});
