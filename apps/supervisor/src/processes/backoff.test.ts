import { Backoff } from './backoff.ts';

test('the restart delay doubles from 100 ms to 5 s', () => {
  const backoff = new Backoff();
  const pauses = Array.from({ length: 8 }, () => backoff.after(0));
  expect(pauses).toEqual([100, 200, 400, 800, 1600, 3200, 5000, 5000]);
});

test('the delay resets to 100 ms after 10 s of uptime or a manual start', () => {
  const backoff = new Backoff();
  backoff.after(0);
  expect(backoff.after(9_999)).toBe(200);
  expect(backoff.after(10_000)).toBe(100);
  expect(backoff.after(0)).toBe(200);
  backoff.reset();
  expect(backoff.after(0)).toBe(100);
});
