import { RecentQuantiles } from './recent-quantiles.ts';

const MINUTE = 60_000;

/** Records one value a thousand times. */
class Recorded {
  count = 0;
  max = 0;
  percentile(): number {
    return this.max;
  }
  reset(): void {
    this.count = 0;
    this.max = 0;
  }
  record(value: number, count = 1000): void {
    this.count += count;
    this.max = Math.max(this.max, value);
  }
}

let now: number;
let histogram: Recorded;
let recent: RecentQuantiles;

beforeEach(() => {
  now = 0;
  histogram = new Recorded();
  recent = new RecentQuantiles(histogram, () => now);
});

const read = (): readonly number[] => recent.observations(1).map(({ value }) => value);

test('recorded values are visible to every reader for at least a minute, and then expire', () => {
  histogram.record(9);
  for (now = 0; now < MINUTE; now += 1000) expect(read()).toEqual([9, 9, 9, 9]);
  now = MINUTE;
  histogram.record(5);
  expect(read()).toEqual([9, 9, 9, 9]);
  histogram.record(1);
  for (now = MINUTE; now < 2 * MINUTE; now += 1000) expect(read()).toEqual([9, 9, 9, 9]);
  now = 2 * MINUTE;
  expect(read()).toEqual([9, 9, 9, 9]);
  histogram.record(2);
  expect(read()).toEqual([2, 2, 2, 2]);
});

test('an infrequent reader misses nothing', () => {
  for (const value of [4, 8, 3]) {
    histogram.record(value);
    now += 10 * MINUTE;
    expect(Math.max(...read())).toBeGreaterThanOrEqual(value);
  }
});

test('with few values, only the maximum is reported', () => {
  histogram.record(2);
  now = MINUTE;
  read();
  histogram.record(7, 3);
  expect(read()).toEqual([2, 2, 2, 7]);
});
