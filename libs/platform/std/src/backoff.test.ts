import { Backoff, backoffMs } from './backoff.ts';

const POLICY = { pauseMsMin: 100, pauseMsMax: 500 };

test('pauses double up to the limit, and begin again after a reset', () => {
  const backoff = new Backoff(POLICY);
  expect(Array.from({ length: 5 }, () => backoff.nextMs())).toEqual([100, 200, 400, 500, 500]);
  backoff.reset();
  expect(backoff.nextMs()).toBe(100);
});

test('the limit holds when the power overflows', () => {
  expect(backoffMs(POLICY, 5_000)).toBe(500);
});
