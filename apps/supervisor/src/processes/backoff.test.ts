import { Backoff } from './backoff.ts';

test('the restart delay doubles from 100 ms to 5 s', () => {
  const backoff = new Backoff();
  const pauses = Array.from({ length: 8 }, () => backoff.nextDelayMs(0));
  expect(pauses).toEqual([100, 200, 400, 800, 1600, 3200, 5000, 5000]);
});

test('the delay resets to 100 ms after 10 s of uptime or a manual start', () => {
  const backoff = new Backoff();
  backoff.nextDelayMs(0);
  expect(backoff.nextDelayMs(9_999)).toBe(200);
  expect(backoff.nextDelayMs(10_000)).toBe(100);
  expect(backoff.nextDelayMs(0)).toBe(200);
  backoff.reset();
  expect(backoff.nextDelayMs(0)).toBe(100);
});
