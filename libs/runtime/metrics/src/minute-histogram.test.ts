import { Durations, MinuteHistogram } from './minute-histogram.ts';

test.each([0.05, 1, 30, 4_000])('quantiles of durations up to %p ms are within a tenth', (most) => {
  const histogram = new MinuteHistogram();
  for (let i = 1; i <= 1_000; i++) histogram.record((most * i) / 1_000, i * 50);
  const durations = histogram.lastMinute(50_000);
  expect(durations).toMatchObject({ count: 1_000, failed: 0, maxMs: most });
  for (const quantile of [0.5, 0.95, 0.99]) {
    const ratio = (durations.quantileUs(quantile) as number) / (1_000 * most * quantile);
    expect(Math.abs(ratio - 1)).toBeLessThan(0.1);
  }
});

test('values older than a minute expire, even if nothing was recorded since', () => {
  const histogram = new MinuteHistogram();
  histogram.record(900, 5_000, true);
  expect(histogram.lastMinute(64_999)).toMatchObject({ count: 1, failed: 1 });
  expect(histogram.lastMinute(65_000).quantileUs(0.5)).toBeUndefined();
  // This time maps to the same slot.
  histogram.record(1, 66_000);
  expect(histogram.lastMinute(66_000)).toMatchObject({ count: 1, failed: 0, maxMs: 1 });
});

test('single seconds of several histograms add up', () => {
  const [reads, writes] = [new MinuteHistogram(), new MinuteHistogram()];
  reads.record(0, 1_100);
  reads.record(1, 2_100);
  writes.record(1e9, 1_900);
  const sum = writes.addTo(reads.addTo(new Durations(), 1, 1), 1, 1);
  expect(sum).toMatchObject({ count: 2, maxMs: 1e9 });
});
