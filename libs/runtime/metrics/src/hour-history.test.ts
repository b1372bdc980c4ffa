import { HourHistory } from './hour-history.ts';

test('each minute is measured once when it has ended, and kept for an hour', () => {
  let measured = 0;
  const history = new HourHistory(30_000, () => ({ number: ++measured }));
  history.tick(59_999);
  expect(history.minutes).toEqual([]);
  for (let nowMs = 60_000; nowMs <= 62 * 60_000; nowMs += 5_000) history.tick(nowMs);
  expect(history.minutes).toHaveLength(61);
  expect(history.minutes[0]).toEqual({ atMs: 60_000, number: 2 });
  expect(history.minutes.at(-1)).toEqual({ atMs: 61 * 60_000, number: 62 });
});
