import { Statistics } from './statistics.ts';

test.each([
  [[0.1, 0.1, 0.1], 0.1],
  [[2 ** 1023, 2 ** 1023, 2 ** 1022, 2 ** 1022], 1.5 * 2 ** 1022],
  [[1, 2, 6], 3],
])('the mean of %j is %d', (values, mean) => {
  const statistics = new Statistics();
  for (const value of values) statistics.add(value);
  expect(statistics.mean).toBe(mean);
});
