import { SeededRandom } from '@kvstore/std';
import { isoTime } from './iso-time.ts';

test('times are written as toISOString writes them', () => {
  const random = new SeededRandom(7);
  const dayMs = 86_400_000;
  const edges = [0, 1, 99, 100, 999, dayMs - 1, dayMs, 253_402_300_799_999, -1, -dayMs];
  const others = Array.from({ length: 1_000 }, () => random.below(4_000_000) * 1_000_003);
  for (const timeMs of [...edges, ...others]) {
    expect(isoTime(timeMs)).toBe(new Date(timeMs).toISOString());
  }
});
