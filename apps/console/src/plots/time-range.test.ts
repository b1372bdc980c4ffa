import { LAST_HOUR, rangeOf, spanOf, bucketSecondsOf } from './time-range.ts';

const NOW_MS = 10_000_000;

test.each([
  [{}, [6_400, 10_000]],
  [{ period: '5 minutes', until: '1970-01-01T01:00Z' }, [3_300, 3_600]],
  [{ from: '1970-01-01T00:01Z' }, [60, 10_000]],
  [{ ...rangeOf([1.5, 1.7]), period: 'day' }, [1, 2]],
])('the range %j spans %j', (range, span) => {
  expect(spanOf({ ...LAST_HOUR, ...range }, NOW_MS)).toEqual(span);
});

test.each([
  [{ period: 'constructor' }, 'no period'],
  [{ until: '1' }, 'not a valid time'],
  [{ from: '2026-13-01' }, 'not a valid time'],
  [{ from: '1971-01-01' }, 'earlier than'],
])('the range %j is refused', (range, cause) => {
  expect(spanOf({ ...LAST_HOUR, ...range }, NOW_MS)).toMatchObject({
    message: expect.stringContaining(cause),
  });
});

test('a range of any length has between 60 and 400 buckets', () => {
  for (let length = 60; length < 1e11; length *= 1.5) {
    const buckets = length / bucketSecondsOf([0, length]);
    expect(buckets).toBeGreaterThanOrEqual(60);
    expect(buckets).toBeLessThanOrEqual(400);
  }
});
