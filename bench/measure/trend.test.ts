import { SeededRandom } from '@kvstore/std';
import { type Point, trendOf } from './trend.ts';

/** One point every 10 seconds, for 15 minutes. */
function points(valueAt: (minute: number) => number): readonly Point[] {
  return Array.from({ length: 90 }, (_, at) => ({ minute: at / 6, value: valueAt(at / 6) }));
}

test('the fitted line passes through collinear points', () => {
  const trend = trendOf(points((minute) => 500 + 3 * minute));
  expect(trend?.perMinute).toBeCloseTo(3);
  expect(trend?.noise).toBeCloseTo(0);
  expect(trend?.isTrend).toBe(true);
});

test('noise is not a trend, and does not hide one', () => {
  const random = new SeededRandom(1);
  const noisy = (perMinute: number) =>
    trendOf(points((minute) => 1_000 + perMinute * minute + random.below(201) - 100));
  expect(noisy(0)?.isTrend).toBe(false);
  expect(noisy(20)?.isTrend).toBe(true);
  expect(noisy(-20)?.isTrend).toBe(true);
});

test('a size that repeatedly grows and is compacted has no trend', () => {
  expect(trendOf(points((minute) => 300 + 40 * (minute % 4)))?.isTrend).toBe(false);
});

test('a change that is small relative to the mean is not a trend', () => {
  expect(trendOf(points((minute) => 10_000 + minute))?.isTrend).toBe(false);
});

test('too few points give no trend', () => {
  expect(trendOf(points((minute) => minute).slice(0, 5))).toBeUndefined();
});
